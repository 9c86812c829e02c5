# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which record each VM gets in a restored database. No I/O.

A restore takes the control plane back, but not the VMs and their disks. Each VM therefore keeps the newest record that
can be found, corrected by where it really runs. Otherwise it could be started twice, and its addresses given away.
"""

from __future__ import annotations

import copy
import enum
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from xml.etree.ElementTree import Element

from ....module_utils._placement.lcm_states import Kind, look_up
from ....module_utils._placement.vm_pool import ACTIVE, POWEROFF, RUNNING
from ...lib.cloud.model import DONE, number
from .survey import Survey, sequence
from .vm_template import RECREATE_ATTRIBUTE, remove, set_text

START, KEEP_OFF = "start", "hold"
# A VM that is off is also ACTIVE during an operation, such as its backup.
OFF = (Kind.COLD, Kind.COLD_FAILED, Kind.STOPPING)


class Source(enum.Enum):
    """Where a VM's record comes from."""

    CURRENT = "the current database"
    DIRECTORY = "its directory"
    SAVED = "the backup"


@dataclass(frozen=True)
class Outcome:
    """What becomes of a VM. Without a record, it runs but cannot be managed. `node` is where it runs, if it does."""

    vm: int
    record: Element | None = None
    source: Source = Source.SAVED
    node: str = ""
    uuid: str = ""
    gone: bool = False
    # Whether the survey shows that it does not run, whatever its record says.
    stopped: bool = False


@dataclass(frozen=True)
class Current:
    """The VMs in the database that is replaced."""

    records: Mapping[int, Element]
    terminated: Collection[int] = ()


def decide(
    saved: Mapping[int, Element], current: Current | None, survey: Survey, observed: Collection[str] | None
) -> Iterator[Outcome]:
    """Yield an outcome for each VM that is not terminated. `current` is None if that database is lost.

    `observed` names the hosts that the survey covers. It is None for a whole cloud, which has no other hosts, and
    whose current records may have lost their disks too.
    """
    living = current.records if current else {}
    for vm in sorted({*saved, *living, *survey.running, *survey.records}):
        node, uuid = survey.running.get(vm, ("", ""))
        record, source = saved.get(vm), Source.SAVED
        if vm in living:
            record, source = living[vm], Source.CURRENT
        elif current and not node and (vm in current.terminated or record is None):
            continue
        elif sequence(survey.records.get(vm)) > sequence(record):
            record, source = survey.records[vm], Source.DIRECTORY
        if record is None or sequence(record) < 0:
            # A record from before its deployment would have a running VM deployed again.
            yield Outcome(vm, record, source, node, gone=bool(node))
            continue
        host = record.findtext("HISTORY_RECORDS/HISTORY[last()]/HOSTNAME")
        stopped = not node and (observed is None or (source is not Source.CURRENT and host in observed))
        yield Outcome(vm, record, source, node, uuid, stopped and not survey.has_disks(record), stopped)


def correct(outcome: Outcome, record: Element, host: Element | None, recreate: str, now: int) -> Element:
    """Return a record with the VM's real state. `host` is the record of the node on which it runs.

    If the VM's disks are gone, it is marked for the restore of the whole cloud from the backup `recreate`, if given.
    """
    result = copy.deepcopy(record)
    if outcome.gone:
        if recreate and not outcome.node:
            is_off = number(record, "STATE") != ACTIVE or look_up(number(record, "LCM_STATE")).kind in OFF
            wish = KEEP_OFF if is_off else START
            set_text(result.findall("TEMPLATE")[0], RECREATE_ATTRIBUTE, f"{recreate} {wish}")
        _set_state(result, DONE, 0)
        set_text(result, "ETIME", now)
    elif host is not None:
        _set_state(result, ACTIVE, RUNNING)
        set_text(result, "DEPLOY_ID", record.findtext("DEPLOY_ID") or outcome.uuid)
        last = result.findall("HISTORY_RECORDS/HISTORY")[-1]
        place = {"HID": number(host, "ID"), "HOSTNAME": outcome.node, "CID": number(host, "CLUSTER_ID", 0)}
        for tag, value in {**place, "ETIME": 0, "RETIME": 0, "ACTION": 0}.items():
            set_text(last, tag, value)
    elif outcome.stopped and number(record, "STATE") == ACTIVE:
        _set_state(result, POWEROFF, 0)
    if outcome.source is not Source.CURRENT:
        remove(result.findall("USER_TEMPLATE")[0], "NEBULA_HA_DESIRED")
    return result


def is_accurate(outcome: Outcome, record: Element) -> bool:
    """Return whether a record of the current database needs no correction."""
    place = (
        record.findtext("HISTORY_RECORDS/HISTORY[last()]/HOSTNAME"),
        number(record, "STATE"),
        number(record, "LCM_STATE"),
    )
    in_place = not outcome.node or place == (outcome.node, ACTIVE, RUNNING)
    return outcome.source is Source.CURRENT and not outcome.gone and in_place


def _set_state(record: Element, state: int, lcm_state: int) -> None:
    for tag, value in {
        "STATE": state,
        "LCM_STATE": lcm_state,
        "PREV_STATE": state,
        "PREV_LCM_STATE": lcm_state,
    }.items():
        set_text(record, tag, value)
    set_text(record, "RESCHED", 0)


def abridge(record: Element) -> Element:
    """Return the part of a record that VM lists show. oned replaces it at the VM's next change."""
    result = copy.deepcopy(record)
    for tag, kept in (("TEMPLATE", ("CPU", "MEMORY", "VCPU", "DISK", "NIC")), ("USER_TEMPLATE", ("LABELS",))):
        for part in result.findall(tag):
            part[:] = [child for child in part if child.tag in kept]
    return result


def list_needs(document: Element) -> Iterator[tuple[str, int]]:
    """Yield the table and ID of each object that a VM, or one of those objects, refers to."""
    paths = {
        "user_pool": ("UID",),
        "group_pool": ("GID", "GROUPS/ID"),
        "image_pool": ("TEMPLATE/DISK/IMAGE_ID",),
        "datastore_pool": ("DATASTORE_ID", "HISTORY_RECORDS/HISTORY/DS_ID"),
        "network_pool": ("TEMPLATE/*/NETWORK_ID", "PARENT_NETWORK_ID"),
        "cluster_pool": ("CLUSTER_ID", "CLUSTERS/ID"),
        "secgroup_pool": ("TEMPLATE/SECURITY_GROUP_RULE/SECURITY_GROUP_ID",),
        "vmgroup_pool": ("TEMPLATE/VMGROUP/VMGROUP_ID",),
    }
    for table, own in paths.items():
        texts = ((item.text or "").strip() for path in own for item in document.findall(path))
        yield from ((table, int(text)) for text in texts if text.isdecimal())
