# SPDX-License-Identifier: Apache-2.0
"""Planned work hides problems from the page, but not from the alerts, which only a silence holds back."""

import pytest

from tests.unit.plugins.daemons.monitoring.timeline import Timeline
from tests.unit.plugins.module_utils._health.checks.test_vms import status
from tests.unit.plugins.module_utils._health.clouds import probe_fails, probe_returns


@pytest.mark.parametrize(
    ("effect", "record", "code"),
    [
        (probe_fails("fe3", "web"), {"maintenance": "fe3=1800000000"}, "web_down"),
        (status(paused=True), {"pause": "operator 1800000000"}, "ha_paused"),
    ],
)
def test_forgotten_work_raises_an_alert(tmp_path, effect, record, code):
    cloud = Timeline(tmp_path).run(10, effect, probe_returns("fe1", "hosts", planned=record))
    (problem,) = (one for one in cloud.snapshot.health["problems"] if one["code"] == code)
    assert problem["planned"] and problem["sentence"] not in cloud.evaluator.page
    assert any(f'code="{code}"' in line and 'covered="false"' in line for line in cloud.series("nebula_problem"))
