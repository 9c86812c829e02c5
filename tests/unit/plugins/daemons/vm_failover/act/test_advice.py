# SPDX-License-Identifier: Apache-2.0
"""What a front-end asks before it advises the agents."""

import time
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act import advice
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import Order, Report, decode, encode
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import CephError
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.config import Config
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.advice import CephState
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import Policy
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.env import env
from ansible_collections.nebula.ha.plugins.module_utils._gray.model import Disk, Survey

from tests.support.zone.api import wait_for
from tests.unit.plugins.module_utils._ceph.recorded import build_usage

HOSTS = {"a": "192.0.2.1", "b": "192.0.2.2", "c": "192.0.2.3"}
STATUS = {"quorum_names": list(HOSTS), "monmap": {"num_mons": 3}, "pgmap": {}}
TREE = {
    "nodes": [
        {"type": "root", "name": "default", "children": [-2, -3, -4]},
        *({"type": "host", "name": host, "children": [osd]} for osd, host in enumerate(HOSTS)),
        *({"type": "osd", "id": osd, "status": "up", "reweight": 1} for osd in range(3)),
    ]
}


class Cloud:
    """Agents, oned and Ceph, which record what they are asked."""

    def __init__(self, monkeypatch, latency_ms, zone=""):
        self.asked, self.advice, self._latency_ms, self._zone = [], {}, latency_ms, zone
        monkeypatch.setattr(advice, "Agents", lambda _config: self)
        monkeypatch.setattr(env(), "client", lambda *_arguments: SimpleNamespace(call=self.call))
        monkeypatch.setattr(advice.leader, "read_peers", lambda *_arguments: {})
        config = Config("", Path(), HOSTS, {}, (), "", Policy(), self, name="a", own_ceph=True)
        self.adviser = advice.Adviser(replace(config, frontends={"b": "", "c": ""}), str)

    def query(self, node, order):
        self.advice[node] = decode(Order, encode(order)).advice
        disk = Disk(list(HOSTS).index(node), latency_ms=self._latency_ms if node == "c" else 5, samples=10, iops=5)
        return Report(survey=Survey(time.time(), disks=(disk,)).as_dict())

    def call(self, method, *_arguments):
        self.asked.append(method)
        return f"<ZONE><TEMPLATE>{self._zone}</TEMPLATE></ZONE>"

    def ask(self, *queries, **_options):
        self.asked += queries
        return [{"status": STATUS, "osd tree": TREE, "osd dump": {}}[query] for query in queries]

    def may_stop(self, osds, _timeout):
        return osds == [2]


def test_healthy_cloud_costs_no_query_of_oned_or_ceph(monkeypatch):
    cloud = Cloud(monkeypatch, 5)
    assert not any(cloud.adviser.poll() for _poll in range(3))
    assert (cloud.asked, cloud.advice.keys()) == ([], HOSTS.keys())


@pytest.mark.parametrize(("zone", "begun"), [("", ["disk 2"]), ("<NEBULA_HA_PAUSED>operator</NEBULA_HA_PAUSED>", [])])
def test_slow_disk_is_stopped_unless_ha_is_paused(monkeypatch, zone, begun):
    cloud = Cloud(monkeypatch, 900, zone)
    assert wait_for(lambda: cloud.adviser.poll() and cloud.advice["c"]["safe"], bool, 20, 0.01)
    assert cloud.advice["c"]["begin"] == begun


def test_osd_that_is_out_does_not_count_as_down():
    osds = [{"type": "osd", "id": osd, "status": "down", "reweight": osd} for osd in (0, 1)]
    status = {**STATUS, "pgmap": {"pgs_by_state": [{"state_name": "active+remapped+backfill_wait"}]}}
    assert advice.parse_ceph(status, {"nodes": osds}) == CephState({}, {1}, frozenset(HOSTS), 3, True, out={0})


@pytest.mark.parametrize(
    ("state", "blocked"),
    [("undersized+degraded+peered", True), ("down", True), ("peering", False), ("active+undersized+degraded", False)],
)
def test_data_is_blocked_while_a_placement_group_waits_for_an_osd(state, blocked):
    status = {**STATUS, "pgmap": {"pgs_by_state": [{"state_name": "active+clean"}, {"state_name": state}]}}
    assert advice.parse_ceph(status, {"nodes": []}).blocked == blocked


@pytest.mark.parametrize(
    ("count", "fill", "responds", "spare"),
    [(4, 0.6, True, {0}), (4, 0.66, True, set()), (2, 0.5, True, set()), (1, 0.1, True, set()), (4, 0.1, False, set())],
)
def test_stopped_osd_is_spare_if_the_other_disks_of_its_host_have_room(count, fill, responds, spare):
    responses = build_usage({host: [(4, fill, "ssd")] * count for host in HOSTS})
    responses.update({"status": STATUS, "osd tree": responses["osd df"]})

    def read_usage(_timeout):
        if not responds:
            raise CephError("no manager")
        return responses["osd df"]

    ceph = SimpleNamespace(ask=lambda *queries, **_: [responses[one] for one in queries], read_usage=read_usage)
    assert advice.read_ceph(ceph, lambda _state: [], {0}).spare == spare


@pytest.mark.parametrize(("flagged", "stoppable"), [("one2", {0}), ("default", set())])
def test_no_osd_is_stopped_during_a_major_upgrade(flagged, stoppable):
    responses = {"status": STATUS, "osd tree": {"nodes": []}, "osd dump": {"crush_node_flags": {flagged: ["noout"]}}}
    ceph = SimpleNamespace(ask=lambda *queries, **_: [responses[one] for one in queries], may_stop=lambda *_: True)
    assert advice.read_ceph(ceph, lambda _state: [0], ()).stoppable == stoppable
