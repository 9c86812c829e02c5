# SPDX-License-Identifier: Apache-2.0
"""What nebula.ha.init reads on freshly installed hosts."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

GIB = 1024**3


def disk(name: str, size_gib: float = 960, contents: str = "", busy: bool = False, **other: Any) -> dict[str, Any]:
    """Return a disk of init_facts, by default a blank SSD."""
    stable = f"/dev/disk/by-id/ata-{name}"
    device = {"path": f"/dev/{name}", "size": int(size_gib * GIB), "contents": contents, "busy": busy}
    device.update({key: other.pop(key) for key in ("holders", "unwritable") if key in other})
    defaults = {"wwid": "", "rotational": False, "removable": False, "whole": True}
    return {"name": stable, "aliases": [stable, f"/dev/{name}"], "device": device, **defaults, **other}


def link(*addresses: str, kind: str = "", leased: Sequence[str] = (), mtu: int = 1500) -> dict[str, Any]:
    """Return an interface of init_facts."""
    return {"kind": kind, "mtu": mtu, "addresses": list(addresses), "leased": list(leased)}


def hardware(number: int, **changes: Any) -> dict[str, Any]:
    """Return the init_facts of the host at 192.0.2.NUMBER."""
    return {
        "hostname": "debian",
        "timezone": "Etc/UTC",
        "cpu_flags": ["sse2", "sse4_2", "vmx"],
        "links": {"lo": link(), "eno1": link(f"192.0.2.{number}/24")},
        "unused_nics": {},
        "gateways": ["192.0.2.1"],
        "neighbors": [],
        "dns": ["192.0.2.2"],
        "disks": [disk("sda", contents="a partition table", busy=True), disk("sdb")],
        "labelled": [],
        **changes,
    }


def system(**changes: Any) -> dict[str, Any]:
    """Return the preflight_facts of a blank host."""
    return {
        "system": "debian",
        "release": "13",
        "init": "systemd",
        "memory_mb": 64000,
        "free_mb": {"/var/lib": 100000},
        "database": {"names": [], "ours": False, "populated": False},
        "opennebula": {"version": None, "ours": False, "sqlite": False},
        **changes,
    }


def simulate(used: Sequence[str] = ()) -> dict[str, Any]:
    """Return the module results of 192.0.2.11 to 192.0.2.13 for the connection plugin `simulated`."""
    shared = {
        "preflight_facts": [{"facts": system()}],
        "host_network": [{"problems": []}],
        "address_scan": [{"used": list(used)}],
    }
    return {"all": shared, **{f"192.0.2.{n}": {"init_facts": [{"facts": hardware(n)}]} for n in (11, 12, 13)}}
