# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of memcached, which stores the web interface's sessions."""

from __future__ import annotations

import socket
import uuid
from collections.abc import Iterator

from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import FATAL, RUN, WARNING, row

KINDS = {
    "caches_dead": row(
        FATAL, RUN, "all session caches down", "Start memcached on at least one cache host: systemctl start memcached"
    ),
    "cache_dead": row(WARNING, RUN, "memcached unresponsive", "On {name}: systemctl status memcached", down=True),
}


def probe_cache(options: probes.Options) -> probes.ProbeValues:
    """Probe the local memcached."""
    return verify_memcached(options["address"], options["port"], options["timeout"])


def verify_memcached(address: str, port: int, timeout: float) -> probes.ProbeValues:
    """Verify that memcached works by setting, reading and deleting a key."""
    key = f"nebula.ha.health:{uuid.uuid4().hex}"
    with socket.create_connection((address, port), timeout) as connection, connection.makefile("rwb") as stream:

        def exchange(text: str) -> str:
            stream.write(text.encode())
            stream.flush()
            line: str = stream.readline().decode().strip()
            if not line:
                raise probes.ProbeError("the connection was closed")
            return line

        version = exchange("version\r\n")
        if not version.startswith("VERSION "):
            raise probes.ProbeError(f"unexpected response '{version[:40]}'")
        stored = exchange(f"set {key} 0 10 2\r\nok\r\n")
        if stored != "STORED":
            raise probes.ProbeError(f"cannot store a test key ({stored[:60]})")
        if not exchange(f"get {key}\r\n").startswith(f"VALUE {key} ") or exchange("") != "ok" or exchange("") != "END":
            raise probes.ProbeError("cannot read the test key back")
        exchange(f"delete {key}\r\n")
    return {"version": version.split()[1]}


def caches(view: View) -> Iterator[Problem]:
    """Check that each cache responds. Without any cache, nobody can log in."""
    dead = []
    # A cache that is unreachable over SSH may still work, which the web hosts' probes show.
    found = any(web.get_result("web_cache") and web.failed("web_cache") is None for web in view.of("sunstones"))
    for host in view.of("caches"):
        why = host.failed("cache")
        if why is not None:
            effect = "" if probes.is_timeout(why) else "; its sessions are lost"
            message = f"memcached on {host.name} does not respond: {why}{effect}."
            yield view.problem("cache_dead", host, "caches", message)
        if why is not None or (host.asked and not host.reached and not found):
            dead.append(host.name)
    if dead and len(dead) == len(view.of("caches")):
        message = f"No session cache responds ({', '.join(dead)}): nobody can log in to the web interface."
        yield view.problem("caches_dead", None, "caches", message)


CHECKS = Checks(
    KINDS,
    problems=(caches,),
    probes=(probes.Probe("cache", probe_cache, of="cache", confirm=True),),
    does={"caches": lambda _view, _machine: "stores sessions"},
)
