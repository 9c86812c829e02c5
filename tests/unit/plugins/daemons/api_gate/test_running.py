# SPDX-License-Identifier: Apache-2.0
"""A VM keeps its disks and addresses while its QEMU runs."""

from __future__ import annotations

import json
import os
import socket
import threading
import time
import xml.etree.ElementTree as ET
from contextlib import closing, contextmanager

import pytest

from plugins.daemons.api_gate import releases
from plugins.daemons.lib.user_input.calls import Call, to_value
from plugins.module_utils._placement.lcm_states import STATES
from tests.unit.plugins.daemons.api_gate.conftest import GateClient

OFF = {"PENDING": 1, "STOPPED": 4, "SUSPENDED": 5, "POWEROFF": 8, "UNDEPLOYED": 9}
LCM = {state.name: number for number, state in STATES.items()}
FAILED = [state.name for state in STATES.values() if state.has_failed]
TERMINATE = ("one.vm.action", "terminate", 7)
REQUESTS = [
    TERMINATE,
    ("one.vm.action", "terminate-hard", 7),
    ("one.vm.recover", 7, 3),
    ("one.vm.recover", 7, 4),
    ("one.vm.detach", 7, 1),
    ("one.vm.detachnic", 7, 0),
    ("one.vm.disksnapshotrevert", 7, 0, 0),
    ("one.vm.diskresize", 7, 0, "99"),
    ("one.vm.restore", 7, 3, -1, -1),
    ("one.vrouter.delete", 3),
    ("one.vrouter.detachnic", 3, 0),
]


def describe(state, nodes=("a", "b"), deploy_id="one-7"):
    history = "".join(f"<HISTORY><HOSTNAME>{node}</HOSTNAME></HISTORY>" for node in nodes)
    states = f"<STATE>{OFF.get(state, 3)}</STATE><LCM_STATE>{LCM.get(state, 0)}</LCM_STATE>"
    return f"<VM><ID>7</ID>{states}<DEPLOY_ID>{deploy_id}</DEPLOY_ID><HISTORY_RECORDS>{history}</HISTORY_RECORDS></VM>"


def judge(request, vm, nodes):
    call = Call(request[0], tuple(map(to_value, ("session", *request[1:]))))
    return str((releases.find_subject(call) and releases.judge(call, ET.fromstring(vm), nodes)) or "")


@pytest.mark.parametrize("request_", REQUESTS)
def test_request_is_refused_only_if_oned_would_miss_the_qemu(request_):
    for state in (*OFF, *FAILED):
        assert "runs on a, although it is not recorded as running" in judge(request_, describe(state), ["a"])
        assert ("Resume it" if state == "SUSPENDED" else "runs on b") in judge(request_, describe(state), ["b"])
    for nodes in (["a"], ["a", "b"]):
        assert "runs on a, although it is recorded on b" in judge(request_, describe("RUNNING"), nodes)
    assert judge(request_, describe("BOOT", deploy_id=""), ["b"])
    assert judge(request_, describe("MIGRATE"), ["c"])
    for state in ("RUNNING", "UNKNOWN", "SHUTDOWN", "BOOT_POWEROFF", "BACKUP", "HOTPLUG", "SAVE_SUSPEND"):
        assert not judge(request_, describe(state), ["b"])
    assert not judge(request_, describe("MIGRATE"), ["a", "b"])


@pytest.mark.parametrize(
    ("state", "refused", "refused_elsewhere"),
    [
        ("RUNNING", [5], [3, 4, 5]),
        ("MIGRATE", [5], [3, 4, 5]),
        ("SHUTDOWN", [1, 5], [1, 2, 3, 4, 5]),
        ("HOTPLUG_NIC", [5], [0, 3, 4, 5]),
        ("DISK_SNAPSHOT_DELETE", [3, 4, 5], [3, 4, 5]),
        ("BOOT_FAILURE", [3, 4, 5], [3, 4, 5]),
        ("EPILOG_FAILURE", [1, 2, 3, 4, 5], [1, 2, 3, 4, 5]),
        ("CLEANUP_DELETE", [0, 1, 3, 4, 5], [0, 1, 3, 4, 5]),
    ],
)
def test_recovery_is_refused_only_if_it_frees_something(state, refused, refused_elsewhere):
    for node, expected in (("b", refused), ("c", refused_elsewhere)):
        assert [one for one in range(6) if judge(("one.vm.recover", 7, one), describe(state), [node])] == expected


@pytest.mark.parametrize("action", ["resume", "poweroff-hard", "undeploy", "reboot"])
def test_action_that_frees_nothing_passes(action):
    assert not judge(("one.vm.action", action, 7), describe("POWEROFF"), ["a"])


class QuickGate(GateClient):
    prelude = "from plugins.daemons.api_gate import running\nrunning.SETTLE_S, running.MAX_WAIT_S = 0.3, 4\n"


@pytest.fixture(scope="module")
def gates(server, tmp_path_factory):
    """A leader's gate, and that of a follower whose other peer is silent."""
    url = f"http://127.0.0.1:{server.server_port}"
    with (
        closing(QuickGate(tmp_path_factory.mktemp("leader"), url, url)) as leader,
        socket.create_server(("127.0.0.1", 0)) as silent,
    ):
        peers = [f"http://127.0.0.1:{port}" for port in (silent.getsockname()[1], leader.services)]
        with closing(QuickGate(tmp_path_factory.mktemp("follower"), url, url, peers=peers)) as follower:
            yield leader, follower


def publish(gate, running):
    (gate.directory / "new").write_text(json.dumps(running))
    (gate.directory / "new").replace(gate.directory / "running.json")


@contextmanager
def polling(gate, running):
    def poll():
        while not stop.wait(0.1):
            publish(gate, running)

    stop, thread = threading.Event(), threading.Thread(target=poll)
    publish(gate, running)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


def record(oned, state, nodes=("a", "b")):
    hosts = "".join(
        f"<HOST><ID>1</ID><NAME>{name}</NAME><VM_MAD>kvm</VM_MAD><TEMPLATE><HOSTNAME>{uname}</HOSTNAME></TEMPLATE></HOST>"
        for name, uname in (("a", "a"), ("b", "b"), ("127.0.0.1", "c"), ("localhost", "c"))
    )
    oned.documents["one.hostpool.info",] = lambda user: [True, f"<HOST_POOL>{hosts}</HOST_POOL>", 0]
    vm = describe(state, nodes)
    oned.documents["one.vm.info", 7] = lambda user: [False, "no", 512] if user == "zoé" else [True, vm, 0]


@pytest.mark.parametrize("index", [0, 1])
def test_each_gate_names_the_node_and_the_remedy(gates, oned, index):
    record(oned, "POWEROFF")
    with polling(gates[0], {"7": ["a"]}):
        message = gates[index].call(TERMINATE[0], "alice:right", *TERMINATE[1:])[1]
        assert "runs on a" in message and "nebula-ha status" in message and oned.received == []
        assert "Not authorized" in gates[index].call(TERMINATE[0], "zoé:right", *TERMINATE[1:])[1]
        assert gates[index].call("one.vm.action", "alice:right", "terminate", 8)[0]


@pytest.mark.parametrize("index", [0, 1])
def test_request_after_a_poweroff_waits_for_a_slow_poll(gates, oned, index):
    record(oned, "POWEROFF")
    publish(gates[0], {"7": ["b"]})
    poll = threading.Timer(1.5, publish, (gates[0], {}))
    poll.start()
    assert gates[index].call(TERMINATE[0], "alice:right", *TERMINATE[1:])[0]
    assert json.loads((gates[0].directory / "running.json").read_text()) == {}


def test_request_passes_once_the_record_is_corrected(gates, oned):
    record(oned, "POWEROFF")
    publish(gates[0], {"7": ["b"]})
    threading.Timer(1, record, (oned, "RUNNING")).start()
    assert gates[0].call(TERMINATE[0], "alice:right", *TERMINATE[1:])[0]


def test_node_that_is_registered_twice_is_one_node(gates, oned):
    record(oned, "RUNNING", ["127.0.0.1"])
    for node, passes in (("localhost", True), ("a", False)):
        with polling(gates[0], {"7": [node]}):
            assert gates[0].call(TERMINATE[0], "alice:right", *TERMINATE[1:])[0] == passes


def test_last_list_counts_until_it_is_outdated(gates, oned):
    record(oned, "POWEROFF")
    publish(gates[0], {"7": ["b"]})
    assert not gates[0].call(TERMINATE[0], "alice:right", *TERMINATE[1:])[0]
    os.utime(gates[0].directory / "running.json", (time.time() - 31,) * 2)
    assert all(gate.call(TERMINATE[0], "alice:right", *TERMINATE[1:])[0] for gate in gates)


def test_router_and_range_are_judged_by_their_vms(gates, oned):
    ranges = "".join(f"<AR><AR_ID>{n}</AR_ID><LEASES><LEASE><VM>{7 + n}</VM></LEASE></LEASES></AR>" for n in (0, 1))
    oned.documents["one.vn.info", 3] = lambda user: [True, f"<VNET><AR_POOL>{ranges}</AR_POOL></VNET>", 0]
    oned.documents["one.vrouter.info", 3] = lambda user: [True, "<R><VMS><ID>6</ID><ID>7</ID></VMS></R>", 0]
    with polling(gates[0], {"7": ["b"]}):
        record(oned, "RUNNING")
        assert "Stop the VM first" in gates[0].call("one.vn.rm_ar", "oneadmin:right", 3, 0, True)[1]
        assert gates[0].call("one.vn.rm_ar", "oneadmin:right", 3, 1, True)[0]
        assert gates[0].call("one.vrouter.delete", "oneadmin:right", 3)[0]
        record(oned, "POWEROFF")
        assert "runs on b" in gates[0].call("one.vrouter.delete", "oneadmin:right", 3)[1]
