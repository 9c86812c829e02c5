# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check Ceph through a standing session, which takes 1 ms of CPU time where the rados command takes 60."""

from __future__ import annotations

import select
import sys
import time
from contextlib import suppress
from subprocess import DEVNULL, PIPE, Popen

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
        self._worker: Popen[bytes] | None = None
        self._expires, self._took, self._pending = time.monotonic(), 0.0, 0

    def works(self) -> bool | None:
        """Return the result of ceph_works, or True if the session responds about as fast as the last check did."""
        began = time.monotonic()
        has_expired = began >= self._expires
        works: bool | None = not has_expired and self._ask(began + self._took + RESPONSE_S)
        if not works:
            began, works = time.monotonic(), ceph_works(self._ceph)
        self._took = time.monotonic() - began if works else 0.0
        # A session that is late once is kept, or a busy host would run the costly command in every round.
        if has_expired or not works or self._pending > 1:
            self.close()
        if works and has_expired:
            self._expires = time.monotonic() + SESSION_S
            command = [sys.executable, "-Ic", _WORKER, self._ceph.conf, self._ceph.user, self._ceph.pool, CEPH_OBJECT]
            with suppress(OSError):
                self._worker = Popen(command, bufsize=0, stdin=PIPE, stdout=PIPE, stderr=DEVNULL)
        return works

    def close(self) -> None:
        """End the session."""
        worker, self._worker, self._pending = self._worker, None, 0
        if worker:
            with worker:
                worker.kill()

    def _ask(self, end: float) -> bool:
        if not ((worker := self._worker) and worker.stdin and worker.stdout):
            return False
        self._pending += 1
        with suppress(BrokenPipeError):
            worker.stdin.write(b".")
        replies = worker.stdout
        while self._pending and select.select([replies], [], [], max(end - time.monotonic(), 0))[0] and replies.read(1):
            self._pending -= 1
        return not self._pending
