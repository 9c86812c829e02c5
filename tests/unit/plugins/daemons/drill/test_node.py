"""The drill fences a node only when that harms no user's VM, and restores the node's settings afterwards."""

import contextlib
import json
import xml.etree.ElementTree as ET
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.drill import node
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud import zone as zone_module
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import Vm
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError

from tests.unit.plugins.daemons.backup.documents import vm

GUEST = 9


class Cloud:
    """One host, node1, with a clock that advances only when the drill sleeps."""

    def __init__(self):
        self.now = 0.0
        self.state = node.HOST_MONITORED
        self.attributes = {"RESERVED_CPU": "50"}
        self.guests = [vm(GUEST)]
        self.protection = {"id": GUEST, "state": node.PROTECTED, "reason": ""}

    def monotonic(self):
        return self.now

    def sleep(self, seconds):
        self.now += seconds

    def read(self, method, *_arguments):
        attributes = "".join(f"<{name}>{value}</{name}>" for name, value in self.attributes.items())
        host = f"<HOST><ID>1</ID><NAME>node1</NAME><STATE>{self.state}</STATE><TEMPLATE>{attributes}</TEMPLATE></HOST>"
        return ET.fromstring(host if method == "one.host.info" else f"<HOST_POOL>{host}</HOST_POOL>")

    def call(self, method, _host, given, *_mode):
        if method == "one.host.status":
            self.state = node.HOST_MONITORED
        else:
            self.attributes.update(given)

    def vms(self):
        return [*map(Vm.parse, self.guests)]

    def vm(self, _number):
        return Vm.parse(vm(GUEST, "node2" if self.now >= 40 else "node1"))


@pytest.fixture
def cloud(monkeypatch):
    cloud = Cloud()
    guest = SimpleNamespace(create=lambda _host: Vm.parse(vm(GUEST)), find=lambda: Vm.parse(vm(GUEST)))
    monkeypatch.setattr(node.Zone, "of_leader", lambda _config: cloud)
    monkeypatch.setattr(node, "Guest", lambda _config: guest)
    monkeypatch.setattr(node, "template_text", dict)
    monkeypatch.setattr(node, "run", lambda _command: json.dumps({"vms": [cloud.protection]}))
    for module in (node, zone_module):
        monkeypatch.setattr(module, "time", cloud)
    return cloud


def test_operators_cpu_reservation_is_restored_after_a_repeated_drill(cloud):
    node.reserve(None, "node1")
    node.reserve(None, "node1")
    assert cloud.attributes["RESERVED_CPU"] == "100%"
    cloud.state = node.HOST_DISABLED
    node.release(None)
    assert (cloud.state, cloud.attributes) == (node.HOST_MONITORED, {"RESERVED_CPU": "50", node.ATTRIBUTE: ""})


def test_node_disabled_by_an_operator_stays_disabled_after_a_drill(cloud):
    cloud.state = node.HOST_DISABLED
    with pytest.raises(CloudError, match="not in service"):
        node.reserve(None, "node1")
    node.release(None)
    assert (cloud.state, cloud.attributes) == (node.HOST_DISABLED, {"RESERVED_CPU": "50"})


def test_drill_refuses_a_node_that_the_ha_manager_has_closed(cloud):
    cloud.attributes = {"RESERVED_CPU": "100%", "NEBULA_HA_CLOSED": "RESERVED_CPU=50"}
    with pytest.raises(CloudError, match="not in service"):
        node.reserve(None, "node1")


def test_drill_does_not_fence_a_node_that_runs_a_vm_other_than_its_test_vm(cloud):
    node.reserve(None, "node1")
    cloud.guests += [vm(1, "node2"), vm(2, state=(8, 0))]
    node.place_guest(None, "node1")
    cloud.guests.append(vm(3))
    with pytest.raises(CloudError, match=r"it runs vm3 \(3\)$"):
        node.place_guest(None, "node1")


def test_drill_does_not_fence_a_node_with_an_unprotected_vm(cloud):
    node.reserve(None, "node1")
    cloud.protection.update(state="unprotected", reason="has no BMC")
    with pytest.raises(CloudError, match="not protected: it has no BMC"):
        node.place_guest(None, "node1")


def test_drill_does_not_fence_a_node_that_was_already_returned_to_service(cloud):
    with pytest.raises(CloudError, match="returned to service"):
        node.place_guest(None, "node1")


@pytest.mark.parametrize("cut_at", [6, 999])
def test_the_failover_is_timed_from_the_nodes_last_response(cloud, monkeypatch, cut_at):
    def connect(*_arguments):
        if cloud.now >= cut_at:
            raise TimeoutError
        return SimpleNamespace(close=lambda: None)

    monkeypatch.setattr(node, "socket", SimpleNamespace(create_connection=connect))
    never_cut = pytest.raises(CloudError, match="the fault on node1")
    with never_cut if cut_at > node.SETTLE_S else contextlib.nullcontext():
        assert node.await_failover(None, "node1", 60) == 35
