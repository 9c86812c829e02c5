# SPDX-License-Identifier: Apache-2.0
"""The restart of Ceph's manager. The reports have the keys that 18.2.7 writes."""

import json
import os
import time
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.ceph_osd import modules

UNIT = "ceph-mgr@one1.service"
FAILED = json.dumps({"mgr_module": "devicehealth", "mgr_module_caller": "PyModuleRunner::serve"})
NOT_LOADED = json.dumps({"mgr_module": "volumes", "mgr_module_caller": "PyModule::load_subclass_of"})


@pytest.fixture
def report(tmp_path, monkeypatch):
    """Return a function that files a report, and returns the restarts of a manager that started 5 s ago."""
    restarts = []

    def run(*command):
        restarts.extend(command[-1:] if "try-restart" in command else ())
        return SimpleNamespace(stdout=str(int((time.monotonic() - 5) * 1e6)))

    for name, value in {"REPORTS": tmp_path, "RESTARTS": str(tmp_path / "restarts"), "SETTLE_S": 0, "run": run}.items():
        monkeypatch.setattr(modules, name, value)

    def file(text, age_s=0):
        (tmp_path / "2027-01-04T19:24:31Z_1").mkdir(exist_ok=True)
        (meta := tmp_path / "2027-01-04T19:24:31Z_1/meta").write_text(text)
        os.utime(meta, (time.time() - age_s,) * 2)
        assert modules.main([UNIT]) == 0
        return restarts

    return file


def test_failed_module_restarts_the_manager_three_times_an_hour(report, monkeypatch):
    assert [len(report(FAILED)) for _ in range(5)] == [1, 2, 3, 3, 3]
    monkeypatch.setattr(modules, "PERIOD_S", 0)
    assert report(FAILED) == [UNIT] * 4


@pytest.mark.parametrize(("text", "age_s"), [(FAILED, 60), (NOT_LOADED, 0), ('{"entity_name": "osd.1"}', 0), ("{", 0)])
def test_other_reports_leave_the_manager_alone(report, text, age_s):
    assert report(text, age_s) == []
