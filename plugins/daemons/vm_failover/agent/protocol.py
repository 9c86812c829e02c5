# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Messages between the HA manager and a node agent.

The agent greets each TCP connection with a random line. Every later line is a signature and a JSON object. The
signature covers the greeting and the previous signature, so no message can be replayed or reordered.
"""

from __future__ import annotations

import hmac
import json
import secrets
import socket
from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from typing import Any, TypeVar

PORT = 2641
STATE_DIRECTORY = "/var/lib/nebula-vm-agent"
# Each agent creates its own key, which front-ends read over SSH.
KEY_FILE = f"{STATE_DIRECTORY}/key"
# The leader's list of fenced nodes, which the libvirt hook `disk_lock` reads.
FENCED_FILE = "/run/nebula-vm-agent/fenced.json"
MAX_LINE = 65536
# The kinds of storage in a report. Earlier agents report "ceph", which shows only that a monitor is reachable.
SHARE, CEPH = "share", "rados"
# Seconds without any completed I/O after which a VM's disks count as stalled.
STALL_S = 30.0
# The faults of a VM's disks, each with the predicate of a sentence about the VM.
DISCONNECTED, PAUSED, ERRORS, STALLED, MEDIUM = "disconnected", "paused", "errors", "stalled", "medium"
DISK_FAULTS = {
    DISCONNECTED: "has a disk on a mount that has failed since the VM started",
    PAUSED: "is paused after an I/O error",
    ERRORS: "gets I/O errors from a disk",
    STALLED: "has a disk whose storage completes no I/O",
    MEDIUM: "can no longer read a read-only disk, such as its context CD",
}


class ProtocolError(Exception):
    """A message is malformed or has a wrong signature."""


@dataclass(frozen=True)
class Report:
    """A node's state, as its agent sees it."""

    # The node's monotonic clock.
    clock: float = 0.0
    # VM IDs: those that libvirt has, those that the guest shut down, and those that ended for any other reason.
    running: frozenset[int] = frozenset()
    stopped: frozenset[int] = frozenset()
    failed: frozenset[int] = frozenset()
    # Those of `running` that may still be arriving by live migration, or are just starting or ending.
    incoming: frozenset[int] = frozenset()
    # False while `stopped` and `failed` may lag behind `running`.
    settled: bool = True
    shutting_down: bool = False
    # Whether the host is shutting down, and none of OpenNebula's drivers runs a command on it.
    drivers_idle: bool = False
    # Seconds for which writes to the root disk have been failing.
    disk_failed: float = 0.0
    # Seconds for which the check of each kind of storage has succeeded; negative while it does not.
    storage: Mapping[str, float] = field(default_factory=dict)
    # Seconds since there was last a sign that a storage whose check fails is only slow.
    progress: Mapping[str, float] = field(default_factory=dict)
    # The fault of each VM that has one of DISK_FAULTS, by its ID.
    disk_faults: Mapping[str, str] = field(default_factory=dict)
    # Whether the guard has frozen the VMs because the leader is fencing this node.
    held: bool = False
    # The watchdog lease that the zone should record, if any, and the watchdog's timeout in seconds.
    lease: str = ""
    watchdog_timeout: int = 0
    watchdog_error: str = ""
    # The node's measurements of its links and disks, for `Survey.parse`.
    survey: Mapping[str, Any] = field(default_factory=dict)
    # What each measure against a gray failure does that is in force on the node (`decide/holds.py`).
    relief: Mapping[str, str] = field(default_factory=dict)

    def lacks(self, vm: int) -> bool:
        """Return whether a VM certainly does not run on the node."""
        return self.settled and vm not in self.running

    def outage(self, kind: str) -> float:
        """Return the seconds for which a kind of storage has completed no I/O at all; 0 while its check succeeds."""
        seconds = max(-self.storage.get(kind, 0.0), 0.0)
        return min(seconds, self.progress.get(kind, seconds))


@dataclass(frozen=True)
class Order:
    """A request for a report. Those of the leader also renew the watchdog lease."""

    # A time on the node's clock at which the sender was certainly the leader. 0 renews nothing.
    confirmed: float = 0.0
    # The lease that the zone records, and the clock of the latest report that the record reflects.
    lease: str = ""
    seen: float = 0.0
    # False while HA is paused.
    arm: bool = False
    # The fields of an `Advice`, in the requests that every front-end sends for that purpose.
    advice: Mapping[str, Any] = field(default_factory=dict)
    # Whether the leading manager is the sender, and the nodes whose disk locks it declares void.
    leads: bool = False
    fenced: frozenset[str] = frozenset()


Message = TypeVar("Message", Report, Order)


def encode(message: Report | Order) -> bytes:
    """Serialize a message, with a random field that makes the response to it unique."""
    return json.dumps({**vars(message), "nonce": secrets.token_hex(8)}, default=sorted, separators=(",", ":")).encode()


def decode(kind: type[Message], body: bytes) -> Message:
    """Parse a message. Unknown fields are ignored, because hosts are updated one by one."""
    try:
        values = json.loads(body)
        if not isinstance(values, dict):
            raise TypeError("not an object")
        defaults = kind()
        known: dict[str, Any] = {
            item.name: type(getattr(defaults, item.name))(values[item.name])
            for item in fields(kind)
            if item.name in values
        }
    except (ValueError, TypeError, OverflowError) as error:
        raise ProtocolError(f"malformed message: {error}") from None
    return kind(**known)


class Channel:
    """One end of an authenticated connection."""

    def __init__(self, connection: socket.socket, key: bytes, is_agent: bool = False) -> None:
        self._connection = connection
        self._reader = connection.makefile("rb")
        self._key = key
        if is_agent:
            self._previous = secrets.token_hex(16).encode()
            connection.sendall(self._previous + b"\n")
        else:
            self._previous = self._read_line()

    def send(self, message: Report | Order) -> None:
        """Sign and send a message."""
        body = encode(message)
        self._connection.sendall(b"%s %s\n" % (self._sign(body), body))

    def receive(self, kind: type[Message]) -> Message:
        """Receive a message, and verify its signature before parsing it."""
        signature, _space, body = self._read_line().partition(b" ")
        if not hmac.compare_digest(signature, self._sign(body)):
            raise ProtocolError("wrong key")
        return decode(kind, body)

    def _sign(self, body: bytes) -> bytes:
        if not self._key:
            raise ProtocolError("no key")
        self._previous = hmac.digest(self._key, self._previous + body, "sha256").hex().encode()
        return self._previous

    def _read_line(self) -> bytes:
        line = self._reader.readline(MAX_LINE)
        if not line.endswith(b"\n"):
            raise ProtocolError("connection closed")
        return line[:-1]
