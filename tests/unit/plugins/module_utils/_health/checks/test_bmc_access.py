# SPDX-License-Identifier: Apache-2.0
"""The health check of BMCs."""

from __future__ import annotations

import json
import re

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import bmc_access

from tests.support.pace import growing_timeouts

from ..clouds import Case, Scenario, all_of, assert_catalog_is_covered, assert_reported, probe_fails, probe_returns
from ..probing import run_probe

BROKEN = {"node1": {"on": True}, "node2": {"error": "fence_ipmilan: Connection timed out"}}
OFF = probe_returns("fe1", "bmcs", nodes={"node2": {"on": False}})
HEALTHY = ("node2", "healthy", "")
CASES = {
    "a BMC that two front-ends cannot reach": Case(
        all_of(probe_returns("fe2", "bmcs", nodes=BROKEN), probe_returns("fe3", "bmcs", nodes=BROKEN)),
        {"bmc_failed": ["node2"]},
        "healthy",
        HEALTHY,
        ["fe2 and fe3 cannot fence node2", "Connection timed out"],
    ),
    "a probe that times out": Case(
        probe_fails("fe1", "bmcs", "no response within 30 s"),
        {"bmc_failed": ["fe1"]},
        "healthy",
        HEALTHY,
        ["within 30 s"],
    ),
    "another host's BMC": Case(OFF, {"bmc_mismatch": ["node2"]}, "healthy", HEALTHY),
}


@pytest.mark.parametrize("case", CASES)
def test_bmc_problem_is_reported_and_leaves_the_cloud_healthy(case):
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes():
    assert_catalog_is_covered(CASES, bmc_access.KINDS)


def test_bmc_that_reports_power_off_for_an_unreachable_node_is_not_flagged_as_the_wrong_bmc():
    scenario = Scenario()
    OFF(scenario)
    scenario.unreachable("node2")
    assert scenario.messages("bmc_mismatch") == []


def test_bmc_probe_only_reads_power_status_and_reports_all_bmcs_if_one_hangs(tmp_path, monkeypatch):
    bmcs = {"missing": {"agent": "fence_ipmitool"}, "unnamed": {"ip": "192.0.2.101"}}
    for name, end in {"hangs": "exec sleep 600", "on": "exit 0", "off": "exit 2"}.items():
        (tmp_path / name).write_text(f'#!/bin/sh\n[ "$(cat)" = action=status ] || exit 1\n{end}\n')
        (tmp_path / name).chmod(0o755)
        bmcs[name] = {"agent": str(tmp_path / name), "action": "reboot"}
    (tmp_path / "config").write_text(json.dumps({"boards": bmcs}))
    monkeypatch.setattr(bmc_access, "CONFIG", str(tmp_path / "config"))
    monkeypatch.setattr(bmc_access, "RUNTIME_DIRECTORY", str(tmp_path / "run"))
    monkeypatch.setattr(bmc_access, "SERVICE_USER", "root")
    assert bmc_access.probe_bmcs({}) is None
    (tmp_path / "run").mkdir()
    for seconds in growing_timeouts(0.2):
        found = run_probe(bmc_access.probe_bmcs, timeout=seconds)["nodes"]
        late = {name for name, result in found.items() if re.search("timed out|not queried", result.get("error", ""))}
        if late <= {"hangs"} and "not queried" not in str(found):
            break
    assert (found["on"], found["off"]) == ({"on": True}, {"on": False})
    for name, cause in {"hangs": "timed out", "missing": "cannot run fence_ipmitool", "unnamed": "agent"}.items():
        assert cause in found[name]["error"]
