"""Read the state of the cloud and its hosts, without changing it."""

from __future__ import annotations

import json
import re
import subprocess
import xml.etree.ElementTree as ET
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import TypeVar

from lab.hosts.plan import Host, LabError
from plugins.module_utils._ceph.backoff import RECORDS
from plugins.module_utils._gray.published import RELIEF
from plugins.module_utils._placement.lcm_states import STATES
from tests.support.faults.watch import inside
from tests.support.gray.cloud import list_faults
from tests.support.guests import qemu
from tests.support.guests.cloud import ALL, ALL_OWNERS, Guest, Site
from tests.support.random_faults.history import HostState, Snapshot, Vm
from tests.support.status import read_status
from tests.support.units import list_units

T = TypeVar("T")
# What a request to a failed host or service raises.
ERRORS = (AssertionError, LabError, OSError, subprocess.SubprocessError)
QUERY = "mariadb --batch --skip-column-names opennebula --execute"
VM_STATES = {1: "PENDING", 2: "HOLD", 4: "STOPPED", 5: "SUSPENDED", 8: "POWEROFF", 9: "UNDEPLOYED"}
HOST_STATE = f"""
virsh --readonly --connect qemu:///system list --all; echo ===
nft list ruleset bridge; iptables -S; echo ===
ip6tables -S; echo ===
test ! -e {RELIEF} || cat {RELIEF}; echo ===
systemctl list-sockets --state=listening; echo ===
for record in {RECORDS}/*; do
    test ! -e $record || systemctl show --value --property=SubState ceph-osd@${{record##*/}}
done
"""


def run_inside(host: Host, script: str, timeout: float = 30) -> str:
    """Run a script as root on a host whose network or sshd may be down."""
    command, path = inside(host, "timeout", str(timeout), "sh", "-ec", script), {"PATH": "/usr/sbin:/usr/bin"}
    # oned cuts its log lines inside characters.
    done = subprocess.run(
        command, input="", env=path, capture_output=True, errors="replace", timeout=timeout + 5, check=False
    )
    assert done.returncode == 0, f"{host.name}: `{script}` exited with {done.returncode}: {done.stderr.strip()}"
    return done.stdout


def ask_hosts(site: Site, ask: Callable[[str], T]) -> dict[str, T]:
    """Ask all hosts at once, and return the results by name."""
    names = [host.name for host in site.lab.hosts]
    with ThreadPoolExecutor(len(names)) as pool:
        return dict(zip(names, pool.map(ask, names), strict=True))


def list_vms(site: Site) -> list[Vm]:
    """Return the VMs that the site's user can see, oldest first."""

    def parse(item: ET.Element) -> Vm:
        guest = Guest.read(item)
        state, lcm_state = guest.state
        saved = {f"snapshot {one.text}" for one in item.iterfind("TEMPLATE/SNAPSHOT/SNAPSHOT_ID")}
        saved |= {f"backup {one.text}" for one in item.iterfind("BACKUPS/BACKUP_IDS/ID")}
        name = STATES[lcm_state].name if lcm_state else VM_STATES.get(state, f"in state {state}")
        return Vm(guest.number, guest.name, name, guest.node, frozenset(saved))

    pool = ET.fromstring(site.call("one.vmpool.infoextended", ALL_OWNERS, ALL, ALL, ALL))
    return sorted(map(parse, pool), key=lambda vm: vm.id)


def read_term(site: Site) -> str:
    return ET.fromstring(site.call("one.zone.raftstatus")).findtext("TERM", "")


def read_host(site: Site, name: str) -> HostState:
    domains, rules, ipv6_rules, relief, sockets, osds = site.shell(name, HOST_STATE).split("===\n")
    states = {int(vm): state for vm, state in re.findall(r" one-(\d+) +(.*\S)", domains)}
    for vm, processes in qemu.list_processes(site).items():
        for process in (one for one in processes if one.node == name):
            states[vm] = "frozen" if process.is_frozen() else states.get(vm, "a QEMU without a domain")
    backs_off = bool(json.loads(relief or "{}").get("done")) or "start-pre" in osds
    on_demand = re.findall(r"\S+\.service", sockets)
    return HostState(list_units(site, name), states, rules, backs_off, on_demand, ipv6_rules)


def take_snapshot(site: Site) -> Snapshot:
    first = site.lab.hosts[0].name
    status = read_status(site.lab, first)
    problems = [f"{one['code']}: {one['sentence']}" for one in list_faults(status)]
    assert status["healthy"] or problems, status
    hosts, vms = ask_hosts(site, lambda name: read_host(site, name)), list_vms(site)
    listing = json.loads(site.shell(first, "timeout 30 rbd ls --long --format=json one"))
    volumes = [f"{one['image']}@{one['snapshot']}" if "snapshot" in one else one["image"] for one in listing]
    return Snapshot(problems, hosts, vms, volumes)


def list_packages(site: Site, host: str) -> dict[str, str]:
    """Return the packages that a host has from Debian, each with its source package."""
    script = "apt list '?installed ?origin(^Debian$)' | sed -n 's,/.*,,p' | xargs dpkg-query --show"
    listing = site.shell(host, f"{script} --showformat='${{Package}} ${{source:Package}}\\n'")
    return dict(map(str.split, listing.splitlines()))
