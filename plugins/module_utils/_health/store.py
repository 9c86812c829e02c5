# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The latest result of each probe of a host, whether monitoring, nebula-ha or a playbook has run it.

Playbooks only write here, so they never judge a change by an earlier result. There is no lock, so nobody waits for a
writer that hangs. Readers import this on each request: keep the imports light.
"""

from __future__ import annotations

import json
import os
import re
import socket
import time
import zlib
from collections.abc import Collection, Iterable, Mapping
from contextlib import suppress
from typing import Any, NamedTuple

from .._opennebula.paths import LEADER_MARKER
from .._system.atomic_file import write_atomically

DIRECTORY = "/run/nebula-status"
# systemd 252 and 257 keep a link here for each running unit, whose target changes with each start.
INVOCATIONS = "/run/systemd/units"
# The cloud's units, except those that a timer, a request or a new VM starts.
SERVICES = re.compile(
    r"invocation:(?!nebula-(status@|image-|leader-services|logs|ceph-modules|dhcp@)"
    r"|opennebula-(showback|ssh-socks-cleaner))"
    r"(opennebula|nebula-|ceph|chrony|haproxy|keepalived|libvirt|maria|memcached)"
)
# Others know of a failure before the next probe: the health agent, the HA manager and HAProxy.
NOTICES = (LEADER_MARKER, "/run/nebula-vm-failover/waits", "/var/lib/nebula-vm-failover/events.json")
PROXIES = ("/run/haproxy/admin.sock", "/run/nebula-loopback/admin.sock")
PROXY_S = 0.5


def is_started(unit: str) -> bool:
    """Return whether a unit is running, starting or stopping."""
    return os.path.lexists(f"{INVOCATIONS}/invocation:{unit}")


def _read_servers(path: str) -> str:
    """Return the servers of an HAProxy up to srv_admin_state. Later columns change with each check."""
    with socket.socket(socket.AF_UNIX) as proxy, proxy.makefile(encoding="latin-1") as lines:
        proxy.settimeout(PROXY_S)
        proxy.connect(path)
        proxy.sendall(b"show servers state\n")
        return str([line.split()[:7] for line in lines])


class Moment(NamedTuple):
    """A monotonic time, and a checksum that changes when a service starts, stops, or notices a change."""

    time: float
    services: int

    @classmethod
    def now(cls) -> Moment:
        """Return the present."""
        running = []
        with suppress(OSError):
            for name in sorted(filter(SERVICES.match, os.listdir(INVOCATIONS))):
                running.append(os.readlink(f"{INVOCATIONS}/{name}"))
        for path in NOTICES:
            with suppress(OSError):
                running.append(str(os.lstat(path).st_mtime_ns))
        for path in PROXIES:
            with suppress(OSError):
                running.append(_read_servers(path))
        return cls(time.monotonic(), zlib.crc32("".join(running).encode()))


class Entry(NamedTuple):
    """When a probe began, and its result, which is None if the probe does not apply."""

    began: Moment
    result: dict[str, Any] | None


class Store:
    """The results for one set of machine_info's options."""

    def __init__(self, options: Mapping[str, Any], directory: str = DIRECTORY) -> None:
        # A playbook passes the whole CA file, while the hosts' settings have only its certificates.
        frontend = dict(options["frontend"] or {})
        frontend["login"] = {**(frontend.get("login") or {}), "ca": ""}
        text = json.dumps({**options, "frontend": frontend}, sort_keys=True)
        self._path = f"{directory}/{zlib.crc32(text.encode()):08x}"

    def declare(self, names: Collection[str]) -> None:
        """Set the host's probes, so that readers notice a missing result."""
        for path in (os.path.dirname(self._path), self._path):
            os.makedirs(path, 0o700, exist_ok=True)
        write_atomically(f"{self._path}/probes", " ".join(names).encode(), draft=f"{self._path}/{os.getpid()}")

    def outdate_others(self) -> None:
        """Make the next status probe anew if it has other options, because it cannot see what these have found."""
        parent, own = os.path.split(self._path)
        with suppress(OSError):
            for name in set(os.listdir(parent)) - {own}:
                with suppress(OSError):
                    os.unlink(f"{parent}/{name}/probes")

    def read(self, name: str) -> Entry | None:
        """Return a probe's entry, if there is one."""
        with suppress(OSError, ValueError, TypeError), open(f"{self._path}/{name}.json", "rb") as file:
            began, result = json.load(file)
            return Entry(Moment(*began), result)
        return None

    def read_all(self) -> dict[str, Entry | None]:
        """Return the entries of the declared probes."""
        with suppress(OSError), open(f"{self._path}/probes", encoding="utf-8") as file:
            return {name: self.read(name) for name in file.read().split()}
        return {}

    def discard(self, name: str) -> None:
        """Forget a probe's result."""
        with suppress(FileNotFoundError):
            os.unlink(f"{self._path}/{name}.json")

    def save(self, names: Iterable[str], results: Mapping[str, Any], began: Moment) -> None:
        """Record the probes that ran, except where a later run has finished first. Without `declare`, do nothing."""
        for name in names:
            known = self.read(name)
            if known is None or known.began.time <= began.time:
                with suppress(OSError):
                    content = json.dumps(Entry(began, results.get(name))).encode()
                    write_atomically(f"{self._path}/{name}.json", content, draft=f"{self._path}/{os.getpid()}")
