# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive the template of a restored VM from the record in its backup. No I/O.

OpenNebula's own conversion fails on a swap disk, looks networks up by name among the restoring user's, and merges the
owner's attributes into the template, where they could name any user's image.
"""

from __future__ import annotations

import copy
import re
from collections.abc import Iterable, Mapping
from xml.etree.ElementTree import Element, SubElement

from ...lib.cloud.model import Image, Vm, number

# The attribute of a restored VM: the ID of the original and the backup's name, and PENDING until it is complete.
ORIGIN_ATTRIBUTE, PENDING = "NEBULA_HA_RESTORED_FROM", " pending"
# The attribute of a VM whose disks were lost with the whole cloud: whether to start its successor, and the backup.
RECREATE_ATTRIBUTE = "NEBULA_HA_RECREATE"
# The attribute of a restored disk that was not persistent. Its image is deleted with the VM.
DISPOSABLE_ATTRIBUTE = "NEBULA_HA_DISPOSABLE"
ADDRESSES = ("IP", "IP6", "MAC")
# What oned adds to a template when it creates and deploys a VM, by the attribute that holds it.
_NIC = r"AR_ID|BRIDGE.*|CLUSTER_ID|IP6_(GLOBAL|LINK|ULA)|NETWORK(_MODE|_UID|_UNAME)?|NIC_ID|.*VLAN_.*|PHYDEV|VN_MAD"
DERIVED = {
    ".": r"(AUTOMATIC|NEBULA_HA|VROUTER)_.*|SCHED_ACTION|SECURITY_GROUP_RULE|SNAPSHOT|TEMPLATE_ID|TM_MAD_SYSTEM|VMID",
    "NIC": rf"{_NIC}|ALIAS_IDS|TARGET",
    "NIC_ALIAS": rf"{_NIC}|ALIAS_ID|PARENT_ID|TARGET",
    "PCI": rf"{_NIC}|(PREV_)?ADDRESS|BUS|DOMAIN|FUNCTION|NUMA_NODE|PCI_ID|SLOT|UUID|VM_.*",
    "CONTEXT": r"DISK_ID|(ETH|PCI)\d+_.*|VMID",
    "GRAPHICS": r"PORT",
    "NUMA_NODE": r"CPUS|MEMORY_NODE_ID|NODE_ID",
    "OS": r"UUID",
}
GENERATED_NAME = re.compile(r"NIC\d+(_ALIAS\d+)?")
# How a disk is attached, and what defines one without an image.
ATTACHMENT = re.compile(r"TARGET|DEV_PREFIX|CACHE|DISCARD|IO|IOTHREAD|SERIAL|VIRTIO_BLK_QUEUES|\w+_(BYTES|IOPS)_SEC\w*")
VOLATILE = ("TYPE", "SIZE", "FORMAT", "FS")
# The owner's attributes that describe the original's past.
OBSOLETE = ("ERROR", "NEBULA_HA_DESIRED", "SCHED_MESSAGE", "TPM_STATE", ORIGIN_ATTRIBUTE)


def set_text(parent: Element, tag: str, value: object) -> None:
    """Set the text of a child element, which is created if necessary."""
    child = parent.find(tag)
    (SubElement(parent, tag) if child is None else child).text = str(value)


def remove(parent: Element, *tags: str) -> None:
    """Remove all children with one of the tags."""
    parent[:] = [child for child in parent if child.tag not in tags]


def build(
    record: Element, restored: Mapping[int, int], images: Iterable[Image], keep_addresses: bool
) -> tuple[Element, list[str]]:
    """Return the template, and a note on each disk without its data. `restored` has the new images by disk ID."""
    template, known = copy.deepcopy(record.findall("TEMPLATE")[0]), {image.id: image for image in images}
    # A dummy NIC has no network, so all its attributes are the owner's.
    dummies = [nic for nic in template.findall("NIC") if nic.findtext("NETWORK_MODE", "").lower() == "dummy"]
    for path, pattern in DERIVED.items():
        for part in template.findall(path):
            derived = "NIC_ID|TARGET" if part in dummies else pattern
            part[:] = [child for child in part if not re.fullmatch(derived, child.tag)]
    for nic in dummies:
        remove(nic, *(() if keep_addresses else ADDRESSES))
    for nic in template.findall("*[NETWORK_ID]"):
        # oned accepts only one address, and derives the others from it.
        given = [tag for tag in ADDRESSES if nic.findtext(tag)]
        remove(nic, *given[keep_addresses:])
    _drop_generated_names(template)
    for context in template.findall("CONTEXT"):
        _restore_context(template, context, known.values())
    if (freeze := Vm.parse(record).freeze) != "NONE":
        set_text(SubElement(template, "BACKUP_CONFIG"), "FS_FREEZE", freeze)
    return template, _replace_disks(template, restored, known)


def _drop_generated_names(template: Element) -> None:
    """Let oned name the NICs anew. 7.4.0 renames a given NIC0 to _NIC0, and then finds no parent for its aliases."""
    aliases, renamed = template.findall("NIC_ALIAS"), {}
    # oned numbers them in this order.
    for nic_id, nic in enumerate([*template.findall("NIC"), *template.findall("PCI[TYPE='NIC']"), *aliases]):
        if GENERATED_NAME.fullmatch(name := nic.findtext("NAME", "")):
            remove(nic, "NAME")
            renamed[name] = f"NIC{nic_id}"
    for alias in aliases:
        if parent := renamed.get(alias.findtext("PARENT", "")):
            set_text(alias, "PARENT", parent)


def _restore_context(template: Element, context: Element, images: Iterable[Image]) -> None:
    """Keep oned from expanding the values again, now with oneadmin's variables. It expands an attribute only once."""
    sources = re.findall(r"(\S+):'", context.findtext("FILES_DS", ""))
    remove(context, "FILES_DS")
    for item in context:
        if "$" in (item.text or "") or (item.text or "").endswith("\\"):
            name = f"NEBULA_HA_CONTEXT_{len(template)}"
            set_text(template, name, item.text)
            item.text = f"${name}"
    if files := [f"$FILE[IMAGE_ID={image.id}]" for image in images if image.source in sources]:
        set_text(context, "FILES_DS", " ".join(files))


def _replace_disks(template: Element, restored: Mapping[int, int], known: Mapping[int, Image]) -> list[str]:
    disks, notes = template.findall("DISK"), []
    positions: dict[str, str] = {}
    remove(template, "DISK")
    for disk in disks:
        disk_id, kind = number(disk, "DISK_ID"), disk.findtext("TYPE", "").upper()
        new = Element("DISK")
        new.extend(child for child in disk if ATTACHMENT.fullmatch(child.tag))
        if disk_id in restored or ("CDROM" in kind and number(disk, "IMAGE_ID") in known):
            set_text(new, "IMAGE_ID", restored.get(disk_id, number(disk, "IMAGE_ID")))
            if disk_id in restored and (disk.findtext("PERSISTENT") != "YES" or disk.findtext(DISPOSABLE_ATTRIBUTE)):
                set_text(new, DISPOSABLE_ATTRIBUTE, "YES")
        elif kind in ("FS", "SWAP"):
            new.extend(child for child in disk if child.tag in VOLATILE)
            notes += [f"Its volatile disk {disk_id} is empty."] if kind == "FS" else []
        else:
            notes.append(f"Its disk {disk_id} is neither in the backup nor an existing CD image, and was left out.")
            continue
        positions[f"disk{disk_id}"] = f"disk{len(positions)}"
        template.append(new)
    # oned numbers the disks anew.
    for boot in template.findall("OS/BOOT"):
        devices = (positions.get(one, "") if one.startswith("disk") else one for one in (boot.text or "").split(","))
        boot.text = ",".join(filter(None, devices))
    return notes


def build_user_template(record: Element, origin: str, tpm_state: str) -> Element:
    """Return the owner's attributes. They are set on the existing VM, where they change nothing of its hardware."""
    template = copy.deepcopy(record.findall("USER_TEMPLATE")[0])
    remove(template, *OBSOLETE)
    set_text(template, ORIGIN_ATTRIBUTE, origin)
    if tpm_state:
        set_text(template, "TPM_STATE", tpm_state)
    return template
