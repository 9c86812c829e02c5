# SPDX-License-Identifier: Apache-2.0
"""Health tells a stalled scheduler from VMs that do not fit, and from a long queue."""

import os
import random
import time
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.client import Client
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import scheduler

from ..clouds import NOW, Case, assert_catalog_is_covered, assert_reported, probe_returns

OLD, RECENT = int(NOW) - 601, int(NOW) - 599
NO_HOSTS = "Cannot dispatch VM: No hosts enabled to run VMs"


def note(when, text, name="SCHED_MESSAGE"):
    return f"<USER_TEMPLATE><{name}>{time.ctime(when)}: {text}</{name}></USER_TEMPLATE>"


@pytest.fixture
def probe(monkeypatch, tmp_path, auth):
    monkeypatch.setattr(scheduler, "time", SimpleNamespace(**{**vars(time), "time": lambda: NOW}))
    monkeypatch.setattr(scheduler, "LOGS", tmp_path)
    monkeypatch.setattr(scheduler, "LEADER_MARKER", tmp_path / "leads")

    def run(vm="", created=OLD, logged=None, elected=OLD, placed=OLD):
        for name, when in (("leads", elected), ("7.log", logged)):
            if when:
                (tmp_path / name).touch()
                os.utime(tmp_path / name, (when, when))
        pools = {
            1: f"<ID>7</ID><STIME>{created}</STIME>{vm}",
            3: f"<HISTORY_RECORDS><HISTORY><PSTIME>{placed}</PSTIME></HISTORY></HISTORY_RECORDS>",
        }
        monkeypatch.setattr(Client, "call", lambda *given: f"<VM_POOL><VM>{pools[given[-1]]}</VM></VM_POOL>")
        return scheduler.probe_scheduler({"auth_file": auth, "address": "fe1", "port": 1, "timeout": 1})

    return run


def test_stall_is_reported_with_its_reason(probe):
    results = {
        "gives no reason": probe(),
        "oned.log": probe(note(OLD, NO_HOSTS), logged=OLD),
        "no hosts enabled": probe(note(RECENT, NO_HOSTS), logged=RECENT),
    }
    expected = {"scheduler_stalled": ["fe1"]}, "degraded", ("fe1", "degraded", "no VMs are placed")
    cases = {
        phrase: Case(probe_returns("fe1", "scheduler", **result), *expected, [phrase, "VMs: 7."])
        for phrase, result in results.items()
    }
    for case in cases.values():
        assert_reported(case)
    assert_catalog_is_covered(cases, scheduler.KINDS)


@pytest.mark.parametrize(
    "state",
    [
        *({event: RECENT} for event in ("created", "logged", "elected", "placed")),
        {"elected": None},
        {"vm": "<LOCK><LOCKED>1</LOCKED></LOCK>"},
        {"vm": note(RECENT, "Not enough capacity")},
        {"vm": note(RECENT, f"Error in the expression '{NO_HOSTS}'")},
        {"vm": note(RECENT, "Quota exceeded", "ERROR")},
    ],
)
def test_vm_that_waits_for_another_reason_is_no_stall(probe, state):
    assert probe(**state) is None


def test_damaged_message_does_not_break_the_probe(probe):
    generator = random.Random(1)
    for _ in range(100):
        stamp = "".join(generator.choice("09 :é") if generator.random() < 0.1 else one for one in time.ctime(OLD))
        assert probe(note(OLD, "text").replace(time.ctime(OLD), stamp)) in (None, {"vms": [7], "reason": ""})
