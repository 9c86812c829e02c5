# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a zone's datastores, networks, images, VM groups and templates, and compare them with their declarations."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from xml.etree import ElementTree

from .._api.model import root_of, serialize_template, template_value
from .attributes import DATASTORE, GNAME, PERMISSIONS, UNAME, Attributes, Value, Vector, get_string, satisfies
from .networks import VLAN_IDS
from .secret_attributes import MASK, redact

NO_CLUSTER = -1
# Declared like attributes, but set with chown and chmod.
ACCESS = (UNAME, GNAME, PERMISSIONS)
# The state of an image or a network whose driver failed.
ERROR = 5
BITS = tuple(f"{who}_{what}" for who in ("OWNER", "GROUP", "OTHER") for what in "UMA")
# In the order of their numbers in an image's document.
IMAGE_TYPES = ("OS", "CDROM", "DATABLOCK", "KERNEL", "RAMDISK", "CONTEXT", "BACKUP", "FILESYSTEM")
# The keys with which a template's DISK, NIC or VMGROUP names another resource.
REFERENCES = {"IMAGE": "images", "NETWORK": "networks", "VMGROUP_NAME": "vm_groups"}
# A kernel or a context file, as in $FILE[IMAGE="name"].
_FILE = re.compile(r'\$FILE\[\s*IMAGE\s*=\s*"?([^",\]]+)')


@dataclass(frozen=True)
class Kind:
    """A resource type: its name in messages, the prefix of its API calls, and its XML tag."""

    word: str
    calls: str
    tag: str
    # Attributes that a template update cannot set.
    once: tuple[str, ...] = ()
    # Arguments of the allocate call after the template.
    place: tuple[int, ...] = ()
    # Whether oned copies a file into a datastore first.
    copied: bool = False
    # Whether the pool call takes an owner filter.
    owned: bool = True
    # States in which a driver is still creating the resource.
    pending: tuple[int, ...] = ()
    # Arguments of the info call that make oned decrypt secrets. Pool calls never do.
    decrypt: tuple[bool, ...] = (True,)


# In dependency order.
KINDS: Mapping[str, Kind] = {
    "datastores": Kind(
        "datastore", "datastore", "DATASTORE", once=("TYPE", "BASE_PATH"), place=(NO_CLUSTER,), owned=False
    ),
    "security_groups": Kind("security group", "secgroup", "SECURITY_GROUP"),
    "networks": Kind(
        "virtual network",
        "vn",
        "VNET",
        once=("AR", "AUTOMATIC_VLAN_ID", "AUTOMATIC_OUTER_VLAN_ID", "TEMPLATE_ID", "TEMPLATE_NAME", "VNET_UPDATE"),
        place=(NO_CLUSTER,),
        pending=(0, 2),  # INIT, LOCK_CREATE
    ),
    "images": Kind(
        "image",
        "image",
        "IMAGE",
        once=(DATASTORE, "PATH", "SOURCE", "SIZE", "TYPE", "FORMAT", "FS", "PERSISTENT", "TM_MAD"),
        copied=True,
        pending=(4,),  # LOCKED
    ),
    "vm_groups": Kind("VM group", "vmgroup", "VM_GROUP", once=("ROLE",)),
    "templates": Kind("template", "template", "VMTEMPLATE", decrypt=(False, True)),
}


@dataclass(frozen=True)
class Resource:
    """A resource as oned stores it."""

    id: int
    name: str
    owner: int
    state: int
    permissions: str
    attributes: Attributes = field(default_factory=dict)
    # Values outside the template, such as VLAN_ID_AUTOMATIC.
    properties: Vector = field(default_factory=dict)
    ranges: tuple[Vector, ...] = ()
    roles: tuple[Vector, ...] = ()


def template(attributes: Attributes) -> str:
    """Serialize attributes for oned."""
    text = serialize_template([(name, value) for name, values in attributes.items() for value in values])
    return f"{text}\n" if text else ""


def display(attributes: Attributes, mask: str = MASK) -> str:
    """Format attributes for a diff or a message, with secrets masked."""
    masked = redact(attributes, mask)
    return "".join(f"{name} = {template_value(value)}\n" for name, values in masked.items() for value in values)


def select_updates(kind: Kind, wanted: Attributes, found: Attributes) -> Attributes:
    """Select the declared attributes that need a template update."""
    return {
        name: values
        for name, values in wanted.items()
        if name not in (*kind.once, *ACCESS) and not _matches(name, found.get(name, []), values)
    }


def _matches(name: str, found: list[Value], wanted: list[Value]) -> bool:
    return len(found) == len(wanted) and all(satisfies(name, *pair) for pair in zip(found, wanted, strict=False))


def find_image_drift(wanted: Attributes, image: Resource) -> list[str]:
    """Name the creation-time attributes that differ. SIZE and FORMAT are left out because oned measures them."""
    expected = {name: get_string(wanted, name) for name in (DATASTORE, "PATH", "TYPE", "PERSISTENT") if name in wanted}
    if expected.get("TYPE", "").upper() in IMAGE_TYPES:
        expected["TYPE"] = str(IMAGE_TYPES.index(expected["TYPE"].upper()))
    if "PERSISTENT" in expected:
        expected["PERSISTENT"] = "1" if expected["PERSISTENT"] == "YES" else "0"
    return [name for name, value in expected.items() if image.properties.get(name, value) != value]


def is_failed_creation(kind: Kind, found: Resource) -> bool:
    """Return whether a resource is in state ERROR and has never been usable, so that deleting it loses nothing.

    oned sets an image's SOURCE, and adds a network's address ranges, only after the driver has succeeded.
    """
    if found.state != ERROR:
        return False
    if kind.copied:
        return found.properties.get("SOURCE") == "" and found.properties.get("RUNNING_VMS") == "0"
    return not found.ranges and found.properties.get("USED_LEASES") == "0"


def list_dependencies(kind: Kind, wanted: Attributes, default_datastore: str) -> list[str]:
    """Return the resources that a declaration refers to by name, such as `image debian`."""
    if kind.copied:
        return [f"{KINDS['datastores'].word} {get_string(wanted, DATASTORE) or default_datastore}"]
    if kind is not KINDS["templates"]:
        return []
    found = []
    for vector in (value for values in wanted.values() for value in values if isinstance(value, dict)):
        for key, value in vector.items():
            if key in REFERENCES:
                found.append(f"{KINDS[REFERENCES[key]].word} {value}")
            found += [f"{KINDS['images'].word} {name.strip()}" for name in _FILE.findall(value)]
    return list(dict.fromkeys(found))


def parse(kind: Kind, text: str) -> tuple[Resource, ...]:
    """Parse the document of a pool."""
    return tuple(_resource(item) for item in root_of(text, f"{kind.tag}_POOL").findall(kind.tag))


def parse_one(kind: Kind, text: str) -> Resource:
    """Parse the document of one resource."""
    return _resource(root_of(text, kind.tag))


def leaves(element: ElementTree.Element) -> Vector:
    """Return the text of each child that has no children."""
    return {child.tag: child.text or "" for child in element if len(child) == 0}


def read_template(item: ElementTree.Element) -> Attributes:
    """Return the attributes in an object's template."""
    attributes: Attributes = {}
    for child in item.findall("TEMPLATE/*"):
        attributes.setdefault(child.tag, []).append(leaves(child) if len(child) else child.text or "")
    return attributes


def _resource(item: ElementTree.Element) -> Resource:
    attributes, properties = read_template(item), leaves(item)
    # An automatically assigned ID is not in the template.
    attributes.update({name: [properties[name]] for name in VLAN_IDS if properties.get(name)})
    mode = "".join(item.findtext(f"PERMISSIONS/{bit}", "0") for bit in BITS)
    return Resource(
        id=int(item.findtext("ID", "-1")),
        name=item.findtext("NAME", ""),
        owner=int(item.findtext("UID", "-1")),
        state=int(item.findtext("STATE", "0")),
        permissions=f"{int(mode, 2):03o}",
        attributes=attributes,
        properties=properties,
        ranges=tuple(map(leaves, item.findall("AR_POOL/AR"))),
        roles=tuple(map(leaves, item.findall("ROLES/ROLE"))),
    )


def bits(permissions: str) -> tuple[int, ...]:
    """Convert a mode to the nine arguments of a chmod call."""
    return tuple(int(bit) for bit in f"{int(permissions, 8):09b}")
