"""A model of the backup jobs of oned 7.4.0, with a clock that advances only while the caller sleeps."""

import re
import xml.etree.ElementTree as ET
from dataclasses import dataclass, field

from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import Disk, Image, Point, Vm
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.zone import Zone
from ansible_collections.nebula.ha.plugins.module_utils._api.client import CallError, Errno
from ansible_collections.nebula.ha.plugins.module_utils._api.model import Failure, FailureKind

DATASTORE, MANAGER_TIMER = 100, 15
RUNNING, MIGRATE, BACKUP = 3, 4, 69
LIVE_MIGRATE_ACTION, BACKUP_ACTION = 2, 50
REFUSAL = CallError("one1", "one.vm.updateconf", Failure(FailureKind.ERROR, "locked", Errno.LOCKED))
DISK = Disk(1024, in_ceph=True, volatile=False)


@dataclass
class Guest:
    """A VM. Its next `failures` backups fail, and oned refuses to begin one while it is `over_quota`."""

    seconds: float = 20
    failures: int = 0
    over_quota: bool = False
    has_snapshots: bool = False
    lcm_state: int = RUNNING
    mode: str = "FULL"
    job: int = -1
    chain: int = -1
    since: int = 0
    node: str = "node1"
    disk: Disk = DISK
    settings: dict = field(default_factory=dict)
    locked: bool = False
    # The ACTION and ETIME of its closed history records.
    history: list = field(default_factory=list)


@dataclass
class Job:
    template: dict
    began: int = 0
    owner: int = 0
    outdated: set = field(default_factory=set)
    backing_up: set = field(default_factory=set)
    error: set = field(default_factory=set)

    @property
    def members(self):
        return [int(vm) for vm in self.template.get("BACKUP_VMS", "").split(",") if vm]


class Oned(Zone):
    """The zone. `events` has the ID of each VM whose backup has begun, and whatever a test adds."""

    def __init__(self, now, guests):
        self.now, self.guests = now, dict(enumerate(guests))
        self.jobs, self.backups, self.template, self.events = [], [], {}, []
        self.by_owners = set()
        self.on_sleep = lambda: None
        self._next_timer = now + MANAGER_TIMER

    def time(self):
        return self.now

    monotonic = time

    def sleep(self, seconds):
        end = self.now + max(seconds, 5)
        while self.now < end:
            self.now += 5
            for number, guest in self.guests.items():
                if guest.lcm_state == BACKUP and self.now >= guest.since + guest.seconds:
                    self._end_backup(number)
            if self.now >= self._next_timer:
                self._next_timer = self.now + MANAGER_TIMER
                for job in self.jobs:
                    self._schedule(job)
        self.on_sleep()

    def _schedule(self, job):
        for number in (vm for vm in job.members if vm in job.outdated):
            if job.backing_up:
                return
            guest = self.guests[number]
            job.outdated.remove(number)
            if job.template.get("DISK_IDS") or guest.over_quota or guest.lcm_state != RUNNING:
                job.error.add(number)
                continue
            guest.mode = "FULL" if guest.has_snapshots else job.template["MODE"]
            guest.settings.update({key: job.template.get(key, "") for key in ("KEEP_LAST", "DISK_IDS")})
            guest.chain = guest.chain if guest.mode == "INCREMENT" else -1
            guest.lcm_state, guest.since = BACKUP, int(self.now)
            guest.history.append((BACKUP_ACTION, guest.since))
            job.backing_up.add(number)
            self.events.append(number)

    def _end_backup(self, number, cancelled=False):
        guest, now = self.guests[number], int(self.now)
        guest.lcm_state, job = RUNNING, self.jobs[guest.job]
        job.backing_up.discard(number)
        if cancelled or guest.failures:
            guest.failures = max(guest.failures - 1, 0)
            job.error.add(number)
        elif guest.chain >= 0:
            self.backups[guest.chain][1].append(now)
        else:
            guest.chain = len(self.backups) if guest.mode == "INCREMENT" else -1
            self.backups.append((number, [now]))

    def _update(self, number, text):
        job = self.jobs[number]
        before = set(job.members)
        job.template.update(re.findall(r'(\w+) ?= ?"([^"]*)"', text))
        for vm in job.members:
            assert self.guests[vm].job in (-1, number)
            self.guests[vm].job = number
        for vm in before - set(job.members):
            assert self.guests[vm].lcm_state != BACKUP, "the backup image would not name its repository"
            self.guests[vm].job = self.guests[vm].chain = -1
            for collection in (job.outdated, job.backing_up, job.error):
                collection.discard(vm)

    def _describe(self, number):
        job = self.jobs[number]
        lists = {"OUTDATED_VMS": job.outdated, "BACKING_UP_VMS": job.backing_up, "ERROR_VMS": job.error}
        return (
            f"<BACKUPJOB><ID>{number}</ID><UID>{job.owner}</UID><NAME>{job.template['NAME']}</NAME>"
            f"<LAST_BACKUP_TIME>{job.began}</LAST_BACKUP_TIME>"
            + "".join(f"<{tag}>{''.join(f'<ID>{vm}</ID>' for vm in vms)}</{tag}>" for tag, vms in lists.items())
            + f"<TEMPLATE>{''.join(f'<{key}>{value}</{key}>' for key, value in job.template.items())}</TEMPLATE>"
            "</BACKUPJOB>"
        )

    def call(self, method, *arguments):
        first = arguments[0]
        if method == "one.backupjobpool.info":
            return f"<POOL>{''.join(map(self._describe, range(len(self.jobs))))}</POOL>"
        if method == "one.backupjob.allocate":
            self.jobs.append(Job({}))
            self._update(len(self.jobs) - 1, first)
            return len(self.jobs) - 1
        if method == "one.group.info":
            return "<GROUP/>"
        if method == "one.vm.updateconf":
            return self._configure(self.guests[first], dict(re.findall(r'(\w+) ?= ?"([^"]*)"', arguments[1])))
        if method == "one.vm.backupcancel":
            return self._end_backup(first, cancelled=True)
        job, action = self.jobs[first], method.removeprefix("one.backupjob.")
        if action == "update":
            self._update(first, arguments[1])
        elif action == "backup":
            assert not job.outdated | job.backing_up
            job.outdated, job.error, job.began = set(job.members), set(), int(self.now)
        elif action == "retry":
            job.outdated, job.error = job.outdated | job.error, set()
        elif action == "cancel":
            assert not any(self.guests[vm].lcm_state == BACKUP for vm in job.backing_up), "a running backup is lost"
            job.outdated, job.backing_up = set(), set()
        return self._describe(first)

    def _configure(self, guest, values):
        if guest.locked or guest.lcm_state != RUNNING:
            raise REFUSAL
        guest.chain = -1 if values.keys() & {"MODE", "DISK_IDS"} else guest.chain
        assert values.pop("BACKUP_VOLATILE")
        guest.mode = values.pop("MODE", guest.mode)
        guest.settings.update(values)

    def record(self, vm):
        guest = self.guests[vm]
        values = {**guest.settings, "MODE": guest.mode, "BACKUP_JOB_ID": guest.job}
        config = "".join(f"<{key}>{value}</{key}>" for key, value in values.items())
        history = "".join(f"<HISTORY><ACTION>{one}</ACTION><ETIME>{at}</ETIME></HISTORY>" for one, at in guest.history)
        return ET.fromstring(
            f"<VM><BACKUPS><BACKUP_CONFIG>{config}</BACKUP_CONFIG></BACKUPS>"
            f"<HISTORY_RECORDS>{history}</HISTORY_RECORDS></VM>"
        )

    def vm_records(self):
        return [self.record(vm) for vm in self.guests]

    def vm(self, vm):
        guest = self.guests[vm]
        given = {"node": guest.node, "since": guest.since, "job": guest.job, "chain": guest.chain, "created": vm}
        return Vm(vm, f"vm{vm}", 3, guest.lcm_state, disks=(guest.disk,), driver="ceph", **given)

    def vms(self):
        return [self.vm(vm) for vm in self.guests]

    def images(self):
        return [
            Image(
                number,
                "",
                1,
                DATASTORE,
                created=times[0],
                vm=vm,
                job=-1 if number in self.by_owners else 0,
                points=tuple(Point(at, 0, str(at)) for at in times),
            )
            for number, (vm, times) in enumerate(self.backups)
        ]

    def datastores(self):
        return {}

    def attributes(self):
        return dict(self.template)

    def set_attributes(self, attributes):
        self.template.update(attributes)
