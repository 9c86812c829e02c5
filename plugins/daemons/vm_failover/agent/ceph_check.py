# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check Ceph through a standing session, which takes 1 ms of CPU time where the rados command takes 60."""

from __future__ import annotations

import select
import subprocess
import sys
import time
from contextlib import suppress

from ..ceph import Ceph
from .checks import CEPH_OBJECT, ceph_works

RESPONSE_S = 1.0
# A session outlives the key that it was opened with, so a new connection is tried this often.
SESSION_S = 60.0
# A process of its own, because a call into librados cannot be interrupted. It echoes each request that succeeds.
_WORKER = """
import contextlib, os, sys, rados
cluster = rados.Rados(conffile=sys.argv[1], rados_id=sys.argv[2])
cluster.connect()
pool = cluster.open_ioctx(sys.argv[3])
while os.read(0, 1) and not cluster.mon_command('{"prefix": "fsid"}', b"")[0]:
    with contextlib.suppress(rados.ObjectNotFound):
        pool.stat(sys.argv[4])
    os.write(1, b".")
os._exit(0)
"""


class CephCheck:
    """The session can only confirm that a monitor and an OSD answer. A new connection judges all other cases."""

    def __init__(self, ceph: Ceph) -> None:
        self._ceph = ceph
        self._worker: subprocess.Popen[bytes] | None = None
        self._expires = time.monotonic()

    def works(self) -> bool | None:
        """Return the result of ceph_works, or True if the session has a prompt response."""
        has_expired = time.monotonic() >= self._expires
        if not has_expired and self._ask():
            return True
        self.close()
        works = ceph_works(self._ceph)
        if works and has_expired:
            self._open()
        return works

    def close(self) -> None:
        """End the session."""
        worker, self._worker = self._worker, None
        if worker:
            with worker:
                worker.kill()

    def _open(self) -> None:
        self._expires = time.monotonic() + SESSION_S
        command = [sys.executable, "-Ic", _WORKER, self._ceph.conf, self._ceph.user, self._ceph.pool, CEPH_OBJECT]
        with suppress(OSError):
            self._worker = subprocess.Popen(
                command, bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
            )

    def _ask(self) -> bool:
        worker = self._worker
        if not (worker and worker.stdin and worker.stdout):
            return False
        try:
            worker.stdin.write(b".")
        except BrokenPipeError:
            return False
        return bool(select.select([worker.stdout], [], [], RESPONSE_S)[0] and worker.stdout.read(1))
