# SPDX-License-Identifier: Apache-2.0
"""What the HA manager does differently with the cloud's own Ceph."""

from __future__ import annotations

import json
from dataclasses import replace
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act import step_down
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import CEPH, Report
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph, CephError
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.config import Config
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.rules import decide
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import BLOCKLISTED, Action, Lease
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import addresses, leader
from ansible_collections.nebula.ha.plugins.module_utils._api.model import ServerState
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import UNKNOWN
from ansible_collections.nebula.ha.plugins.module_utils._placement.vm_pool import parse_guests

from tests.support.ha_manager import simulated_site
from tests.support.ha_manager.simulated_site import RUNNING
from tests.support.ha_manager.states import ACT_POLICY, cloud, make_unresponsive, only, steps, vm
from tests.unit.plugins.daemons.vm_failover import test_ceph
from tests.unit.plugins.daemons.vm_failover.test_ceph import NODE0, VIP, fail_node0, link

site, ceph_hosts = simulated_site.site, test_ceph.ceph_hosts
RBD = "<TM_MAD>ceph</TM_MAD><TYPE>RBD</TYPE><SOURCE>one/one-4</SOURCE>"
SWAP, FILE = "<TM_MAD>shared</TM_MAD><TYPE>swap</TYPE>", "<TM_MAD>shared</TM_MAD><TYPE>FILE</TYPE>"


def test_configuration_tells_whether_the_cloud_has_its_own_ceph_and_cephfs(site):
    assert (site.config.own_ceph, site.config.cephfs) == (False, False)
    path = site.directory / "config"
    path.write_text(json.dumps(json.loads(path.read_text()) | {"own_ceph": True, "cephfs": True}))
    assert Config.read(str(path)) == replace(site.config, own_ceph=True, cephfs=True)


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


def power_off_node0(site, own_ceph=True):
    site.restart(own_ceph=own_ceph)
    fail_node0(site, bmc=True)
    site.until(lambda: site.cloud.marks.get(0, "").startswith("off"))


@pytest.mark.parametrize("own_ceph", [False, True])
def test_powered_off_node_is_blocklisted_in_the_clouds_own_ceph_until_it_is_powered_on(site, ceph_hosts, own_ceph):
    power_off_node0(site, own_ceph)
    assert ceph_hosts.blocklist == (NODE0 if own_ceph else set())
    site.restart()
    site.poll()
    assert (site.cloud.guests[7], ceph_hosts.blocklist, "on" in site.bmc_log) == ((RUNNING, 1), set(), True)


def test_address_that_a_healthy_host_has_taken_is_not_blocklisted(site, ceph_hosts):
    site.restart(own_ceph=True)
    fail_node0(site, bmc=True)
    ceph_hosts.links["node1"].append(link("eth2", "10.1.0.1/24"))
    site.until(lambda: ceph_hosts.blocklist)
    assert ceph_hosts.blocklist == {"192.0.2.1"}


def test_fenced_node_is_powered_on_even_if_ceph_has_no_quorum(site, ceph_hosts, monkeypatch):
    def time_out(*_arguments, **_options):
        raise CephError("timed out")

    monkeypatch.setattr(Ceph, "_run", time_out)
    power_off_node0(site)
    site.poll()
    assert "on" in site.bmc_log


@pytest.fixture
def count_kills(site, ceph_hosts, monkeypatch):
    """Return a function that polls as a leader with two followers, and returns how often oned was killed."""
    kills, ceph = [], Ceph("", "", "")
    config = replace(site.config, frontends={"fe2": "192.0.2.12", "fe3": "192.0.2.13"}, virtual_ips=(VIP,))
    config = replace(config, own_ceph=True)
    ceph_hosts.links[addresses.LOCAL] = [link("br0", "192.0.2.11/24"), link("br0", f"{VIP}/32")]
    book = addresses.AddressBook(site.directory / "book", config.frontends, config.virtual_ips)
    book.refresh(book.hosts, ceph)
    peers = dict.fromkeys(config.frontends, SimpleNamespace(state=ServerState.FOLLOWER))
    monkeypatch.setattr(leader, "read_peers", lambda *_arguments: peers)
    monkeypatch.setattr(step_down, "read_pause", lambda _oned: "")
    monkeypatch.setattr(site, "kill_oned", kills.append)
    watcher = step_down.StepDown(config, ceph, book, lambda: "")

    def poll(times):
        for _time in range(times):
            watcher.poll()
        return len(kills)

    return poll


def test_blocklisted_leader_steps_down_after_three_consecutive_polls(ceph_hosts, count_kills):
    ceph_hosts.blocklist = {"192.0.2.11"}
    assert count_kills(2) == 0
    ceph_hosts.blocklist = {VIP, "192.0.2.11:0/7"}
    assert count_kills(3) == 0, "neither the virtual IP nor a single client is the host"
    ceph_hosts.blocklist = {"192.0.2.11"}
    assert [count_kills(1) for _time in range(4)] == [0, 0, 1, 1]
    assert count_kills(10) == 1, "a leader that is elected again backs off"


def test_blocklisted_leader_steps_down_only_after_the_pause(ceph_hosts, count_kills, monkeypatch):
    ceph_hosts.blocklist = {"192.0.2.11"}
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
    ceph_hosts, request, monkeypatch, listed, followers, kills
):
    ceph_hosts.links.update(fe2=[link("br0", "192.0.2.12/24")], fe3=[link("br0", "192.0.2.13/24")])
    count_kills = request.getfixturevalue("count_kills")
    peers = dict.fromkeys(followers, SimpleNamespace(state=ServerState.FOLLOWER))
    monkeypatch.setattr(leader, "read_peers", lambda *_arguments: peers)
    ceph_hosts.blocklist = {f"192.0.2.{number}" for number in listed}
    assert count_kills(3) == kills


@pytest.mark.parametrize(("storage", "kills"), [({CEPH: 30.0}, 0), ({CEPH: -3.0}, 1), ({}, 1), (None, 1)])
def test_leader_reads_the_blocklist_unless_its_agent_reaches_ceph(
    site, ceph_hosts, monkeypatch, request, storage, kills
):
    site.config = replace(site.config, name="node0")
    monkeypatch.setattr(step_down.Agents, "query", lambda *_: None if storage is None else Report(storage=storage))
    ceph_hosts.blocklist = {"192.0.2.11"}
    assert request.getfixturevalue("count_kills")(3) == kills


def test_blocklisted_follower_is_not_killed(site, ceph_hosts, count_kills):
    ceph_hosts.blocklist = {"192.0.2.11"}
    site.config.leads.unlink()
    assert count_kills(3) == 0
