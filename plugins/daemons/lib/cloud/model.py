# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the VMs, images and backups in OpenNebula's documents. No I/O."""

from __future__ import annotations

import re
from dataclasses import dataclass
from xml.etree.ElementTree import Element

from ....module_utils._placement.vm_pool import ACTIVE, BACKING_UP, POWEROFF, RUNNING, SUSPENDED

# The attribute with which a VM or an image opts in or out.
BACKUP_ATTRIBUTE = "NEBULA_HA_BACKUP"
# The attribute of an image that a restore is writing, or will delete with its VM: the image's ID, which a clone's
# copy of the attribute does not match, and the words of its stage.
RESTORE_ATTRIBUTE = "NEBULA_HA_RESTORE"
# The restricted attribute of a scheduled backup. It is kept for the retention, is kept for good, or may be deleted.
RETAINED_ATTRIBUTE = "NEBULA_HA_RETAINED"
RETAINED, FOREVER, RELEASED = "YES", "FOREVER", "NO"
# OpenNebula's modes, by the value of that attribute.
FULL, INCREMENT = "FULL", "INCREMENT"
MODES = {"full": FULL, "increment": INCREMENT, "incremental": INCREMENT}
# A VM's STATE.
HOLD, STOPPED, DONE, UNDEPLOYED = 2, 4, 6, 9
# A VM's LCM_STATE.
RESTORING = 71
# An image's TYPE and STATE.
BACKUP_TYPE = 6
READY, USED, DISABLED, LOCKED, ERROR, USED_PERSISTENT = 1, 2, 3, 4, 5, 8
SHARED_DRIVERS = ("shared", "qcow2")
WITHOUT_DATA = ("SWAP", "CDROM", "RBD_CDROM", "FILESYSTEM")
# Follows the snapshot's ID in a backup's SOURCE, which oned stores with the backup and lets no user change.
LABEL = re.compile(r"_t(?P<time>[0-9]+)(?:_j(?P<job>[0-9]+))?(?:_r(?P<repository>[0-9]+))?$")


def number(item: Element, path: str, default: int = -1) -> int:
    """Read an integer from a document. Users can put any text into their templates."""
    text = (item.findtext(path) or "").strip()
    return int(text) if re.fullmatch(r"-?[0-9]{1,18}", text) else default


def opts_in(template: Element | None, default: bool) -> bool:
    """Evaluate BACKUP_ATTRIBUTE. In doubt, a value asks for a backup."""
    value = ("" if template is None else template.findtext(BACKUP_ATTRIBUTE) or "").strip().lower()
    return value not in ("no", "false", "off", "0") if value else default


@dataclass(frozen=True)
class Disk:
    """A disk that holds data."""

    size_mb: int
    in_ceph: bool
    volatile: bool


@dataclass(frozen=True)
class Vm:
    """A VM. `node` is empty until it has been deployed, and `job` and `chain` are -1 if it has none."""

    id: int
    name: str
    state: int
    lcm_state: int
    wanted: bool = True
    disks: tuple[Disk, ...] = ()
    node: str = ""
    datastore: int = 0
    driver: str = ""
    created: int = 0
    # When its last operation began.
    since: int = 0
    job: int = -1
    # The backup image to which its next increment would be added.
    chain: int = -1
    has_filesystem: bool = False
    # The mode that it asks for, or an empty string, and how its file systems are frozen.
    mode: str = ""
    freeze: str = "NONE"
    ended: int = 0
    # When it stopped running. 0 while it runs.
    stopped: int = 0

    @classmethod
    def parse(cls, item: Element, default: bool = True) -> Vm:
        """Read a VM element. `default` tells whether VMs are backed up unless they opt out."""
        record = next(reversed(item.findall("HISTORY_RECORDS/HISTORY")), Element("HISTORY"))
        disks = [(disk, disk.findtext("TYPE", "").upper()) for disk in item.findall("TEMPLATE/DISK")]
        return cls(
            id=number(item, "ID"),
            name=item.findtext("NAME", ""),
            state=number(item, "STATE"),
            lcm_state=number(item, "LCM_STATE"),
            wanted=opts_in(item.find("USER_TEMPLATE"), default),
            disks=tuple(
                Disk(number(disk, "SIZE", 0), disk.findtext("DISK_TYPE", "").upper() == "RBD", kind == "FS")
                for disk, kind in disks
                if kind not in WITHOUT_DATA
            ),
            node=record.findtext("HOSTNAME", ""),
            datastore=number(record, "DS_ID", 0),
            driver=record.findtext("TM_MAD", ""),
            created=number(item, "STIME", 0),
            since=number(record, "STIME", 0),
            job=number(item, "BACKUPS/BACKUP_CONFIG/BACKUP_JOB_ID"),
            chain=number(item, "BACKUPS/BACKUP_CONFIG/INCREMENTAL_BACKUP_ID"),
            has_filesystem=any(kind == "FILESYSTEM" for _disk, kind in disks),
            mode=MODES.get(item.findtext(f"USER_TEMPLATE/{BACKUP_ATTRIBUTE}", "").strip().lower(), ""),
            freeze=item.findtext("BACKUPS/BACKUP_CONFIG/FS_FREEZE") or "NONE",
            ended=number(item, "ETIME", 0),
            stopped=number(record, "RETIME", 0),
        )

    @property
    def is_on_node(self) -> bool:
        """Whether the VM is in a state from which OpenNebula can back it up, now or soon."""
        return self.state in (ACTIVE, POWEROFF) and bool(self.node)

    @property
    def is_stopped_on_share(self) -> bool:
        """Whether the VM is undeployed, stopped or suspended, and the front-ends can read its directory."""
        return self.state in (UNDEPLOYED, STOPPED, SUSPENDED) and self.driver in SHARED_DRIVERS

    @property
    def at_rest_since(self) -> int:
        """The first second in which the disks of a VM that does not run were as they are now."""
        return max(self.since, self.stopped) + 1

    @property
    def is_running(self) -> bool:
        """Whether the VM runs and is in no operation."""
        return (self.state, self.lcm_state) == (ACTIVE, RUNNING)

    @property
    def is_restoring(self) -> bool:
        """Whether OpenNebula waits for the VM's restore in place."""
        return (self.state, self.lcm_state) == (ACTIVE, RESTORING)

    @property
    def is_backing_up(self) -> bool:
        """Whether OpenNebula considers a backup of the VM to be in progress."""
        return self.state == ACTIVE and self.lcm_state in BACKING_UP

    def __str__(self) -> str:
        return f"{self.name} ({self.id})"


@dataclass(frozen=True)
class Point:
    """A state to which a VM can be restored. `increment` is -1 for a backup without increments."""

    time: int
    increment: int
    snapshot: str
    # From the instant of its data until oned listed it.
    upload_s: int = 0

    @classmethod
    def parse(cls, listed: int, increment: int, source: str) -> Point:
        """Read a SOURCE. Without a label, only the end of the upload is known."""
        if label := LABEL.search(source):
            return cls(int(label["time"]), increment, source[: label.start()], listed - int(label["time"]))
        return cls(listed, increment, source)


@dataclass(frozen=True)
class Image:
    """An image. One of the type BACKUP holds a full backup of `vm` and its increments, as `points`."""

    id: int
    name: str
    state: int
    datastore: int
    source: str = ""
    created: int = 0
    size_mb: int = 0
    persistent: bool = False
    wanted: bool = True
    vm: int = -1
    points: tuple[Point, ...] = ()
    job: int = -1
    owner: int = 0
    error: str = ""
    format: str = ""
    # The stage in RESTORE_ATTRIBUTE.
    restore: tuple[str, ...] = ()
    # The value of RETAINED_ATTRIBUTE, and the user who has locked the image.
    retention: str = ""
    locked_by: int | None = None
    # The IDs of the disks in a backup.
    disks: frozenset[int] = frozenset()
    # What its label names as its repository: that of a job, or with -1 that of its VM.
    placed: int | None = None
    # What it is copied from.
    path: str = ""

    @classmethod
    def parse(cls, item: Element) -> Image:
        """Read an IMAGE element."""
        source, created = item.findtext("SOURCE", ""), number(item, "REGTIME", 0)
        words = item.findtext(f"TEMPLATE/{RESTORE_ATTRIBUTE}", "").split()
        restore = tuple(words[1:]) if words[:1] == [item.findtext("ID")] else ()
        is_backup = number(item, "TYPE") == BACKUP_TYPE
        increments = tuple(
            Point.parse(number(one, "DATE"), number(one, "ID"), one.findtext("SOURCE", ""))
            for one in item.findall("BACKUP_INCREMENTS/INCREMENT")
        )
        label = LABEL.search(item.findtext("BACKUP_INCREMENTS/INCREMENT[last()]/SOURCE", source)) if is_backup else None
        return cls(
            id=number(item, "ID"),
            name=item.findtext("NAME", ""),
            state=number(item, "STATE"),
            datastore=number(item, "DATASTORE_ID"),
            source=source,
            path=item.findtext("PATH", ""),
            created=created,
            size_mb=number(item, "SIZE", 0),
            persistent=number(item, "PERSISTENT") == 1,
            # A locked image keeps its mark, because it cannot be updated.
            wanted=opts_in(item.find("TEMPLATE"), not restore or item.find("LOCK") is not None),
            vm=number(item, "VMS/ID") if is_backup else -1,
            points=(increments or (Point.parse(created, -1, source),)) if is_backup else (),
            job=int(label["job"] or -1) if label else number(item, "TEMPLATE/BACKUP_JOB_ID"),
            placed=int(label["repository"] or -1) if label else None,
            owner=number(item, "UID"),
            error=item.findtext("TEMPLATE/ERROR", ""),
            format=item.findtext("FORMAT", "").lower(),
            restore=restore,
            retention=item.findtext(f"TEMPLATE/{RETAINED_ATTRIBUTE}", "").upper(),
            locked_by=None if item.find("LOCK") is None else number(item, "LOCK/OWNER"),
            disks=frozenset(int(one.text or "") for one in item.findall("BACKUP_DISK_IDS/ID")),
        )

    @property
    def restored(self) -> bool:
        """Whether the image is a disk from a VM's backup that is incomplete, or lasts only as long as its VM."""
        return bool(self.restore)

    @property
    def repository(self) -> int:
        """The job after which a backup's repository is named, or -1 if it is named after its VM."""
        return self.job if self.placed is None else self.placed

    @property
    def latest(self) -> int:
        """The time of a backup's last increment."""
        return max(point.time for point in self.points)

    def has_disks(self, count: int) -> bool:
        """Return whether a backup has that many disks, as far as it lists them. By default it lacks volatile ones."""
        return not self.disks or len(self.disks) >= count

    @property
    def is_retained(self) -> bool:
        """Whether the datastore guard keeps this backup's data, even in the state DELETE."""
        return self.retention in (RETAINED, FOREVER)

    @property
    def is_usable_backup(self) -> bool:
        """Whether this is a backup that is not being deleted."""
        return bool(self.points) and (self.is_retained or self.state in (READY, USED, USED_PERSISTENT))

    def __str__(self) -> str:
        return f"{self.name} ({self.id})"
