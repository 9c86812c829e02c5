# SPDX-License-Identifier: Apache-2.0
"""A service that does not come up is reported with its journal."""

import itertools
import socket
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system import journal
from ansible_collections.nebula.ha.plugins.module_utils._system import systemd as units
from ansible_collections.nebula.ha.plugins.modules import unit_ready

from tests.support.pace import TIMEOUT_S

ERROR = "oneflow-server.rb:70:in `require': cannot load such file -- sinatra (LoadError)"


@pytest.fixture
def systemd(monkeypatch):
    def prepare(state, crashing=False):
        restarts = itertools.count(7, int(crashing))

        def run_command(_module, command):
            if command[0] == "journalctl":
                return 0, ERROR if "--unit=flow" in command else "", ""
            if command[1] == "restart":
                return 1, "", "Job for flow.service failed."
            return 0, f"ActiveState={state}\nNRestarts={next(restarts)}\n", ""

        monkeypatch.setattr(AnsibleModule, "get_bin_path", lambda _self, name, **_more: name)
        monkeypatch.setattr(AnsibleModule, "run_command", run_command)
        monkeypatch.setattr(unit_ready, "PAUSE", 0.01)
        monkeypatch.setattr(unit_ready, "GRACE_S", 0)
        monkeypatch.setattr(unit_ready, "PROBE_TIMEOUT_S", TIMEOUT_S)

    return prepare


@pytest.fixture
def closed_port():
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield reserved.getsockname()[1]


@pytest.mark.parametrize(("state", "crashing"), [("active", True), ("activating", True), ("failed", False)])
def test_service_crash_is_reported_without_waiting_for_the_timeout(run, systemd, closed_port, state, crashing):
    systemd(state, crashing)
    result = run("unit_ready", units=["flow"], url=f"http://127.0.0.1:{closed_port}/", timeout=90)
    assert result["msg"].startswith("flow crashes at start.")
    assert ERROR in result["msg"]


def test_crash_of_fireedge_is_reported_with_its_error_log(run, systemd, closed_port, tmp_path, monkeypatch):
    systemd("activating", crashing=True)
    log = tmp_path / "fireedge.error"
    monkeypatch.setitem(units.ERROR_LOGS, "opennebula-fireedge", str(log))
    given = {"units": ["opennebula-fireedge"], "port": closed_port}
    assert run("unit_ready", **given)["msg"] == "opennebula-fireedge crashes at start."
    log.write_text(f"token={'s3cret' * journal.TAIL_BYTES}\nError: Cannot find module 'zeromq'\npassword: s3cret\n")
    message = run("unit_ready", **given)["msg"]
    assert f"Last lines of {log}:\n  Error: Cannot find module 'zeromq'" in message
    assert "s3cret" not in message


def test_crash_of_oned_is_reported_with_its_log(run, systemd, closed_port, monkeypatch):
    """The driver error is from the log of a real oned 7.4.0, whose journal had only the exit status."""
    error = "[Z0][DrM][E]: Unable to start driver 'hook_exe': Driver initialization failed"
    logs = {"/var/log/one/oned.log": f"{error}\n[Z0][ONE][E]: SQL command was: '<PASSWORD>s3cret</PASSWORD>'\n"}
    monkeypatch.setattr(units, "read_tail", logs.get)
    systemd("activating", crashing=True)
    message = run("unit_ready", units=["opennebula.service"], port=closed_port)["msg"]
    assert error in message
    assert "s3cret" not in message


def test_earlier_restarts_do_not_count_as_a_crash(run, systemd, closed_port):
    systemd("active")
    message = run("unit_ready", units=["flow"], port=closed_port, timeout=0)["msg"]
    assert message.startswith("Timed out")
    assert "Connection refused" in message
    assert ERROR in message


def test_readiness_requires_the_expected_http_status_and_ignores_the_proxy(run, systemd, closed_port, monkeypatch):
    monkeypatch.setenv("http_proxy", f"http://127.0.0.1:{closed_port}")
    monkeypatch.setenv("no_proxy", "")
    systemd("active")
    with HTTPServer(("127.0.0.1", 0), BaseHTTPRequestHandler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        given = {"units": ["flow"], "url": f"http://127.0.0.1:{server.server_port}/", "timeout": 0}
        expected, unexpected = run("unit_ready", status=501, **given), run("unit_ready", **given)
        server.shutdown()
    assert not expected["failed"]
    assert "HTTP 501 instead of 200" in unexpected["msg"]


def test_service_is_ready_only_if_every_url_responds(run, systemd, closed_port):
    systemd("active")
    with HTTPServer(("127.0.0.1", 0), BaseHTTPRequestHandler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        up, down = (f"http://127.0.0.1:{port}/" for port in (server.server_port, closed_port))
        given = {"units": ["flow"], "status": 501, "timeout": 0}
        ready, waiting = run("unit_ready", urls=[up, up], **given), run("unit_ready", urls=[up, down], **given)
        server.shutdown()
    assert not ready["failed"]
    assert f"{down} does not respond" in waiting["msg"]


@pytest.mark.parametrize(
    ("before", "state"), [("active", "restarted"), ("failed", "started"), ("activating", "started")]
)
def test_failed_start_is_reported_with_the_journal(run, systemd, before, state):
    systemd(before)
    assert ERROR in run("unit_started", name="flow", state=state, wait=0)["msg"]
