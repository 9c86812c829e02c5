# SPDX-License-Identifier: Apache-2.0
"""A node that responds but has lost its storage, and storage that is only slow."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import guard
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act import step_down
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import CEPH, SHARE, Report
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.faults import find_isolated
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import (
    BLOCKLISTED,
    BLOCKLISTING,
    OFF,
    Action,
    Lease,
)
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.env import env
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import leader
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe.agents import Agents
from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerState
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import UNKNOWN

from tests.support.ha_manager.model.frontend import Shell
from tests.support.ha_manager.states import cloud, make_unresponsive, messages, report, steps, vm

IN_CEPH = replace(vm(images=("one/disk",)), has_other_disks=False)


def with_ceph(seconds, *running, **more):
    return Report(running=frozenset(running), storage={} if seconds is None else {CEPH: seconds}, **more)


def without_bmcs(guest, own, others=1000.0):
    state = cloud(guest, node1=own, node2=with_ceph(others), node3=with_ceph(others))
    return replace(state, bmcs=frozenset(), ceph=True)


@pytest.mark.parametrize(
    ("own", "others", "progress", "fenced"),
    [
        pytest.param(-60, 1000, 60, True, id="only this node"),
        pytest.param(-59, 1000, 59, False, id="below the timeout"),
        pytest.param(-90, 75, 90, True, id="others paused for 15 s"),
        pytest.param(-80, 65, 80, False, id="others resumed recently"),
        pytest.param(-900, -900, 900, False, id="Ceph is stalled"),
        pytest.param(-900, 8, 900, False, id="Ceph is slow"),
        pytest.param(-900, None, 900, False, id="others cannot check"),
        pytest.param(None, 1000, 900, False, id="this node cannot check"),
        pytest.param(-900, 1000, 5, False, id="a VM completes I/O"),
    ],
)
def test_node_is_blocklisted_only_if_it_alone_completes_no_io_on_ceph(own, others, progress, fenced):
    state = without_bmcs(IN_CEPH, with_ceph(own, 1, progress={CEPH: progress}), others)
    assert steps(state) == [(Action.BLOCKLIST, "node1")] * fenced


def test_earlier_agent_that_only_reaches_a_monitor_does_not_show_that_ceph_works():
    earlier = Report(storage={"ceph": 1000.0})
    assert steps(replace(cloud(IN_CEPH, node1=with_ceph(-900, 1), node2=earlier, node3=earlier), ceph=True)) == []


def test_responding_node_is_not_blocklisted_if_that_would_free_no_vm():
    mixed = without_bmcs(vm(images=("one/disk",)), with_ceph(-60, 1))
    assert "cannot be fenced automatically" in messages(mixed)
    assert steps(replace(mixed, leases={"node1": Lease("a", 10)})) == [(Action.REVOKE, "node1")]
    assert "cannot be fenced automatically" in messages(without_bmcs(IN_CEPH, with_ceph(900, 1, disk_failed=60)))


@pytest.mark.parametrize(("bmcs", "action"), [({"node1"}, Action.FENCE), ((), Action.REVOKE)])
@pytest.mark.parametrize("progress", [3.0, 600.0])
def test_node_with_a_hung_fsync_is_fenced_only_if_no_other_io_completes(bmcs, action, progress):
    state = cloud(vm(), node1=report(-600.0, running=[1], progress={SHARE: progress}))
    state = replace(state, bmcs=frozenset(bmcs), leases={"node1": Lease("a", 10)})
    assert steps(state) == ([(action, "node1")] if progress > 60 else [])


@pytest.mark.parametrize(
    ("mark", "own", "isolated"),
    [
        (BLOCKLISTING, with_ceph(-60), True),
        (BLOCKLISTING, with_ceph(-5), False),
        (BLOCKLISTED, with_ceph(-60, held=True), True),
        pytest.param(BLOCKLISTED, with_ceph(-60), False, id="stale VMs that are not frozen must be destroyed"),
        pytest.param(BLOCKLISTED, with_ceph(None, held=True), False, id="Ceph answers that the node is blocklisted"),
        (OFF, with_ceph(-60, held=True), False),
    ],
)
def test_blocklisted_node_counts_as_unresponsive_while_it_lacks_ceph(mark, own, isolated):
    reports = {"node1": own, "node2": with_ceph(1000)}
    assert bool(find_isolated({"node1": mark}, reports, reports, ())) is isolated


@pytest.mark.parametrize(("pause", "expected"), [(15, []), (60, [(Action.START, "node1")])])
def test_fenced_node_stays_off_while_the_storage_pauses_briefly_for_the_others(pause, expected):
    state = cloud(vm(state=UNKNOWN), node2=report(-pause), node3=report(-pause))
    assert steps(make_unresponsive(state, OFF)) == expected


def test_vm_leaves_a_node_without_ceph_once_it_is_frozen_and_the_node_returns_with_ceph(start):
    site = start("ceph")
    orders = site.watch(Shell, "succeeds")
    site.stale["node1"] = {"held": False}
    site.inject("storage")
    site.idle(58)
    site.until(lambda: "waiting for nebula-vm-guard" in site.waits and orders)
    site.run(10)
    assert (site.commands, site.node.blocklisted, orders[0][1:]) == ([], True, ("node1", f"touch {guard.FENCED}"))
    site.stale.clear()
    # OpenNebula's probes fail once the manager has cut the node off.
    site.until((site.config.fenced_nodes / "node1").exists)
    site.inject("libvirt")
    site.until(site.has_failed_over)
    assert (site.node.blocklisted, "until it reaches Ceph again" in site.waits) == (True, True)
    site.repair()
    site.until(lambda: (site.cloud.blocklist, site.mark, site.waits) == (set(), "", ""))


def test_order_to_freeze_is_repeated_slowly_while_the_guard_is_broken(start):
    site = start("ceph")
    orders = site.watch(Shell, "succeeds")
    site.inject("sshd")
    site.inject("storage")
    site.idle(58)
    site.until(lambda: len(orders) == 2)
    assert (20 <= orders.times[1] - orders.times[0] < 26, "cannot be frozen" in site.waits) == (True, True)


@pytest.mark.parametrize(
    ("own", "others", "followers", "pause", "kills"),
    [
        (-45, 1000, 2, "", 1),
        (-44, 1000, 2, "", 0),
        (-900, -900, 2, "", 0),
        (-45, 1000, 1, "", 0),
        (-45, 1000, 2, "on", 0),
    ],
)
def test_leader_steps_down_if_it_alone_has_lost_ceph(config, monkeypatch, own, others, followers, pause, kills):
    config, killed = replace(config, name="node0", frontends={"fe2": "192.0.2.12", "fe3": "192.0.2.13"}), []
    peers = dict.fromkeys(list(config.frontends)[:followers], SimpleNamespace(state=ServerState.FOLLOWER))
    monkeypatch.setattr(leader, "read_peers", lambda *_arguments: peers)
    monkeypatch.setattr(Agents, "query", lambda _self, name: with_ceph(own if name == "node0" else others))
    monkeypatch.setattr(step_down, "read_pause", lambda _oned: pause)
    monkeypatch.setattr(env(), "kill_oned", killed.append)
    step_down.StepDown(config, Ceph("", "", ""), None, lambda: "").poll()
    assert len(killed) == kills
