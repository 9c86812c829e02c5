"""Every kind of leader failure, with the guarantees checked in each trial and across all trials."""

from __future__ import annotations

import dataclasses
import json
from collections import Counter
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import pytest
from testinfra.host import Host as Machine

from lab.hosts.plan import Lab
from tests.support.client import trial
from tests.support.client.calls import Call
from tests.support.client.evaluation import (
    NO_TRAFFIC_AFTER,
    Pause,
    judge_ledger,
    judge_patience,
    judge_pause,
    judge_service,
    turns,
)
from tests.support.drift.play import ROOT
from tests.support.faults import drill, evaluation
from tests.support.faults.drill import ABORTS, CUT, FROZEN, HUNG, KILLED, STOPPED, Drill, Trial
from tests.support.faults.site import Site, term
from tests.support.zone.raft import leader

CASES = drill.chosen()
# The measurements of every trial, one per line, for `make bench`.
RECORDS = ROOT / "tests" / "output" / "drill.jsonl"
# The longest allowed write outage in seconds with the timing profile `fast`, by fault.
FAST = {KILLED: 3.5, STOPPED: 3.5, CUT: 5.0, FROZEN: 5.0, HUNG: 5.0, ABORTS: 5.0}
# Extra seconds allowed with few trials: the lab server may be busy, or the first candidate may lack the last record.
SPARE, READ_SPARE = 10.0, 4.0
# The allowed median time without a successful write in make bench, in election timeouts.
DEFAULT = {KILLED: 1.2, STOPPED: 1.2, CUT: 1.5, FROZEN: 1.5}
OTHERWISE = 30.0
# Seconds by which the election timeout of the default profile exceeds that of `fast`.
SLOWER = 2.0
COLLIDES = "upstream"  # this profile's election timeouts are equal
ENOUGH = 10  # trials needed for a worst case and a median
TRIALS = Counter((case.profile, case.fault) for case in CASES)
READ_GAP = 1.5
STOPS_ITS_OWN = 10.0 + 3.0  # includes the time that the services need to stop


def many(case: drill.Case) -> bool:
    """Return whether a case has enough trials for the strict limits."""
    return TRIALS[case.profile, case.fault] >= ENOUGH


def spare(case: drill.Case, seconds: float = SPARE) -> float:
    """Return the seconds to add to an outage limit if the case has too few trials for the strict one."""
    return 0.0 if many(case) else seconds


@pytest.fixture(scope="module")
def the_drill(
    lab: Lab,
    cloud: Any,
    machines: Mapping[str, Machine],
    endpoints: Mapping[str, str],
    session: str,
    inventory: Path,
    auth_file: Path,
    variables: Mapping[str, Any],
    write: Any,
) -> Drill:
    """The cloud of this scenario."""
    return Drill(Site(lab, cloud, machines, endpoints, session), inventory, auth_file, variables, write)


@pytest.fixture(scope="module")
def records() -> list[evaluation.Record]:
    """The measurements of the trials so far, which are also written to disk."""
    RECORDS.parent.mkdir(parents=True, exist_ok=True)
    RECORDS.write_text("")
    return []


@pytest.fixture(
    scope="module",
    params=[pytest.param(case, marks=pytest.mark.soak if case.fault == ABORTS else ()) for case in CASES],
    ids=str,
)
def trial_of(
    request: pytest.FixtureRequest,
    the_drill: Drill,
    records: list[evaluation.Record],
    figures: list[str],
    tmp_path_factory: pytest.TempPathFactory,
) -> Trial:
    """Run one trial with its profile, and record its measurements even if assertions fail later."""
    the_drill.switch(request.param.profile)
    found = the_drill.trial(request.param, tmp_path_factory.mktemp("trial"))
    record = recorded(found)
    records.append(record)
    with RECORDS.open("a") as lines:
        lines.write(json.dumps(dataclasses.asdict(record)) + "\n")
    figures.append(
        f"{request.param}: {found.struck}, then {record.led}: no successful write for {record.gap:.2f} s, "
        f"{record.ratio:.2f} of {record.timer:g} s, reads {record.read_gap:.2f} s, term +{record.risen}, "
        f"services {record.services} s, {record.skipped} skipped, {record.acknowledged} acknowledged, "
        f"{record.impatient} failed, {record.patient} with a long timeout, "
        f"aborted {sum(found.aborted.values())}"
    )
    return found


def recorded(found: Trial) -> evaluation.Record:
    """Return the measurements of a trial."""
    assert found.elected
    name, at = found.elected
    writes = pause(found)
    ledger = judge_ledger([*found.calls, *found.patient], found.held, found.prefix)
    since = evaluation.holds_since(found.units[name], evaluation.all_run)
    risen = term(found.during) - term(found.before.servers)
    return evaluation.Record(
        profile=found.case.profile,
        fault=found.case.fault,
        trial=found.case.number,
        struck=found.struck,
        led=name,
        timer=found.timer,
        failing=writes.failing,
        back=writes.back,
        gap=writes.gap,
        read_gap=judge_pause(found.calls, "read", found.fault).gap,
        risen=risen,
        lost=sum(log.count(evaluation.LOST) for log in found.logs.values()),
        collided=evaluation.collided(found.logs),
        services=None if since is None else round(max(0.0, since - at), 1),
        skipped=len(found.unapplied[found.struck]),
        acknowledged=len(ledger.acknowledged),
        missing=len(missing(found)),
        unanswered=len(ledger.applied_unacknowledged),
        impatient=failures(found.calls),
        patient=failures(found.patient),
    )


def pause(found: Trial) -> Pause:
    """Return the write gap over both clients, because short-timeout calls queue behind long-timeout ones."""
    return judge_pause([*found.calls, *found.patient], "write", found.fault)


def failures(calls: Sequence[Call]) -> int:
    """Count the writes that were not acknowledged."""
    return sum(call.kind == "write" and call.outcome != "acknowledged" for call in calls)


def missing(found: Trial) -> set[str]:
    """Return the acknowledged writes that are missing from the leader's database, or from at least half of all."""
    ledger = judge_ledger([*found.calls, *found.patient], found.held, found.prefix)
    lacking = {
        name: {server for server, names in ledger.missing.items() if name in names} for name in ledger.acknowledged
    }
    new = leader(found.after)
    return {name for name, servers in lacking.items() if new in servers or 2 * len(servers) >= len(found.held)}


def test_fault_causes_a_leader_change(trial_of: Trial) -> None:
    """The fault took effect, writes failed, and another server leads."""
    assert trial_of.proof
    assert judge_pause(trial_of.calls, "write", trial_of.fault).failed
    new = leader({**trial_of.during, trial_of.struck: None})
    assert new
    assert new != trial_of.struck
    if trial_of.case.fault == ABORTS:
        assert trial_of.aborted.total() - trial_of.aborted["refused"] > 200, trial_of.aborted


def test_writes_resume_within_the_time_limit_after_a_leader_failure(trial_of: Trial) -> None:
    """There is only one outage: no second one when the failed server returns."""
    case = trial_of.case
    bars = {"fast": FAST[case.fault] + spare(case), "default": FAST[case.fault] + SLOWER + SPARE}
    bar = bars.get(case.profile, OTHERWISE)
    service = judge_service(trial_of.calls, "write", trial_of.fault)
    found = pause(trial_of)
    assert service.before >= trial.WARM
    assert service.watched >= trial_of.healed - trial_of.fault.hit
    assert found.failing is not None, "writes did not resume"
    assert found.gap <= bar, found


def test_long_timeout_client_loses_only_calls_in_flight_on_the_failed_leader(trial_of: Trial) -> None:
    """All other calls wait for the next leader. A graceful stop loses no call."""
    planned = trial_of.case.fault == STOPPED
    assert judge_patience(trial_of.patient, None if planned else trial_of.fault) == []


def test_reads_continue_during_the_election(trial_of: Trial) -> None:
    """Reads use the read port, and also continue after the election."""
    service = judge_service(trial_of.calls, "read", trial_of.fault)
    assert service.before >= trial.WARM
    assert service.longest_gap <= READ_GAP + spare(trial_of.case, READ_SPARE), service


def test_leader_failure_causes_no_split_vote_or_second_election(trial_of: Trial) -> None:
    """The failed server's return must not cause another election."""
    assert term(trial_of.after) == term(trial_of.during)
    if trial_of.case.profile != COLLIDES:
        assert not evaluation.collided(trial_of.logs), trial_of.logs
        assert trial_of.elected
        assert leader(trial_of.after) == trial_of.elected[0]


def test_vip_does_not_move_when_the_leader_fails(trial_of: Trial) -> None:
    meanwhile, afterwards = trial_of.holders
    answered = [turn.balancer for turn in turns(trial_of.calls)]
    assert meanwhile == afterwards == answered, (meanwhile, afterwards, answered)
    assert len(answered) == 1


def test_no_acknowledged_write_is_lost_or_duplicated(trial_of: Trial) -> None:
    """Each write is in the databases of the leader and of a quorum, and in none twice."""
    ledger = judge_ledger([*trial_of.calls, *trial_of.patient], trial_of.held, trial_of.prefix)
    assert len(ledger.acknowledged) > 60
    assert len(trial_of.held) == 3
    assert not any(ledger.repeated.values()), ledger.repeated
    assert not any(ledger.foreign.values()), ledger.foreign
    assert missing(trial_of) == set()


def test_health_agents_report_every_raft_record_that_a_server_skipped(trial_of: Trial) -> None:
    """Every agent names the affected server, and that server's agent counts the records as its database does."""
    skipping = {name for name, records in trial_of.unapplied.items() if records}
    assert skipping <= {trial_of.struck}
    assert trial_of.named == dict.fromkeys(trial_of.named, skipping)
    assert len(trial_of.named) == 3
    for name, records in trial_of.unapplied.items():
        said = trial_of.said[name]
        assert (said["skipped"], said["skipped_count"]) == ([int(index) for index in records[:20]], len(records)), name


def test_frozen_leader_skips_no_raft_record_when_it_rejoins(trial_of: Trial) -> None:
    """The frozen leader receives the new records after its oned has restarted, and so has the same data."""
    if trial_of.case.fault != FROZEN:
        pytest.skip("only for a frozen leader")
    assert not any(trial_of.unapplied.values()), trial_of.unapplied


def test_failed_leader_gets_no_traffic(trial_of: Trial) -> None:
    """After 2 s the failed leader's agent denies leadership, HAProxy marks it down, and it serves no write."""
    since = trial_of.fault.hit + NO_TRAFFIC_AFTER
    looks = [look for look in trial_of.balanced if look.at >= since]
    assert len(looks) > 50
    for way in ("api", "flow", "gate"):
        server = f"{way}/{trial_of.struck}"
        assert evaluation.taken(trial_of.balanced[:1], server), f"{server} was not up before the fault"
        assert evaluation.taken(looks, server) == []
    answered = [call for call in trial_of.calls if call.kind == "write" and call.outcome == "acknowledged"]
    assert [call for call in answered if call.served_by == trial_of.struck and call.sent >= since] == []
    if trial_of.case.fault in (KILLED, STOPPED, CUT, HUNG):
        said = [look.saw for look in trial_of.agent if since <= look.at <= trial_of.healed]
        assert len(said) > 20
        # After a graceful stop of oned, the agent returns 404 for a while.
        assert {status for status, _body in said} - ({404} if trial_of.case.fault == STOPPED else set()) == {503}, said
        assert all(json.loads(body)["reason"] for _status, body in said)


def test_no_surviving_oned_restarts(trial_of: Trial) -> None:
    """Clients cannot crash oned. Only the failed leader's oned stops, through the fault or after losing quorum."""
    assert {name: trial_of.processes[name] for name in trial_of.survivors} == {
        name: trial_of.before.processes[name] for name in trial_of.survivors
    }


def test_leader_only_services_move_to_the_new_leader(trial_of: Trial) -> None:
    """Within 15 s of the election, the services run on the new leader and on no other reachable server."""
    assert trial_of.elected
    new, at = trial_of.elected
    until = at + drill.SERVICES_WITHIN + spare(trial_of.case)
    running = evaluation.holds_since(trial_of.units[new], evaluation.all_run)
    assert running is not None and running <= until, trial_of.units[new][-1:]
    for name in set(trial_of.reached) - {new}:
        silent = evaluation.holds_since(trial_of.units[name], evaluation.none_runs)
        assert silent is not None and silent <= until, (name, trial_of.units[name][-1:])
    for name in set(trial_of.survivors) - {new}:
        said = [look.saw for look in trial_of.units[name] if look.saw]
        assert len(said) > 10
        assert all(map(evaluation.none_runs, said)), f"{name} never led and ran services"
    running_after = {name for name, units in trial_of.units_after.items() if not evaluation.none_runs(units)}
    assert running_after == {new}
    assert evaluation.all_run(trial_of.units_after[new])


def test_isolated_leader_stops_its_services(trial_of: Trial) -> None:
    """An isolated leader cannot see the new leader, but can detect that it has lost quorum."""
    if trial_of.case.fault != CUT:
        pytest.skip("only for a partitioned leader")
    looks = [look for look in trial_of.units[trial_of.struck] if look.at <= trial_of.healed]
    silent = evaluation.holds_since(looks, evaluation.none_runs)
    assert silent is not None, looks[-1:]
    assert silent - trial_of.fault.hit <= STOPS_ITS_OWN + spare(trial_of.case)


def test_failed_server_rejoins_by_itself(trial_of: Trial) -> None:
    """The server is a follower within 30 s of the end of the fault, whether or not its process survived."""
    assert trial_of.followed is not None, trial_of.after
    assert trial_of.followed <= drill.FOLLOWS_WITHIN + spare(trial_of.case)


def test_hooks_and_node_monitoring_work_under_the_new_leader(trial_of: Trial, figures: list[str]) -> None:
    """The hook was created under the old leader. Each node has new monitoring data within 5 minutes."""
    if not trial_of.case.thorough:
        pytest.skip("checked in only one trial")
    assert trial_of.elected
    _new, at = trial_of.elected
    assert [moment for moment in trial_of.ran if moment >= at]
    assert len(trial_of.measured) == 2
    assert min(trial_of.before.measured.values()) > 0
    figures.append(f"nodes monitored again {max(trial_of.measured.values()) - at:.0f} s after the election")
    assert all(at < stamp <= at + drill.MONITORED_WITHIN for stamp in trial_of.measured.values()), trial_of.measured


def test_zone_is_healthy_after_the_fault(trial_of: Trial) -> None:
    """All three servers agree, after any server that skipped a record has been rebuilt."""
    assert trial_of.wrong == []
    assert trial_of.differing == []


MEDIANS = {fault: bar for fault, bar in DEFAULT.items() if TRIALS["default", fault] >= ENOUGH}
if MEDIANS:

    def test_median_outage_with_default_timers_is_within_the_limit(records: list[evaluation.Record]) -> None:
        """The outage is measured in election timeouts, over all trials."""
        assert evaluation.broken(records, "default", MEDIANS) == []
