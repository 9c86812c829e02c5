# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The service nebula-gateway: keep every gateway ready on this host, and connect them while keepalived is master.

A failover needs neither oned nor any setup, and has a thread of its own, so that nothing slow delays it.
"""

from __future__ import annotations

import json
import os
import select
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import asdict, replace
from pathlib import Path

from ...module_utils._api.client import CallError, CredentialsError
from ...module_utils._network.gateway import STATUS
from ...module_utils._system.mounts import find_nfs_servers
from ..lib import resident
from ..lib.files import write_json
from ..lib.journal import WARNING, log
from .model import Config, Gateway
from .router import Router, list_existing, release_bridge, switch_ports
from .system import read_links
from .zone import Zone

CONFIG = Path("/etc/nebula-ha/gateway.json")
# The last plan, with which the service starts while the zone has no leader.
SAVED = Path("/var/lib/nebula-gateway/gateways.json")
# keepalived writes its states into the first, and leaves the election while the second holds 1.
STATES, UNFIT = STATUS.with_name("vrrp"), STATUS.with_name("unfit")
POLL_S, CHECK_S = 4, 60
# The pauses between announcements after a takeover. The last repeats, which corrects the switches after a partition.
ANNOUNCE_S = (0.2, 0.5, 1, 1, 2, 10)


class Service:
    """The gateways of this host."""

    def __init__(self, config: Config) -> None:
        self._config = config
        self._routers: dict[int, Router] = {}
        self._wanted = _read_saved()
        self._failed: dict[int, str] = {}
        self._rejected: list[str] = []
        self._error = ""
        self._state = "STOP"
        self._lock = threading.Lock()

    def run(self) -> None:
        """Serve until a signal ends the process, or the failover thread fails."""
        os.mkfifo(STATES, 0o600)
        failover = threading.Thread(target=self._follow_keepalived, daemon=True)
        failover.start()
        zone, due = Zone(self._config), 0.0
        while failover.is_alive():
            if self._reload():
                zone, due = Zone(self._config), 0.0
            changed, check = self._poll(zone), time.monotonic() >= due
            if changed or check:
                self._converge(check)
            if check:
                due = time.monotonic() + CHECK_S
            self._write_status()
            resident.notify("READY=1")
            resident.beat()
            zone.report(self._state, self._failed)
            failover.join(POLL_S)

    def _reload(self) -> bool:
        """Read the settings, and return whether they have changed. A restart would break the tenants' connections."""
        before = self._config
        # A later release's file may not fit. Its `site` restarts one host at a time.
        with suppress(OSError, ValueError, TypeError):
            self._config = _read_config()
        return self._config != before

    def _poll(self, zone: Zone) -> bool:
        """Read the zone, and return whether the gateways must change."""
        try:
            plan, self._error = zone.poll(), ""
        except (CallError, CredentialsError, OSError) as error:
            plan, self._error = None, str(error)
        if plan is None:
            return False
        before, self._wanted, self._rejected = self._wanted, plan.gateways, plan.rejected
        if before == plan.gateways:
            return False
        try:
            write_json(SAVED, [asdict(gateway) for gateway in plan.gateways])
        except OSError as error:
            log(f"Cannot save the gateways in {SAVED}: {error}", WARNING)
        return True

    def _converge(self, check: bool) -> None:
        wanted = {gateway.id: gateway for gateway in self._wanted or ()}
        for number, router in list(self._routers.items()):
            old, new = router.applied, wanted.get(number)
            if new is None or (old and old.inside.segment != new.inside.segment):
                with self._attempt(number):
                    router.remove()
                    if old:
                        release_bridge(old.inside.segment)
                    del self._routers[number]
        links = read_links() if check and wanted else {}
        for number, gateway in wanted.items():
            router = self._routers.setdefault(number, Router(number))
            if check or not router.is_current(gateway, self._config):
                with self._attempt(number):
                    if check:
                        router.repair(links)
                    if not router.is_current(gateway, self._config):
                        router.apply(gateway, self._config)
        if wanted:
            self._switch()
        # Only a host without any gateway steps aside: one network's fault on all hosts must not stop the others.
        fit = self._wanted == [] or any(router.applied for router in self._routers.values())
        write_json(UNFIT, int(not fit))

    @contextmanager
    def _attempt(self, network: int) -> Iterator[None]:
        """Confine an error to its gateway."""
        resident.beat()
        try:
            yield
        except OSError as error:
            if self._failed.get(network) != str(error):
                log(f"The gateway of network {network} has failed: {error}", WARNING)
            self._failed[network] = str(error)
        else:
            self._failed.pop(network, None)

    def _follow_keepalived(self) -> None:
        while True:
            with STATES.open("rb", buffering=0) as states:
                pauses = iter(ANNOUNCE_S)
                while True:
                    if not select.select([states], [], [], next(pauses, ANNOUNCE_S[-1]))[0]:
                        self._announce()
                    elif not (words := states.readline().decode().split()):
                        break
                    # For example: INSTANCE "gateways" MASTER 100
                    elif words[2] in ("MASTER", "BACKUP", "FAULT", "STOP"):
                        self._enter(words[2])
                        pauses = iter(ANNOUNCE_S)
            # The pipe also ends if keepalived is killed.
            self._enter("STOP")

    def _enter(self, state: str) -> None:
        self._state = state
        self._switch()
        self._write_status()
        log(f"The gateways are {'active' if state == 'MASTER' else 'disconnected'}: keepalived reports {state}")

    def _switch(self) -> None:
        with self._lock:
            switch_ports(self._state == "MASTER")
        self._announce()

    def _announce(self) -> None:
        for router in list(self._routers.values()) if self._state == "MASTER" else ():
            router.announce()

    def _write_status(self) -> None:
        with self._lock:
            networks = [
                {"id": one.id, "address": one.outside.ip, "public": list(one.public)} for one in self._wanted or ()
            ]
            problems = {"failed": dict(self._failed), "rejected": self._rejected, "error": self._error}
            write_json(STATUS, {"state": self._state, "networks": networks, **problems})


def _read_config() -> Config:
    """Return the settings, with the NFS servers that are mounted at present among the blocked addresses."""
    config = Config(**json.loads(CONFIG.read_bytes()))
    storage = find_nfs_servers(Path("/proc/mounts").read_text(encoding="utf-8", errors="replace"))
    return replace(config, blocked=[*config.blocked, *storage], addresses=[*config.addresses, *storage])


def _read_saved() -> list[Gateway] | None:
    """Return the last plan's gateways, or None if they are unknown."""
    try:
        return [Gateway.from_dict(one) for one in json.loads(SAVED.read_bytes())]
    except (OSError, ValueError, KeyError, TypeError):
        return None


def clean() -> None:
    """Remove the gateways from this host."""
    switch_ports(active=False)
    for number in list_existing():
        Router(number).remove()
    for gateway in _read_saved() or ():
        release_bridge(gateway.inside.segment)


def main(arguments: list[str]) -> int:
    """Run the service or, with `clean`, clean up after it."""
    if arguments == ["clean"]:
        clean()
        return 0
    resident.start(limit_s=120, watchdog=resident.Watchdog.LOOP)
    Service(_read_config()).run()
    return 1
