# SPDX-License-Identifier: Apache-2.0
"""The module web_login, against a web interface on the loopback address."""

import threading
from http.server import ThreadingHTTPServer

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import web
from ansible_collections.nebula.ha.plugins.modules import web_login

from tests.support.ports import free_port
from tests.unit.plugins.module_utils._health.checks.test_web import FireEdge, Sunstone


@pytest.fixture
def log_in(run, tmp_path, monkeypatch):
    monkeypatch.setattr(web_login, "PAUSE_S", 0.01)
    (tmp_path / "auth").write_text("oneadmin:secret\n")
    return lambda port, wait=0: run(
        "web_login", address="127.0.0.1", port=port, auth_file=str(tmp_path / "auth"), wait=wait
    )


@pytest.mark.parametrize("keeps_sessions", [True, False])
@pytest.mark.parametrize("handler", [FireEdge, Sunstone])
def test_web_interface_works_only_if_its_session_does(log_in, monkeypatch, handler, keeps_sessions):
    monkeypatch.setattr(web, "installed", handler.__name__.lower)
    attributes = {"requests": [], "keeps_sessions": keeps_sessions}
    with ThreadingHTTPServer(("127.0.0.1", 0), type("Handler", (handler,), attributes)) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        result = log_in(server.server_address[1])
        server.shutdown()
    assert (result["works"], result["failed"]) == (keeps_sessions, not keeps_sessions)
    assert "secret" not in result.get("msg", "")


def test_web_interface_that_does_not_start_is_reported_after_the_wait(log_in):
    assert log_in(free_port(), wait=0.05)["msg"].endswith("does not work: connection refused.")
