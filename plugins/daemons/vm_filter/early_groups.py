# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply a NIC's security groups while OpenNebula's driver has yet to apply them, or is replacing them.

The driver does so only in `post`, seconds after the VM has started or arrived (6.10 and 7.4). These chains are in the
table mangle, because the driver edits the table filter by line number.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from ipaddress import ip_address
from xml.etree.ElementTree import Element

from ...module_utils._network.vm_security_groups import DIRECTIONS, FILTERING, admits_everything, read_groups
from .commands import run

_PROGRAMS = {4: "iptables", 6: "ip6tables"}
_COMMON = {"ALL": "all", "TCP": "tcp", "UDP": "udp", "IPSEC": "esp"}
_PROTOCOLS = {4: {**_COMMON, "ICMP": "icmp"}, 6: {**_COMMON, "ICMPV6": "icmpv6"}}
_ALWAYS = (
    "-m conntrack --ctstate ESTABLISHED,RELATED",
    # This node has yet to learn the connections of a migrated VM. Such a segment cannot open one.
    "-p tcp --tcp-flags SYN,ACK ACK",
)
_NEIGHBOR_DISCOVERY = {4: [], 6: [f"-p icmpv6 --icmpv6-type {kind}" for kind in range(133, 138)]}
_CHAIN = re.compile(r"(?m)^-(?:N|A .* -j) (early-(one-\d+-\d+)-[io])$")


def read_rules(vm: Element) -> dict[str, list[Element]]:
    """Return the rules of each tap device that the driver restricts. With an empty list of groups, it drops all."""
    found = {}
    for nic in vm.findall("TEMPLATE/NIC[SECURITY_GROUPS]"):
        rules = [rule for group in read_groups(vm, nic) for rule in group]
        if nic.findtext("VN_MAD") in FILTERING and not admits_everything(rules):
            found[f"one-{int(vm.findtext('ID', ''))}-{int(nic.findtext('NIC_ID', ''))}"] = rules
    return found


def list_taps() -> set[str]:
    """Return the tap devices that have early rules."""
    return {match[2] for match in _CHAIN.finditer(run("iptables", "-w", "-t", "mangle", "-S").stdout)}


def list_finished() -> set[str]:
    """Return the tap devices for which the driver has written its last rule."""
    return set(re.findall(r"(?m)^-A (one-\d+-\d+)-o -j DROP$", run("ip6tables", "-w", "-S").stdout))


def replace(old: Collection[str], new: Mapping[str, Sequence[Element]]) -> None:
    """Remove the rules of some tap devices and add those of others, in one transaction for each IP version."""
    for version, program in _PROGRAMS.items() if old or new else ():
        rules = run(program, "-w", "-t", "mangle", "-S").stdout
        found = [one for one in _CHAIN.finditer(rules) if one[2] in {*old, *new}]
        lines = [one[0].replace("-A", "-D", 1) for one in found if one[0].startswith("-A")]
        lines += [f"{action} {chain}" for chain in {one[1] for one in found} for action in ("-F", "-X")]
        lines += [line for tap, rules in new.items() for line in _render_chains(tap, rules, version)]
        run(f"{program}-restore", "-w", "--noflush", stdin="\n".join(["*mangle", *lines, "COMMIT", ""]))


def _render_chains(tap: str, rules: Sequence[Element], version: int) -> Iterator[str]:
    for direction, chain, peer in zip(DIRECTIONS, (f"early-{tap}-i", f"early-{tap}-o"), ("src", "dst"), strict=False):
        matches = [*_ALWAYS, *_NEIGHBOR_DISCOVERY[version]]
        for rule in rules:
            if rule.findtext("RULE_TYPE", "").upper() == direction:
                # A malformed rule admits nothing here. Whether it fails the VM is up to the driver.
                with suppress(ValueError):
                    matches += _list_matches(rule, version, peer)
        yield from (f"-N {chain}", *(f"-A {chain} {match} -j RETURN" for match in matches), f"-A {chain} -j DROP")
    yield f"-A FORWARD -m physdev --physdev-is-bridged --physdev-out {tap} -j early-{tap}-i"
    yield f"-A FORWARD -m physdev --physdev-is-bridged --physdev-in {tap} -j early-{tap}-o"
    yield f"-A INPUT -m physdev --physdev-in {tap} -j early-{tap}-o"


def _list_matches(rule: Element, version: int, peer: str) -> list[str]:
    protocol = _PROTOCOLS[version].get(rule.findtext("PROTOCOL", "").upper())
    if protocol is None:
        return []
    services = peers = [""]
    if protocol.startswith("icmp") and (kind := rule.findtext(f"{protocol.upper()}_TYPE")):
        services = [f" --{protocol}-type {_read_number(kind, 8)}"]
    elif ports := rule.findtext("RANGE"):
        ranges = ([_read_number(port, 16) for port in re.split("[:-]", one)] for one in ports.split(","))
        services = [f" --dport {min(one)}:{max(one)}" for one in ranges if protocol in ("tcp", "udp")]
    if rule.find("IP") is not None or rule.find("SIZE") is not None:
        firsts = [ip_address(text) for name in ("IP", "IP6", "IP6_GLOBAL", "IP6_ULA") if (text := rule.findtext(name))]
        size = int(rule.findtext("SIZE", ""))
        # Arithmetic also drops the free text that Python accepts as the scope of an IPv6 address.
        spans = (f"{one + 0}-{one + (size - 1)}" for one in firsts if one.version == version and size > 0)
        peers = [f" -m iprange --{peer}-range {span}" for span in spans]
    return [f"-p {protocol}{service}{addresses}" for service in services for addresses in peers]


def _read_number(text: str, bits: int) -> int:
    if not 0 <= int(text) < 2**bits:
        raise ValueError(f"{text} is out of range")
    return int(text)
