"""Installed from a git URL, `nebula.ha.site` applies one changed setting with a rolling restart, and nothing else."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from pathlib import Path

from testinfra.host import Host

from tests.support.drift.fingerprints import started_after_write
from tests.support.drift.play import only
from tests.support.installed import run_command, run_site
from tests.support.zone import api

CONF = "/etc/one/oned.conf"


def test_site_changes_only_the_setting_and_prints_commands_that_run(
    inventory: Path, from_git: Path, frontends: Mapping[str, Host], endpoints: Mapping[str, str], session: str
) -> None:
    before = {name: host.file(CONF).content_string for name, host in frontends.items()}
    done = run_site(from_git, inventory, "--diff", "--extra-vars", json.dumps({"one_log_retention": 123456}))
    done.must_succeed()
    for name, host in frontends.items():
        expected, count = re.subn(r"(?m)^(RAFT *=[^]]*LOG_RETENTION *= *)\d+", r"\g<1>123456", before[name])
        assert count == 1
        assert host.file(CONF).content_string == expected
        assert started_after_write(host, "opennebula", CONF)
    # Restarts are not checked by host, because the run attributes them to the host that coordinates them.
    edits = [only(done.of(name), CONF) for name in frontends]
    rest = [change for change in done.changes if change not in edits]
    assert rest
    assert all("systemd" in change.action or "unit_started" in change.action for change in rest), rest
    assert api.wait_until_healthy(list(endpoints.values()), session, 60) == []
    assert "123456" in str(api.ask(endpoints["fe1"], session, "one.system.config"))

    assert "discovered Python interpreter" not in done.stderr
    commands = [line for line in done.debug_lines if re.match(r"  \S*ansible(-\w+)? ", line)]
    assert session.partition(":")[2] in "".join(run_command(from_git, command) for command in commands)
    assert from_git.with_name("cloud.html").exists()
