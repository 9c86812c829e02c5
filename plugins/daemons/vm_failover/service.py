# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The HA manager: observe the cloud, decide, and carry out the steps."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from itertools import groupby
from pathlib import Path

from ...module_utils._api.client import CallError, CredentialsError
from ...module_utils._placement.scheduler import Guest, Node
from ..lib.journal import NOTICE, WARNING, log
from ..lib.refusals import logging_refusal
from . import hosts, pause, stalls, status
from .account import Account
from .act import locks
from .act.advice import Adviser
from .act.leases import Leases
from .act.network_steps import NetworkSteps
from .act.node_steps import NodeSteps
from .act.step_down import StepDown
from .act.vm_steps import CLAIMS, VmSteps
from .agent.protocol import Order
from .config import Config
from .decide.advice import explain
from .decide.faults import describe_fault, select_to_close, select_to_open
from .decide.fencing import manual_fencing_hint, suspects
from .decide.head_start import HeadStarts
from .decide.holds import ZONE
from .decide.notes import plan_notes
from .decide.operations import list_stalled
from .decide.records import STRAYS_ATTRIBUTE, StrayTracker, correct_allocations
from .decide.rules import decide
from .decide.state import BLOCKLISTED, OFF, Action, ClusterState, Decision, Step, locate_vms
from .decide.stops import StopTracker
from .decide.vm_state import RESTARTING
from .env import env
from .fenced_nodes import FencedNodes
from .observe import leader
from .observe.agents import Agents
from .observe.monitor import REPORT_S, Monitor, Observation, Sample
from .observe.observer import Observer
from .observe.orphans import OrphanFinder
from .observe.space import SpaceCheck
from .observe.witnesses import Witnesses
from .observe.writers import WriterChecks
from .progress import ReportingClient

POLL_S = 1.0
MIN_PAUSE_S = 0.1
# Polls are faster when a node's timeout is about to end, and for a while after its fencing state has changed.
FAST_POLL_S, FAST_S = 0.3, 5.0
# The other front-ends need about this long to answer, so they are asked before a node's timeout ends.
CONFIRM_S = 3.0
# The zone is read at every poll for BUSY_S after anything has changed, and otherwise every IDLE_S.
BUSY_S = 90.0
IDLE_S = 10.0
# The time for one poll's VM commands. The rest follow after the next observation.
STEPS_S = 3.0
NOTES_S = 1.0
# The number of moves off a fenced node that are sent at once.
MAX_MOVES = 8
# A message is logged again only after it was absent for this long.
REPEAT_S = 60.0
# For this long, the API gate still learns of the VMs of an unfenced node whose agent is silent.
SILENT_S = 30.0
# Reading more VMs than this for the status socket could delay the loop.
STATUS_VMS = 200


class HaManager:
    """Keep the protected VMs running. Runs on every front-end, and acts on the Raft leader only."""

    def __init__(self, config: Config, read_session: Callable[[], str]) -> None:
        self._config = config
        self._read_session = read_session
        self._oned = ReportingClient(config, read_session())
        self._agents = Agents(config)
        self._monitor = Monitor(config, self._agents)
        self._leases = Leases(config, self._oned, self._monitor)
        self._nodes = NodeSteps(config, self._oned, self._monitor, self._read_term)
        self._adviser = Adviser(config, lambda: self._oned.session)
        self._logged: dict[str, float] = {}
        self._term = ""
        self._networks = NetworkSteps(self._oned, config.policy)
        self._begin_term()

    def _begin_term(self) -> None:
        """Forget what another leader may have changed."""
        account = Account(self._oned)
        self._observer = Observer(self._config, self._oned, account)
        self._vms = VmSteps(self._oned, account, self._agents)
        self._fenced = FencedNodes(self._oned)
        self._stops = StopTracker()
        self._strays = StrayTracker()
        self._head_starts = HeadStarts()
        self._orphans = OrphanFinder(self._config.witnesses, self._config.policy)
        self._networks.close()
        self._networks = NetworkSteps(self._oned, self._config.policy)
        self._monitor.deactivate()
        self._reports_due = env().now() + REPORT_S
        self._suspects: list[Node] = []
        self._witnesses = Witnesses(self._config)
        self._space = SpaceCheck(self._config.ceph)
        self._writers = WriterChecks(partial(self._nodes.prepare_writer_check, self._fenced))
        # Why OpenNebula rejected each VM's last start, as for its owner's quota.
        self._rejected: dict[int, str] = {}
        self._fingerprint: object = None
        self._offers_status = False
        self._marks: Mapping[str, str] = {}
        self._last_change = self._last_read = self._fast_until = float("-inf")

    def serve_status(self) -> None:
        """Offer the output of `status --json` on a socket, forever."""
        status.serve(self._config, lambda: self._oned.session, lambda: self._offers_status)

    def run(self) -> None:
        """Poll forever."""
        self._monitor.start(self._order)
        # Leases that remain after the watchdog was switched off have to be released, too.
        env().start(self._leases.run)
        if self._config.relieves:
            env().start(self._adviser.run)
        if self._config.ceph:
            env().start(partial(self._nodes.book.poll_forever, self._config.ceph))
            if not self._config.policy.reports:
                env().start(StepDown(self._config, self._config.ceph, self._nodes.book, lambda: self._oned.session).run)
        while True:
            began = env().now()
            env().finished.clear()
            self.poll()
            env().sleep(MIN_PAUSE_S)
            interval = FAST_POLL_S if began < self._fast_until else POLL_S
            env().finished.wait(max(began + interval - env().now(), 0.0))

    def _order(self, node: str, sample: Sample | None) -> Order:
        return replace(self._leases.order(node, sample), leads=True, fenced=self._fenced.current())

    def _read_term(self) -> str:
        """Return the term in which this front-end leads, or an empty string."""
        term = env().read_text(self._config.leads)
        return "" if term is None else term or "unknown"

    def poll(self) -> None:
        """Observe once and carry out the resulting steps, if this front-end leads."""
        self._oned.report_progress()
        term = self._read_term()
        if term != self._term:
            self._term = term
            self._begin_term()
            self._nodes.reset(term)
            self._publish([])
            stalls.write(self._config.stalls, ())
            self._announce(acts=False)
        if not term:
            return
        try:
            self._nodes.advance()
            seen = self._monitor.observe(bool(self._suspects))
            # Before a node's first report, the rules would overlook its shutdown and its copies of VMs.
            if env().now() < self._reports_due and set(self._config.addresses) - {*seen.reports, *seen.unresponsive}:
                return
            # An oned that is about to be killed for its bad link would leave a migration unfinished.
            own = seen.reports.get(self._config.name)
            if not (own and ZONE in own.relief) and self._is_due(seen):
                self._reconcile(seen)
            self._publish_running(seen)
        except CallError as error:
            self._log_once(f"Cannot query the zone: {error}")
            self._reload_session()

    def _reload_session(self) -> None:
        """Pick up a changed password."""
        try:
            self._oned.session = self._read_session()
        except CredentialsError as error:
            self._log_once(str(error))

    def _is_due(self, seen: Observation) -> bool:
        now = env().now()
        reports = {
            name: (one.running, one.failed, one.shutting_down, [seconds < 0 for seconds in one.storage.values()])
            for name, one in seen.reports.items()
        }
        measures = {name: set(one.relief) for name, one in seen.reports.items()}
        if (fingerprint := (set(seen.unresponsive), reports, measures)) != self._fingerprint:
            self._fingerprint, self._last_change = fingerprint, now
        if now - self._last_change < max(BUSY_S, self._config.policy.silence) or now - self._last_read >= IDLE_S:
            self._last_read = now
        return self._last_read == now

    def _reconcile(self, seen: Observation) -> None:
        now = env().now()
        self._logged = {text: when for text, when in self._logged.items() if now - when < REPEAT_S}
        state = self._observer.read(seen)
        self._fenced.update(state, self._observer.pool.absent)
        if opening := select_to_open(state, self._observer.pool.closed):
            self._change_admission(opening, hosts.reopen, "takes new VMs again")
            # The VMs of a failed node may need that capacity now.
            state = self._observer.read(seen)
        self._announce(acts=not self._config.policy.reports and not state.paused)
        state = self._space.update(self._orphans.update(state))
        stalls.write(self._config.stalls, list_stalled(state))
        stops = self._stops.update(state, pause.is_shutdown(self._observer.pause))
        locks.restore_all(self._oned, self._observer.pool)
        if pause.has_ended(self._observer.pause):
            log("The cloud has returned from its shutdown: resuming HA.", NOTICE)
            pause.set_pause(self._oned, "")
        elif pause.has_expired(self._observer.pause, env().unix_time()):
            log("The timed pause has expired: resuming HA.", NOTICE)
            pause.set_pause(self._oned, "")
        faulty = [node.name for node in state.nodes if describe_fault(node, state)]
        # A failover must not share the process with the health probe.
        self._offers_status = not (faulty or state.unresponsive or state.ceph_full or len(state.guests) > STATUS_VMS)
        self._nodes.update(self._observer.pool, state.unresponsive, faulty)
        spared = {*state.disabled, *state.reports.keys() - faulty}
        self._nodes.spare(self._config.addresses if state.paused else spared)
        if state.marks != self._marks:
            self._marks, self._fast_until = state.marks, now + FAST_S
        leases, refused, migrated = self._leases.current(), self._vms.refused(), self._vms.migrated()
        state = self._nodes.describe(replace(state, stops=stops, leases=leases, refused=refused, migrated=migrated))
        if {self._config.name, *self._config.frontends} & set(faulty):
            state = replace(state, indispensable=leader.find_indispensable(self._config, self._oned))
        strays = self._strays.update(state, self._writers.list_copied(), seen.requested, env().now())
        if strays != state.strays:
            with logging_refusal(f"Cannot set {STRAYS_ATTRIBUTE}", self._log_once):
                pause.write_zone(self._oned, STRAYS_ATTRIBUTE, *sorted(strays))
        state = self._confirm(replace(state, strays=strays), seen)
        found = self._writers.decide(state, self._decide)
        found += correct_allocations(state, self._config.policy, found)
        lease_errors = (
            f"The watchdog lease of {name} cannot be revoked: {error}. {manual_fencing_hint(name)}"
            for name, error in dict(self._leases.errors).items()
        )
        messages = [*lease_errors, *found.messages, *self._networks.update(state, found.steps)]
        messages += explain(self._adviser.view)
        rejected = (self._rejected[guest.id] for guest, _why in found.down if guest.id in self._rejected)
        self._publish([*self._nodes.errors(), *messages, *rejected])
        # Steps and the messages about an unresponsive node explain the other VMs that are down.
        failed = {node.id for node in state.nodes if node.name in state.unresponsive}
        down = (f"{guest} {why}" for guest, why in found.down if why != RESTARTING and guest.node not in failed)
        for message in (*messages, *down):
            self._log_once(message)
        self._write_notes(found.steps, state)
        self._execute(found.steps, state)
        closing = select_to_close(state, self._config.policy, self._observer.pool.reserved)
        self._change_admission(closing, hosts.close, "gets no new VMs until it works again")

    def _announce(self, acts: bool) -> None:
        if acts:
            env().publish(self._config.acts, "".join(f"{name}\n" for name in self._config.addresses))
        else:
            env().mark(self._config.acts, present=False)

    def _publish_running(self, seen: Observation) -> None:
        """Tell the API gate where the VMs run. The file's age shows whether that is current."""
        path, marks = self._config.running, self._observer.pool.marks
        samples = {name: link.sample for name, link in self._monitor.links.items() if link.sample and name not in marks}
        recent = {name: one.report for name, one in samples.items() if env().now() - one.received < SILENT_S}
        env().publish(path, json.dumps(locate_vms({**recent, **seen.reports}, marks), sort_keys=True), renew=True)

    def _change_admission(self, nodes: Sequence[Node], change: Callable[..., None], result: str) -> None:
        for node in nodes:
            with logging_refusal(node.name, self._log_once):
                change(self._oned, node, self._observer.pool)
                log(f"{node.name} {result}", NOTICE)

    def _decide(self, state: ClusterState) -> Decision:
        return self._head_starts.apply(decide(state, self._config.policy), state, env().now())

    def _write_notes(self, steps: Sequence[Step], state: ClusterState) -> None:
        deadline = env().now() + NOTES_S
        for guest, value in plan_notes(state, self._config.policy, steps):
            if env().now() >= deadline or self._read_term() != self._term:
                return
            self._observer.watch(guest.id)
            self._vms.note(guest, value)

    def _confirm(self, state: ClusterState, seen: Observation) -> ClusterState:
        """Ask the other front-ends about the suspected nodes."""
        policy = self._config.policy
        self._suspects = suspects(state, policy)
        early = max(policy.silence - CONFIRM_S, policy.silence / 2)
        names = [node.name for node in suspects(state, replace(policy, silence=early))]
        if state.paused or len(names) > policy.at_once:
            names = []
        untried = frozenset(
            name
            for name in state.bmcs - state.disabled - state.isolated
            if state.marks.get(name) == BLOCKLISTED and state.unresponsive.get(name, -1.0) >= policy.silence
            if not state.paused and not policy.reports
        )
        answers = self._witnesses.poll([*names, *sorted(untried)], seen.hung)
        if any(state.unresponsive[name] < policy.silence for name in names):
            self._fast_until = max(self._fast_until, env().now() + POLL_S)
        # A node's timeout does not end before the first answer, whose absence would be reported as a refusal.
        unanswered = {name: early for name in names if name not in answers}
        confirmed = frozenset(name for name, answer in answers.items() if answer)
        return replace(state, confirmed=confirmed, untried=untried, unresponsive={**state.unresponsive, **unanswered})

    def _execute(self, steps: Sequence[Step], state: ClusterState) -> None:
        """Carry out steps while this front-end leads. A step that OpenNebula rejects delays no other."""
        deadline = env().now() + STEPS_S
        for batch in _batch(steps, state):
            if self._read_term() != self._term:
                return
            late = env().now() >= deadline
            due = (step for step in batch if step.guest is None or (not late and self._vms.is_due(step, step.guest)))
            self._execute_batch([step for step in due if self._nodes.admit(step)], state)

    def _execute_batch(self, batch: Sequence[Step], state: ClusterState) -> None:
        calls = [self._prepare(step, state) for step in batch]
        if len(calls) > 1:
            futures = [env().spawn(call, wake=False) for call in calls]
            # Each of a move's calls has a timeout.
            while env().wait(futures, POLL_S).not_done:
                self._oned.report_progress()
            calls = [future.result for future in futures]
        outage = None
        for step, call in zip(batch, calls, strict=False):
            self._oned.report_progress()
            try:
                if call() and step.guest:
                    self._report(step, step.guest)
            except CallError as error:
                if not error.refused:
                    outage = error
                    continue
                self._log_once(f"{step.guest or step.node.name}: {error.failure.detail}")
                if step.guest and step.action is Action.RESUME:
                    self._rejected[step.guest.id] = f"{step.guest} cannot be restarted: {error.failure.detail}"
        if outage:
            raise outage

    def _prepare(self, step: Step, state: ClusterState) -> Callable[[], object]:
        if step.guest is None:
            return partial(self._execute_on_node, step)
        return partial(self._execute_on_vm, step, step.guest, state)

    def _execute_on_vm(self, step: Step, guest: Guest, state: ClusterState) -> bool:
        """Return whether a command was sent. The steps of a batch run this in parallel."""
        self._observer.watch(guest.id)
        self._last_change = env().now()
        self._rejected.pop(guest.id, None)
        self._orphans.forget(guest.id)
        fenced = state.marks.get(step.node.name) in (OFF, BLOCKLISTED)
        if step.action is Action.STOP:
            # The driver must not fail before the poweroff has been declared successful.
            self._nodes.lift_cut_off(step.node.name)
        # A call that fails may still have been carried out.
        sent = True
        try:
            sent = self._vms.execute(step, guest, fenced, guest.id in state.interrupted)
        finally:
            if sent and step.action in CLAIMS:
                self._stops.note_claim(guest.id, state.clock)
        return sent

    def _report(self, step: Step, guest: Guest) -> None:
        if step.action in (Action.MOVE, Action.RESUME):
            env().record_event(self._config.events, step.node.name, step.message, f"{guest.name} ({guest.id})")
        if step.message and step.action is not Action.RETRY:
            log(step.message, WARNING)
        else:
            self._log_once(step.message)

    def _execute_on_node(self, step: Step) -> None:
        self._log_once(step.message)
        self._last_change = env().now()
        if step.action in (Action.REVOKE, Action.RESTORE):
            self._leases.request(step.node.name, step.action is Action.REVOKE)
        else:
            self._nodes.execute(step)

    def _log_once(self, message: str) -> None:
        now = env().now()
        if message and now - self._logged.get(message, -REPEAT_S) >= REPEAT_S:
            log(message, WARNING)
        self._logged[message] = now

    def _publish(self, waits: list[str]) -> None:
        """Publish the messages that need an operator, for the health report."""
        env().publish(Path(self._config.waits), "".join(f"{line}\n" for line in waits))


def _batch(steps: Sequence[Step], state: ClusterState) -> Iterator[Sequence[Step]]:
    """Group the moves off fenced nodes that have the same priority. Every other step is a batch of its own."""

    def priority(step: Step) -> int | None:
        # A host's attribute records only one unlocked VM.
        if step.action is Action.MOVE and step.guest and not step.guest.lock and state.is_fenced(step.node):
            return step.guest.priority
        return None

    for key, group in groupby(steps, priority):
        run, size = list(group), 1 if key is None else MAX_MOVES
        yield from (run[first : first + size] for first in range(0, len(run), size))
