"""Installed from a git URL, `nebula.ha.site` applies one changed setting with a rolling restart, and nothing else."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from pathlib import Path

import pytest
from testinfra.host import Host

from tests.support.drift.fingerprints import started_after_write
from tests.support.drift.play import Run, only
from tests.support.installed import run_command, run_site
from tests.support.zone import api

CONF = "/etc/one/oned.conf"


@pytest.fixture(scope="module")
def before(frontends: Mapping[str, Host]) -> dict[str, str]:
    return {name: host.file(CONF).content_string for name, host in frontends.items()}


@pytest.fixture(scope="module")
def changed(before: object, inventory: Path, from_git: Path) -> Run:
    """A run with a different log retention."""
    return run_site(from_git, inventory, "--diff", "--extra-vars", json.dumps({"one_log_retention": 123456}))


def test_only_the_changed_value_differs_in_oned_conf(
    changed: Run, before: Mapping[str, str], frontends: Mapping[str, Host]
) -> None:
    changed.must_succeed()
    for name, host in frontends.items():
        expected, count = re.subn(r"(?m)^(RAFT *=[^]]*LOG_RETENTION *= *)\d+", r"\g<1>123456", before[name])
        assert count == 1
        assert host.file(CONF).content_string == expected


def test_only_oned_conf_changes_and_oned_restarts(changed: Run, frontends: Mapping[str, Host]) -> None:
    """Restarts are not checked by host, because the run attributes them to the host that coordinates them."""
    edits = [only(changed.of(name), CONF) for name in frontends]
    rest = [change for change in changed.changes if change not in edits]
    assert rest
    assert all("systemd" in change.action or "unit_started" in change.action for change in rest), rest


def test_oned_restarts_with_the_new_value(
    changed: Run, frontends: Mapping[str, Host], endpoints: Mapping[str, str], session: str
) -> None:
    """Every oned is newer than its file, the leader reports the value, and the zone is healthy."""
    assert api.wait_until_healthy(list(endpoints.values()), session, 60) == []
    assert all(started_after_write(host, "opennebula", CONF) for host in frontends.values())
    assert "123456" in str(api.ask(endpoints["fe1"], session, "one.system.config"))


def test_report_is_not_masked_and_no_interpreter_is_discovered(changed: Run) -> None:
    report = "\n".join(changed.debug_lines)
    assert "as oneadmin" in report and "REDACTED" not in report
    assert "discovered Python interpreter" not in changed.stderr


def test_commands_of_the_report_run_as_printed(changed: Run, from_git: Path, session: str) -> None:
    commands = [line for line in changed.debug_lines if re.match(r"  \S*ansible(-\w+)? ", line)]
    output = "".join(run_command(from_git, command) for command in commands)
    assert session.partition(":")[2] in output
    assert from_git.with_name("cloud.html").exists()
