# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follow the zone's networks at a low cost, and make the leader's changes."""

from __future__ import annotations

import time
from collections.abc import Mapping
from contextlib import suppress

from ...module_utils._api.client import MERGE, CallError, Client, read_session
from ...module_utils._api.model import ServerState, template_text
from ...module_utils._network.vm_networks import note_deviations, parse_networks
from ...module_utils._opennebula.paths import ONE_AUTH
from .model import Config
from .plan import REPORT, Plan, build_plan, list_private, shorten_report
from .pools import parse_leases
from .system import read_hosts

TIMEOUT_S, CONNECT_S = 20, 1
# Renaming a VM changes no network, so the VMs are read this often in any case.
REFRESH_S = 120


class Zone:
    """Reads from the leader, because a follower's outdated lease could give a public address to its former owner."""

    def __init__(self, config: Config) -> None:
        self._config = config
        self._leader = config.endpoints[0]
        self._commits: list[int] = []
        self._pools: list[str] = []
        self._due = 0.0
        # The leader and its plan, if the last poll has succeeded.
        self._client: Client | None = None
        self._last = Plan()
        self._failures: dict[int, str] = {}

    def poll(self) -> Plan | None:
        """Return a new plan, or None if nothing has changed or the zone has no leader."""
        self._client = None
        if (found := self._find_leader()) is None:
            return None
        client, commit = found
        if time.monotonic() >= self._due:
            self._commits, self._pools = [], []
        # Each state is read twice, because oned applies a record after its commit, and stores a lease before its NIC.
        if self._commits == [commit, commit]:
            self._client = client
            return None
        pool = client.pool(str, "one.vnpool.info")
        plan = None if self._pools == [pool, pool] else self._plan(client, pool)
        self._commits, self._pools = [*(self._commits[-1:] or [commit]), commit], [*(self._pools[-1:] or [pool]), pool]
        self._client, self._last = client, plan or self._last
        return plan

    def report(self, state: str, failed: Mapping[int, str]) -> None:
        """Tell the networks' owners what works, given keepalived's state and the errors of this host's gateways.

        The active host does so. A host outside the election cannot know whether there is one, so it reports each of
        its failures once, which an active host then corrects.
        """
        plan, deadline = self._last, time.monotonic() + TIMEOUT_S
        self._failures = {number: text for number, text in self._failures.items() if number in failed}
        for number, planned in plan.reports.items():
            text = shorten_report(f"No gateway: {failed[number]}") if number in failed else planned
            alone = state == "FAULT" and number in failed and self._failures.get(number) != text
            if self._client and (state == "MASTER" or alone) and text != plan.reported[number]:
                try:
                    self._client.call("one.vn.update", number, template_text({REPORT: text}), MERGE)
                except CallError as error:
                    if not error.failure.kind.answered:
                        return
                plan.reported[number] = self._failures[number] = text
            if time.monotonic() > deadline:
                return

    def _find_leader(self) -> tuple[Client, int] | None:
        session = read_session(ONE_AUTH)
        for endpoint in dict.fromkeys([self._leader, *self._config.endpoints]):
            with suppress(CallError):
                client = Client(endpoint, session, TIMEOUT_S, CONNECT_S)
                status = client.raft_status()
                if status.state is ServerState.LEADER:
                    if endpoint != self._leader:
                        self._leader, self._due = endpoint, 0.0
                    return client, status.commit
        return None

    def _plan(self, client: Client, pool: str) -> Plan:
        networks = parse_networks(pool)
        private = list_private(networks)
        vms = {str(vm) for one in networks.values() if one.root in private for vm in one.leases.values()}
        vm_pool = client.call("one.vmpool.infoset", ",".join(sorted(vms)), True) if vms else "<VM_POOL/>"
        note_deviations(private, vm_pool)
        leases = parse_leases(vm_pool, networks)
        plan = build_plan(networks, list(leases), self._config.uplinks, read_hosts(self._config.addresses))
        for method, arguments in plan.calls if self._leader == self._config.endpoints[0] else ():
            try:
                client.call(method, *arguments)
            except CallError as error:
                if not error.failure.kind.answered:
                    raise
                plan.rejected.append(f"The network with the ID {arguments[0]} cannot be changed: {error}.")
        self._due = time.monotonic() + REFRESH_S
        return plan
