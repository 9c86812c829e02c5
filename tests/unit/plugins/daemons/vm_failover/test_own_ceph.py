# SPDX-License-Identifier: Apache-2.0
"""What the HA manager does differently with the cloud's own Ceph."""

from __future__ import annotations

import json
from dataclasses import replace
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act import step_down
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import CEPH, Report
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.config import Config
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.rules import decide
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import BLOCKLISTED, Action, Lease
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.env import env
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import addresses, leader
from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerState
from ansible_collections.nebula.ha.plugins.module_utils._fencing.ceph_blocklist import Blocklist
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import UNKNOWN
from ansible_collections.nebula.ha.plugins.module_utils._placement.vm_pool import parse_guests

from tests.support.ha_manager.model.faults import FOREVER
from tests.support.ha_manager.model.frontend import Shell
from tests.support.ha_manager.states import ACT_POLICY, cloud, make_unresponsive, only, steps, vm
from tests.unit.plugins.daemons.vm_failover.test_ceph import NODE1, UNTIL, VIP, link

RBD = "<TM_MAD>ceph</TM_MAD><TYPE>RBD</TYPE><SOURCE>one/one-4</SOURCE>"
SWAP, FILE = "<TM_MAD>shared</TM_MAD><TYPE>swap</TYPE>", "<TM_MAD>shared</TM_MAD><TYPE>FILE</TYPE>"


def test_configuration_tells_whether_the_cloud_has_its_own_ceph_and_cephfs(config, tmp_path):
    assert (config.own_ceph, config.cephfs) == (False, False)
    path = tmp_path / "config"
    path.write_text(json.dumps(json.loads(path.read_text()) | {"own_ceph": True, "cephfs": True}))
    assert Config.read(str(path)) == replace(config, own_ceph=True, cephfs=True)


@pytest.mark.parametrize(
    ("disks", "volatile"),
    [
        ([RBD, SWAP], True),
        (["<TYPE>FS</TYPE>"], True),
        ([RBD], False),
        ([SWAP, FILE], False),
        ([SWAP, RBD + "<SHAREABLE>yes</SHAREABLE>"], False),
    ],
)
def test_vm_whose_disks_outside_ceph_are_all_volatile_is_recognized(disks, volatile):
    template = "".join(f"<DISK>{disk}</DISK>" for disk in disks)
    (guest,) = parse_guests(
        "<VM><ID>1</ID><NAME>vm</NAME><STATE>3</STATE><LCM_STATE>3</LCM_STATE>"
        f"<TEMPLATE><CPU>1</CPU><MEMORY>1</MEMORY>{template}</TEMPLATE><USER_TEMPLATE/>"
        "<HISTORY_RECORDS><HISTORY><SEQ>0</SEQ><HID>0</HID></HISTORY></HISTORY_RECORDS></VM>"
    )
    assert guest.has_only_volatile_files is volatile


@pytest.mark.parametrize(
    ("cephfs", "volatile", "datastore", "covered"),
    [(True, True, 0, True), (False, True, 0, False), (True, False, 0, False), (True, True, 100, False)],
)
def test_blocklisting_is_sufficient_fencing_for_a_vm_with_volatile_disks_in_cephfs(
    cephfs, volatile, datastore, covered
):
    guest = vm(state=UNKNOWN, has_only_volatile_files=volatile, datastore=datastore)
    state = replace(cloud(guest), bmcs=frozenset(), ceph=True, cephfs=cephfs, shared=frozenset({0, 100}))
    leased = make_unresponsive(replace(state, leases={"node1": Lease("lease", 30)}), seconds=60)
    assert steps(leased) == [(Action.BLOCKLIST if covered else Action.REVOKE, "node1")]
    assert steps(make_unresponsive(state, BLOCKLISTED, seconds=60)) == ([(Action.MOVE, "vm1")] if covered else [])
    back = only(decide(replace(state, marks={"node1": BLOCKLISTED}), ACT_POLICY))
    assert (back.action, back.waiting, back.stay) == (Action.CLEAR, *(((1,), ()) if cephfs else ((), (1,))))


@pytest.mark.parametrize("own_ceph", [False, True])
def test_powered_off_node_is_blocklisted_in_the_clouds_own_ceph_until_it_is_powered_on(start, own_ceph):
    site = start("bmc", "ceph", own_ceph=own_ceph)
    probes = site.watch(Shell, "disconnect", hangs=True)
    site.inject("link")
    site.until(lambda: probes)
    site.run(4)
    assert (site.node.mark, site.cloud.blocklist) == ("off", NODE1 if own_ceph else set())
    site.restart()
    probes.hangs = False
    site.until(site.has_failed_over)
    assert (site.cloud.blocklist, site.node.powered) == (set(), True)


def test_fenced_node_is_powered_on_even_if_ceph_has_no_quorum(start):
    site = start("bmc", "ceph", own_ceph=True)
    site.leader.faults["storage"] = FOREVER
    site.inject("link")
    site.until(lambda: site.bmc_log == ["off", "status", "on"])


@pytest.fixture
def count_kills(config, tmp_path, monkeypatch):
    """Return a function that polls with a blocklist as a leader with two followers, and counts the kills of oned."""
    kills, ceph, frontends = [], Ceph("", "", ""), {"fe2": "192.0.2.12", "fe3": "192.0.2.13"}
    config = replace(config, name="node0", frontends=frontends, virtual_ips=(VIP,), own_ceph=True)
    own = addresses.parse(json.dumps([link("br0", "192.0.2.11/24"), link("br0", f"{VIP}/32")]))
    monkeypatch.setattr(addresses, "probe", lambda _host, _monitors: own)
    book = addresses.AddressBook(tmp_path / "book", config.frontends, config.virtual_ips)
    book.refresh([addresses.LOCAL], ceph)
    peers = dict.fromkeys(config.frontends, SimpleNamespace(state=ServerState.FOLLOWER))
    monkeypatch.setattr(leader, "read_peers", lambda *_arguments: peers)
    monkeypatch.setattr(step_down, "read_pause", lambda _oned: "")
    monkeypatch.setattr(step_down.Agents, "query", lambda *_arguments: None)
    monkeypatch.setattr(env(), "kill_oned", kills.append)
    watcher = step_down.StepDown(config, ceph, book, lambda: "")

    def poll(times, entries=("192.0.2.11:0/0",)):
        blocklist = Blocklist.parse("".join(f"{entry} {UNTIL}\n" for entry in entries))
        monkeypatch.setattr(Ceph, "blocklist", lambda _self: blocklist)
        for _time in range(times):
            watcher.poll()
        return len(kills)

    return poll


def test_blocklisted_leader_steps_down_after_three_consecutive_polls(count_kills):
    assert count_kills(2) == 0
    assert count_kills(3, (f"{VIP}:0/0", "192.0.2.11:0/7")) == 0, "neither the virtual IP nor one client is the host"
    assert [count_kills(1) for _time in range(4)] == [0, 0, 1, 1]
    assert count_kills(10) == 1, "a leader that is elected again backs off"


def test_blocklisted_leader_steps_down_only_after_the_pause(count_kills, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(step_down, "read_pause", lambda _oned: "on")
        assert count_kills(5) == 0
    assert count_kills(1) == 1


@pytest.mark.parametrize(
    ("listed", "followers", "kills"),
    [
        ((11, 12), ("fe2", "fe3"), 1),
        ((12,), ("fe2", "fe3"), 0),
        ((11, 12, 13), ("fe2", "fe3"), 0),
        ((11,), ("fe2",), 0),
    ],
)
def test_blocklisted_leader_steps_down_only_with_quorum_and_a_successor(
    count_kills, monkeypatch, listed, followers, kills
):
    peers = dict.fromkeys(followers, SimpleNamespace(state=ServerState.FOLLOWER))
    monkeypatch.setattr(leader, "read_peers", lambda *_arguments: peers)
    assert count_kills(3, [f"192.0.2.{number}:0/0" for number in listed]) == kills


@pytest.mark.parametrize(("storage", "kills"), [({CEPH: 30.0}, 0), ({CEPH: -3.0}, 1), ({}, 1), (None, 1)])
def test_leader_reads_the_blocklist_unless_its_agent_reaches_ceph(count_kills, monkeypatch, storage, kills):
    monkeypatch.setattr(step_down.Agents, "query", lambda *_: None if storage is None else Report(storage=storage))
    assert count_kills(3) == kills


def test_blocklisted_follower_is_not_killed(config, count_kills):
    config.leads.unlink()
    assert count_kills(3) == 0
