# SPDX-License-Identifier: Apache-2.0
"""The leader is not stopped in the middle of an operation."""

from __future__ import annotations

import time
from dataclasses import dataclass
from itertools import cycle
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.client import Client
from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerState
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.driver_processes import Process
from ansible_collections.nebula.ha.plugins.modules import leader_operations as module

from tests.support.doubles.oned import SESSION

from .conftest import Run
from .test_evacuation import RUNNING, Cloud, Guest

SAVEAS, BOOT_FAILURE = 26, 36
IMAGE = "<IMAGE><ID>3</ID><NAME>debian</NAME><STATE>4</STATE></IMAGE>"
DRIVER = Process(10, 1, 900, "ruby /usr/lib/one/mads/one_tm.rb -t 15 -d dummy,ceph")
ACTION = Process(11, 10, 5, "/bin/bash /var/lib/one/remotes/tm/ceph/cpds")


@dataclass
class Zone(Cloud):
    """A zone with images."""

    images: str = ""

    def _imagepool_info(self, *_all: int) -> str:
        return f"<IMAGE_POOL>{self.images}</IMAGE_POOL>"


@pytest.fixture
def wait(run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Any:
    (tmp_path / "auth").write_text(SESSION)
    monkeypatch.setattr(module, "POLL_S", 0.01)
    monkeypatch.setattr(module, "list_processes", lambda: [DRIVER, ACTION])

    def call(zone: Zone, state: ServerState = ServerState.LEADER, **arguments: Any) -> dict[str, Any]:
        monkeypatch.setattr(Client, "raft_status", lambda _self: SimpleNamespace(state=state))
        return run("leader_operations", host="127.0.0.1", port=zone.port, auth_file=str(tmp_path / "auth"), **arguments)

    return call


def test_operation_is_named_and_awaited_until_it_ends(wait: Any) -> None:
    guest = Guest(5, [*[(SAVEAS, 1)] * 4, (RUNNING, 1)])
    with Zone(guests=[guest, Guest(6, [(BOOT_FAILURE, 1)])]) as zone:
        report = wait(zone, report_s=1e-9)
        assert report["progress"].startswith("Waiting for VM vm5 (5) in HOTPLUG_SAVEAS before the leader stops")
        assert wait(zone, resume=report["resume"])["operations"] == []
        assert guest.states == [(RUNNING, 1)]


def test_operation_that_outlasts_the_wait_fails_the_task_and_names_the_setting(wait: Any) -> None:
    with Zone(images=IMAGE) as zone:
        result = wait(zone, wait=60, setting="some_wait_s", resume={"began": time.monotonic() - 60})
        assert "would interrupt the copy of image debian (3)" in result["msg"]
        assert "raise some_wait_s" in result["msg"]


@pytest.mark.parametrize("arguments", [{"wait": 0}, {"check": True}])
def test_no_wait_and_check_mode_only_warn(wait: Any, arguments: dict[str, Any]) -> None:
    with Zone(guests=[Guest(5, [(SAVEAS, 1)])]) as zone:
        assert wait(zone, **arguments)["warnings"] == ["A leader change now interrupts VM vm5 (5) in HOTPLUG_SAVEAS."]


def test_follower_causes_no_wait(wait: Any) -> None:
    with Zone(guests=[Guest(5, [(SAVEAS, 1)])]) as zone:
        assert wait(zone, ServerState.FOLLOWER, wait=0)["operations"] == []


def test_frontend_without_credentials_causes_no_wait(run: Run, tmp_path: Path) -> None:
    result = run("leader_operations", host="127.0.0.1", port=1, auth_file=str(tmp_path / "missing"))
    assert (result["failed"], result["waited"]) == (False, False)


def test_stuck_vm_and_image_are_named_and_not_awaited(wait: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "list_processes", lambda: [DRIVER])
    with Zone(guests=[Guest(5, [(SAVEAS, 1)])], images=IMAGE) as zone:
        result: dict[str, Any] = {"resume": {}}
        for _poll in range(module.STUCK_POLLS):
            result = wait(zone, report_s=1e-9, resume=result["resume"])
        assert (result["failed"], result["waited"]) == (False, True)
        assert "do not work on VM vm5 (5) in HOTPLUG_SAVEAS, the copy of image debian (3)" in result["warnings"][0]


@pytest.mark.parametrize(
    "listings", [[[DRIVER, ACTION]], [[DRIVER], [DRIVER], [DRIVER, ACTION]], [[]]], ids=["busy", "gaps", "unknown"]
)
def test_operation_is_awaited_while_a_driver_may_work(
    wait: Any, monkeypatch: pytest.MonkeyPatch, listings: list[list[Process]]
) -> None:
    monkeypatch.setattr(module, "list_processes", cycle(listings).__next__)
    guest = Guest(5, [*[(SAVEAS, 1)] * 2 * module.STUCK_POLLS, (RUNNING, 1)])
    with Zone(guests=[guest]) as zone:
        assert wait(zone)["waited"]
        assert guest.states == [(RUNNING, 1)]


def test_stuck_operation_stays_stuck_while_drivers_work_on_others() -> None:
    counts = module.count_idle_polls({"old": module.STUCK_POLLS, "ended": 3}, ["old", "new"], idle=False)
    assert counts == {"old": module.STUCK_POLLS, "new": 0}
