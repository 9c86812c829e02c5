"""Every kind of leader failure, with the guarantees checked in each trial and across all trials."""

from __future__ import annotations

import dataclasses
import json
from collections import Counter
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import pytest

from tests.support.client import trial
from tests.support.client.calls import Call
from tests.support.client.evaluation import (
    NO_TRAFFIC_AFTER,
    Pause,
    compare_writes,
    find_avoidable_failures,
    list_balancer_periods,
    measure_pause,
    measure_service,
)
from tests.support.faults import drill, evaluation
from tests.support.faults.drill import ABORTS, CUT, DATABASE, FROZEN, HUNG, KILLED, STOPPED, Drill, Trial
from tests.support.guests import bench
from tests.support.guests.cloud import Site
from tests.support.zone.raft import leader, term

CASES = drill.chosen()
# The longest allowed write outage in seconds with the timing profile `fast`, by fault.
FAST = {KILLED: 3.5, STOPPED: 3.5, CUT: 5.0, FROZEN: 5.0, HUNG: 5.0, ABORTS: 5.0}
# The same for a fault of the database, with the profiles `fast` and `default`.
HANDOVER_LIMIT = 20.0
# The agent's next test write begins within a second, and times out after another.
DATABASE_PROBE_S = 2.0
# Extra seconds allowed with few trials: the lab server may be busy, or the first candidate may lack the last record.
TOLERANCE_S, READ_TOLERANCE_S = 10.0, 4.0
# The allowed median time without a successful write in make bench, in election timeouts.
DEFAULT = {KILLED: 1.2, STOPPED: 1.2, CUT: 1.5, FROZEN: 1.5}
OTHER_PROFILE_LIMIT = 30.0
# Seconds by which the election timeout of the default profile exceeds that of `fast`.
SLOWER = 2.0
COLLIDES = "upstream"  # the timing profile whose election timeouts are equal on all servers
MIN_TRIALS = 10  # trials needed to judge the worst and the median outage
TRIALS = Counter((case.profile, case.fault) for case in CASES)
READ_GAP = 1.5
SELF_STOP_LIMIT = 10.0 + 3.0  # seconds for an isolated leader to notice its isolation and stop its services


def has_enough_trials(case: drill.Case) -> bool:
    return TRIALS[case.profile, case.fault] >= MIN_TRIALS


def tolerance(case: drill.Case, seconds: float = TOLERANCE_S) -> float:
    """Return the seconds to add to an outage limit if the case has too few trials for the strict one."""
    return 0.0 if has_enough_trials(case) else seconds


@pytest.fixture(scope="module")
def leader_drill(site: Site, inventory: Path, variables: Mapping[str, Any], write: Any) -> Drill:
    return Drill(site, inventory, variables, write)


@pytest.fixture(scope="module")
def records() -> list[evaluation.Record]:
    return []


@pytest.fixture(
    scope="module",
    params=[pytest.param(case, marks=pytest.mark.soak if case.fault == ABORTS else ()) for case in CASES],
    ids=str,
)
def result(
    request: pytest.FixtureRequest,
    leader_drill: Drill,
    records: list[evaluation.Record],
    figures: list[str],
    tmp_path_factory: pytest.TempPathFactory,
) -> Trial:
    """Run one trial with its profile, and record its measurements even if assertions fail later."""
    leader_drill.switch(request.param.profile)
    found = leader_drill.trial(request.param, tmp_path_factory.mktemp("trial"))
    record = recorded(found)
    records.append(record)
    bench.store("drill", dataclasses.asdict(record))
    figures.append(
        f"{request.param}: {found.victim}, then {record.led}: no successful write for {record.gap:.2f} s, "
        f"{record.ratio:.2f} of {record.timer:g} s, reads {record.read_gap:.2f} s, term +{record.risen}, "
        f"services {record.services} s, {record.skipped} skipped, {record.acknowledged} acknowledged, "
        f"{record.impatient} failed, {record.patient} with a long timeout, "
        f"aborted {sum(found.aborted.values())}"
    )
    return found


def recorded(found: Trial) -> evaluation.Record:
    assert found.elected
    name, at = found.elected
    writes = pause(found)
    ledger = compare_writes([*found.calls, *found.patient], found.held, found.prefix)
    since = evaluation.holds_since(found.units[name], evaluation.all_run)
    risen = term(found.during) - term(found.before.servers)
    return evaluation.Record(
        profile=found.case.profile,
        fault=found.case.fault,
        trial=found.case.number,
        victim=found.victim,
        led=name,
        timer=found.timer,
        failing=writes.failing,
        gap=writes.gap,
        read_gap=measure_pause(found.calls, "read", found.fault).gap,
        risen=risen,
        collided=evaluation.collided(found.logs),
        services=None if since is None else round(max(0.0, since - at), 1),
        skipped=len(found.unapplied[found.victim]),
        acknowledged=len(ledger.acknowledged),
        missing=len(missing(found)),
        impatient=failures(found.calls),
        patient=failures(found.patient),
    )


def pause(found: Trial) -> Pause:
    """Return the write gap over both clients, because short-timeout calls queue behind long-timeout ones."""
    return measure_pause([*found.calls, *found.patient], "write", found.fault)


def failures(calls: Sequence[Call]) -> int:
    return sum(call.kind == "write" and call.outcome != "acknowledged" for call in calls)


def missing(found: Trial) -> set[str]:
    """Return the acknowledged writes that are missing from the leader's database, or from at least half of all."""
    ledger = compare_writes([*found.calls, *found.patient], found.held, found.prefix)
    lacking = {
        name: {server for server, names in ledger.missing.items() if name in names} for name in ledger.acknowledged
    }
    new = leader(found.after)
    return {name for name, servers in lacking.items() if new in servers or 2 * len(servers) >= len(found.held)}


def test_fault_of_the_leader_makes_another_server_the_leader(result: Trial) -> None:
    assert result.proof
    assert measure_pause(result.calls, "write", result.fault).failed
    new = leader({**result.during, result.victim: None})
    assert new
    assert new != result.victim
    if result.case.fault == ABORTS:
        assert result.aborted.total() - result.aborted["refused"] > 200, result.aborted


def test_writes_resume_within_the_time_limit_after_a_leader_failure(result: Trial) -> None:
    """A leader failure causes a single write outage, and no second one when the failed server returns."""
    case = result.case
    if case.fault in DATABASE:
        limits = dict.fromkeys(("fast", "default"), HANDOVER_LIMIT + tolerance(case))
    else:
        limits = {"fast": FAST[case.fault] + tolerance(case), "default": FAST[case.fault] + SLOWER + TOLERANCE_S}
    limit = limits.get(case.profile, OTHER_PROFILE_LIMIT)
    service = measure_service(result.calls, "write", result.fault)
    found = pause(result)
    assert service.before >= trial.WARM
    assert service.watched >= result.healed - result.fault.hit
    assert found.failing is not None, "writes did not resume"
    assert found.gap <= limit, found


def test_long_timeout_client_loses_only_calls_in_flight_on_the_failed_leader(result: Trial) -> None:
    """Calls that were not on the failed leader wait for the next one. A graceful stop loses no call."""
    if result.case.fault in DATABASE:
        pytest.skip("a handover takes longer than this client waits")
    planned = result.case.fault == STOPPED
    assert find_avoidable_failures(result.patient, None if planned else result.fault) == []


def test_reads_continue_during_the_election(result: Trial) -> None:
    """Reads go to the balancers' read port, and succeed both during and after the election."""
    service = measure_service(result.calls, "read", result.fault)
    assert service.before >= trial.WARM
    assert service.longest_gap <= READ_GAP + tolerance(result.case, READ_TOLERANCE_S), service


def test_leader_failure_causes_no_split_vote_or_second_election(result: Trial) -> None:
    assert term(result.after) == term(result.during)
    if result.case.profile != COLLIDES:
        assert not evaluation.collided(result.logs), result.logs
        assert result.elected
        assert leader(result.after) == result.elected[0]


def test_vip_does_not_move_when_the_leader_fails(result: Trial) -> None:
    meanwhile, afterwards = result.holders
    answered = [turn.balancer for turn in list_balancer_periods(result.calls)]
    assert meanwhile == afterwards == answered, (meanwhile, afterwards, answered)
    assert len(answered) == 1


def test_no_acknowledged_write_is_lost_or_duplicated(result: Trial) -> None:
    """Each write is in the databases of the leader and of a quorum, and in none twice."""
    ledger = compare_writes([*result.calls, *result.patient], result.held, result.prefix)
    assert len(ledger.acknowledged) > 60
    assert len(result.held) == 3
    assert not any(ledger.repeated.values()), ledger.repeated
    assert not any(ledger.foreign.values()), ledger.foreign
    assert missing(result) == set()


def test_health_agents_report_every_raft_record_that_a_server_skipped(result: Trial) -> None:
    """All agents name the server that skipped Raft records, and its own agent's count matches its database."""
    skipping = {name for name, records in result.unapplied.items() if records}
    assert skipping <= {result.victim}
    assert result.named == dict.fromkeys(result.named, skipping)
    assert len(result.named) == 3
    for name, records in result.unapplied.items():
        reported = result.agent_logs[name]
        assert (reported["skipped"], reported["skipped_count"]) == (
            [int(index) for index in records[:20]],
            len(records),
        ), name


def test_frozen_leader_skips_no_raft_record_when_it_rejoins(result: Trial) -> None:
    """The frozen leader receives the new records after its oned has restarted, and so has the same data."""
    if result.case.fault not in (FROZEN, *DATABASE):
        pytest.skip("only for a frozen leader or a failed database")
    assert not any(result.unapplied.values()), result.unapplied


def test_failed_leader_gets_no_traffic(result: Trial) -> None:
    """After 2 s the failed leader's agent denies leadership, HAProxy marks it down, and it serves no write."""
    since = result.fault.hit + NO_TRAFFIC_AFTER + (DATABASE_PROBE_S if result.case.fault in DATABASE else 0)
    samples = [sample for sample in result.balanced if sample.at >= since]
    assert len(samples) > 50
    for way in ("api", "flow", "gate"):
        server = f"{way}/{result.victim}"
        assert evaluation.taken(result.balanced[:1], server), f"{server} was not up before the fault"
        assert evaluation.taken(samples, server) == []
    answered = [call for call in result.calls if call.kind == "write" and call.outcome == "acknowledged"]
    assert [call for call in answered if call.served_by == result.victim and call.sent >= since] == []
    if result.case.fault in (KILLED, STOPPED, CUT, HUNG, *DATABASE):
        reported = [sample.value for sample in result.agent if since <= sample.at <= result.healed]
        assert len(reported) > 20
        # After a graceful stop of oned, the agent returns 404 for a while.
        assert {status for status, _body in reported} - ({404} if result.case.fault == STOPPED else set()) == {503}, (
            reported
        )
        assert all(json.loads(body)["reason"] for _status, body in reported)


def test_leader_failure_restarts_no_oned_on_the_surviving_servers(result: Trial) -> None:
    """Clients cannot crash oned. Only the failed leader's oned stops, through the fault or after losing quorum."""
    assert {name: result.processes[name] for name in result.survivors} == {
        name: result.before.processes[name] for name in result.survivors
    }


def test_leader_only_services_move_to_the_new_leader(result: Trial) -> None:
    """Within 15 s of the election, the services run on the new leader and on no other reachable server."""
    assert result.elected
    new, at = result.elected
    until = at + drill.SERVICES_WITHIN + tolerance(result.case)
    running = evaluation.holds_since(result.units[new], evaluation.all_run)
    assert running is not None and running <= until, result.units[new][-1:]
    for name in set(result.reached) - {new}:
        stopped_at = evaluation.holds_since(result.units[name], evaluation.none_runs)
        assert stopped_at is not None and stopped_at <= until, (name, result.units[name][-1:])
    for name in set(result.survivors) - {new}:
        reported = [sample.value for sample in result.units[name] if sample.value]
        assert len(reported) > 10
        assert all(map(evaluation.none_runs, reported)), f"{name} never led and ran services"
    running_after = {name for name, units in result.units_after.items() if not evaluation.none_runs(units)}
    assert running_after == {new}
    assert evaluation.all_run(result.units_after[new])


def test_isolated_leader_stops_its_services(result: Trial) -> None:
    """An isolated leader cannot see the new leader, but can detect that it has lost quorum."""
    if result.case.fault != CUT:
        pytest.skip("only for a partitioned leader")
    samples = [sample for sample in result.units[result.victim] if sample.at <= result.healed]
    stopped_at = evaluation.holds_since(samples, evaluation.none_runs)
    assert stopped_at is not None, samples[-1:]
    assert stopped_at - result.fault.hit <= SELF_STOP_LIMIT + tolerance(result.case)


def test_failed_server_rejoins_by_itself(result: Trial) -> None:
    """The server is a follower within 30 s of the end of the fault, whether or not its process survived."""
    assert result.followed is not None, result.after
    assert result.followed <= drill.FOLLOWS_WITHIN + tolerance(result.case)


def test_hooks_and_node_monitoring_work_under_the_new_leader(result: Trial, figures: list[str]) -> None:
    """A hook created under the old leader runs under the new one, and each node is monitored within 5 minutes."""
    if not result.case.thorough:
        pytest.skip("checked in only one trial")
    assert result.elected
    _new, at = result.elected
    assert [moment for moment in result.ran if moment >= at]
    assert len(result.measured) == 2
    assert min(result.before.measured.values()) > 0
    figures.append(f"nodes monitored again {max(result.measured.values()) - at:.0f} s after the election")
    assert all(at < stamp <= at + drill.MONITORED_WITHIN for stamp in result.measured.values()), result.measured


def test_zone_is_healthy_after_the_fault(result: Trial) -> None:
    """All three servers agree, after any server that skipped a record has been rebuilt."""
    assert result.wrong == []
    assert result.differing == []


MEDIANS = {fault: limit for fault, limit in DEFAULT.items() if TRIALS["default", fault] >= MIN_TRIALS}
if MEDIANS:

    def test_median_write_outage_with_default_raft_timers_is_within_the_limit(records: list[evaluation.Record]) -> None:
        assert evaluation.broken(records, "default", MEDIANS) == []
