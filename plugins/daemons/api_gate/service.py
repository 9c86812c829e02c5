# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The API gate's process. systemd holds its sockets, so new connections wait while it restarts."""

from __future__ import annotations

import asyncio
import signal
import socket
import time
from pathlib import Path
from typing import Any

from aiohttp import web

from ...module_utils._allow_list.checker import ENFORCE, AllowList
from ..lib import resident
from .admission import Admission
from .arrivals import Arrivals
from .audit import AuditLog
from .changes import Changes
from .leader import Leader
from .proxy import Proxy
from .running import RunningVms
from .turns import Turns
from .upstream import Upstream

# systemd passes the sockets in the order of the socket unit.
PUBLIC_FD, SERVICE_FD = 3, 4
BACKLOG = 1024
LEADS = "/run/nebula-health-agent/leads"
RUNNING_VMS = "/run/nebula-vm-failover/running.json"
WATCHDOG_INTERVAL_S = 2.0
LONG_CALLS_S, LAST_CALLS_S, LAST_ARRIVALS_S, POLL_S = 45.0, 15.0, 2.0, 0.05


async def serve(config: dict[str, Any], public: socket.socket, services: socket.socket, stop: asyncio.Event) -> None:
    """Serve both ports until `stop` is set, and then finish the accepted requests."""
    oned, flow = Upstream("oned", config["oned"], only_post=True), Upstream("OneFlow", config["oneflow"])
    auth_file, oned_conf = Path(config["auth_file"]), Path(config["oned_conf"])
    allow_list, is_enforced = AllowList(config.get("allow_list_extra")), config.get("allow_list") == ENFORCE
    accounts, objects_per_user = config["server_accounts"], int(config["objects_per_user"])
    keeps_vlans = bool(config.get("keeps_vlans", True))
    leader = Leader(config["oned"], Path(config.get("leads", LEADS)), config.get("servers", {}))
    vms = RunningVms(Path(config.get("running_vms", RUNNING_VMS)), config.get("peers", ()))
    own = frozenset(config.get("own_addresses", ()))
    admission = Admission(
        oned, auth_file, accounts, oned_conf, objects_per_user, allow_list, is_enforced, vms, keeps_vlans, leader, own
    )
    log = AuditLog(Path(config["log_directory"]))
    running: set[asyncio.Task[web.StreamResponse]] = set()
    changes = Changes()
    following = asyncio.create_task(changes.follow(config["events"])) if config.get("events") else None
    turns, arrivals = Turns(Path(config["auth_file"]), int(config["connections"])), Arrivals()
    loop, hosts, runners = asyncio.get_running_loop(), frozenset(config["hosts"]), []
    for listener in (public, services):
        proxy = Proxy(flow, admission, log, hosts, running, listener is services, changes, turns, arrivals)
        runners.append(web.AppRunner(proxy.build(), access_log=None, auto_decompress=False))
        await runners[-1].setup()
        await loop.create_server(arrivals.watch(runners[-1]), sock=listener, backlog=BACKLOG)
    await stop.wait()

    # Keep accepting during a long call, because the next process starts only after this one.
    if running:
        await asyncio.wait(running, timeout=LONG_CALLS_S)
    # OneFlow cannot finish a request without calls of its own.
    flow.is_draining = True
    if running:
        await asyncio.wait(running, timeout=LAST_CALLS_S)
    for listener in (public, services):
        loop.remove_reader(listener)
    loop.call_later(LAST_ARRIVALS_S, arrivals.close_all)
    # aiohttp's own shutdown would close the connections whose request it has not read yet.
    deadline = time.monotonic() + LAST_CALLS_S
    idle_polls = 0
    while idle_polls < 3 and time.monotonic() < deadline:
        await asyncio.sleep(POLL_S)
        is_busy = running or any(runner.server and runner.server.connections for runner in runners)
        idle_polls = 0 if is_busy else idle_polls + 1
    if following:
        following.cancel()
    await oned.close()
    await leader.close()
    await flow.close()


async def _run(config: dict[str, Any]) -> None:
    stop = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
    serving = asyncio.create_task(
        serve(config, socket.socket(fileno=PUBLIC_FD), socket.socket(fileno=SERVICE_FD), stop)
    )
    await asyncio.wait([serving], timeout=POLL_S)
    while not serving.done():
        resident.notify("READY=1")
        resident.beat()
        await asyncio.wait([serving], timeout=WATCHDOG_INTERVAL_S)
    serving.result()


def main(arguments: list[str]) -> int:
    """Run the gate with the configuration file in the first argument."""
    resident.start(limit_s=45, watchdog=resident.Watchdog.PATIENT_LOOP)
    asyncio.run(_run(resident.read_config(arguments[0], dict)))
    return 0
