"""Drift is reported and repaired, and everything else is left alone, as in any second run."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path

from testinfra.host import Host

from tests.support.drift.argv import watching
from tests.support.drift.fingerprints import differences, fingerprint
from tests.support.drift.play import Run, only, run
from tests.support.guests.cloud import Site
from tests.support.zone import database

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
    found: dict[str, set[str]] = {}
    for change in made.changes:
        module = change.action.rpartition(".")[2]
        # Ignore the resynchronization of a restarted server, which runs on whichever host leads.
        if module != "zone_server":
            found.setdefault(change.host, set()).add(module)
    return found


def test_check_mode_reports_drift_and_site_repairs_nothing_else(
    site: Site, machines: Mapping[str, Host], frontends: Mapping[str, Host], inventory: Path, session: str
) -> None:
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

    # Check mode changes no file, mode, package or process, and reports the stopped server.
    (failure,) = predicted.failures
    assert "degraded" in failure and STOPPED in failure
    assert all(still_damaged)
    assert not any(touched.values()), touched
    assert only(predicted.of(EDITED), CONF).diffs == only(made.of(EDITED), CONF).diffs
    assert "777" in only(made.of(EDITED), CONF).diffs[0]
    # Both runs report each drift, also where the files are correct and only the kernel or a process is not.
    for result in (predicted, made):
        only(result.of(DROPPED), "mariadb_user")
        assert ["nft_table" in change.action for change in result.of(FLUSHED)] == [True], result.of(FLUSHED)
        for name in (STOPPED, BEHIND):
            assert any("unit_started" in change.action for change in result.of(name)), result.of(name)

    assert not any(detect_drift(machines))
    assert repairs(made.must_succeed()) == REPAIRS, made.changes
    assert differs == {
        EDITED: {f"content of {CONF}", "process of opennebula"},
        STOPPED: {"process of opennebula"},
        DROPPED: set(),
    }
    assert watch.polls > 20
    assert watch.seen == set(), "a password was on a command line"
    assert site.wrong(60) == []
