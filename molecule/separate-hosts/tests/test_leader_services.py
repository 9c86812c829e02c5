"""OneFlow, OneGate, hooks and showback run only on the leader, whatever happens on the other hosts."""

from __future__ import annotations

import time
from collections.abc import Mapping
from pathlib import Path

import pytest
from testinfra.host import Host

from tests.support.drift.play import run
from tests.support.guests.cloud import Site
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


def read_running_units(site: Site) -> dict[str, set[str]]:
    """Return each front-end's running units, including those that are starting or stopping."""
    command = "systemctl show --property ActiveState --value " + " ".join(UNITS)
    found = {name: site.machines[name].check_output(command).split() for name in site.endpoints}
    return {
        name: {unit for unit, state in zip(UNITS, states, strict=True) if state not in ENDED}
        for name, states in found.items()
    }


def assert_units_run_on(site: Site, leading: str, within: float) -> None:
    wanted = {name: set(UNITS if name == leading else ()) for name in site.endpoints}
    assert api.wait_for(lambda: read_running_units(site), wanted.__eq__, within) == wanted


def leader_and_follower(site: Site) -> tuple[str, str]:
    name = site.leader().name
    return name, next(other for other in site.endpoints if other != name)


def override_oneflow(host: Host, *settings: str) -> None:
    """Change OneFlow's unit until DROP_INS is removed."""
    content = "\n".join(["[Service]", *settings])
    host.check_output(f"mkdir -p {DROP_INS} && echo %s > {DROP_INS}/test.conf && systemctl daemon-reload", content)


def test_oneflow_onegate_hooks_and_showback_run_only_on_the_leader(site: Site, frontends: Mapping[str, Host]) -> None:
    name, _ = leader_and_follower(site)
    assert_units_run_on(site, name, FOLLOW_WITHIN)
    assert [other for other, host in frontends.items() if host.file(LEADS).exists] == [name]


@pytest.mark.parametrize("unit", [*UNITS, "opennebula-showback.service"])
def test_leader_service_cannot_be_started_manually_on_a_follower(
    site: Site, frontends: Mapping[str, Host], unit: str
) -> None:
    """`systemctl start` succeeds on a follower, but systemd reports that the unit's condition is not met."""
    _, follower = leader_and_follower(site)
    frontends[follower].check_output("systemctl start %s", unit)
    state = frontends[follower].check_output("systemctl show --property ActiveState,ConditionResult %s", unit)
    assert sorted(state.split()) == ["ActiveState=inactive", "ConditionResult=no"]


def test_restart_of_a_followers_oned_starts_no_leader_service(site: Site, frontends: Mapping[str, Host]) -> None:
    """oned's unit has Wants= for the hook manager and the showback timer, so systemd tries to start them."""
    name, follower = leader_and_follower(site)
    wants = frontends[follower].check_output("systemctl show --property Wants --value opennebula").split()
    assert {"opennebula-hem.service", "opennebula-showback.timer"} <= set(wants)
    frontends[follower].check_output("systemctl restart opennebula")
    seen: set[str] = set()
    end = time.monotonic() + 5
    while time.monotonic() < end:
        seen |= read_running_units(site)[follower]
    assert seen == set()
    assert site.leader().name == name


def test_leader_services_are_not_enabled_at_boot(frontends: Mapping[str, Host]) -> None:
    """The leader's units are not enabled at boot, because only the program leader_services may start them."""
    for name, host in frontends.items():
        for unit in UNITS:
            assert host.run("systemctl is-enabled %s", unit).stdout.strip() in {"disabled", "static"}, f"{name}: {unit}"


def test_stopped_service_on_the_leader_is_restarted(site: Site, frontends: Mapping[str, Host]) -> None:
    """Stopping a unit triggers nothing, so the periodic run of leader_services must restart it."""
    name, _ = leader_and_follower(site)
    frontends[name].check_output("systemctl stop opennebula-hem opennebula-showback.timer")
    assert read_running_units(site)[name] != set(UNITS)
    assert_units_run_on(site, name, TWO_POLLS_S)


@pytest.mark.soak
def test_site_reports_a_crash_of_oneflow_with_its_journal(
    site: Site, frontends: Mapping[str, Host], inventory: Path
) -> None:
    """The test edits OneFlow's listen address, so that site.yml corrects it and restarts OneFlow."""
    name, _ = leader_and_follower(site)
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
    assert_units_run_on(site, name, 0)


def test_services_move_to_the_new_leader_without_delaying_oneds_stop(
    site: Site, frontends: Mapping[str, Host], figures: list[str]
) -> None:
    """The leader's oned is stopped while its OneFlow ignores the stop signal."""
    old, _ = leader_and_follower(site)
    override_oneflow(frontends[old], "KillSignal=SIGCONT")
    try:
        begin = time.monotonic()
        frontends[old].check_output("systemctl stop opennebula")
        took = time.monotonic() - begin
        new = api.wait_for(lambda: leader(site.servers()), lambda name: name not in {None, old}, 60)
        assert new
        elected = time.monotonic()
        assert_units_run_on(site, new, FOLLOW_WITHIN)
        followed = time.monotonic() - elected
    finally:
        frontends[old].check_output(f"rm -r {DROP_INS} && systemctl daemon-reload && systemctl start opennebula")
    figures.append(
        f"the leader's oned stopped within {took:.1f} s although OneFlow hung (limit {STOP_WITHIN:g} s); "
        f"all services on the new leader after {followed:.1f} s (limit {FOLLOW_WITHIN:g} s)"
    )
    assert took <= STOP_WITHIN
    assert site.wrong(60) == []
    assert_units_run_on(site, new, 0)
