# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Power off all VMs as the manager's account, so that the manager starts them again when the cloud returns."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping, Sequence

from ....module_utils._api.client import CallError, Client
from ....module_utils._api.model import FailureKind
from ....module_utils._migration.kvmrc import DRIVER_SHUTDOWN_S, build_shutdown_command
from ....module_utils._placement.scheduler import Guest
from ...lib import ssh
from ...lib.attributes import SHUTDOWN
from .. import pause
from ..account import Account
from ..agent.protocol import Report
from ..config import Config
from ..decide.shutdown_plan import is_stopping, may_run, select_graceful, select_hard
from ..decide.state import BLOCKLISTED, OFF
from ..env import env
from ..hosts import HostPool
from ..observe import leader, vms
from ..observe.agents import SSH_PORT, Agents, Reply, probe_port
from . import locks

POLL_S = 1.0
# The time for hard poweroffs, after the time limit. It starts again whenever a VM is gone, because oned's driver
# handles 15 VMs at a time and a large one takes long to free its memory.
HARD_S = 30.0
# A VM that is still stopping after this long gets its power button pressed over SSH. oned's driver handles 15 VMs at
# a time, and its queue is lost with the leader.
PRESS_S = 5.0
# The time for OpenNebula to record the end of a VM that is gone. The manager finishes a poweroff that takes longer.
RECORD_S = 15.0
# The interval between checks of a node that does not respond.
DEAD_S = 20.0


class Shutdown:
    """One run of the command. It works from the zone's state, so another run can continue it."""

    def __init__(self, config: Config, oned: Client, timeout: float) -> None:
        self._config = config
        self._oned = oned
        self._timeout = timeout
        self._began = env().now()
        self._account = Account(oned)
        self._agents = Agents(config)
        self._names: Mapping[int, str] = {}
        self._priorities: set[int] = set()
        # VM IDs: those that this run has sent a poweroff, and a hard one.
        self._asked: set[int] = set()
        self._forced: set[int] = set()
        # Since when each VM has been stopping or gone, and when each node last failed to respond.
        self._stopping: dict[int, float] = {}
        self._gone: dict[int, float] = {}
        self._dead: dict[str, float] = {}
        self._pressed: set[int] = set()
        self._reported: set[str] = set()
        self._extended: set[str] = set()

    def run(self) -> list[Guest]:
        """Pause HA and power the VMs off. Return those that may still run on a working node."""
        leader.retry(self._config, self._oned, self._begin)
        deadline, fewest = self._began + self._timeout + HARD_S, math.inf
        while True:
            left = leader.retry(self._config, self._oned, self._poll)
            if len(left) < fewest:
                deadline, fewest = max(deadline, env().now() + HARD_S), len(left)
            if not left or env().now() >= deadline:
                return left
            env().sleep(POLL_S)

    def _begin(self) -> None:
        self._account.refresh()
        # The pause of an earlier shutdown may be about to end.
        if pause.is_shutdown(pause.read_pause(self._oned)):
            self._pause()

    def _pause(self) -> None:
        boots = {self._config.name: pause.read_own_boot(), **pause.read_boots(self._config.witnesses)}
        pause.set_pause(self._oned, SHUTDOWN, boots)

    def _poll(self) -> list[Guest]:
        # An operator's pause stays as it is, and so outlasts the shutdown.
        current = pause.read_pause(self._oned)
        if not current or pause.is_timed(current):
            self._pause()
        pool = HostPool.read(self._oned)
        locks.restore_all(self._oned, pool)
        self._names = {node.id: node.name for node in pool.nodes}
        guests = [guest for guest in vms.read_all(self._oned) if may_run(guest) and guest.node in self._names]
        fenced = {name for name, mark in pool.marks.items() if mark in (OFF, BLOCKLISTED)}
        reports = self._query({self._names[guest.node] for guest in guests} - fenced)
        left = []
        for guest in guests:
            name = self._names[guest.node]
            if name not in reports:
                self._report_once(f"Skipping {guest}: {name} is fenced or does not respond.")
            elif not self._has_ended(guest, reports[name]):
                left.append(guest)
        self._extend_driver_timeout({self._names[guest.node] for guest in left})
        self._priorities |= {guest.priority for guest in left}
        elapsed = env().now() - self._began
        hard = elapsed >= self._timeout
        for guest in select_hard(left) if hard else select_graceful(left, self._priorities, elapsed, self._timeout):
            self._power_off(guest, hard, reports[self._names[guest.node]])
        if not hard:
            self._press_buttons(left)
        return left

    def _query(self, nodes: Iterable[str]) -> dict[str, Report]:
        """Return a report for each working node. A node with sshd but no agent gets one that says nothing."""

        def query(node: str) -> Report | None:
            if report := self._agents.query(node):
                return report
            if probe_port(self._config.addresses.get(node, node), SSH_PORT) is Reply.GREETS:
                return Report(settled=False)
            self._dead[node] = env().now()
            return None

        due = [node for node in sorted(nodes) if env().now() - self._dead.get(node, -DEAD_S) >= DEAD_S]
        return {node: report for node, report in env().gather(query, due).items() if report}

    def _extend_driver_timeout(self, nodes: set[str]) -> None:
        """Keep the nodes' drivers from destroying a guest before the time limit."""
        due = sorted(nodes - self._extended) if self._timeout > DRIVER_SHUTDOWN_S else []
        self._extended.update(due)
        command = build_shutdown_command(int(self._timeout + HARD_S))
        for node, done in env().gather(lambda node: env().ssh.succeeds(node, command), due).items():
            if not done:
                self._report_once(f"SSH to {node} failed, so its VMs get only the SHUTDOWN_TIMEOUT of kvmrc.")

    def _has_ended(self, guest: Guest, report: Report) -> bool:
        if not (is_stopping(guest) and report.lacks(guest.id)):
            self._gone.pop(guest.id, None)
            return False
        return env().now() - self._gone.setdefault(guest.id, env().now()) >= RECORD_S

    def _power_off(self, guest: Guest, hard: bool, report: Report) -> None:
        if is_stopping(guest) and (guest.id in self._forced or guest.id in self._gone):
            return
        current = vms.read(self._oned, guest.id)
        if current is None or vms.phase(current) != vms.phase(guest):
            return
        # A VM that its user is stopping, or has shut down from inside, must stay off.
        if is_stopping(guest):
            returns = guest.history[-1].user == self._account.id
        else:
            returns = guest.id in self._asked or guest.id not in report.stopped
        try:
            client = self._account.client() if returns else self._oned
            if returns:
                self._asked.add(guest.id)
            with locks.unlocked(self._oned, guest.node, guest.id, current.lock):
                client.call("one.vm.action", "poweroff-hard" if hard else "poweroff", guest.id)
        except CallError as error:
            if error.failure.kind is FailureKind.CREDENTIALS:
                self._account.forget_session()
            elif not error.refused:
                raise
            self._report_once(f"Retrying {guest}: {error.failure.detail}")
            return
        if hard:
            self._forced.add(guest.id)
        self._report_once(f"Powering off {guest}{' hard, because the time is up' if hard else ''}.")

    def _press_buttons(self, left: Sequence[Guest]) -> None:
        now = env().now()
        own = [guest for guest in left if is_stopping(guest) and guest.history[-1].user == self._account.id]
        self._stopping = {guest.id: self._stopping.get(guest.id, now) for guest in own}
        self._pressed &= set(self._stopping)
        commands: dict[str, list[str]] = {}
        for guest in own:
            due = now - self._stopping[guest.id] >= PRESS_S
            if due and guest.id not in self._pressed and guest.id not in self._gone:
                self._pressed.add(guest.id)
                commands.setdefault(self._names[guest.node], []).append(f"{ssh.VIRSH} shutdown one-{guest.id}")
        env().gather(lambda node: env().ssh.run(node, "; ".join(commands[node])), commands)

    def _report_once(self, message: str) -> None:
        if message not in self._reported:
            self._reported.add(message)
            print(message, flush=True)
