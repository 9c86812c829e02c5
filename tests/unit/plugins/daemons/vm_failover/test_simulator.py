# SPDX-License-Identifier: Apache-2.0
"""The real HA manager under random faults and commands, and proof that the simulator finds defects.

No VM runs twice, none starts against its owner's stop, and nothing healthy is fenced, stopped or frozen. The status
names each VM that is down. Once the faults end, every VM is as its owner asked, and every host is back in service.
"""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act import bookkeeping
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent import protocol, watchdog
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide import desired, faults, fencing, restarts, rules
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import Action
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import writers

from tests.support.ha_manager.model.faults import Event, draw
from tests.support.ha_manager.model.run import Run
from tests.support.ha_manager.model.shrink import explain, find_violation, shrink

RUNNING, DISK_SNAPSHOT = 3, 57
# In the last seeds, a node hangs as it begins to shut down, and a BOOT_UNDEPLOY loses its leader or its driver.
SEEDS = (*range(80), 4001000, 3002205, 6013404)
# The actions that few seeds reach, each with a setup and the events that lead to it.
RARE = {
    Action.RESET: (("bmc",), [Event(8, "broken"), Event(8, "power"), Event(260, "end")]),
    Action.STOP: (("bmc",), [Event(8, "power"), Event(8, "poweroff"), Event(60, "end")]),
    Action.STOP_AGAIN: (("bmc",), [Event(8, "poweroff"), Event(8, "leader"), Event(10, "end")]),
    Action.DESTROY: (("bmc",), [Event(8, "virsh"), Event(8, "terminate"), Event(30, "end")]),
    Action.RECREATE: (("bmc",), [Event(8, "power"), Event(8, "create"), Event(8, "create"), Event(60, "end")]),
    Action.UNBLOCK: (("ceph",), [Event(8, "link", seconds=14), Event(8, "manager", writes=5), Event(40, "end")]),
    Action.UPDATE_MARK: (("ceph",), [Event(8, "address", 0), Event(10, "link", 0, 30), Event(60, "end")]),
    Action.MOVE_STOPPED: (("bmc",), [Event(8, "poweroff"), Event(20, "death")]),
    Action.ABANDON: (("bmc",), [Event(8, "reboot"), Event(20, "end")]),
    Action.GROW: (("bmc",), [Event(8, "resize"), Event(8, "leader"), Event(90, "end")]),
    Action.MIGRATE: (("ceph", "shared hosts", "mitigation"), [Event(8, "loss"), Event(90, "end")]),
    Action.UNPAUSE: (("bmc",), [Event(8, "io error"), Event(10, "end")]),
    Action.FAIL: (("bmc",), [Event(8, "operation"), Event(8, "power"), Event(60, "end")]),
}
# A node writes to Ceph from an address that blocklisting misses, and loses its link.
UNKNOWN_WRITER = [Event(8, "address"), Event(10, "link"), Event(90, "end")]
# oned stores the history record of a migration, and its leader fails before the migration begins.
UNBEGUN_MIGRATION = [Event(8, "unbegun"), Event(10, "end")]

# For each finding: the fencing method, an event, and a defect, as the attributes that it replaces.
BROKEN_NODE = fencing, "_is_broken", lambda node, *_state: node.id == 1
LOST_CEPH = [BROKEN_NODE, (fencing, "lost_storage", lambda *_state: [protocol.CEPH])]
DEFECTS = {
    "the healthy node1 is powered off": ("bmc", "slow", [BROKEN_NODE]),
    "the healthy node1 is denied its lease": ("watchdog", "slow", [BROKEN_NODE]),
    "the healthy node1 is blocklisted": ("ceph", "slow", LOST_CEPH),
    "the healthy node1 is frozen": ("ceph", "slow", [*LOST_CEPH, (Ceph, "add_to_blocklist", lambda *_addresses: None)]),
    "the healthy node. is reset": ("watchdog", "slow", [(watchdog, "LEASE_S", 0)]),
    "the healthy vm. is stopped": ("bmc", "slow", [(protocol.Report, "lacks", lambda *_vm: True)]),
    "vm1 is started against": ("bmc", "poweroff", [(desired, "should_run", lambda *_state: True)]),
    "vm1 is down, but its status": ("bmc", "crash", [(desired, "should_run", lambda *_state: False)]),
    "vm1 stays down": ("bmc", "crash", [(restarts, "start", lambda *_state: [])]),
}


def test_invariants_hold_in_runs_that_reach_every_action():
    reached = set()
    for seed in SEEDS:
        run = Run(seed, *draw(seed))
        assert not find_violation(run), explain(seed)
        reached |= set(run.actions)
    assert reached | set(RARE) == set(Action)


@pytest.mark.parametrize("action", RARE)
def test_rare_action_is_reached(action):
    assert any(action in Run(seed, *RARE[action]).play().actions for seed in range(20))


def test_vm_that_is_moved_while_off_starts_despite_the_stale_lock_of_its_dead_node():
    events = [Event(8, "pause"), Event(10, "power", seconds=12), Event(160, "death")]
    run = Run(1, ("bmc", "ceph"), events).play()
    assert [host is run.dead for host in run.cloud.writers(run.cloud.vms[1])] == [False]


def test_guest_that_shuts_down_during_a_snapshot_stays_off_when_its_node_dies(monkeypatch):
    monkeypatch.setattr("tests.support.ha_manager.model.faults.LONG", {DISK_SNAPSHOT: RUNNING})
    events = [Event(16, "operation"), Event(24, "guest shutdown"), Event(26, "power"), Event(58, "end")]
    run = Run(974038252, ("bmc", "watchdog", "group"), events).play()
    assert any("Failing the interrupted DISK_SNAPSHOT" in line for line in run.cloud.log)
    assert not run.cloud.writers(run.cloud.vms[1])


def test_vm_with_an_open_history_record_fails_over():
    run = Run(1, ("bmc",), [Event(8, "unbegun"), Event(8, "crash"), Event(8, "death")]).play()
    assert [host is run.dead for host in run.cloud.writers(run.cloud.vms[1])] == [False]


@pytest.mark.parametrize("finding", DEFECTS)
def test_each_invariant_finds_a_planted_defect(monkeypatch, finding):
    method, kind, defect = DEFECTS[finding]
    monkeypatch.setattr("tests.support.ha_manager.model.run.RECOVERY_S", 30)
    for attribute in defect:
        monkeypatch.setattr(*attribute)
    with pytest.raises(AssertionError, match=finding):
        Run(1, (method,), [Event(8, kind), Event(30, "end")]).play()


def test_fencing_for_a_brief_outage_is_found(monkeypatch):
    monkeypatch.setattr(faults.has_lost, "__defaults__", (0.01,))
    run = Run(1, ("bmc",), [Event(8, "storage", seconds=4), Event(30, "end")])
    assert find_violation(run) == "node1 is powered off for a brief fault"


def test_second_copy_is_found_and_explained_without_the_check_of_writers(monkeypatch):
    noise = [Event(6, "crash", 2), *UNKNOWN_WRITER[:2], Event(12, "slow", 3, 12), UNKNOWN_WRITER[2]]
    assert not find_violation(Run(1, ("ceph",), noise))
    monkeypatch.setattr(writers, "find_unexplained", lambda *_arguments: "")
    assert find_violation(Run(1, ("ceph",), noise)) == "vm1 runs twice"
    assert shrink(1, ("ceph",), noise) == UNKNOWN_WRITER


@pytest.mark.parametrize(
    ("module", "fix", "refused"),
    [(rules, "correct_records", False), (bookkeeping, "close_history", True)],
    ids=["recorded on the target for good", "listed as off, because oned refuses the move"],
)
def test_defects_that_real_runs_found_after_an_unbegun_migration_are_found(monkeypatch, module, fix, refused):
    assert not find_violation(Run(1, ("bmc",), UNBEGUN_MIGRATION))
    monkeypatch.setattr(module, fix, lambda *_arguments: [])
    run = Run(1, ("bmc",), UNBEGUN_MIGRATION)
    assert find_violation(run).startswith("vm1 keeps its wrong record")
    assert any("is not available" in line for line in run.cloud.log) is refused


def test_seed_has_the_same_run_in_every_process():
    program = (
        "from tests.support.ha_manager.model.shrink import Run, draw\n"
        "for seed in (3, 6): print(*Run(seed, *draw(seed)).play().cloud.log, sep='\\n')"
    )
    root = Path(__file__).parents[5]
    environment = {**os.environ, "PYTHONHASHSEED": "random", "PYTHONPATH": f"{root}/.cache/collections"}
    other = subprocess.check_output([sys.executable, "-c", program], env=environment, cwd=root, text=True)
    assert "Restarting" in other
    assert other == "".join(f"{line}\n" for seed in (3, 6) for line in Run(seed, *draw(seed)).play().cloud.log)
