"""OneFlow, OneGate, hooks and showback run only on the leader, whatever happens on the other hosts."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from pathlib import Path

import pytest
from testinfra.host import Host

from tests.support.drift.play import run
from tests.support.zone import api
from tests.support.zone.raft import leader

UNITS = ("opennebula-flow.service", "opennebula-gate.service", "opennebula-hem.service", "opennebula-showback.timer")
ENDED = {"inactive", "failed"}
LEADS = "/run/nebula-health-agent/leads"
FOLLOW_WITHIN = 30.0  # seconds after an election; the drill has a stricter limit
# A hanging unit is killed after 5 s, so it delays oned's stop no longer than that. Oned's own limit is 15 s.
STOP_WITHIN = 12.0
DROP_INS = "/run/systemd/system/opennebula-flow.service.d"
# Seconds that cover two periodic runs of leader_services, the program that starts and stops the leader's units.
TWO_POLLS_S = 130.0

# A type for the names of the running units, by host.
UnitsByHost = Mapping[str, frozenset[str]]


@pytest.fixture
def running_units(frontends: Mapping[str, Host]) -> Callable[[], dict[str, frozenset[str]]]:
    """Provide a function that returns each host's running units, including those that are starting or stopping."""

    def read_units() -> dict[str, frozenset[str]]:
        command = "systemctl show --property ActiveState --value " + " ".join(UNITS)
        found = {name: host.check_output(command).split() for name, host in frontends.items()}
        return {
            name: frozenset(unit for unit, state in zip(UNITS, states, strict=True) if state not in ENDED)
            for name, states in found.items()
        }

    return read_units


@pytest.fixture
def leading(endpoints: Mapping[str, str], session: str) -> Callable[[], str | None]:
    """Provide a function that returns the leader's name, as the servers report it."""

    def name() -> str | None:
        found = leader(api.servers(list(endpoints.values()), session))
        return next((name for name, endpoint in endpoints.items() if endpoint == found), None)

    return name


def expected_units(frontends: Mapping[str, Host], leader_is: str) -> dict[str, frozenset[str]]:
    """Return the expected running units for this leader."""
    return {name: frozenset(UNITS if name == leader_is else ()) for name in frontends}


def leader_and_follower(frontends: Mapping[str, Host], leading: Callable[[], str | None]) -> tuple[str, str]:
    """Return the names of the leader and of one follower."""
    name = leading()
    assert name
    return name, next(other for other in frontends if other != name)


def override_oneflow(host: Host, *settings: str) -> None:
    """Change OneFlow's unit until DROP_INS is removed."""
    content = "\n".join(["[Service]", *settings])
    host.check_output(f"mkdir -p {DROP_INS} && echo %s > {DROP_INS}/test.conf && systemctl daemon-reload", content)


def test_oneflow_onegate_hooks_and_showback_run_only_on_the_leader(
    frontends: Mapping[str, Host], running_units: Callable[[], UnitsByHost], leading: Callable[[], str | None]
) -> None:
    """The agent's leader marker also exists only on the leader."""
    name, _ = leader_and_follower(frontends, leading)
    wanted = expected_units(frontends, name)
    assert api.wait_for(running_units, lambda found: found == wanted, FOLLOW_WITHIN) == wanted
    assert [other for other, host in frontends.items() if host.file(LEADS).exists] == [name]


@pytest.mark.parametrize("unit", [*UNITS, "opennebula-showback.service"])
def test_leader_service_cannot_be_started_manually_on_a_follower(
    frontends: Mapping[str, Host], leading: Callable[[], str | None], unit: str
) -> None:
    """`systemctl start` succeeds on a follower, but systemd reports that the unit's condition is not met."""
    _, follower = leader_and_follower(frontends, leading)
    frontends[follower].check_output("systemctl start %s", unit)
    state = frontends[follower].check_output("systemctl show --property ActiveState,ConditionResult %s", unit)
    assert sorted(state.split()) == ["ActiveState=inactive", "ConditionResult=no"]


def test_restart_of_a_followers_oned_starts_no_leader_service(
    frontends: Mapping[str, Host], running_units: Callable[[], UnitsByHost], leading: Callable[[], str | None]
) -> None:
    """oned's unit has Wants= for the hook manager and the showback timer, so systemd tries to start them."""
    name, follower = leader_and_follower(frontends, leading)
    wants = frontends[follower].check_output("systemctl show --property Wants --value opennebula").split()
    assert {"opennebula-hem.service", "opennebula-showback.timer"} <= set(wants)
    frontends[follower].check_output("systemctl restart opennebula")
    seen: set[str] = set()
    end = time.monotonic() + 5
    while time.monotonic() < end:
        seen |= running_units()[follower]
    assert seen == set()
    assert leading() == name


def test_leader_services_are_not_enabled_at_boot(frontends: Mapping[str, Host]) -> None:
    """The leader's units are not enabled at boot, because only the program leader_services may start them."""
    for name, host in frontends.items():
        for unit in UNITS:
            assert host.run("systemctl is-enabled %s", unit).stdout.strip() in {"disabled", "static"}, f"{name}: {unit}"


def test_stopped_service_on_the_leader_is_restarted(
    frontends: Mapping[str, Host], running_units: Callable[[], UnitsByHost], leading: Callable[[], str | None]
) -> None:
    """Stopping a unit triggers nothing, so the periodic run of leader_services must restart it."""
    name, _ = leader_and_follower(frontends, leading)
    frontends[name].check_output("systemctl stop opennebula-hem opennebula-showback.timer")
    wanted = expected_units(frontends, name)
    assert running_units() != wanted
    assert api.wait_for(running_units, lambda found: found == wanted, TWO_POLLS_S) == wanted


@pytest.mark.soak
def test_site_reports_a_crash_of_oneflow_with_its_journal(
    frontends: Mapping[str, Host],
    inventory: Path,
    running_units: Callable[[], UnitsByHost],
    leading: Callable[[], str | None],
) -> None:
    """The test edits OneFlow's listen address, so that site.yml corrects it and restarts OneFlow."""
    name, _ = leader_and_follower(frontends, leading)
    host = frontends[name]
    override_oneflow(host, "ExecStart=", "ExecStart=/usr/bin/python3 -m missing_library")
    host.check_output("sed -i 's/^:host: .*/:host: 127.0.0.1/' /etc/one/oneflow-server.conf")
    try:
        failures = " ".join(run("playbooks/site.yml", inventory).failures)
    finally:
        host.check_output(f"rm -r {DROP_INS} && systemctl daemon-reload && systemctl reset-failed opennebula-flow")
    assert "crashes at start" in failures
    assert "No module named missing_library" in failures
    run("playbooks/site.yml", inventory).must_succeed()
    assert running_units() == expected_units(frontends, name)


def test_services_move_to_the_new_leader_without_delaying_oneds_stop(
    frontends: Mapping[str, Host],
    endpoints: Mapping[str, str],
    session: str,
    running_units: Callable[[], UnitsByHost],
    leading: Callable[[], str | None],
    figures: list[str],
) -> None:
    """The leader's oned is stopped while its OneFlow ignores the stop signal."""
    old, _ = leader_and_follower(frontends, leading)
    override_oneflow(frontends[old], "KillSignal=SIGCONT")
    try:
        begin = time.monotonic()
        frontends[old].check_output("systemctl stop opennebula")
        took = time.monotonic() - begin
        new = api.wait_for(leading, lambda name: name not in {None, old}, 60)
        assert new
        elected = time.monotonic()
        wanted = expected_units(frontends, new)
        assert api.wait_for(running_units, lambda found: found == wanted, FOLLOW_WITHIN) == wanted
        followed = time.monotonic() - elected
    finally:
        frontends[old].check_output(f"rm -r {DROP_INS} && systemctl daemon-reload && systemctl start opennebula")
    figures.append(
        f"the leader's oned stopped within {took:.1f} s although OneFlow hung (limit {STOP_WITHIN:g} s); "
        f"all services on the new leader after {followed:.1f} s (limit {FOLLOW_WITHIN:g} s)"
    )
    assert took <= STOP_WITHIN
    assert api.wait_until_healthy(list(endpoints.values()), session, 60) == []
    assert running_units() == wanted
