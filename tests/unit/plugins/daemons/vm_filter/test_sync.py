# SPDX-License-Identifier: Apache-2.0
"""What the leader sends to the nodes, and what it tells the VMs' owners."""

import json
from concurrent.futures import wait

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_filter import drops, sync

from .node import NIC, OTHER, network, to_xml

MESSAGE = f"{drops.PREFIX}0, which sends from {OTHER}."


class Cloud:
    """An oned with one VM, a node and a dead node."""

    def __init__(self, monkeypatch, error=""):
        self.network, self.error, self.report, self.sent, self.methods = network(), error, {}, [], []
        monkeypatch.setattr(sync, "exchange", self.exchange)
        self.publisher = sync.Publisher(self, ["dead", "one1"])

    def exchange(self, node, zone):
        if node == "dead":
            raise OSError("timed out")
        self.sent.append(json.loads(zone))
        return self.report

    def call(self, method, *arguments):
        self.methods.append(method)
        if method == "one.vm.update":
            self.error = arguments[1].split('"')[1]
        vm = {"ID": 7, "NAME": "web", "TEMPLATE": {"NIC": NIC}, "USER_TEMPLATE": {"ERROR": self.error}}
        return to_xml(POOL={"one.vnpool.info": {"VNET": self.network}, "one.vmpool.info": {"VM": vm}}.get(method, {}))

    def settle(self, now):
        self.methods.clear()
        for _ in range(2):
            self.publisher.poll(now)
            wait(self.publisher._exchanges.values())
        return self.error


def test_change_is_sent_at_once_and_an_idle_poll_is_one_call(monkeypatch):
    cloud = Cloud(monkeypatch)
    cloud.settle(0)
    cloud.settle(5)
    assert set(cloud.methods) == {"one.vnpool.info"}
    cloud.network = network(DHCP="YES")
    cloud.settle(10)
    assert [zone["host_names"] for zone in cloud.sent] == [{}, {"7": "web"}]


@pytest.mark.parametrize(("meanwhile", "finally_"), [(MESSAGE, ""), ("", ""), ("Backup failed", "Backup failed")])
def test_owner_is_told_once_and_only_that_message_is_cleared(monkeypatch, meanwhile, finally_):
    cloud = Cloud(monkeypatch)
    cloud.report = {"7": MESSAGE}
    assert cloud.settle(0) == MESSAGE
    cloud.error = meanwhile
    cloud.settle(60)
    assert "one.vm.update" not in cloud.methods
    cloud.report = {}
    assert cloud.settle(120) == finally_


def test_new_leader_clears_an_outdated_message(monkeypatch):
    assert Cloud(monkeypatch, MESSAGE).settle(0) == ""
