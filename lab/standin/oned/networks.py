"""How oned rewrites a virtual network's template. Address ranges are stored in it, but rendered as AR_POOL."""

from __future__ import annotations

import ipaddress

from .api import INTERNAL, Refused
from .template import Template, merge, without

VLAN_IDS = ("VLAN_ID", "OUTER_VLAN_ID")
_FLAGS = tuple(f"AUTOMATIC_{name}" for name in VLAN_IDS)
_TAGGED = ("PHYDEV", "VLAN_ID")
_REQUIRED = {"dummy": ("BRIDGE",), "802.1Q": _TAGGED, "vxlan": _TAGGED, "ovswitch_vxlan": ("OUTER_VLAN_ID",)}
_FIRST_VLAN_ID = 2


def ranges(template: Template) -> list[dict[str, str]]:
    return [value for name, value in template if name == "AR" and isinstance(value, dict)]


def create(oid: int, template: Template) -> tuple[Template, dict[str, str]]:
    """Return a new network's stored template and its automatically assigned VLAN IDs."""
    given = {name: value for name, value in template if value and isinstance(value, str)}
    automatic = {
        name: str(_FIRST_VLAN_ID + oid)
        for name in VLAN_IDS
        if name not in given and given.get(f"AUTOMATIC_{name}", "").upper() == "YES"
    }
    for name in ("VN_MAD", *_REQUIRED.get(given.get("VN_MAD", ""), ())):
        if name not in given and name not in automatic:
            raise Refused(INTERNAL, f"The network needs {name}")
    groups = sorted(
        {0, *(int(group) for group in given.get("SECURITY_GROUPS", "").split(",") if group.strip().isdigit())}
    )
    added: Template = [("BRIDGE", given.get("BRIDGE", f"onebr{oid}")), ("SECURITY_GROUPS", ",".join(map(str, groups)))]
    stored = merge(without(template, "AR", "TEMPLATE_ID", *_FLAGS), added)
    for item in ranges(template):
        stored = add_range(stored, item)
    return stored, automatic


def update(old: Template, new: Template, automatic: dict[str, str]) -> Template:
    """Update a network's template, keeping its address ranges and automatic VLAN IDs.

    Unlike creation, an update does not add security group 0.
    """
    return [*without(new, "AR", "TEMPLATE_ID", *_FLAGS, *automatic), *(("AR", item) for item in ranges(old))]


def add_range(template: Template, item: dict[str, str]) -> Template:
    """Append an address range. Like oned, this does not check for overlaps."""
    number = len(ranges(template))
    mac = "02:00:" + ipaddress.IPv4Address(item.get("IP", number << 24)).packed.hex(":")
    return [*template, ("AR", {**item, "AR_ID": str(number), "MAC": item.get("MAC", mac).lower()})]


def update_range(template: Template, item: dict[str, str]) -> Template:
    """Replace an address range, except for its type and first addresses."""
    for old in ranges(template):
        if old["AR_ID"] == item.get("AR_ID"):
            new = item | {key: old[key] for key in ("TYPE", "IP", "IP6", "MAC") if key in old}
            return [(name, new if value is old else value) for name, value in template]
    raise Refused(INTERNAL, "The network has no such address range")
