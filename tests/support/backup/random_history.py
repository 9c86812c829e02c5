"""Put an RBD image through a random history, and restore each of its backups.

This file runs as root on a lab host, beside a copy of `plugins` and of nebula_restic_blocks.rb:
random_history.py POOL SEED STEPS. It uses images and a repository of its own, and prints what it has done.
"""

from __future__ import annotations

import collections
import contextlib
import hashlib
import json
import os
import random
import secrets
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import rados
import rbd

from plugins.daemons.backup.restore import chain
from plugins.daemons.backup.restore.view import open_views
from plugins.daemons.block_backup.cli import VIEWS
from plugins.daemons.lib.cloud import diff_stream
from plugins.daemons.lib.cloud.zone import wait_for

MIB, TIMEOUT_S = 2**20, 600
RESTIC = "/var/lib/one/remotes/datastore/restic/restic"
# The views are in the test's directory, because oneadmin could not use one that root has created.
UPLOAD = "import sys, plugins.daemons.block_backup.cli as c; c.VIEWS = sys.argv[1]; sys.exit(c.main(sys.argv[2:]))"
CONVERT = "class Restic; end; require './nebula_restic_blocks'; print NebulaResticBlocks.convert_sh(*ARGV)"
# restic's part in an interrupted backup. $PPID is the program under test.
INTERRUPTIONS = ("exit 1", "kill -9 $PPID", '"$@"; kill -9 $PPID', 'timeout -s KILL 1 "$@"; exit 1')
WEIGHTS = {
    "write": 8,
    "discard": 4,
    "back_up": 6,
    "interrupt": 2,
    "resize": 2,
    "snapshot": 2,
    "roll_back": 2,
    "revert": 1,
    "delete_snapshot": 1,
    "forget": 1,
}


def checksum(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


class History:
    """Each name in WEIGHTS is a step."""

    def __init__(self, pool: rados.Ioctx, directory: Path, seed: int) -> None:
        self.pool, self.directory, self.chance = pool, directory, random.Random(seed)
        self.staging, self.views = directory / "7/backup", directory / Path(VIEWS).name
        self.names = [f"history-{secrets.token_hex(4)}"]
        self.checksums: dict[str, str] = {}
        self.counts: collections.Counter[str] = collections.Counter()
        rbd.RBD().create(pool, self.names[0], 42 * MIB)
        self.image = rbd.Image(pool, self.names[0])

    def choose_range(self) -> tuple[int, int]:
        unit = self.chance.choice([512, 2**16, MIB, 4 * MIB])
        start = self.chance.randrange(0, self.image.size(), unit)
        return start, min(unit * self.chance.randint(1, 2), self.image.size() - start)

    def choose_snapshot(self) -> str:
        names = [one["name"] for one in self.image.list_snaps() if one["name"].isdigit()]
        return self.chance.choice(names) if names else self.snapshot()

    def write(self) -> None:
        start, length = self.choose_range()
        self.image.write(self.chance.randbytes(length), start)

    def discard(self) -> None:
        self.image.discard(*self.choose_range())

    def resize(self) -> None:
        self.image.resize(max(self.image.size() + self.chance.randint(-5, 7) * MIB, 9 * MIB))

    def snapshot(self) -> str:
        self.image.create_snap(name := str(time.time_ns()))
        return name

    def roll_back(self) -> None:
        self.image.rollback_to_snap(self.choose_snapshot())

    def revert(self) -> None:
        """Continue with a clone of a snapshot, as OpenNebula does."""
        self.image.protect_snap(snapshot := self.choose_snapshot())
        self.image.close()
        rbd.RBD().clone(self.pool, self.names[-1], snapshot, self.pool, name := f"{self.names[0]}-{len(self.names)}")
        self.names.append(name)
        self.image = rbd.Image(self.pool, name)

    def delete_snapshot(self) -> None:
        """Delete a user's snapshot, or the backups' base."""
        if names := [one["name"] for one in self.image.list_snaps()]:
            self.image.remove_snap(self.chance.choice(names))

    def forget(self) -> None:
        """Lose a backup, so that restic compares the next with an older one."""
        self.back_up()
        subprocess.run([RESTIC, "--quiet", "unlock", "--remove-all"], check=True, stdout=sys.stderr)
        subprocess.run([RESTIC, "--quiet", "forget", self.checksums.popitem()[0]], check=True, stdout=sys.stderr)

    def interrupt(self) -> None:
        assert self.upload("sh", "-c", self.chance.choice(INTERRUPTIONS), "sh").returncode

    def back_up(self) -> None:
        expected, done = checksum(self.image.read(0, self.image.size())), self.upload()
        assert done.returncode == 0, done
        summary = json.loads(done.stdout.splitlines()[-1])
        self.checksums[summary["snapshot_id"][:8]] = expected
        self.counts["skipped segments"] += summary["files_unmodified"]
        assert sum(one["name"].startswith("nebula_backup_") for one in self.image.list_snaps()) == 1

    def upload(self, *wrapper: str) -> subprocess.CompletedProcess[bytes]:
        self.image.create_snap(name := f"nebula_backup_{secrets.token_hex(8)}")
        # The guest continues during the backup.
        self.write()
        shutil.rmtree(self.staging, ignore_errors=True)
        self.staging.mkdir(parents=True)
        request = {"image": f"{self.pool.name}/{self.names[-1]}", "snapshot": name}
        (self.staging / "blocks.0").write_text(json.dumps(request))
        (self.staging / "disk.0.0").symlink_to("blocks.0")
        (self.staging / "vm.xml").write_text("record")
        restic = [RESTIC, "--force", "--json", "--quiet", "backup", self.staging / "disk.0.0", self.staging / "vm.xml"]
        command = [sys.executable, "-c", UPLOAD, self.views, self.staging, *wrapper, *restic]
        return subprocess.run(command, stdout=subprocess.PIPE, check=False, timeout=TIMEOUT_S)

    def verify(self) -> None:
        """Restore each backup with our reader, through the raw view, and as OpenNebula's patched driver does."""
        (point := self.directory / "mount").mkdir()
        with subprocess.Popen([RESTIC, "mount", "--no-lock", point], stdout=subprocess.DEVNULL) as restic:
            try:
                wait_for(lambda: (point / "ids").exists() or restic.poll() is not None, "restic's mount", TIMEOUT_S)
                assert restic.returncode is None
                for snapshot, expected in self.checksums.items():
                    files = [f"{point}/ids/{snapshot}{self.views}{self.staging}/disk.0.0"]
                    source = chain.Chain.read(files)
                    disk = bytearray(source.size())
                    for start, data in diff_stream.read_extents(files, source.extents(0)):
                        disk[start : start + len(data)] = data
                    assert checksum(disk) == expected, snapshot
                    with open_views([source]) as (path,):
                        assert checksum(subprocess.check_output(["cat", path])) == expected, snapshot
                    assert checksum(self.download(snapshot)) == expected, snapshot
                    self.counts["restored"] += 1
            finally:
                subprocess.run(["fusermount3", "-uz", point], check=False)
                restic.terminate()

    def download(self, snapshot: str) -> bytes:
        qcow2, raw = self.directory / "qcow2", self.directory / "raw"
        dump = f"{RESTIC} --quiet dump {snapshot} {self.views}{self.staging}/blocks.0"
        subprocess.run(["bash"], input=subprocess.check_output(["ruby", "-e", CONVERT, dump, qcow2]), check=True)
        subprocess.run(["qemu-img", "convert", "-f", "qcow2", qcow2, raw], check=True)
        return raw.read_bytes()

    def close(self) -> None:
        self.image.close()
        for name in reversed(self.names):
            with rbd.Image(self.pool, name) as image:
                for one in list(image.list_snaps()):
                    image.remove_snap2(one["name"], rbd.RBD_SNAP_REMOVE_UNPROTECT)
            rbd.RBD().remove(self.pool, name)


def main(pool_name: str, seed: str, steps: str) -> object:
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory(dir=Path.cwd()))
        pool = stack.enter_context(stack.enter_context(rados.Rados(conffile="")).open_ioctx(pool_name))
        os.environ.update(RESTIC_REPOSITORY=f"{directory}/repository", RESTIC_CACHE_DIR=f"{directory}/cache")
        os.environ["RESTIC_PASSWORD"] = secrets.token_hex()
        subprocess.run([RESTIC, "init"], check=True, stdout=subprocess.DEVNULL)
        history = stack.enter_context(contextlib.closing(History(pool, Path(directory), int(seed))))
        deck = [name for name, weight in WEIGHTS.items() for _ in range(weight)]
        deck *= -(-int(steps) // len(deck))
        # Most disks are clones of an image.
        for step in [
            *["write"] * 6,
            "revert",
            "snapshot",
            "back_up",
            *history.chance.sample(deck, int(steps)),
            "back_up",
        ]:
            print(step, end=" ", file=sys.stderr, flush=True)
            getattr(history, step)()
            history.counts[step] += 1
        history.verify()
        return history.counts


if __name__ == "__main__":
    print(json.dumps(main(*sys.argv[1:])))
