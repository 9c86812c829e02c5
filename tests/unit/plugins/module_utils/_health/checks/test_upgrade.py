# SPDX-License-Identifier: Apache-2.0
"""The health check of an unfinished upgrade."""

from ansible_collections.nebula.ha.plugins.module_utils._health.checks import upgrade

from ..clouds import Scenario, probe_returns


def test_record_is_reported_once_with_its_releases_and_command(monkeypatch):
    assert upgrade.probe_upgrade({}) is None
    monkeypatch.setattr(upgrade, "read_record", lambda: {"phase": "open", "source": "6.10.5", "target": "7.4"})
    scenario = Scenario()
    for name in ("fe1", "fe3"):
        probe_returns(name, "upgrade", **upgrade.probe_upgrade({}))(scenario)
    (problem,) = (problem.as_dict() for problem in scenario.evaluate().problems)
    assert (problem["code"], problem["severity"]) == ("upgrade_unfinished", "warning")
    assert "from OpenNebula 6.10.5 to 7.4" in problem["sentence"]
    assert "nebula.ha.upgrade" in problem["next_step"]


def test_upgrade_of_debian_names_its_option(monkeypatch):
    monkeypatch.setattr(upgrade, "read_debian_record", lambda: {"phase": "planned", "source": "12", "target": "13"})
    scenario = Scenario()
    probe_returns("fe2", "upgrade", **upgrade.probe_upgrade({}))(scenario)
    (problem,) = scenario.evaluate().problems
    assert problem.code == "upgrade_unfinished"
    assert "from Debian 12 to 13" in problem.sentence and "-e upgrade_debian=13" in problem.sentence
