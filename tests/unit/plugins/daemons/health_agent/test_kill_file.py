# SPDX-License-Identifier: Apache-2.0
"""Several probes share the file that makes systemd kill oned."""

import pytest
from ansible_collections.nebula.ha.plugins.daemons.health_agent.config import parse
from ansible_collections.nebula.ha.plugins.daemons.health_agent.kill_file import KillFile
from ansible_collections.nebula.ha.plugins.daemons.health_agent.state import AgentState

from tests.unit.plugins.daemons.health_agent.components import settings


@pytest.fixture
def kills(tmp_path):
    (tmp_path / "kill").write_text("left by the last agent")
    (tmp_path / "start").symlink_to("first")
    config = parse(settings(outlived_file=str(tmp_path / "kill"), start_link=str(tmp_path / "start")), "")
    return KillFile(AgentState(config, 0.0))


def test_request_stays_until_its_own_probe_withdraws_it(kills, tmp_path):
    path = tmp_path / "kill"
    assert not path.exists()
    kills.request("quorum", "a")
    kills.withdraw("recheck")
    kills.request("handover", "b")
    written = path.stat()
    kills.withdraw("handover")
    assert path.stat() == written, "another write would kill the next oned"
    kills.withdraw("quorum")
    assert not path.exists()


def test_each_killed_process_is_logged_once(kills, tmp_path, capsys):
    kills.request("quorum", "a")
    kills.request("recheck", "b")
    (tmp_path / "start").unlink()
    kills.request("recheck", "c")
    assert (tmp_path / "kill").read_text() == "c\n"
    (tmp_path / "start").symlink_to("second")
    kills.request("recheck", "d")
    assert capsys.readouterr().err == "<4>Killing oned, because a.\n<4>Killing oned, because d.\n"
