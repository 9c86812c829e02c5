#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan, try and confirm a change of the host's network."""

from __future__ import annotations

DOCUMENTATION = r"""
module: host_network
short_description: Configure a host's bonds, VLANs and bridges, with automatic rollback
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Edits the configuration of ifupdown or systemd-networkd, and restarts the affected interfaces. The host rolls the
    change back by itself unless the controller confirms it over a new connection.
  - This module is internal to the role P(nebula.ha.host_network#role), which installs the program and the unit that
    perform the rollback.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  state:
    description:
      - V(inspected) returns the plan and its problems. V(planned) first waits until an unconfirmed change is rolled
        back, and fails on problems.
      - V(applied) makes the change. The action plugin runs it as the steps V(started), V(verified) and V(confirmed).
    type: str
    choices: [inspected, planned, applied, started, verified, confirmed]
    default: applied
  bridge:
    description: The value of C(one_bridge).
    type: str
    default: ""
  interfaces:
    description: The value of C(one_interfaces).
    type: dict
    default: {}
  addresses:
    description: The host's C(management) address, and its C(storage) and C(migration) addresses with prefix lengths.
    type: dict
    required: true
  peers:
    description:
      - The other hosts on each C(network), with their C(address) and, if known, their current C(mtu).
      - Those that responded before the change must respond after it.
    type: list
    elements: dict
    default: []
  timeout:
    description: Seconds after which the host rolls back an unconfirmed change.
    type: int
    default: 120
"""

EXAMPLES = r"""
- name: Move the host's address to a bridge
  nebula.ha.host_network:
    bridge: br0
    addresses: {management: 192.0.2.11}
"""

RETURN = r"""
problems:
  description: Why the declaration cannot be applied, each with C(variable), C(problem) and C(fix).
  returned: if O(state=inspected)
  type: list
  elements: dict
interfaces:
  description: The interfaces after the change, in the format of M(nebula.ha.preflight_facts).
  returned: if O(state=inspected)
  type: dict
restarted:
  description: The interfaces that the change interrupts.
  returned: if O(state=planned)
  type: list
  elements: str
packages:
  description: The packages that the change needs.
  returned: if O(state=planned)
  type: list
  elements: str
mtus:
  description: The current MTU at each of the host's addresses.
  returned: success
  type: dict
settled:
  description: Whether the host is reachable, and has either confirmed the change or rolled it back.
  returned: if O(state=applied)
  type: bool
"""

import glob
import json
import os
import re
import shlex
import shutil
import time
from collections.abc import Mapping, Sequence
from dataclasses import asdict
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._host_network import dhcp, ifupdown, networkd, sysctl
from ansible_collections.nebula.ha.plugins.module_utils._host_network.links import Link, parse_links, strip_prefix
from ansible_collections.nebula.ha.plugins.module_utils._host_network.plan import (
    DIRECTORY,
    KEEPALIVED,
    RECORD,
    Backend,
    Host,
    Plan,
    Transition,
    choose_probes,
    list_defects,
    make_plan,
)
from ansible_collections.nebula.ha.plugins.module_utils._punctuation import end_sentence
from ansible_collections.nebula.ha.plugins.module_utils._system.ping import PING_OVERHEAD, find_unresponsive

# The role installs this program, and describes these directories in it.
PROGRAM = "/usr/local/lib/nebula-ha/network-change"
STAGED = Path(DIRECTORY, "staged")
PENDING = Path(DIRECTORY, "pending")
REVERTING = Path(DIRECTORY, "reverting")
CONFIRMED = Path(DIRECTORY, "done")
LOG = Path(DIRECTORY, "last.log")
UNIT = "nebula-network-change.service"
NETWORKD_DIRECTORIES = ("/usr/lib/systemd/network", "/run/systemd/network", "/etc/systemd/network")
# With systemd-resolved, the first file has only the local stub.
RESOLVERS = ("/etc/resolv.conf", "/run/systemd/resolve/resolv.conf")
POLL_S = 0.3
# The share of the timeout after which a change that fails its checks is given up. The rest is for the confirmation.
VERIFY_SHARE = 0.75


def read(path: str) -> str:
    """Return a file's content, or an empty string if it is missing."""
    return Path(path).read_text(encoding="utf-8", errors="surrogateescape") if os.path.isfile(path) else ""


def is_active(module: AnsibleModule, unit: str) -> bool:
    """Return whether a unit is running, starting or stopping."""
    return module.run_command(["systemctl", "is-active", unit])[1].strip() not in ("inactive", "failed", "")


def query_ip(module: AnsibleModule, *arguments: str) -> list[dict[str, Any]]:
    """Run ip, and return its JSON output."""
    return list(json.loads(module.run_command(["ip", "-json", *arguments], check_rc=True)[1] or "[]"))


def read_routes(module: AnsibleModule) -> list[tuple[str, str, str]]:
    """Return the IPv4 routes over a gateway."""
    routes = query_ip(module, "-4", "route", "show")
    return [(route["dst"], route["gateway"], route["dev"]) for route in routes if "gateway" in route]


def read_interfaces_files(path: str, files: dict[str, str]) -> dict[str, str]:
    """Add one of ifupdown's files, and those that it includes."""
    path = path if path == ifupdown.MAIN else os.path.normpath(path)
    if path not in files and os.path.isfile(path):
        files[path] = read(path)
        for pattern, directories in ifupdown.list_includes(path, files[path]):
            for found in sorted(glob.glob(f"{pattern}/*" if directories else pattern)):
                if not directories or re.fullmatch(r"[\w-]+", os.path.basename(found)):
                    read_interfaces_files(found, files)
    return files


def find_networkd_files(pattern: str) -> list[str]:
    """Return networkd's files in the order in which it reads them. One in /etc hides those of the same name."""
    found = (path for directory in NETWORKD_DIRECTORIES for path in glob.glob(f"{directory}/{pattern}"))
    paths = {os.path.basename(path): path for path in found}
    return [paths[name] for name in sorted(paths)]


def read_with_drop_ins(path: str) -> str:
    """Return the content of one of networkd's files, followed by that of its drop-ins."""
    return "\n".join(map(read, [path, *find_networkd_files(f"{os.path.basename(path)}.d/*.conf")]))


def read_netdevs() -> dict[str, tuple[str, str]]:
    """Return the path of the .netdev file in effect for each interface, and its content with all drop-ins."""
    netdevs: dict[str, tuple[str, str]] = {}
    for path in filter(read, find_networkd_files("*.netdev")):
        content = read_with_drop_ins(path)
        netdevs.setdefault(networkd.find_netdev_name(content), (path, content))
    return netdevs


def read_networks(document: Sequence[Mapping[str, Any]]) -> dict[str, tuple[str, str]]:
    """Return the path of the .network file in effect for each interface, and its content with all drop-ins."""
    networks = {}
    for item in document:
        match = re.search(r"(?m)^NETWORK_FILE=(.+)$", read(f"/run/systemd/netif/links/{item['ifindex']}"))
        if match:
            networks[item["ifname"]] = (match[1], read_with_drop_ins(match[1]))
    return networks


def read_iaids(document: Sequence[Mapping[str, Any]]) -> dict[str, int]:
    """Return the IAID of each interface that has a DHCP lease from networkd."""
    found = {item["ifname"]: dhcp.find_iaid(read(f"/run/systemd/netif/leases/{item['ifindex']}")) for item in document}
    return {name: iaid for name, iaid in found.items() if iaid is not None}


def read_name_servers() -> list[str]:
    """Return the host's IPv4 name servers."""
    return dhcp.list_name_servers(map(read, RESOLVERS))


def observe(module: AnsibleModule) -> Host:
    """Read the host's interfaces and their configuration."""
    document = query_ip(module, "-details", "address", "show")
    paths = [RECORD, KEEPALIVED, ifupdown.CLOUD_INIT, networkd.NETPLAN_WAIT, networkd.OWN_WAIT]
    paths += [networkd.MTU_UNIT, networkd.MTU_DROP_IN]
    paths += glob.glob(f"{networkd.PREFIX}*") + sorted(glob.glob(sysctl.FILES))
    files = {path: read(path) for path in paths if os.path.isfile(path)}
    backends: list[Backend] = []
    if is_active(module, "systemd-networkd.service"):
        backends.append(networkd.Networkd(read_networks(document), dict(files), read_netdevs(), read_iaids(document)))
    if module.get_bin_path("ifup") and not os.path.isdir("/usr/share/ifupdown2"):
        own = read_interfaces_files(ifupdown.MAIN, {})
        backends.append(ifupdown.Ifupdown(own, os.path.isdir(os.path.dirname(ifupdown.CLOUD_INIT))))
        files.update(own)
    return Host(parse_links(document), backends, files, read_routes(module))


def is_unconfirmed() -> bool:
    """Return whether a change has been neither confirmed nor rolled back."""
    return PENDING.exists() or REVERTING.exists()


def await_end(module: AnsibleModule) -> None:
    """Wait until no change is in progress. The unit's own time limits bound the wait."""
    while is_active(module, UNIT):
        time.sleep(POLL_S)
    if is_unconfirmed():
        module.run_command(["systemd-run", "--wait", "--collect", f"--unit={UNIT}", PROGRAM, "end"], check_rc=True)


def stage(directory: Path, transition: Transition) -> None:
    """Store a transition for the program."""
    directory.mkdir(parents=True)
    for name, commands in (("before", transition.before), ("after", transition.after)):
        (directory / name).write_text("".join(f"{shlex.join(command)}\n" for command in commands), encoding="utf-8")
    (directory / "paths").write_text("".join(f"{path}\n" for path in transition.files), encoding="utf-8")
    for index, content in enumerate(transition.files.values()):
        if content is not None:
            (directory / str(index)).write_text(content, encoding="utf-8", errors="surrogateescape")


def start(module: AnsibleModule, host: Host, plan: Plan) -> None:
    """Hand the change to a unit that outlives this connection, and that rolls back when it ends."""
    timeout = module.params["timeout"]
    sizes, required = choose_probes(plan, module.params["addresses"], module.params["peers"], host.links)
    unresponsive = set(find_unresponsive(dict.fromkeys(sizes, 2 * PING_OVERHEAD))) - required
    Path(DIRECTORY).mkdir(mode=0o700, exist_ok=True)
    for directory in filter(Path.exists, (STAGED, CONFIRMED)):
        shutil.rmtree(directory)
    LOG.write_text("", encoding="utf-8")
    stage(STAGED / "forward", plan.forward)
    stage(STAGED / "back", plan.back)
    if plan.stops_keepalived and is_active(module, "keepalived.service"):
        (STAGED / "keepalived").touch()
    renews_lease = any(host.links[name].leased for name in plan.restarted if name in host.links)
    expected = {
        "links": {name: asdict(plan.links[name]) for name in plan.restarted if name in plan.links},
        "routes": plan.routes,
        "name_servers": read_name_servers() if renews_lease else [],
        "sizes": {address: size for address, size in sizes.items() if address not in unresponsive},
        "deadline": time.monotonic() + timeout * VERIFY_SHARE,
    }
    (STAGED / "expected.json").write_text(json.dumps(expected), encoding="utf-8")
    properties = (f"RuntimeMaxSec={timeout}", f"TimeoutStopSec={max(timeout, 90)}", f"ExecStopPost={PROGRAM} end")
    options = ["--collect", f"--unit={UNIT}", *(f"--property={item}" for item in properties)]
    module.run_command(["systemd-run", *options, PROGRAM, "try"], check_rc=True)


def verify(module: AnsibleModule) -> bool:
    """Wait until the change passes its checks, or else until it is rolled back. Return whether it passed."""
    while not (PENDING / "applied").exists() and is_active(module, UNIT):
        time.sleep(POLL_S)
    expected = json.loads(read(str(PENDING / "expected.json")) or "{}")
    while expected and PENDING.exists():
        wanted = {name: Link(**link) for name, link in expected["links"].items()}
        links = parse_links(query_ip(module, "-details", "address", "show"))
        lost = sorted(set(expected["name_servers"]) - set(read_name_servers()))
        defects = list(list_defects(wanted, expected["routes"], links, read_routes(module)))
        defects += [f"the name server {server} is missing" for server in lost]
        defects = defects or [
            f"{address} does not respond to pings of {expected['sizes'][address]} bytes"
            for address in find_unresponsive(expected["sizes"])
        ]
        if not defects:
            return True
        if time.monotonic() > expected["deadline"]:
            with LOG.open("a", encoding="utf-8") as log:
                log.write(f"The checks failed: {'; '.join(defects)}.\n")
            module.run_command(["systemctl", "stop", UNIT])
            break
        time.sleep(POLL_S)
    await_end(module)
    return False


def confirm(module: AnsibleModule) -> bool:
    """Keep the change, unless the rollback has begun. Both rename the same directory, so only one can happen."""
    try:
        PENDING.rename(CONFIRMED)
    except FileNotFoundError:
        pass
    else:
        module.run_command(["sync", DIRECTORY], check_rc=True)
        module.run_command(["systemctl", "stop", UNIT])
    await_end(module)
    return CONFIRMED.exists()


def list_mtus(links: Mapping[str, Link]) -> dict[str, int]:
    """Return the MTU at each address."""
    return {strip_prefix(address): link.mtu for link in links.values() for address in link.addresses + link.leased}


def describe(host: Host, plan: Plan) -> list[dict[str, str]]:
    """Return the plan as Ansible's diffs."""
    diffs = [
        {"before_header": path, "after_header": path, "before": host.files.get(path, ""), "after": content or ""}
        for path, content in plan.forward.files.items()
        if path != RECORD
    ]
    return diffs + ([{"prepared": f"Interfaces to restart: {', '.join(plan.restarted)}\n"}] if plan.restarted else [])


def main() -> None:
    """Run one step."""
    module = AnsibleModule(
        argument_spec={
            "state": {
                "type": "str",
                "choices": ["inspected", "planned", "applied", "started", "verified", "confirmed"],
                "default": "applied",
            },
            "bridge": {"type": "str", "default": ""},
            "interfaces": {"type": "dict", "default": {}},
            "addresses": {"type": "dict", "required": True},
            "peers": {"type": "list", "elements": "dict", "default": []},
            "timeout": {"type": "int", "default": 120},
        },
        supports_check_mode=True,
    )
    params, state = module.params, module.params["state"]
    if state in ("verified", "confirmed") and not module.check_mode:
        passed = verify(module) if state == "verified" else confirm(module)
        links = parse_links(query_ip(module, "-details", "address", "show"))
        module.exit_json(changed=passed, log=read(str(LOG)).splitlines(), mtus=list_mtus(links))
    if state != "inspected" and not module.check_mode:
        await_end(module)
    host = observe(module)
    plan = make_plan(params["bridge"], params["interfaces"], params["addresses"], host)
    result: dict[str, Any] = {"mtus": list_mtus(host.links)}
    if state == "inspected":
        result["problems"] = [asdict(problem) for problem in plan.problems]
        result["interfaces"] = {
            name: {
                "addresses": [strip_prefix(address) for address in link.addresses + link.leased],
                "master": link.master or None,
                "parent": link.parent or None,
                "mtu": link.mtu,
            }
            for name, link in plan.links.items()
        }
        module.exit_json(changed=False, **result)
    if plan.problems:
        module.fail_json(
            msg="\n".join(end_sentence(f"{item.variable}: {item.problem}; {item.fix}") for item in plan.problems)
        )
    if state == "started" and plan.changed and not module.check_mode:
        start(module, host, plan)
    if module._diff:
        result["diff"] = describe(host, plan)
    packages = [*plan.packages, *([] if module.get_bin_path("ping") else ["iputils-ping"])]
    module.exit_json(changed=plan.changed or is_unconfirmed(), restarted=plan.restarted, packages=packages, **result)


if __name__ == "__main__":
    main()
