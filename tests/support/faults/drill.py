"""The failover drill: inject a leader fault under client load, undo it, and collect data for every guarantee."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import time
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from tests.support.client import rpc, trial
from tests.support.client.abort import abort
from tests.support.client.calls import Call
from tests.support.client.evaluation import Fault
from tests.support.client.run import Plan
from tests.support.drift.play import run
from tests.support.faults import evaluation
from tests.support.faults.evaluation import Observation, none_runs
from tests.support.faults.injectors import (
    Injector,
    cut_link,
    freeze_host,
    freeze_unit,
    kill_host,
    kill_unit,
    lock_database,
    make_database_read_only,
    stop_unit,
)
from tests.support.faults.watch import AGENT_RESPONSE, SERVERS, UNITS, poll, watch
from tests.support.guests.cloud import Site
from tests.support.zone import api, database
from tests.support.zone.raft import FOLLOWER, Server, leader, term

KILLED = "oned killed"
STOPPED = "oned stopped"
CUT = "link cut"
FROZEN = "machine frozen"
# Two faults beyond the four basic ones: a freeze of oned alone, and a power cut during mass client aborts.
HUNG = "oned frozen"
ABORTS = "machine killed under aborts"
DATABASE = DB_LOCKED, DB_FROZEN, DB_READ_ONLY = "database locked", "database frozen", "database read-only"
FAULTS = (FROZEN, CUT, STOPPED, KILLED, *DATABASE, ABORTS)

ONED = "opennebula"
LOG = "/var/log/one/oned.log"
SERVICES = ("opennebula-flow.service", "opennebula-gate.service", "opennebula-hem.service", "opennebula-showback.timer")
BALANCERS_SOCKET = "/run/haproxy/admin.sock"
HOOK, HOOKS_LOG = "/usr/local/bin/drill-hook", "/var/lib/one/drill-hook.log"

HEALTHY_WITHIN = 90.0
# Seconds that each oned must have run before a fault. A newly started one does not request votes yet, so its election
# timeout would not determine the outage.
WARMED_UP = 18.0
# The same before a database fault: a server hands over again only after it has served for a minute.
SERVED = 70.0
SERVICES_WITHIN = 15.0
MIN_FAULT_S = 8.0  # minimum seconds before the fault is undone
FOLLOWS_WITHIN = 30.0
LATE = 15.0  # extra seconds to wait beyond a guaranteed limit; the test decides whether the limit was met
LONG_TIMEOUT_S = 15.0  # timeout in seconds of the second, long-timeout client
AFTERWARDS = 5.0  # seconds that the clients keep running after the old leader has rejoined
HOOK_WITHIN = 30.0
MONITORED_WITHIN = 300.0
ABORTS_PER_SECOND = 60


@dataclasses.dataclass(frozen=True)
class Case:
    profile: str
    fault: str
    number: int
    thorough: bool = False  # also run the checks that take minutes: a hook, and node monitoring

    def __str__(self) -> str:
        return f"{self.profile}-{self.fault.replace(' ', '-')}-{self.number + 1}"


def cases(profiles: str, trials: int, faults: Sequence[str] = FAULTS) -> list[Case]:
    """Parse PROFILE:COUNT pairs into trials; `trials` is the default count.

    The first trial that kills oned also runs the slow checks. Database faults take minutes each and hardly depend on
    the timers, so only the first profile has them.
    """
    found: list[Case] = []
    for word in profiles.split(","):
        name, _, count = word.strip().partition(":")
        found += [Case(name, fault, number) for number in range(int(count or trials)) for fault in faults]
        faults = [fault for fault in faults if fault not in DATABASE]
    first = next((case for case in found if case.fault == KILLED), None)
    return [dataclasses.replace(case, thorough=case is first) for case in found]


def write_interval(environment: Mapping[str, str] = os.environ) -> float:
    """Return the seconds between the writes of each of the two clients.

    On two slow cores the test double serves about 16 writes per second, and needs most of that to clear a backlog.
    """
    return 0.1 if environment.get("ONE_SOURCE", "") not in ("", "standin") else 0.5


def chosen(environment: Mapping[str, str] = os.environ) -> list[Case]:
    """Return the trials that the environment selects; by default each fault once, with default timing."""
    asked = tuple(filter(None, environment.get("DRILL_FAULTS", "").split(",")))
    faults = asked or FAULTS
    unknown = set(faults) - {*FAULTS, HUNG}
    if unknown:
        raise ValueError(f"DRILL_FAULTS names {', '.join(sorted(unknown))}: choose from {', '.join((*FAULTS, HUNG))}")
    return cases(environment.get("DRILL_PROFILES", "default"), int(environment.get("DRILL_TRIALS", "1")), faults)


@dataclasses.dataclass(frozen=True)
class Before:
    servers: Mapping[str, Server | None]
    leading: str
    timers: Mapping[str, float]
    processes: Mapping[str, str]
    lines: Mapping[str, int]  # length of each oned.log
    measured: Mapping[str, int]


@dataclasses.dataclass
class Trial:
    """A fault, the observations of the clients and watchers, and the cloud's state before, during and after it."""

    case: Case
    before: Before
    victim: str
    proof: str
    calls: list[Call]
    patient: list[Call]
    prefix: str
    fault: Fault
    healed: float
    followed: float | None  # seconds from undoing the fault until the old leader was a follower
    elected: tuple[str, float] | None
    during: Mapping[str, Server | None]
    after: Mapping[str, Server | None]
    holders: tuple[list[str], list[str]]  # hosts with the virtual IP, during and after the fault
    units: Mapping[str, list[Observation]]
    units_after: Mapping[str, Mapping[str, str]]
    balanced: list[Observation]
    agent: list[Observation]
    logs: Mapping[str, str] = dataclasses.field(repr=False)  # new oned.log lines of the survivors
    processes: Mapping[str, str]
    held: Mapping[str, list[str]]
    unapplied: Mapping[str, list[str]]
    agent_logs: Mapping[str, Any]  # the state of its Raft log that each server's agent reports
    named: Mapping[str, set[str]]  # by agent, the servers that it reports as having skipped records
    aborted: Counter[str]
    ran: list[float]  # times at which the hook ran on the new leader
    measured: Mapping[str, int]
    wrong: list[str]
    differing: list[str]

    @property
    def survivors(self) -> list[str]:
        return [name for name in self.before.timers if name != self.victim]

    @property
    def reached(self) -> list[str]:
        """The hosts that stayed reachable throughout, which excludes a partitioned, frozen or powered-off one."""
        return [*self.survivors, *([self.victim] if self.case.fault in (KILLED, STOPPED, HUNG, *DATABASE) else [])]

    @property
    def timer(self) -> float:
        """The lowest election timeout among the survivors."""
        return min(self.before.timers[name] for name in self.survivors)


class Drill:
    def __init__(self, site: Site, inventory: Path, variables: Mapping[str, Any], write: Any) -> None:
        """Start with the timing profile that the cloud's inventory sets."""
        self._site, self._inventory, self._write = site, inventory, write
        self._profile = str(variables["one_timing"])
        self._health_port = int(variables["one_health_port"])
        self._read_port = int(variables["one_api_read_port"])

    def switch(self, profile: str) -> None:
        """Change the timing profile by running site.yml, as a user would. The front-ends apply it one at a time."""
        if profile != self._profile:
            self._run_site(profile)

    def _run_site(self, profile: str) -> None:
        run("playbooks/site.yml", self._inventory, "--extra-vars", f"one_timing={profile}").must_succeed()
        self._profile = profile

    def prepare_fault(self, fault: str, name: str) -> Injector:
        host, machine = self._site.lab.host(name), self._site.machines[name]
        injectors: dict[str, Callable[[], Injector]] = {
            KILLED: lambda: kill_unit(machine, ONED),
            STOPPED: lambda: stop_unit(machine, ONED, wait=False),
            CUT: lambda: cut_link(host),
            FROZEN: lambda: freeze_host(host),
            HUNG: lambda: freeze_unit(machine, ONED),
            DB_LOCKED: lambda: lock_database(machine),
            DB_FROZEN: lambda: freeze_unit(machine, "mariadb"),
            DB_READ_ONLY: lambda: make_database_read_only(machine),
            ABORTS: lambda: kill_host(self._site.lab, host),
        }
        return injectors[fault]()

    def trial(self, case: Case, directory: Path) -> Trial:
        """Run one trial: check that the zone is healthy, inject the fault under load, undo it, and await recovery."""
        site = self._site
        before = self._observe_before(case)
        victim, prefix = before.leading, f"drill-{case}-{time.time_ns()}-"
        survivors = {name: endpoint for name, endpoint in site.endpoints.items() if name != victim}
        balancer = site.lab.host(site.active())
        address = str(site.lab.host(victim).address)
        asked = Plan(
            site.api,
            site.session,
            prefix,
            ca=site.ca,
            read_server=f"{site.web}:{self._read_port}/RPC2",
            interval=write_interval(),
            read_interval=0.2,
        )
        with contextlib.ExitStack() as stack:
            units = {
                name: stack.enter_context(watch(site.lab.host(name), UNITS, *SERVICES, every=0.5))
                for name in site.endpoints
            }
            balanced = stack.enter_context(watch(balancer, SERVERS, BALANCERS_SOCKET, every=0.1))
            leader_check = (address, str(self._health_port), "/leader")
            agent = stack.enter_context(watch(site.lab.host(victim), AGENT_RESPONSE, *leader_check, every=0.1))
            states = stack.enter_context(poll(lambda: api.raft_states(survivors, site.session), 0.25))
            if case.thorough:
                stack.enter_context(self._hook(victim))
            client = stack.enter_context(trial.client(directory, asked))
            waits = dataclasses.replace(asked, prefix=f"{prefix}patient-", timeout=LONG_TIMEOUT_S, read_interval=1.0)
            (directory / "patient").mkdir()
            patient = stack.enter_context(trial.client(directory / "patient", waits, kinds=("write",)))
            if case.thorough:
                assert api.wait_for(lambda: self._ran(victim), bool, HOOK_WITHIN), (
                    "the hook did not run before the fault"
                )
            injector = self.prepare_fault(case.fault, victim)
            storm: Counter[str] = Counter()
            if case.fault == ABORTS:
                stack.enter_context(self._aborts(storm))
            try:
                ordered = time.time()
                injector.do()
                fault = Fault(ordered, time.time())
                proof = injector.prove()
                seen = api.wait_for(lambda: evaluation.elected(states, term(before.servers)), bool, HEALTHY_WITHIN)
                assert seen, f"no survivor leads within {HEALTHY_WITHIN:g} s"
                self._wait_for_services(case, victim, seen, units)
                # The fault must last for a minimum time, so this is a fixed wait.
                time.sleep(max(0.0, fault.hit + MIN_FAULT_S - time.time()))
                during, holding = site.servers(but=victim), site.holders()
            finally:
                injector.heal()
            healed = time.time()
            follows = api.wait_for(lambda: self._follows(victim, seen[0]), bool, FOLLOWS_WITHIN + LATE)
            followed = time.time() - healed if follows else None
            if case.thorough:
                api.wait_for(lambda: [at for at in self._ran(seen[0]) if at >= seen[1]], bool, HOOK_WITHIN)
            end = time.time() + AFTERWARDS
            client.stop_at(end)
            patient.stop_at(end)
            calls = client.ended(AFTERWARDS + trial.SLACK)
            patient_calls = patient.ended(AFTERWARDS + trial.SLACK)
            ran = self._ran(seen[0]) if case.thorough else []
        servers = api.wait_for(
            site.servers, lambda found: all(found.values()) and leader(found) is not None, HEALTHY_WITHIN
        )
        leading = leader(servers)
        assert leading, servers
        # In an idle zone, a lagging server catches up only with the next write.
        self._write(site.endpoints[leading], "settle")
        wrong = site.wrong(HEALTHY_WITHIN)
        after = site.servers()
        unapplied = {name: database.unapplied(host) for name, host in self._frontends().items()}
        skipping = {name for name, records in unapplied.items() if records}
        named = api.wait_for(
            self._list_reported_servers, lambda found: all(names == skipping for names in found.values()), 10
        )
        result = Trial(
            case=case,
            before=before,
            victim=victim,
            proof=proof,
            calls=calls,
            patient=patient_calls,
            prefix=prefix,
            fault=fault,
            healed=healed,
            followed=followed,
            elected=seen,
            during=during,
            after=after,
            holders=(holding, site.holders()),
            units=units,
            units_after=self._units(),
            balanced=balanced,
            agent=agent,
            logs=self._logs(before),
            processes=self._processes(),
            held={name: database.documents(host, prefix) for name, host in self._frontends().items()},
            unapplied=unapplied,
            agent_logs={name: self._query_agent(name, "/status")["machine"]["log"] for name in site.endpoints},
            named=named,
            aborted=Counter(storm),
            ran=ran,
            measured=self._measured(leading, seen[1], seen[1]) if case.thorough else {},
            wrong=wrong,
            differing=[],
        )
        if skipping:  # site.yml replaces the database of a server that has skipped a record
            self._run_site(self._profile)
        result.wrong += site.wrong(HEALTHY_WITHIN)
        result.differing = database.wait_until_equal(self._frontends())
        return result

    def _observe_before(self, case: Case) -> Before:
        site = self._site
        assert site.wrong(HEALTHY_WITHIN) == [], "the zone was not healthy before the fault"
        least = SERVED if case.fault in DATABASE else WARMED_UP
        ages = api.wait_for(self._ages, lambda found: min(found.values()) > least, 2 * least)
        assert min(ages.values()) > least, ages
        servers = site.servers()
        leading = leader(servers)
        assert leading, servers
        conf = {name: host.file("/etc/one/oned.conf").content_string for name, host in self._frontends().items()}
        return Before(
            servers=servers,
            leading=leading,
            timers={name: evaluation.raft_block(text)["ELECTION_TIMEOUT_MS"] / 1000 for name, text in conf.items()},
            processes=self._processes(),
            lines={name: int(host.check_output(f"wc -l < {LOG}")) for name, host in self._frontends().items()},
            # A leader has only the monitoring data that it received itself, so none right after its election.
            measured=self._measured(leading, 0, time.time()) if case.thorough else {},
        )

    def _frontends(self) -> dict[str, Any]:
        return {name: self._site.machines[name] for name in self._site.endpoints}

    def _ages(self) -> dict[str, float]:
        command = f"ps --quick-pid $(systemctl show --property MainPID --value {ONED}) --format etimes="
        return {name: float(host.check_output(command)) for name, host in self._frontends().items()}

    def _processes(self) -> dict[str, str]:
        command = f"systemctl show --property MainPID,NRestarts {ONED}"
        return {name: host.check_output(command) for name, host in self._frontends().items()}

    def _units(self) -> dict[str, dict[str, str]]:
        """Return the state of the leader's services on every front-end."""
        command = f"systemctl show --property ActiveState --value {' '.join(SERVICES)}"
        results = {name: host.check_output(command).split() for name, host in self._frontends().items()}
        return {name: dict(zip(SERVICES, found, strict=True)) for name, found in results.items()}

    def _logs(self, before: Before) -> dict[str, str]:
        """Return the lines that each survivor's oned has logged since `before`."""
        return {
            name: host.check_output(f"tail --lines=+{before.lines[name] + 1} {LOG}")
            for name, host in self._frontends().items()
            if name != before.leading
        }

    def _follows(self, name: str, new: str) -> bool:
        servers = self._site.servers()
        one, other = servers[name], servers[new]
        return bool(one and other and one.state == FOLLOWER and one.term == other.term)

    def _wait_for_services(self, case: Case, victim: str, seen: tuple[str, float], units: Mapping[str, Any]) -> None:
        """Wait until the leader's services run on the new leader and nowhere else, or until the timeout."""
        others = [name for name in units if name != seen[0] and (name != victim or case.fault not in (FROZEN, ABORTS))]

        def settled() -> bool:
            last = {name: found[-1].value if found else None for name, found in units.items()}
            return evaluation.all_run(last[seen[0]]) and all(none_runs(last[name]) for name in others)

        api.wait_for(settled, bool, seen[1] + SERVICES_WITHIN + LATE - time.time())

    def _query_agent(self, name: str, path: str) -> Any:
        """Query an agent from the lab's bridge, which is one of the cloud's trusted sources."""
        url = f"http://{self._site.lab.host(name).address}:{self._health_port}{path}"
        return json.loads(rpc.request("GET", url, 3).body)

    def _list_reported_servers(self) -> dict[str, set[str]]:
        return {
            name: {
                problem["server"]
                for problem in self._query_agent(name, "/health")["problems"]
                if problem["code"] == "record_skipped"
            }
            for name in self._site.endpoints
        }

    @contextlib.contextmanager
    def _hook(self, leading: str) -> Iterator[None]:
        """Create a hook on the given leader for the duration of the block, and remove all traces of it afterwards."""
        for host in self._frontends().values():
            script = f"#!/bin/sh\ndate +%s.%N >> {HOOKS_LOG}\n"
            host.check_output(f"rm -f {HOOKS_LOG}; printf %%s %s > {HOOK}; chmod 755 {HOOK}", script)
        template = f'NAME = "drill"\nTYPE = "api"\nCALL = "one.document.allocate"\nCOMMAND = "{HOOK}"\nREMOTE = "NO"\n'
        site = self._site
        try:
            hook = api.ask(site.endpoints[leading], site.session, "one.hook.allocate", template)
            try:
                yield
            finally:
                gone = rpc.call(site.api, "one.hook.delete", (site.session, hook), 5, site.ca)
            assert gone.outcome == "acknowledged", gone.reason
        finally:
            for host in self._frontends().values():
                host.check_output(f"rm -f {HOOKS_LOG} {HOOK}")

    def _ran(self, name: str) -> list[float]:
        """Return the times at which the hook ran on a host."""
        return [float(line) for line in self._frontends()[name].run(f"cat {HOOKS_LOG}").stdout.split()]

    def _measured(self, leading: str, since: float, begun: float) -> dict[str, int]:
        """Wait until every node has been monitored after `since`, for up to MONITORED_WITHIN from `begun`."""
        site = self._site
        return api.wait_for(
            lambda: api.measured(site.endpoints[leading], site.session),
            lambda found: min(found.values()) > since,
            begun + MONITORED_WITHIN - time.time(),
        )

    def _aborts(self, results: Counter[str]) -> contextlib.AbstractContextManager[object]:
        """Abort calls to the virtual IP for the duration of the block, in batches of one second."""
        site = self._site
        return poll(lambda: results.update(abort(site.api, site.ca, ABORTS_PER_SECOND, 5)), 1)
