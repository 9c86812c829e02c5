"""Seeded histories of a VM that changes between its backups, restores, snapshots and reverts.

The model stands for oned 7.4.0, libvirt and the transfer of data. The product decides, pauses and switches the disks.
A disk's data is its identity and the number of the last write, and a running guest writes between any two rbd commands.
"""

import contextlib
import itertools
import random
import sqlite3
import threading
from base64 import b64encode
from collections import Counter
from dataclasses import replace
from types import SimpleNamespace
from xml.etree.ElementTree import fromstring

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import status, stopped_vms
from ansible_collections.nebula.ha.plugins.daemons.backup.restic import Snapshot
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import in_place
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.in_place_plan import select_backup
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import Image, Vm
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError
from ansible_collections.nebula.ha.plugins.daemons.lib.disks import rbd
from ansible_collections.nebula.ha.plugins.daemons.vm_snapshots import domain, node

from tests.unit.plugins.daemons.vm_snapshots import records
from tests.unit.plugins.daemons.vm_snapshots.conftest import Pool
from tests.unit.plugins.daemons.vm_snapshots.records import VOLATILE, tag

from .documents import backup
from .restore.oned import CONFIG

RUNNING, RESTORE, STOPPED, SUSPENDED, POWEROFF, UNDEPLOYED = (3, 3), (3, 71), (4, 0), (5, 0), (8, 0), (9, 0)
CLONE = {**records.CLONE, "DISK_TYPE": "RBD", "IMAGE_ID": 3}
PERSISTENT = {**records.PERSISTENT, "DISK_TYPE": "RBD", "IMAGE_ID": 5, "PERSISTENT": "YES"}
SUPPORT = status.Support(volatile=True, ceph_on_files=True)
ON_NODE = "attach detach exchange exchange resize back_up back_up stop"
STEPS = {
    RUNNING: f"{ON_NODE} stop take_snapshot revert revert",
    POWEROFF: f"{ON_NODE} restore restore restore restore resume lose_history",
    UNDEPLOYED: "save_stopped resume resize",
    STOPPED: "save_stopped resume",
    SUSPENDED: "save_stopped resume",
}


class Cloud:
    """VM 7, with the methods of Zone that the product calls."""

    def __init__(self, seed, home):
        self.random, self.home, self.pool, self.lock = random.Random(seed), home, Pool(), threading.Lock()
        self.numbers, self.state, self.is_paused = itertools.count(), RUNNING, False
        self.now = self.since = self.stopped = self.intact_since = 0
        self.disks, self.snapshots, self.history, self.published = {}, {}, {}, {}
        self.backups, self.parts, self.copies, self.context = [], [], {}, -1
        self.attributes, self.set_attributes = self.published.copy, self.published.update
        self.add_disk(CLONE)
        self.context = self.random.choice([-1, 1])

    def install(self, patch):
        for module in (rbd, node):
            patch(module, "run", self.run_rbd)
        patch("os.fsync", lambda _descriptor: None)
        patch(domain, "run", self.run_virsh)
        patch(domain, "RUN_DIRECTORY", self.home)
        patch(domain.Domain, "_held", self.suspended)
        patch(domain.Domain, "_warn", lambda *_: None)
        patch(in_place, "as_oneadmin", contextlib.nullcontext)
        patch(in_place, "directory_of", lambda _vm: self.home)
        patch(in_place, "Contents", lambda _repository, wanted: self.backups[wanted.image.id])
        patch(in_place.chain, "mount", lambda _repository: contextlib.nullcontext(""))
        patch(in_place.chain, "unlock", lambda _repository: None)
        patch(in_place.Chain, "read", lambda files: files[0][1:])
        patch(in_place.InPlaceRestore, "_copy", lambda _self, data, _disk, name: self.pool.add(name, data))
        patch(stopped_vms.datastore, "find", lambda *_: 100)
        patch(stopped_vms.StoppedVms, "_upload", self.upload)

    def describe(self, active=None):
        template = [tag("DISK", DISK_ID=key, **disk) for key, disk in self.disks.items()]
        template += [tag("CONTEXT", DISK_ID=self.context)] * (self.context > 0)
        template += [tag("SNAPSHOT", TIME=at, ACTIVE="YES" * (at == active)) for at in self.snapshots]
        last = tag("HISTORY", HOSTNAME="node1", TM_MAD="shared", STIME=self.since, RETIME=self.stopped)
        state, lcm_state = self.state
        return tag(
            "VM", ID=7, STIME=1, STATE=state, LCM_STATE=lcm_state, TEMPLATE="".join(template), HISTORY_RECORDS=last
        )

    def record(self, _vm=7):
        return fromstring(self.describe())

    def vm(self, _vm=7):
        return Vm.parse(self.record())

    def vms(self):
        return [self.vm()]

    def images(self):
        return [one.image for one in self.backups]

    def call(self, _method, query):
        with contextlib.closing(sqlite3.connect(":memory:")) as database:
            database.execute("CREATE TABLE history (vid, seq INTEGER PRIMARY KEY, stime, body)")
            database.executemany("INSERT INTO history VALUES (7, NULL, ?, ?)", self.history.items())
            bodies = [b64encode(f"<HISTORY>{row[0]}</HISTORY>".encode()).decode() for row in database.execute(query)]
        return tag("SQL_COMMAND", RESULT="".join(tag("ROW", body64=body) for body in bodies))

    def begin_record(self):
        self.history[self.since] = self.history[self.now] = self.describe()
        self.since, self.stopped = self.now, 0 if self.state == RUNNING else self.now

    def name(self, key):
        disk = self.disks[key]
        return disk.get("SOURCE", "one/one-sys") + ("" if "PERSISTENT" in disk else f"-7-{key}")

    def read(self):
        return {key: self.pool[self.name(key)].data for key in self.disks}

    def write(self):
        if self.state == RUNNING and not self.is_paused:
            number = next(self.numbers)
            for key, data in self.read().items():
                self.pool[self.name(key)].data = f"{data.split()[0]} {number}"

    def run_rbd(self, *command, **options):
        with self.lock:
            self.write()
            return self.pool.run(*command, **options)

    def run_virsh(self, *command):
        disks = "".join(f"<disk><source protocol='rbd' name='{self.name(key)}'/></disk>" for key in self.disks)
        return f"<domain><name>one-7</name><devices>{disks}</devices></domain>" if "dumpxml" in command else "one-7"

    @contextlib.contextmanager
    def suspended(self, *_commands):
        self.is_paused = True
        yield True
        self.is_paused = False

    def upload(self, vm, _tags):
        self.copies[str(self.now)] = self.read()
        self.parts.append(Snapshot(str(self.now), 0, ("vm=7", "created=1", f"at={vm.at_rest_since}", "mib=1")))
        return str(self.now)

    def add_disk(self, kind):
        key = max([self.context, *self.disks]) + 1
        self.disks[key] = dict(kind)
        if self.name(key) not in self.pool:
            self.pool.add(self.name(key), f"disk{next(self.numbers)} empty")

    def still_has(self, saved):
        """Return whether the disks with these IDs are the ones that were saved."""
        return all(self.read().get(key, "none").split()[0] == data.split()[0] for key, data in saved.items())

    def attach(self):
        if len(self.disks) < 3:
            self.begin_record()
            is_free = not any("PERSISTENT" in disk for disk in self.disks.values())
            self.add_disk(self.random.choice([CLONE, VOLATILE, VOLATILE, *[PERSISTENT] * is_free]))

    def detach(self, key=None):
        if key := key or self.random.choice(list(self.disks)):
            self.begin_record()
            if "PERSISTENT" in self.disks[key]:
                node.release(self.home, str(key))
            else:
                del self.pool[self.name(key)]
            del self.disks[key]
            self.snapshots = {
                at: {**saved, key: "gone"} if key in saved else saved for at, saved in self.snapshots.items()
            }

    def exchange(self):
        self.detach(max(self.disks))
        self.now += 1
        self.attach()

    def resize(self):
        if self.state != UNDEPLOYED:
            self.begin_record()
        self.random.choice([disk for disk in self.disks.values() if "PERSISTENT" not in disk])["SIZE"] += 10

    def stop(self):
        states = [POWEROFF] * 4 + [STOPPED, SUSPENDED] if self.state == RUNNING else []
        self.state, self.stopped = self.random.choice([*states, UNDEPLOYED]), self.stopped or self.now

    def resume(self):
        self.state = RUNNING
        self.begin_record()

    def lose_history(self):
        """Purge the old records, or leave them without copies of the VM, as a restore of the database can."""
        self.history, self.intact_since = self.random.choice([{}, dict.fromkeys(self.history, "")]), self.since

    def back_up(self):
        self.begin_record()
        job, volatile = self.random.choice([(0, True), (0, True), (-1, True), (-1, False), (1, False)])
        names = {key: self.name(key) for key, disk in self.disks.items() if volatile or "SOURCE" in disk}
        if self.state == RUNNING:
            node.capture(self.home, [f"rbd snap create {name}@backup" for name in names.values()], freeze=False)
            data = {key: self.pool[name].snapshots.pop("backup")[0] for key, name in names.items()}
            assert data.items() <= self.read().items(), "the disks are of different instants"
        else:
            data = {key: self.read()[key] for key in names}
        image = replace(Image.parse(backup(len(self.backups), 7, self.now + 1)), job=job, disks=frozenset(data))
        contents = {"files": {key: [one] for key, one in data.items()}, "variables": b"", "tpm_state": b""}
        self.backups.append(SimpleNamespace(image=image, data=data, at=self.now, record=self.record(), **contents))

    def restore(self):
        if not self.backups:
            return None
        saved = self.random.choice(self.backups[-4:])
        wanted = self.random.choice([-1, -1, *saved.data])
        chosen = {key: data for key, data in saved.data.items() if wanted in (-1, key)}
        self.state, expected, is_same, refusal = RESTORE, self.pool.read(), self.still_has(chosen), ""
        self.begin_record()
        try:
            in_place.InPlaceRestore(CONFIG, self, select_backup(saved.image, 7, -1)).execute(wanted)
        except CloudError as error:
            refusal = str(error)
        in_place.NewDisks(self.home, self.since).settle()
        self.state = POWEROFF
        if refusal:
            assert "as a new VM" in refusal
            assert not is_same or (saved.at < self.intact_since and max(chosen) > self.context), refusal
        else:
            assert is_same, "another disk was overwritten"
            expected.update({self.name(key): data for key, data in chosen.items()})
            self.snapshots.clear()
        assert self.pool.read() == expected
        return refusal.split()[3].rstrip(".") if refusal else "restored"

    def take_snapshot(self):
        self.snapshots = {**dict(list(self.snapshots.items())[-2:]), self.now: {}}
        node.create(self.home, fromstring(self.describe(self.now)))
        self.snapshots[self.now] = self.read()

    def revert(self):
        if not self.snapshots:
            return None
        at, saved = self.random.choice(list(self.snapshots.items()))
        # Without the guest's writes, every change is the revert's.
        self.is_paused, before, is_same = True, self.read(), self.still_has(saved)
        with contextlib.nullcontext() if is_same else pytest.raises(rbd.DiskError, match="nothing was reverted"):
            node.revert(self.home, fromstring(self.describe(at)))
        self.is_paused = False
        assert self.read() == ({**before, **saved} if is_same else before)
        return "reverted" if is_same else "not reverted"

    def save_stopped(self):
        stopped = stopped_vms.StoppedVms(self, SimpleNamespace(identify=str), self.parts)
        for vm in stopped.due:
            assert vm.at_rest_since not in stopped_vms.read_times(self.published).values(), "it is saved twice"
            stopped.save(vm, ())
        stopped.publish()
        self.parts = [part for part in self.parts if part.id in [one.snapshot for one in stopped.kept.values()]]
        assert self.counts_as_saved()
        return f"saved in state {self.state[0]}" if stopped.due else None

    def counts_as_saved(self):
        return not status.summarize(self.published, self.vms(), self.images(), SUPPORT, ["02:00"], self.now)["without"]

    def step(self):
        self.now += 10
        self.write()
        outcome = getattr(self, self.random.choice(STEPS[self.state].split()))()
        if self.state not in (RUNNING, POWEROFF) and self.counts_as_saved():
            kept = [*(one.data for one in self.backups), *(self.copies[part.id] for part in self.parts)]
            assert self.read() in kept, "it counts as backed up without its last writes"
        return outcome


def test_restore_gives_one_instant_or_is_refused_and_status_is_true(tmp_path, monkeypatch):
    outcomes = Counter()
    for seed in range(8):
        cloud = Cloud(seed, tmp_path / f"{seed}/7")
        cloud.home.mkdir(parents=True)
        cloud.install(monkeypatch.setattr)
        outcomes.update(cloud.step() for _ in range(250))
    expected = {"restored", "detached", "replaced", "differ", "reverted", "not reverted"}
    assert outcomes.keys() >= expected | {f"saved in state {state}" for state in (4, 5, 9)}
