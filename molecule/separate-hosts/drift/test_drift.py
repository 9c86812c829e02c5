"""Drift is reported and repaired, and everything else is left alone, as in any second run."""

from __future__ import annotations

import dataclasses
import re
from collections.abc import Mapping
from pathlib import Path

import pytest
from testinfra.host import Host

from tests.support.drift.argv import Watch, watching
from tests.support.drift.fingerprints import differences, fingerprint
from tests.support.drift.play import Run, only, run
from tests.support.zone import api, database

# One kind of drift per host, so that each change on a host can be attributed to it.
EDITED, STOPPED, DROPPED = "fe1", "fe2", "fe3"
FLUSHED, BEHIND = "cache1", "cache2"
RULES = "nft list table inet nebula_ha_firewall"
CONF = "/etc/one/oned.conf"
# Shell commands that detect a memcached.conf newer than the running memcached, as after an interrupted run.
STARTED = 'date --date "$(systemctl show -P ExecMainStartTimestamp memcached)" +%s'
NEWER = f"test $(stat --format %Y /etc/memcached.conf) -gt $({STARTED})"
# The only modules that may report a change on each host.
REPAIRS = {
    EDITED: {"oned_conf", "systemd_service", "unit_started"},
    STOPPED: {"unit_started"},
    DROPPED: {"mariadb_user"},
    FLUSHED: {"nft_table"},
    BEHIND: {"unit_started"},
}
GRANTS = "SELECT COUNT(*) FROM mysql.db WHERE Db = 'opennebula' AND User = 'oneadmin'"


@dataclasses.dataclass
class Repair:
    """The results of the check-mode run and of the repairing run."""

    predicted: Run
    still_damaged: tuple[bool, ...]
    touched: Mapping[str, object]
    made: Run
    differs: Mapping[str, set[str]]  # what the repair changed on each front-end
    argv: Watch


def detect_drift(machines: Mapping[str, Host]) -> tuple[bool, ...]:
    """Return which drifts exist: edited file, stopped unit, dropped grant, flushed rules, unapplied settings."""
    return (
        bool(re.search(r"XMLRPC_TIMEOUT_MS\s*=\s*777\b", machines[EDITED].file(CONF).content_string)),
        machines[STOPPED].check_output("systemctl show --property ActiveState --value opennebula") == "inactive",
        database.query(machines[DROPPED], GRANTS) == [["0"]],
        machines[FLUSHED].run(RULES).rc != 0,
        machines[BEHIND].run(NEWER).rc == 0,
    )


def repairs(made: Run) -> dict[str, set[str]]:
    """Return the modules that changed something, by host."""
    found: dict[str, set[str]] = {}
    for change in made.changes:
        module = change.action.rpartition(".")[2]
        # Ignore the resynchronization of a restarted server, which runs on whichever host leads.
        if module != "zone_server":
            found.setdefault(change.host, set()).add(module)
    return found


@pytest.fixture(scope="module")
def repair(machines: Mapping[str, Host], frontends: Mapping[str, Host], inventory: Path, session: str) -> Repair:
    """Introduce drift on five hosts, run site.yml in check mode, and then run it for real."""
    frontends[EDITED].check_output(r"sed -i -E 's/(XMLRPC_TIMEOUT_MS\s*=\s*)[0-9]+/\1777/' %s", CONF)
    frontends[STOPPED].check_output("systemctl stop opennebula")
    host = frontends[DROPPED]
    host.check_output("mariadb --execute %s", "REVOKE ALL PRIVILEGES ON opennebula.* FROM oneadmin@localhost")
    machines[FLUSHED].check_output("nft flush ruleset")
    machines[BEHIND].check_output("touch /etc/memcached.conf")
    assert all(detect_drift(machines))
    password = re.findall(r'^[^#\n]*PASSWD\s*=\s*"([^"]+)"', host.file(CONF).content_string, re.MULTILINE)[0]
    before = {name: fingerprint(host) for name, host in frontends.items()}
    # Check mode covers only the drifted hosts; the real run covers the whole cloud.
    damaged = f"frontends,{FLUSHED},{BEHIND}"
    predicted = run("playbooks/site.yml", inventory, "--check", "--diff", "--limit", damaged)
    touched = {name: differences(before[name], fingerprint(host)) for name, host in frontends.items()}
    still_damaged = detect_drift(machines)
    with watching([session.partition(":")[2], password]) as watch:
        made = run("playbooks/site.yml", inventory, "--diff")
    differs = {name: set(differences(before[name], fingerprint(host))) for name, host in frontends.items()}
    return Repair(predicted, still_damaged, touched, made, differs, watch)


def test_check_mode_repairs_no_drift(repair: Repair) -> None:
    """Check mode changes no file, mode, package or process, and reports the stopped server."""
    assert len(repair.predicted.failures) == 1, repair.predicted.failures
    assert "degraded" in repair.predicted.failures[0]
    assert STOPPED in repair.predicted.failures[0]
    assert all(repair.still_damaged)
    assert not any(repair.touched.values()), repair.touched


def test_diff_of_check_mode_matches_the_diff_of_the_real_run(repair: Repair) -> None:
    """The diffs of check mode and of the real run both show the value that was edited in oned.conf."""
    predicted = only(repair.predicted.of(EDITED), CONF)
    made = only(repair.made.of(EDITED), CONF)
    assert predicted.diffs == made.diffs
    assert "777" in made.diffs[0]


def test_stopped_unit_is_reported_as_drift(repair: Repair) -> None:
    """Both check mode and the real run report that the stopped unit has to be started."""
    for result in (repair.predicted, repair.made):
        assert any("unit_started" in change.action for change in result.of(STOPPED)), result.of(STOPPED)


def test_dropped_database_grant_is_reported_as_drift(repair: Repair) -> None:
    """Both check mode and the real run report that the dropped database grant has to be restored."""
    for result in (repair.predicted, repair.made):
        only(result.of(DROPPED), "mariadb_user")


def test_flushed_firewall_rules_are_reported_as_drift(repair: Repair) -> None:
    """Check mode and the real run both compare the kernel's firewall rules, because the rules file is unchanged."""
    for result in (repair.predicted, repair.made):
        assert ["nft_table" in change.action for change in result.of(FLUSHED)] == [True], result.of(FLUSHED)


def test_service_older_than_its_configuration_is_reported_as_drift(repair: Repair) -> None:
    """Check mode and the real run both report the service's pending restart, although its file is correct."""
    for result in (repair.predicted, repair.made):
        assert any("unit_started" in change.action for change in result.of(BEHIND)), result.of(BEHIND)


def test_run_repairs_all_drift_and_nothing_else(repair: Repair, machines: Mapping[str, Host]) -> None:
    """Each change belongs to its host's drift, and the other hosts report no change."""
    repair.made.must_succeed()
    assert not any(detect_drift(machines))
    assert repairs(repair.made) == REPAIRS, repair.made.changes


def test_drift_repair_leaves_correct_files_and_processes_untouched(repair: Repair) -> None:
    """Repairing oned.conf restarts one oned, and the stopped oned is started. Packages and modes are unchanged."""
    assert repair.differs == {
        EDITED: {f"content of {CONF}", "process of opennebula"},
        STOPPED: {"process of opennebula"},
        DROPPED: set(),
    }


def test_no_password_appears_on_a_command_line(repair: Repair) -> None:
    """The processes of the controller and of all hosts are polled dozens of times during the run."""
    assert repair.argv.polls > 20
    assert repair.argv.seen == set()


def test_zone_is_healthy_after_the_repair(repair: Repair, endpoints: Mapping[str, str], session: str) -> None:
    assert api.wait_until_healthy(list(endpoints.values()), session, 60) == []
