# SPDX-License-Identifier: Apache-2.0
"""Forwarding, limits, restarts and the audit log of a running gate."""

from __future__ import annotations

import re
import socket
import xmlrpc.client
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import pytest

from tests.support.pace import TIMEOUT_S
from tests.support.ports import free_port
from tests.support.zone.api import wait_for
from tests.unit.plugins.daemons.api_gate.conftest import GateClient


def last(gate, log):
    entry = gate.read_log(log)[-1]
    return tuple(entry[key] for key in ("user", "address", "via", "action", "objects", "result"))


def read_peak_mib(gate):
    return int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{gate.process.pid}/status").read_text())[1]) / 1024


def test_large_response_is_streamed(gate, oned):
    gate.call("one.imagepool.info", "alice:right")
    before = read_peak_mib(gate)
    oned.result = [True, "x" * 50_000_000, 0]
    assert len(gate.call("one.imagepool.info", "alice:right")[1]) == 50_000_000
    assert read_peak_mib(gate) - before < 15


def test_large_response_with_secrets_is_streamed(oned, tmp_path):
    url = f"http://127.0.0.1:{oned.server_port}"
    item = f"<A><![CDATA[{'x' * 100_000}]]></A><RESTIC_PASSWORD><![CDATA[marker]]></RESTIC_PASSWORD>"
    with closing(GateClient(tmp_path, url, url)) as gate:
        gate.call("one.imagepool.info", "alice:right")
        before = read_peak_mib(gate)
        oned.result = [True, item * 150, 0]
        assert gate.call("one.datastorepool.info", "alice:right")[1] == item.replace("marker", "***") * 150
        assert read_peak_mib(gate) - before < 15


def test_change_is_recorded_with_its_user_address_and_objects(gate, oned):
    gate.call("one.template.instantiate", "alice:right", 3, "web", False, "", client="192.0.2.7")
    gate.call("one.vm.info", "alice:right", 12)
    assert last(gate, "changes") == ("alice", "192.0.2.7", "api", "template.instantiate", ["template 3", "vm 12"], "ok")
    gate.call("one.vm.action", "serveradmin:alice:token", "terminate", 12, client="192.0.2.8", service=True)
    assert last(gate, "changes") == ("alice", "192.0.2.8", "web", "vm.action terminate", ["vm 12"], "ok")
    gate.flow("POST", "/service/4/action", "alice:right", b'{"action": {"perform": "recover"}}', source="127.0.0.9")
    assert last(gate, "changes") == ("alice", "127.0.0.9", "oneflow", "service.action recover", ["service 4"], "ok")


def test_only_a_portals_call_is_recorded_with_its_server_account(gate, oned):
    gate.call("one.vm.action", "billing:alice:token", "terminate", 12, client="192.0.2.201")
    gate.flow("DELETE", "/service/4", "billing:alice:token", client="192.0.2.201")
    gate.call("one.vm.action", "serveradmin:alice:token", "terminate", 12, service=True)
    gate.call("one.vm.action", "alice:right", "terminate", 12)
    recorded = [(entry["user"], entry["account"]) for entry in gate.read_log("changes")[-4:]]
    assert recorded == [("alice", "billing"), ("alice", "billing"), ("alice", ""), ("alice", "")]


def test_failures_are_recorded_apart_and_without_secrets(gate, oned):
    gate.call("one.vm.info", "alice:wrong-hunter2", 12)
    assert last(gate, "refusals")[3:] == ("login", ["vm 12"], "login_failed")
    gate.call("one.vm.info", "wrong-hunter2", 12)
    gate.call("one.user.passwd", "alice:right", 5, "hunter2=]]>")
    assert last(gate, "refusals")[3:] == ("user.passwd", ["user 5"], "refused")
    oned.result = [False, "no token hunter2", 4096]
    gate.call("one.user.login", "alice:right", "alice", "hunter2", 0)
    assert last(gate, "refusals")[5] == "failed"
    assert "hunter2" not in str(gate.read_log("refusals") + gate.read_log("changes"))


def test_change_of_a_client_that_has_left_is_recorded(gate, oned):
    oned.released.clear()
    body = xmlrpc.client.dumps(("alice:right", 77), "one.image.delete")
    with socket.create_connection((gate.address, gate.public)) as connection:
        connection.sendall(f"POST /RPC2 HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        assert wait_for(lambda: oned.received, bool, TIMEOUT_S)
    gate.read_status()
    oned.released.set()
    assert wait_for(lambda: "image 77" in str(gate.read_log("changes")), bool, TIMEOUT_S)


def test_request_whose_response_is_lost_is_not_sent_again(gate, oned):
    oned.disconnects = True
    assert gate.call("one.image.delete", "alice:right", 3) == 502
    assert gate.flow("DELETE", "/service/4", "alice:right")[0] == 502
    assert [call[0] for call in oned.received] == ["one.image.delete", "DELETE /service/4"]
    assert last(gate, "changes")[3:] == ("service.delete", ["service 4"], "unknown")


def test_call_is_not_forwarded_if_a_rule_lacks_its_facts(gate, oned):
    oned.disconnects = True
    assert gate.call("one.acl.info", "unknown:alice:token") == 503
    assert gate.call("one.user.chauth", "oneadmin:right", 5, "server_cipher", "") == 503
    assert oned.received == []


@pytest.mark.parametrize("chunked", [False, True])
def test_size_limit(gate, oned, chunked):
    for size, expected in ((4_000_000, b"<boolean>1"), (4_200_000, b"larger than 4 MiB")):
        body = xmlrpc.client.dumps(("alice:right", "x" * size), "one.vmpool.infoset").encode()
        assert expected in gate.send([body] if chunked else body)[1]


def test_oneflow_has_a_limit_of_elements(gate, oned):
    assert b"20000 elements" in gate.flow("POST", "/service_template", "alice:right", b"[%s1]" % (b"1," * 20_000))[1]


def test_gate_works_without_its_log_and_reports_that(oned, tmp_path):
    url, closed = (f"http://127.0.0.1:{port}" for port in (oned.server_port, free_port()))
    with closing(GateClient(tmp_path, url, closed, log_directory=str(tmp_path / "log"))) as gate:
        assert gate.call("one.image.delete", "alice:right", 3)[0]
        assert "No such file" in gate.read_status()["audit_error"]
        (tmp_path / "log").mkdir()
        gate.call("one.image.delete", "alice:right", 3)
        assert gate.read_status()["audit_error"] == ""


def test_restart_fails_no_call(gate, oned):
    oned.released.clear()
    with ThreadPoolExecutor(8) as pool:
        results = pool.map(lambda number: gate.call("one.image.delete", "alice:right", number)[0], range(300))
        assert wait_for(lambda: oned.received, bool, TIMEOUT_S)
        gate.process.terminate()
        assert gate.call("one.user.info", "alice:right", -1)[0]
        oned.released.set()
        assert gate.process.wait(TIMEOUT_S) == 0
        gate.start()
        assert all(results)
    assert sorted(call[2] for call in oned.received) == list(range(300))


def test_restart_lets_oneflow_finish_a_request_that_it_got_meanwhile(gate, oned):
    def call_back():
        oned.on_flow = lambda: None
        oned.released.set()
        assert wait_for(lambda: gate.flow("GET", "/service", "alice:right")[0] == 503, bool, 10)
        assert gate.call("one.user.info", "alice:right", -1, service=True, path="/oneflow/RPC2")[0]

    oned.on_flow = call_back
    oned.released.clear()
    with ThreadPoolExecutor(1) as pool:
        pool.submit(gate.call, "one.image.delete", "alice:right", 3)
        assert wait_for(lambda: oned.received, bool, TIMEOUT_S)
        gate.process.terminate()
        gate.read_status()
        assert gate.flow("DELETE", "/service/4", "alice:right")[0] == 200
    gate.process.wait(TIMEOUT_S)
    gate.start()
