# SPDX-License-Identifier: Apache-2.0
"""Watchdog fencing in a simulated cloud. The simulation fails a test if a node with a VM is considered reset."""

from __future__ import annotations

import random
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.lease import StorageLease, reset_within

from tests.support.ha_manager.model.tasks import installed
from tests.support.ha_manager.watchdog_world import FRONTENDS, NODE, UNRESPONSIVE_S, World

SEEDS = range(40)


@pytest.fixture
def world(tmp_path):
    """Return a simulated cloud whose node has an armed watchdog and runs a VM."""
    found = World(tmp_path)
    with installed(found.node):
        found.run(10)
        found.has_vms = True
        assert found.agent.armed
        assert found.record
        yield found


def recorded(world):
    return StorageLease(world.share, NODE, world.record.split()[0])


def run_until(world, condition):
    for _second in range(120):
        if condition():
            return
        world.run(1)
    raise AssertionError(f"timed out with the record {world.record!r}")


def cut_until_revoked(world):
    world.cut = set(FRONTENDS)
    run_until(world, lambda: "revoked" in world.record)


@pytest.mark.parametrize("node_storage", [True, False])
def test_watchdog_resets_an_isolated_node_before_it_counts_as_fenced(world, node_storage):
    world.cut, world.node_storage, began = set(FRONTENDS), node_storage, world.now
    world.run(70)
    assert len(world.resets) == 1
    assert world.resets[0] < world.fenced[0] <= began + UNRESPONSIVE_S + reset_within(10) + 4


def test_fenced_node_gets_a_new_watchdog_lease_when_it_returns(world):
    old = recorded(world)
    world.cut = set(FRONTENDS)
    world.run(70)
    world.cut = set()
    world.run(10)
    assert recorded(world) != old
    assert "revoked" not in world.record
    with pytest.raises(FileNotFoundError):
        old.revoke()


def test_node_that_reconnects_before_its_watchdog_lease_expires_is_not_reset(world):
    cut_until_revoked(world)
    world.run(10)
    world.cut = set()
    world.run(100)
    assert world.resets == world.fenced == []


def test_node_is_not_fenced_while_its_watchdog_lease_cannot_be_revoked_on_the_storage(world):
    world.cut, world.storage = set(FRONTENDS), False
    world.run(100)
    assert world.fenced == []
    assert world.leader.leases.errors == {NODE: "the shared storage does not respond"}


def test_deposed_leader_renews_no_watchdog_lease(world):
    world.elect("fe2", deposed=True)
    world.cut = {"fe2", "fe3"}
    world.run(70)
    assert world.resets[0] < world.fenced[0]


def test_new_leader_does_not_trust_an_outdated_revocation_of_a_watchdog_lease(world):
    cut_until_revoked(world)
    outdated, world.cut = world.record, set()
    world.run(15)
    world.record, world.cut = outdated, set(FRONTENDS)
    world.elect("fe2")
    world.run(100)
    assert world.resets == world.fenced == []


def test_vm_started_during_a_brief_reconnection_extends_the_wait_for_the_watchdog(world):
    world.has_vms = False
    cut_until_revoked(world)
    world.run(38)
    world.cut = set()
    world.leader.converse()
    world.has_vms, world.cut, world.leader.contact = True, set(FRONTENDS), world.now - UNRESPONSIVE_S
    world.run(40)
    assert world.resets[0] < world.fenced[0]


def test_watchdog_still_resets_a_node_whose_vm_starts_before_the_agent(world):
    cut_until_revoked(world)
    world.lose_power(boot_s=0)
    world.has_vms = True
    world.run(60)
    assert world.resets[0] < world.fenced[0]


def test_agent_in_a_crash_loop_does_not_feed_the_watchdog(world):
    cut_until_revoked(world)
    for _crash in range(20):
        world.kill_agent()
        world.run(3)
    assert world.resets[0] < world.fenced[0]


def test_agent_that_lost_its_state_file_does_not_feed_the_watchdog_under_the_old_lease(world):
    world.kill_agent(restart_s=0)
    world.state.unlink()
    world.start_agent()
    order = world.leader.leases.order(NODE, world.leader.links[NODE].sample)
    world.agent.obey(order)
    world.leader.restart()
    world.cut = set(FRONTENDS)
    world.run(70)
    assert order.arm
    assert world.resets[0] < world.fenced[0]


def test_node_can_still_be_fenced_if_its_agent_is_killed_while_releasing_the_watchdog_lease(world):
    recorded(world).release()
    world.kill_agent()
    world.run(15)
    world.cut = set(FRONTENDS)
    world.run(70)
    assert world.resets[0] < world.fenced[0]


def test_old_watchdog_lease_is_invalidated_when_a_storage_error_makes_the_agent_replace_it(world, monkeypatch):
    def fail(_lease):
        raise FileNotFoundError(2, "not mounted")

    old = recorded(world)
    with monkeypatch.context() as patch:
        patch.setattr(StorageLease, "renew", fail)
        world.agent.renew()
    with pytest.raises(FileNotFoundError):
        old.renew()


def test_agent_killed_before_it_has_a_lease_stops_the_watchdog_after_its_restart(tmp_path):
    world = World(tmp_path)
    world.storage = False
    with installed(world.node):
        world.run(10)
        assert world.device.held
        world.set_managers(False)
        world.kill_agent()
        world.run(30)
    assert world.resets == []


@pytest.mark.parametrize("lost", ["managers", "storage"])
def test_watchdog_resets_no_node_for_a_storage_or_ha_manager_outage_or_an_agent_stop(world, lost):
    setattr(world, lost, False)
    world.run(600)
    world.stop_agent()
    world.run(60)
    assert (world.agent, world.device.deadline, world.resets) == (None, None, [])


@pytest.mark.parametrize(("paused", "has_vms", "resets"), [(False, True, 1), (True, True, 0), (False, False, 0)])
def test_watchdog_resets_a_node_with_vms_that_loses_front_ends_and_storage_unless_ha_is_paused(
    world, paused, has_vms, resets
):
    world.paused, world.has_vms = paused, has_vms
    world.run(6)
    world.managers = world.storage = False
    world.run(200)
    assert len(world.resets) == resets


def test_disabling_the_watchdog_releases_a_revoked_lease(world):
    world.has_vms = False
    cut_until_revoked(world)
    world.kill_agent()
    world.start_agent(enabled=False)
    world.leader.restart(enabled=False)
    world.cut = set()
    world.run(10)
    assert (world.record, world.device.deadline) == ("", None)


def test_released_watchdog_lease_cannot_be_revoked_and_a_revoked_one_cannot_be_released(world):
    released = recorded(world)
    revoked = replace(released, name="other")
    revoked.create()
    released.release()
    revoked.revoke()
    with pytest.raises(OSError, match="not empty"):
        released.revoke()
    for operation in (revoked.release, revoked.renew):
        with pytest.raises(FileNotFoundError):
            operation()


def test_no_watchdog_lease_is_created_or_revoked_on_unmounted_storage(tmp_path):
    lease = StorageLease(tmp_path, NODE, "name")
    for operation in (lease.create, lease.revoke):
        with pytest.raises(FileNotFoundError):
            operation()


def start_agent(world):
    if world.up and world.agent is None:
        world.start_agent()


def start_vm(world):
    if world.up and world.starts is None and world.leader.name not in world.cut:
        world.leader.converse()
        world.has_vms = True


def test_node_that_still_runs_a_vm_never_counts_as_reset_under_random_faults(tmp_path):
    fenced = 0
    for seed in SEEDS:
        print(f"seed {seed}")
        world, rng = World(tmp_path / str(seed)), random.Random(seed)
        world.shuffle = rng.shuffle
        with installed(world.node):
            for _event in range(80):
                inject_any_fault(world, rng)
                world.run(rng.choice((0, 1, 1, 2, 3, 5, 10, 30)))
        fenced += bool(world.fenced)
    assert fenced > len(SEEDS) / 2


def inject_any_fault(world, rng):
    settings = {
        "cut": rng.choice((set(), set(FRONTENDS), {world.leader.name})),
        "storage": rng.random() < 0.8,
        "node_storage": rng.random() < 0.7,
        "paused": rng.random() < 0.1,
        "loses_responses": rng.random() < 0.1,
        "has_vms": False,
    }
    name = rng.choice(["cut", "cut", *settings])
    events = (
        *[lambda: setattr(world, name, settings[name])] * 6,
        *[lambda: start_vm(world), lambda: start_agent(world)] * 3,
        lambda: world.elect(rng.choice(FRONTENDS), deposed=rng.random() < 0.5),
        lambda: world.kill_agent(rng.choice((1, 3, 9, 30))),
        lambda: world.set_managers(rng.random() < 0.8),
        lambda: world.lose_power(rng.choice((1, 15, 60))),
        world.leader.restart,
        world.stop_agent,
    )
    rng.choice(events)()


@pytest.mark.parametrize("seed", SEEDS)
def test_watchdog_never_resets_a_healthy_node(world, seed):
    """The front-ends and the storage fail in turn. Meanwhile leaders change, HA is paused and services restart."""
    rng = random.Random(seed)
    world.shuffle = rng.shuffle

    def restart_manager():
        world.leader.restart()

    def change_leader():
        running = world.managers
        world.set_managers(False)
        world.run(rng.randrange(16))
        world.elect(rng.choice(FRONTENDS), deposed=rng.random() < 0.5)
        world.set_managers(running)

    events = (
        change_leader,
        lambda: world.kill_agent(rng.randrange(1, 5)),
        lambda: start_agent(world),
        lambda: start_agent(world),
        lambda: setattr(world, "paused", rng.random() < 0.3),
        restart_manager,
        world.stop_agent,
    )
    for _outage in range(3):
        lost = rng.choice(("managers", "storage"))
        world.set_managers(lost != "managers")
        world.storage = lost != "storage"
        for _event in range(6):
            rng.choice(events)()
            world.run(rng.choice((8, 10, 40)))
        world.set_managers(True)
        world.storage = True
        world.run(10)
    assert world.resets == world.fenced == []
