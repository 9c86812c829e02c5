"""The content type with which guests' requests reach OneGate."""

import http.client
import http.server
import threading
from contextlib import closing

import pytest

from tests.support.pace import TIMEOUT_S
from tests.unit.roles.balancer.conftest import ADDRESS, running_balancer

FORM = "application/x-www-form-urlencoded"


class OneGate(http.server.BaseHTTPRequestHandler):
    def do_PUT(self):
        self.send_response_only(204, self.headers["Content-Type"])
        self.end_headers()

    def do_POST(self):
        self.do_PUT()


@pytest.mark.parametrize(("enabled", "expected"), [(True, "application/json"), (False, FORM)])
def test_only_actions_are_marked_as_json(tmp_path, request, enabled, expected):
    def send(method, path):
        with closing(http.client.HTTPConnection(ADDRESS, balancer.ports["gate"], timeout=TIMEOUT_S)) as connection:
            connection.request(method, path, headers={"Content-Type": FORM})
            return connection.getresponse().reason

    server = http.server.HTTPServer(("127.0.7.1", 0), OneGate)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    request.addfinalizer(server.server_close)
    request.addfinalizer(server.shutdown)
    settings = {"balancer_gate_server_port": server.server_port, "__balancer_onegate_json": enabled}
    with running_balancer(tmp_path, **settings) as balancer:
        assert send("PUT", "/service/role/web") == send("POST", "/vms/7/action") == expected
        assert send("PUT", "/vm") == send("PUT", "/vms/7") == FORM
