# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Everything outside the HA manager's own logic: time, threads, oned, the nodes, their BMCs, Ceph and files.

The manager reaches these only through `env()`, so that the simulator can run it unchanged in another environment.
"""

from __future__ import annotations

import os
import socket
import threading
import time
from collections.abc import Callable, Iterable, Mapping
from concurrent import futures
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, TypeVar

from ...module_utils._opennebula import node_scripts
from ...module_utils._system import atomic_file, mounts
from ..lib import events, files, oned_kill, process, small_packets, ssh
from ..lib.journal import WARNING, log
from . import ping
from .agent.lease import StorageLease
from .agent.protocol import Channel

if TYPE_CHECKING:
    from ...module_utils._api.client import Client
    from ...module_utils._fencing.bmc import Bmc

Item = TypeVar("Item")
Result = TypeVar("Result")
# The minimum interval between two equal background calls. One that fails at once would keep the loop spinning.
REPEAT_S = 1.0


class Environment:
    """A real host."""

    now, unix_time, sleep = staticmethod(time.monotonic), staticmethod(time.time), staticmethod(time.sleep)
    event, lock, thread = staticmethod(threading.Event), staticmethod(threading.Lock), staticmethod(threading.get_ident)
    pool, wait = staticmethod(futures.ThreadPoolExecutor), staticmethod(futures.wait)

    ssh = ssh
    # Local commands, which include all access to Ceph.
    run = staticmethod(process.run)
    kill_oned = staticmethod(oned_kill.kill_oned)
    ping = staticmethod(ping.find_reachable)
    connect, connect_agent = staticmethod(socket.create_connection), staticmethod(small_packets.connect)
    open_channel = staticmethod(Channel)
    revoke_lease = staticmethod(StorageLease.revoke)

    read_text, read_bytes = staticmethod(files.read_text), staticmethod(Path.read_bytes)
    write_json, write_durably = staticmethod(files.write_json), staticmethod(files.write_durably)
    list_directory, make_directory = staticmethod(os.listdir), staticmethod(Path.mkdir)
    read_mounts, read_node_scripts = staticmethod(mounts.read_mounts), staticmethod(node_scripts.read_node_scripts)
    record_event = staticmethod(events.record)

    def __init__(self) -> None:
        # Set when a background call has ended, so that the manager's loop continues at once.
        self.finished = self.event()
        self._unwritten: set[Path] = set()

    def start(self, loop: Callable[[], object]) -> None:
        """Run a loop in a thread. An exception ends the program."""
        threading.Thread(target=loop, daemon=True).start()

    def spawn(self, call: Callable[[], Result], wake: bool = True) -> futures.Future[Result]:
        """Start a call in a thread of its own, because a pool would let calls that hang delay the others."""
        future: futures.Future[Result] = futures.Future()
        if wake:
            future.add_done_callback(lambda _future: self.finished.set())
        self.start(lambda: complete(call, future))
        return future

    def gather(self, call: Callable[[Item], Result], items: Iterable[Item], workers: int = 32) -> dict[Item, Result]:
        """Make a call for each item in parallel, and wait for all results."""
        with self.pool(workers) as pool:
            return dict(pool.map(lambda item: (item, call(item)), items))

    def client(self, endpoint: str, session: str, timeout: float) -> Client:
        """Return a client of oned. The node agent, which locks its memory, imports neither this class nor the next."""
        from ...module_utils._api.client import Client  # noqa: PLC0415

        return Client(endpoint, session, timeout)

    def bmc(self, settings: Mapping[str, object], wanted: Callable[[], bool]) -> Bmc:
        """Return a node's BMC, whose commands are killed once they are no longer `wanted`."""
        from ...module_utils._fencing.bmc import Bmc  # noqa: PLC0415

        return Bmc(settings, wanted=wanted)

    def publish(self, path: Path, text: str, renew: bool = False) -> None:
        """Replace a runtime file if its text differs. An error is logged once: a full /run must not stop failover."""
        try:
            if (files.read_text(path) or "") != text.strip():
                atomic_file.write_atomically(path, text.encode(), mode=0o644)
            elif renew:
                path.touch()
        except OSError as error:
            if path not in self._unwritten:
                log(f"Cannot write {path}: {error}", WARNING)
            self._unwritten.add(path)
        else:
            self._unwritten.discard(path)

    def mark(self, path: Path, present: bool = True) -> None:
        """Create or touch a runtime file, or remove it. Errors are ignored."""
        with suppress(OSError):
            (path.touch if present else path.unlink)()


def complete(call: Callable[[], Result], future: futures.Future[Result]) -> None:
    """Make a call, and store its result or its exception in a future."""
    try:
        future.set_result(call())
    except Exception as error:  # noqa: BLE001 - the future raises it again
        future.set_exception(error)


_installed = [Environment()]


def env() -> Environment:
    """Return the environment of this process."""
    return _installed[0]


def install(environment: Environment) -> None:
    """Replace the environment of this process."""
    _installed[0] = environment
