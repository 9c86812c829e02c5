"""The stages of the scenario `takeover`. Their results stay with the lab, so that -k can continue a run."""

from __future__ import annotations

import dataclasses
import pickle
from collections.abc import Callable, Mapping
from typing import TypeVar

from lab.hosts.plan import Lab
from lab.molecule import earlier
from tests.support.guests import qemu
from tests.support.guests.client import Answer
from tests.support.guests.cloud import Guest
from tests.support.members.steps import Step

Result = TypeVar("Result")

# The oldest deployment format has OpenNebula 6.10 without shared storage. Later formats have 7.4, shared storage and a
# running VM.
FIRST_FORMAT = earlier.selected_format() == 1
# From deployment format 3 on, three hosts run everything, with Ceph, monitoring, backups and the HA manager.
HYPERCONVERGED = earlier.selected_format() >= 3
# From format 4 on, `init` writes the inventory. On a real OpenNebula, the VM belongs to a tenant.
FROM_INIT = earlier.selected_format() >= 4
# From format 5 on, that tenant also has a VM with a snapshot, a public address and a backup of changed blocks.
SELF_SERVICE = earlier.selected_format() >= 5
# From format 6 on, the API gates keep an audit log, and a backup's source has a label.
AUDITED = earlier.selected_format() >= 6
# Up to format 6, oned's unit or settings differ from the current ones on every front-end.
ONED_OUTDATED = earlier.selected_format() <= 6


def once(lab: Lab, name: str, stage: Callable[[], Result]) -> Result:
    """Run a stage unless it has succeeded on this lab, and return its result."""
    path = lab.folder / f"{name}.stage"
    if not path.exists():
        path.write_bytes(pickle.dumps(stage()))
    return pickle.loads(path.read_bytes())  # noqa: S301  # only root can write to the lab's directory


@dataclasses.dataclass
class Backup:
    """A backup by the earlier release: its ID, the output of `nebula-backup list`, and the VM's records before it."""

    id: str
    listing: str
    records: str


@dataclasses.dataclass
class Published:
    """The tenant's VM in a private network: its public address, the ID of its boot, and what she can return to."""

    id: int
    address: str
    boot: str
    snapshot: int
    snapshot_checksum: str
    backup: int
    backup_checksum: str


@dataclasses.dataclass
class Before:
    backup: Backup
    ceph: Mapping[str, object]
    process: qemu.Process
    stopped: Guest
    running: Guest  # after the backup, which adds a history record


@dataclasses.dataclass
class Takeover:
    """The hosts' state before the first attempt, and the run that succeeded. Times are Unix times."""

    vault: bytes
    lacked: set[str]
    packages: Mapping[str, str]
    began: float
    step: Step
    answers: list[Answer]  # of the VM
    ended: float
