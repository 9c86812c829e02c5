#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gather what nebula.ha.init needs to know about a host, beyond preflight's facts."""

from __future__ import annotations

DOCUMENTATION = r"""
module: init_facts
short_description: Report a host's disks, addresses, gateways and CPU features
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Gathers the facts from which M(nebula.ha.init_inventory) proposes an inventory. Changes nothing.
extends_documentation_fragment:
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  disks:
    description: Devices to report even if they are neither disks nor partitions.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Read the host's disks and network
  nebula.ha.init_facts:
"""

RETURN = r"""
facts:
  description: The facts.
  returned: success
  type: dict
  contains:
    hostname:
      description: The host name.
      type: str
    timezone:
      description: The time zone, or an empty string.
      type: str
    cpu_flags:
      description: Those of V(vmx), V(svm), V(sse2) and V(sse4_2) that the CPU has.
      type: list
      elements: str
    links:
      description: The interfaces by name, with their C(kind), C(mtu), static C(addresses) and C(leased) addresses.
      type: dict
    unused_nics:
      description: The speed in Mbit/s of each Ethernet NIC that is not configured, or 0 if it is unknown.
      type: dict
    gateways:
      description: The gateways of the default routes.
      type: list
      elements: str
    neighbors:
      description: The IPv4 addresses that the host has resolved to a MAC address.
      type: list
      elements: str
    dns:
      description: The DNS servers, without those on the loopback interface.
      type: list
      elements: str
    disks:
      description: The disks and partitions, with their stable C(name), and their state in C(device).
      type: list
      elements: dict
    labelled:
      description: The devices that hold a Ceph OSD.
      type: list
      elements: dict
"""

import json
import os
from dataclasses import asdict
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._ceph import devices
from ansible_collections.nebula.ha.plugins.module_utils._ceph.discovery import list_disks
from ansible_collections.nebula.ha.plugins.module_utils._host_network.links import Links, parse_links
from ansible_collections.nebula.ha.plugins.module_utils._system.facts import read

CPU_FLAGS = {"vmx", "svm", "sse2", "sse4_2"}
# With systemd-resolved, the first file names only a stub on the loopback interface.
RESOLVER_FILES = ("/etc/resolv.conf", "/run/systemd/resolve/resolv.conf")


def query_ip(module: AnsibleModule, *arguments: str) -> Any:
    """Return the parsed output of an `ip` command."""
    program = module.get_bin_path("ip", required=True)
    return json.loads(module.run_command([program, "-json", *arguments], check_rc=True)[1].strip() or "[]")


def list_dns_servers(text: str) -> list[str]:
    """Return the servers of a resolv.conf, without local stubs and IPv6 addresses."""
    rows = (line.split() for line in text.splitlines())
    servers = (row[1] for row in rows if len(row) > 1 and row[0] == "nameserver")
    return [server for server in dict.fromkeys(servers) if not server.startswith("127.") and ":" not in server]


def list_gateways(routes: list[dict[str, Any]]) -> list[str]:
    """Return the gateways of the default routes, including those with several next hops."""
    hops = (hop for route in routes if route.get("dst") == "default" for hop in route.get("nexthops", [route]))
    return [hop["gateway"] for hop in hops if "gateway" in hop]


def read_timezone(etc: Path) -> str:
    """Return the zone that /etc/localtime links to. If that is a copy, /etc/timezone may name it."""
    if (etc / "localtime").is_symlink():
        return os.readlink(etc / "localtime").partition("zoneinfo/")[2]
    return read(str(etc / "timezone")).strip()


def list_unused_nics(links: Links, sysfs: Path) -> dict[str, int]:
    """Return the speed of each unconfigured NIC. One that is down may have a cable, unlike one without a carrier."""
    parents, found = {link.parent for link in links.values()}, {}
    for name, link in links.items():
        entry = sysfs / name
        if link.kind or link.master or link.addresses or link.leased or name in parents:
            continue
        # A BMC's link to its host is a USB NIC.
        is_usb = any(part.startswith("usb") for part in entry.resolve().parts)
        is_virtual = not (entry / "device").exists() or (entry / "device/physfn").exists()
        is_ethernet = devices.read_attribute(entry / "type") == "1" and not (entry / "phy80211").exists()
        if is_ethernet and not is_usb and not is_virtual and devices.read_attribute(entry / "carrier") != "0":
            found[name] = max(int(devices.read_attribute(entry / "speed") or 0), 0)
    return found


def main() -> None:
    """Gather the facts and exit."""
    module = AnsibleModule(
        argument_spec={"disks": {"type": "list", "elements": "str", "default": []}}, supports_check_mode=True
    )
    links = parse_links(query_ip(module, "-details", "address", "show"))
    disks = list_disks(named=module.params["disks"])
    facts = {
        "hostname": os.uname().nodename,
        "timezone": read_timezone(Path("/etc")),
        "cpu_flags": sorted(CPU_FLAGS.intersection(read("/proc/cpuinfo").split())),
        "links": {
            name: {"kind": link.kind, "mtu": link.mtu, "addresses": link.addresses, "leased": link.leased}
            for name, link in links.items()
        },
        "unused_nics": list_unused_nics(links, Path("/sys/class/net")),
        "gateways": list_gateways(query_ip(module, "-4", "route", "show")),
        "neighbors": [entry["dst"] for entry in query_ip(module, "-4", "neighbor", "show") if "lladdr" in entry],
        "dns": list_dns_servers("\n".join(map(read, RESOLVER_FILES))),
        "disks": [{**asdict(disk), "device": asdict(devices.inspect(disk.name))} for disk in disks],
        "labelled": [asdict(device) for device in devices.find_labelled()],
    }
    module.exit_json(changed=False, facts=facts)


if __name__ == "__main__":
    main()
