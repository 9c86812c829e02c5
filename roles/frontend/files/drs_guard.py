#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""An optimizer for oned that runs OneDRS, and lets it plan only live migrations of running VMs.

OneDRS by itself also moves UNKNOWN VMs, which oned then boots on the target without fencing, and it moves anti-affine
VMs onto one host. oned calls this program with a cluster ID and a base64 request, and executes the plan that it prints.
"""

from __future__ import annotations

import base64
import os
import re
import socket
import subprocess
import sys
import xmlrpc.client
from collections import Counter
from collections.abc import Callable, Mapping
from pathlib import Path
from xml.etree.ElementTree import Element, SubElement, fromstring, tostring

ONE_DRS = Path(__file__).resolve().parents[1] / "one_drs/optimize"
# OneDRS gives its solver 60 s.
TIMEOUT_S = 180
CALL_TIMEOUT_S = 5
ACTIVE, RUNNING, MIGRATE, MONITORED = "3", "3", "4", "2"
ONED_CONF = Path("/etc/one/oned.conf")
# A comment or a setting of oned.conf. A vector is matched as a whole, because DB has a PORT of its own.
SETTING = re.compile(r'#.*|(\w+)\s*=[ \t]*(\[(?:"(?:\\.|[^"])*"|#.*|[^\]"#])*\]|"(?:\\.|[^"])*"|[^\s#]*)')

# Call a method of oned's API and return its document.
Fetch = Callable[..., Element]


def read(element: Element, path: str) -> str:
    return (element.findtext(path) or "").strip().upper()


def index(root: Element, path: str) -> dict[str, Element]:
    return {read(item, "ID"): item for item in root.findall(path)}


def current_host(vm: Element) -> str:
    return read(vm, "HISTORY_RECORDS/HISTORY[last()]/HID")


def is_movable(vm: Element) -> bool:
    """Return whether a VM can be migrated live without breaking a rule."""
    return (
        (read(vm, "STATE"), read(vm, "LCM_STATE")) == (ACTIVE, RUNNING)
        and all(vm.find(path) is None for path in ("TEMPLATE/VMGROUP", "TEMPLATE/PCI", "LOCK"))
        and read(vm, "TEMPLATE/TOPOLOGY/PIN_POLICY") in ("", "NONE")
        and all(read(disk, "TYPE") != "FILESYSTEM" for disk in vm.findall("TEMPLATE/DISK"))
        and read(vm, "USER_TEMPLATE/ONEDRS_BLOCKED") != "YES"
    )


def is_fenced(host: Element) -> bool:
    """Return whether the HA manager is fencing or recovering a host, which oned may still show as monitored."""
    return bool(read(host, "TEMPLATE/NEBULA_HA_FENCED")) or "REVOKED" in read(host, "TEMPLATE/NEBULA_HA_WATCHDOG")


def describe_hypervisor(host: Element) -> tuple[str, tuple[int, ...]]:
    """Return a host's virtualization driver, and its series of QEMU, which is that of its newest machine type."""
    found = re.findall(r"(?:PC-Q35|PC-I440FX|VIRT)-([0-9]+)\.([0-9]+)", read(host, "TEMPLATE/KVM_MACHINES"))
    return read(host, "VM_MAD"), max(((int(major), int(minor)) for major, minor in found), default=())


def restrict_requirements(needs: Element, vm: Element, drivers: Mapping[str, object]) -> None:
    """Keep a VM on its datastore, and on hosts with its driver and series of QEMU, which oned does not check."""
    for hosts in needs.findall("HOSTS"):
        hosts[:] = [item for item in hosts if drivers.get(item.text or "") == drivers.get(current_host(vm))]
    # oned omits a disabled datastore, and one VM on such a datastore would leave the whole cluster without a solution.
    for datastores in needs.findall("DATASTORES"):
        datastores.clear()
        SubElement(datastores, "ID").text = read(vm, "HISTORY_RECORDS/HISTORY[last()]/DS_ID")


def supply_monitoring(host: Element) -> None:
    """Let allocated memory stand in for missing monitoring data, without which OneDRS crashes."""
    if host.find("MONITORING/CAPACITY") is None:
        monitoring = host.find("MONITORING")
        capacity = SubElement(SubElement(host, "MONITORING") if monitoring is None else monitoring, "CAPACITY")
        SubElement(capacity, "USED_MEMORY").text = read(host, "HOST_SHARE/MEM_USAGE")


def restrict_request(request: Element) -> bool:
    """Pin the VMs that must stay, and drop those that are on no usable host. Return whether any VM can move."""
    for pool in request.findall("HOST_POOL"):
        pool[:] = [host for host in pool if not is_fenced(host)]
    for host in request.findall("HOST_POOL/HOST"):
        supply_monitoring(host)
    residents = {vm.text for vm in request.findall("HOST_POOL/HOST/VMS/ID")}
    vms, requirements = index(request, "VM_POOL/VM"), index(request, "REQUIREMENTS/VM")
    kept = {number for number in vms if number in requirements and number in residents}
    for pool in (*request.findall("VM_POOL"), *request.findall("REQUIREMENTS")):
        pool[:] = [item for item in pool if read(item, "ID") in kept]
    pinned = {number for number in kept if not is_movable(vms[number])}
    drivers = {number: describe_hypervisor(host) for number, host in index(request, "HOST_POOL/HOST").items()}
    for number in kept:
        restrict_requirements(requirements[number], vms[number], drivers)
    # OneDRS crashes on a network without an address range, and only a VM that is being deployed needs the networks.
    for networks in request.findall("VNET_POOL"):
        networks.clear()
    for number in pinned:
        for hosts in requirements[number].findall("HOSTS"):
            hosts.clear()
            SubElement(hosts, "ID").text = current_host(vms[number])
    # The rules would override the hosts of pinned VMs.
    for groups in request.findall("VM_GROUP_POOL"):
        groups.clear()
    # A managed cluster stores a threshold of 0, so that an oned without this program moves nothing.
    for threshold in request.findall("CLUSTER_POOL/CLUSTER/TEMPLATE/ONE_DRS[NEBULA_HA_MANAGED]/MIGRATION_THRESHOLD"):
        threshold.text = "-1"
    return kept != pinned


def select_actions(plan: Element, origins: Mapping[str, str], fetch: Fetch) -> list[Element]:
    """Select the migrations that are still safe after the solver's run, and that oned starts at once.

    oned does not check a queued action again, and its VM may have become UNKNOWN in the meantime. `origins` has the
    host of each VM in the request.
    """
    config = fetch("one.system.config")
    zone = fetch("one.zone.info", int(read(config, "FEDERATION/ZONE_ID") or 0), False)
    if read(zone, "TEMPLATE/NEBULA_HA_PAUSED") not in ("", "NO"):
        return []
    per_host, per_cluster = (max(1, int(read(config, f"MAX_ACTIONS_PER_{name}") or 1)) for name in ("HOST", "CLUSTER"))
    pool = index(fetch("one.hostpool.info"), "HOST")
    hosts = {number: host for number, host in pool.items() if read(host, "STATE") == MONITORED and not is_fenced(host)}
    # oned gives up on an action after ACTION_TIMEOUT although its migration continues, and more would slow it down.
    active = fetch("one.vmpool.info", -2, -1, -1, int(ACTIVE)).findall("VM")
    receiving = {current_host(vm) for vm in active if read(vm, "LCM_STATE") == MIGRATE}
    busy = {read(host, "CLUSTER_ID") for number, host in pool.items() if number in receiving}
    hosts = {number: host for number, host in hosts.items() if read(host, "CLUSTER_ID") not in busy}
    arriving: Counter[tuple[str, str]] = Counter()
    selected: list[Element] = []
    for action in plan.findall("ACTION"):
        target = read(action, "HOST_ID")
        if read(action, "OPERATION") != "MIGRATE" or target not in hosts or len(selected) >= per_cluster:
            continue
        if sum(read(other, "HOST_ID") == target for other in selected) >= per_host:
            continue
        vm = fetch("one.vm.info", int(read(action, "VM_ID")), False)
        source = current_host(vm)
        if not is_movable(vm) or source != origins.get(read(vm, "ID")) or source == target or source not in hosts:
            continue
        # oned does not check capacity, and the plan may count on migrations that were not selected.
        needs = {"MEM": int(read(vm, "TEMPLATE/MEMORY")) * 1024, "CPU": round(float(read(vm, "TEMPLATE/CPU")) * 100)}
        if all(need + arriving[target, name] <= free_capacity(hosts[target], name) for name, need in needs.items()):
            arriving.update({(target, name): need for name, need in needs.items()})
            selected.append(action)
    return selected


def free_capacity(host: Element, name: str) -> int:
    return int(read(host, f"HOST_SHARE/MAX_{name}")) - int(read(host, f"HOST_SHARE/{name}_USAGE"))


def find_endpoint(conf: str) -> str:
    """Return the URL of the local oned, which does not listen on localhost if the host is also a load balancer."""
    settings = {name.upper(): value.strip('"') for name, value in SETTING.findall(conf)}
    address = settings.get("LISTEN_ADDRESS", "")
    host = "localhost" if not address.strip("0.:") else f"[{address}]" if ":" in address else address
    return f"http://{host}:{settings.get('PORT') or 2633}/RPC2"


def fetch_from_oned(method: str, *arguments: int) -> Element:
    session = Path(os.environ.get("ONE_AUTH", "/var/lib/one/.one/one_auth")).read_text(encoding="utf-8").strip()
    with xmlrpc.client.ServerProxy(find_endpoint(ONED_CONF.read_text(encoding="utf-8", errors="replace"))) as oned:
        success, document, *_rest = getattr(oned, method)(session, *arguments)
    if not success:
        raise OSError(document)
    return fromstring(document)


def optimize(cluster: str, request: Element, fetch: Fetch) -> Element:
    """Return the plan for a cluster."""
    plan = Element("PLAN")
    SubElement(plan, "ID").text = cluster
    if restrict_request(request):
        text = base64.b64encode(tostring(request))
        done = subprocess.run([ONE_DRS, cluster], input=text, capture_output=True, timeout=TIMEOUT_S, check=False)
        if done.returncode:
            raise OSError("OneDRS failed: " + done.stderr.decode(errors="replace").strip().rpartition("\n")[2])
        origins = {number: current_host(vm) for number, vm in index(request, "VM_POOL/VM").items()}
        plan.extend(select_actions(fromstring(done.stdout), origins, fetch))
    return plan


def main() -> None:
    socket.setdefaulttimeout(CALL_TIMEOUT_S)
    try:
        plan = optimize(sys.argv[1], fromstring(base64.b64decode(sys.stdin.read())), fetch_from_oned)
    except (OSError, subprocess.TimeoutExpired, xmlrpc.client.Error) as error:
        sys.exit(f"No rebalancing this time: {error}")
    sys.stdout.write(tostring(plan, encoding="unicode"))


if __name__ == "__main__":
    main()
