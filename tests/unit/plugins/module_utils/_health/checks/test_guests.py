# SPDX-License-Identifier: Apache-2.0
"""Health advises on running VMs, and still calls the cloud healthy."""

import json
import os
import time

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import guests
from ansible_collections.nebula.ha.plugins.module_utils._migration import aborts
from ansible_collections.nebula.ha.plugins.module_utils._system import qemu_processes

from ..clouds import Scenario, list_problems, probe_returns

STATUS = """<domstatus pid='{pid}'><domain>{threads}
<metadata><one:vm xmlns:one="http://opennebula.org/xmlns/libvirt/1.0">
<one:deployment_time>{deployed}</one:deployment_time></one:vm></metadata>
<devices><disk device='disk'><target bus='{bus}'/></disk><disk device='cdrom'><target bus='scsi'/></disk></devices>
</domain></domstatus>"""


@pytest.fixture
def start(tmp_path, monkeypatch):
    monkeypatch.setattr(qemu_processes, "STATUS_DIRECTORY", tmp_path)
    monkeypatch.setattr(aborts, "FILE", str(tmp_path / "aborts"))
    monkeypatch.setattr(guests, "DRIVER_CONF", tmp_path / "conf")

    def start(vm, threads="", deployed=100, bus="virtio"):
        status = STATUS.format(pid=os.getpid(), threads=threads, deployed=deployed, bus=bus)
        (tmp_path / f"one-{vm}.xml").write_text(status)

    return start


def evaluate():
    scenario = Scenario()
    probe_returns("node1", "guests", **{**guests.probe_guests({}), "outdated": []})(scenario)
    for name in scenario.members("frontends"):
        probe_returns(name, "kvm_defaults", **guests.probe_defaults({}) or {})(scenario)
    health = scenario.evaluate().as_dict()
    assert health["healthy"]
    return [problem["sentence"] for problem in health["problems"]]


def test_abort_is_reported_for_a_day_while_the_vm_stays(start, tmp_path):
    start(5)
    start(6)
    now = time.time()
    (tmp_path / "aborts").write_text(json.dumps([[5, now, "stalled"], [6, now - 90000, "x"], [7, now, "x"]]))
    assert evaluate() == ["The live migration of VM 5 from node1 was aborted, because it stalled."]


@pytest.mark.parametrize(("default", "advised"), [("1", True), ("0", False), (None, False)])
def test_restart_is_advised_only_for_vms_that_would_get_an_io_thread(start, tmp_path, default, advised):
    if default:
        (tmp_path / "conf").write_text(f'FEATURES = [ PAE = "no", IOTHREADS = "{default}" ]\n')
    start(1)
    start(2, bus="scsi")
    start(3, threads="<iothreads>1</iothreads>")
    start(4, bus="sata")
    start(5, deployed=int(time.time()) + 60)
    expected = "A restart would give VMs 1, 2 on node1 an I/O thread"
    assert [message.partition(", so")[0] for message in evaluate()] == [expected] * advised


def test_vms_with_a_replaced_qemu_are_reported_once_for_each_node():
    (problem,) = list_problems("guests", {"outdated": list(range(70))})
    assert (problem["code"], problem["severity"]) == ("vm_qemu_outdated", "advice")
    assert problem["sentence"].endswith("8, 9 and 60 more.")
