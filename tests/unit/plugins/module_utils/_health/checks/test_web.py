# SPDX-License-Identifier: Apache-2.0
"""Health checks of the web hosts and the login, against test doubles with recorded or broken responses."""

from __future__ import annotations

import json
import socket
import ssl
import subprocess
import threading
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health import probes
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import web
from ansible_collections.nebula.ha.plugins.module_utils._health.probes import ProbeValues

from tests.support.ports import free_port
from tests.support.tls import self_signed

from ..clouds import (
    Case,
    Scenario,
    all_of,
    assert_catalog_is_covered,
    assert_reported,
    haproxy_servers,
    login_fails,
    probe_fails,
    probe_returns,
    server,
)
from ..probing import LOOPBACK, http_responder, run_probe

# Makes the host fe3 report FireEdge as its web interface, as on OpenNebula 7.4.
FIREEDGE = probe_returns("fe3", "web_interface", name="fireedge")
REFUSED = probe_returns("fe2", "login", issuer="fe1", refused_by=["fe3"])

CASES = {
    "a web host is dead": Case(
        all_of(
            probe_fails("fe3", "web"),
            haproxy_servers("lb1", server("web", "fe3", "down")),
        ),
        {"web_down": ["fe3"]},
        "degraded",
        ("fe3", "degraded", "Sunstone unresponsive"),
        ["connection refused", "sunstone.error"],
    ),
    "a web host's console proxy is down": Case(
        probe_fails("fe3", "consoles"),
        {"consoles_closed": ["fe3"]},
        "degraded",
        ("fe3", "degraded", "VM consoles unavailable"),
        ["novnc.log"],
    ),
    "a web host with FireEdge is dead": Case(
        all_of(FIREEDGE, probe_fails("fe3", "web"), probe_fails("fe3", "consoles")),
        {"web_down": ["fe3"], "consoles_closed": ["fe3"]},
        "degraded",
        ("fe3", "degraded", "Sunstone unresponsive, VM consoles unavailable"),
        ["fireedge.error", "opennebula-guacd"],
    ),
    "FireEdge cannot share its sessions": Case(
        probe_returns("fe3", "web", unshared="unknown store"),
        {"logins_apart": ["fe3"]},
        "healthy",
        ("fe3", "healthy", "serves the web UI"),
        ["unknown store"],
    ),
    "a web host reaches no cache": Case(
        probe_fails("fe3", "web_cache"),
        {"web_without_cache": ["fe3"]},
        "degraded",
        ("fe3", "degraded", "session caches unreachable"),
    ),
    "a web host cannot reach the zone": Case(
        probe_fails("fe3", "web_zone"),
        {"web_without_zone": ["fe3"]},
        "degraded",
        ("fe3", "degraded", "oned unreachable"),
    ),
    "the web URL is unreachable": Case(
        login_fails("connect"),
        {"web_unreachable": [None]},
        "no_service",
        ("fe1", "healthy", "serves the web UI"),
        ["https://10.0.0.100/", "tested from fe1"],
    ),
    "the certificate is refused": Case(
        login_fails("trust"), {"certificate_untrusted": [None]}, "no_service", ("fe1", "healthy", "")
    ),
    "the login is refused": Case(
        login_fails("login"),
        {"web_login_refused": [None]},
        "no_service",
        ("fe1", "healthy", ""),
        ["the request failed", "sunstone.error"],
    ),
    "FireEdge refuses the login": Case(
        login_fails("login", interface="fireedge"),
        {"web_login_refused": [None]},
        "no_service",
        ("fe1", "healthy", ""),
        ["fireedge.error"],
    ),
    "the session is lost": Case(
        login_fails("page"), {"web_session_lost": [None]}, "no_service", ("fe1", "healthy", "")
    ),
    "another web host refuses the session": Case(
        REFUSED, {"web_session_unshared": [None]}, "degraded", ("fe1", "healthy", ""), ["from fe1 is refused by fe3"]
    ),
    "a web host without a cache refuses the session": Case(
        all_of(REFUSED, probe_fails("fe3", "web_cache")),
        {"web_without_cache": ["fe3"]},
        "degraded",
        ("fe1", "healthy", ""),
    ),
    "the logout fails": Case(login_fails("logout"), {"web_logout_failed": [None]}, "healthy", ("fe1", "healthy", "")),
    "FireEdge refuses the login from one front-end": Case(
        login_fails("login", "fe3", interface="fireedge"),
        {"web_unsteady": ["fe3"]},
        "degraded",
        ("fe3", "degraded", "login fails from this host"),
        ["works from fe1, fe2", "fireedge.error"],
    ),
    "the login fails from one front-end": Case(
        login_fails("page", "fe3"),
        {"web_unsteady": ["fe3"]},
        "degraded",
        ("fe3", "degraded", "login fails from this host"),
        ["Check the session caches"],
    ),
}
CASES |= {
    f"the step {step} fails from one front-end": Case(
        login_fails(step, "fe3"),
        {"web_unsteady": ["fe3"]},
        "degraded",
        ("fe3", "degraded", "login fails from this host"),
        [advice],
    )
    for step, advice in {
        "connect": "runs keepalived",
        "trust": "served certificate",
        "login": "sunstone.error on the web hosts, and",
        "logout": "sunstone.error on the web hosts.",
    }.items()
}
CASES["the login exceeds the probe's time limit on one front-end"] = Case(
    probe_fails("fe3", "login", "no response within 60.5 s"),
    {"web_unsteady": ["fe3"]},
    "degraded",
    ("fe3", "degraded", "login fails from this host"),
    ["Check the load"],
)
CASES |= {
    f"the step {step} times out": Case(
        all_of(*(probe_returns(name, "login", failure="timed out", step=step) for name in ("fe1", "fe2", "fe3"))),
        {code: [None]},
        "no_service",
        ("fe1", "healthy", ""),
        ["timed out"],
    )
    for step, code in {"connect": "web_unreachable", "login": "web_timeout", "page": "web_timeout"}.items()
}


@pytest.mark.parametrize("case", CASES)
def test_web_state_gives_the_expected_health_and_problems(case: str) -> None:
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes() -> None:
    assert_catalog_is_covered(CASES, web.KINDS)


class Sunstone(BaseHTTPRequestHandler):
    """A Sunstone test double with recorded responses: login page, cookie, page with a CSRF token, and logout."""

    keeps_sessions = True
    truncates = False  # whether the login response is truncated
    requests: list[tuple[str, str, str]] = []

    def do_GET(self) -> None:
        known = self.headers.get("Cookie") == "rack.session=abc" and self.keeps_sessions
        self.respond(200, "<script>\nvar csrftoken = 'f00';</script>" if known else "<title>Login</title>")

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0)).decode()
        self.requests.append((self.path, self.headers.get("Authorization") or "", body))
        if self.truncates:
            return self.respond(200, "", **{"Content-Length": "9"})
        if self.path == "/login":
            good = self.headers.get("Authorization") == "Basic b25lYWRtaW46c2VjcmV0"
            return self.respond(204 if good else 401, "", **{"Set-Cookie": "rack.session=abc; path=/; HttpOnly"})
        return self.respond(204 if json.loads(body) == {"csrftoken": "f00"} else 401, "")

    def respond(self, status: int, body: str, **headers: str) -> None:
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        if status != 204:
            self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *arguments: Any) -> None:
        pass


@pytest.fixture
def certificate(tmp_path: Path) -> Path:
    path = tmp_path / "pem"
    path.write_text("".join(part.read_text() for part in self_signed(tmp_path)))
    return path


class FireEdge(Sunstone):
    """A FireEdge test double with recorded responses: a redirect to its page, and a cookie that API calls require."""

    TOKEN = "FireedgeToken=%7B%22token%22%3A%22ab.c-d%22%7D"

    def do_GET(self) -> None:
        if self.path == "/":
            return self.respond(302, "Found. Redirecting to /fireedge/sunstone", Location="/fireedge/sunstone")
        if self.path == "/fireedge/sunstone":
            return self.respond(200, "<title>Sunstone by OpenNebula</title>")
        known = self.path == "/fireedge/api/user/info" and self.has_cookies()
        return self.respond(200 if known else 401, '{"data":"expired"}')

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0)).decode()
        self.requests.append((self.path, self.headers.get("Content-Type") or "", body))
        if self.path == "/fireedge/api/auth":
            good = json.loads(body) == {"user": "oneadmin", "token": "secret"}
            self.send_response(200 if good else 401)
            self.send_header("Set-Cookie", f"{self.TOKEN}; Max-Age=10752; Path=/; HttpOnly; SameSite=Lax")
            # The balancer's cookie, which pins a session to the host that has the login.
            self.send_header("Set-Cookie", "nebula-web=fe1; path=/; HttpOnly; Secure; SameSite=Lax")
            self.send_header("Content-Length", "0")
            return self.end_headers()
        return self.respond(200, "")

    def has_cookies(self) -> bool:
        sent = (self.headers.get("Cookie") or "").split("; ")
        return self.keeps_sessions and sorted(sent) == [self.TOKEN, "nebula-web=fe1"]


@pytest.fixture
def sunstone(certificate: Path) -> Iterator[Callable[..., int]]:
    started = []

    def start(
        secure: bool = True, served: Path = certificate, handler_class: type[Sunstone] = Sunstone, **attributes: Any
    ) -> int:
        one = ThreadingHTTPServer((LOOPBACK, 0), type("Handler", (handler_class,), {"requests": [], **attributes}))
        if secure:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(served)
            one.socket = context.wrap_socket(one.socket, server_side=True)
        threading.Thread(target=one.serve_forever, daemon=True).start()
        started.append(one)
        return one.server_address[1]

    yield start
    for one in started:
        one.shutdown()
        one.server_close()


def log_in(port: int, ca: str, auth: str, name: str = LOOPBACK) -> ProbeValues:
    return run_probe(web.probe_login, login={"address": LOOPBACK, "port": port, "name": name, "ca": ca}, auth_file=auth)


def test_login_probe_succeeds_and_hides_the_password(
    sunstone: Callable[..., int], certificate: Path, auth: str
) -> None:
    result = log_in(sunstone(), certificate.read_text(), auth)
    assert (result["step"], result["failure"]) == ("done", None)
    assert "secret" not in json.dumps(result)


def test_sunstone_login_probe_reports_the_failed_step(
    sunstone: Callable[..., int], certificate: Path, auth: str, tmp_path: Path
) -> None:
    ca = certificate.read_text()
    assert log_in(sunstone(keeps_sessions=False), ca, auth)["step"] == "page"
    (tmp_path / "wrong").write_text("oneadmin:wrong\n")
    refused = log_in(sunstone(), ca, str(tmp_path / "wrong"))
    assert (refused["step"], refused["failure"]) == ("login", "POST /login returned HTTP status 401")
    assert log_in(sunstone(), ca, str(tmp_path / "missing"))["step"] == "login"
    assert log_in(sunstone(), "", auth)["step"] == "trust"
    assert log_in(sunstone(), ca, auth, "cloud.example.org")["step"] == "trust"
    assert log_in(free_port(), ca, auth) == {"step": "connect", "failure": "connection refused"}


def test_fireedge_login_probe_reports_the_failed_step(
    sunstone: Callable[..., int], certificate: Path, auth: str, tmp_path: Path
) -> None:
    ca = certificate.read_text()
    requests: list[tuple[str, str, str]] = []
    assert log_in(sunstone(handler_class=FireEdge, requests=requests), ca, auth) == {"step": "done", "failure": None}
    assert [path for path, _kind, _body in requests] == ["/fireedge/api/auth"], "a logout would also end other sessions"
    (tmp_path / "wrong").write_text("oneadmin:wrong\n")
    assert log_in(sunstone(handler_class=FireEdge), ca, str(tmp_path / "wrong")) == {
        "step": "login",
        "interface": "fireedge",
        "failure": "POST /fireedge/api/auth returned HTTP status 401",
    }
    assert log_in(sunstone(handler_class=FireEdge, keeps_sessions=False), ca, auth)["step"] == "page"


@pytest.mark.parametrize(("version", "interface"), [("6.10.5-1", "sunstone"), ("7.4.0-1", "fireedge")])
def test_http_503_at_login_advises_the_log_of_the_installed_web_interface(
    sunstone, certificate, auth, monkeypatch, version, interface
):
    monkeypatch.setattr(web.probes, "package", {"opennebula": version}.get)

    def refuse(handler):
        handler.respond(503, "No server is available")

    result = log_in(sunstone(do_GET=refuse, do_POST=refuse), certificate.read_text(), auth)
    scenario = Scenario()
    for name in scenario.members("frontends"):
        scenario.probes(name)["login"].update(result)
    (problem,) = (found for found in scenario.evaluate().problems if found.code == "web_login_refused")
    assert f"{interface}.error" in problem.next_step
    path = {"sunstone": "/login", "fireedge": "/fireedge/api/auth"}[interface]
    assert f"POST {path} returned HTTP status 503" in problem.sentence


def test_login_probe_reports_the_installed_web_interface_even_without_credentials(
    sunstone, certificate, tmp_path, monkeypatch
):
    monkeypatch.setattr(web.probes, "package", {"opennebula": "7.4.0-1"}.get)
    assert log_in(sunstone(), certificate.read_text(), str(tmp_path / "missing"))["interface"] == "fireedge"


def test_start_page_failure_after_a_login_is_reported_as_a_lost_session(sunstone, certificate, auth, monkeypatch):
    monkeypatch.setattr(web.probes, "package", {"opennebula": "6.10.5-1"}.get)
    port = sunstone(do_GET=lambda handler: handler.respond(500, "Internal Server Error"))
    assert log_in(port, certificate.read_text(), auth)["step"] == "page"


@pytest.mark.parametrize(
    ("statuses", "served_by", "expected"),
    [
        ([200], "fe3", {}),
        ([401, 200], "fe3", {}),
        ([503], "fe3", {}),
        ([401], "fe2", {}),
        ([401] * 99, "fe3", {"issuer": "fe1", "refused_by": ["fe3"]}),
    ],
)
def test_session_is_tried_on_the_other_web_hosts(sunstone, certificate, auth, statuses, served_by, expected):
    responses = iter(statuses)

    def route(handler):
        if handler.headers["Cookie"] == f"{FireEdge.TOKEN}; nebula-web=fe3":
            return handler.respond(next(responses), "", **{"X-Served-By": served_by})
        return FireEdge.do_GET(handler)

    port = sunstone(handler_class=FireEdge, do_GET=route)
    login = {"address": LOOPBACK, "port": port, "name": LOOPBACK, "ca": certificate.read_text()}
    result = run_probe(web.probe_login, login=login, auth_file=auth, session_hosts=["fe1", "fe3"], timeout=4)
    assert result == {"step": "done", "failure": None, **expected}
    assert expected or not list(responses)


def test_slow_response_is_not_a_connection_failure(auth):
    with socket.create_server((LOOPBACK, 0)) as silent, pytest.raises(probes.ProbeError, match="timed out") as caught:
        web.log_in(LOOPBACK, silent.getsockname()[1], LOOPBACK, "", auth, 0.2)
    assert caught.value.values == {"step": "login"}


def test_gateway_timeout_at_login_is_a_timeout(sunstone, certificate, auth):
    port = sunstone(do_POST=lambda handler: handler.respond(504, ""))
    assert log_in(port, certificate.read_text(), auth)["failure"] == "timed out"


def test_truncated_response_is_not_a_connection_failure(
    sunstone: Callable[..., int], certificate: Path, auth: str
) -> None:
    """Reporting a connection failure would wrongly send the operator to look for the holder of the VIP."""
    result = log_in(sunstone(truncates=True), certificate.read_text(), auth)
    assert (result["step"], result["failure"]) == ("login", "the response is not HTTP (IncompleteRead)")


def test_login_probe_trusts_a_supplied_certificate_without_its_root_ca(
    sunstone: Callable[..., int], certificate: Path, auth: str, tmp_path: Path
) -> None:
    """A supplied PEM file may lack the root CA, which no front-end has, and may contain free text."""
    given, key = tmp_path / "given", tmp_path / "given.key"
    command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=leaf"
    files = ["-CA", str(certificate), "-CAkey", str(certificate), "-keyout", str(key), "-out", str(given)]
    subprocess.run([*command.split(), "-addext", "subjectAltName=IP:127.0.0.1", *files], check=True)
    ca = f"Für die Wolke\n{given.read_text()}"
    given.write_text(given.read_text() + key.read_text())
    assert log_in(sunstone(served=given), ca, auth) == {"step": "done", "failure": None}


def test_web_probe_accepts_the_sunstone_login_page(sunstone: Callable[..., int]) -> None:
    assert run_probe(web.probe_web, address=LOOPBACK, port=sunstone(secure=False)) == {"failure": None}


@pytest.fixture
def fireedge(monkeypatch: pytest.MonkeyPatch) -> None:
    """Simulate a host with the packages of 7.4."""
    monkeypatch.setattr(probes, "package", {"opennebula-fireedge": "7.4.0-1"}.get)


@pytest.mark.parametrize(
    ("packages", "name"),
    [
        ({}, "sunstone"),
        ({"opennebula-fireedge": "7.4.0-1"}, "fireedge"),
        # OpenNebula 6.10 has both the FireEdge and the Sunstone package.
        ({"opennebula-fireedge": "6.10.5-1", "opennebula-sunstone": "6.10.5-1"}, "sunstone"),
    ],
)
def test_web_interface_is_detected_from_packages(
    monkeypatch: pytest.MonkeyPatch, packages: dict[str, str], name: str
) -> None:
    monkeypatch.setattr(probes, "package", packages.get)
    version = packages.get(f"opennebula-{name}", "")
    assert run_probe(web.probe_interface) == {"name": name, "version": version, "failure": None}


@pytest.mark.usefixtures("fireedge")
def test_web_probe_requires_the_fireedge_page_on_7_4(sunstone: Callable[..., int]) -> None:
    assert run_probe(web.probe_web, address=LOOPBACK, port=sunstone(secure=False, handler_class=FireEdge)) == {
        "failure": None
    }
    failure = run_probe(web.probe_web, address=LOOPBACK, port=sunstone(secure=False))["failure"]
    assert failure == "no login page in the response (HTTP status 200)"


@pytest.mark.usefixtures("fireedge")
def test_fireedge_console_probe_connects_to_guacd(monkeypatch: pytest.MonkeyPatch, serve: Callable[..., int]) -> None:
    """Guacd sends nothing until it gets a request. Sunstone's console port is ignored."""
    monkeypatch.setattr(web, "GUACD_PORT", serve(lambda connection: None))
    assert run_probe(web.probe_consoles, address=LOOPBACK, console_port=free_port()) == {"failure": None}
    monkeypatch.setattr(web, "GUACD_PORT", free_port())
    assert run_probe(web.probe_consoles, address=LOOPBACK, console_port=free_port()) == {
        "failure": "connection refused"
    }


def test_console_probe_accepts_any_http_response(serve: Callable[..., int]) -> None:
    """The console proxy serves no pages and returns an HTTP error."""
    assert run_probe(
        web.probe_consoles, address=LOOPBACK, console_port=serve(http_responder("405 Method Not Allowed", ""))
    ) == {"failure": None}
    assert run_probe(web.probe_consoles, address=LOOPBACK, console_port=serve(lambda connection: None))["failure"]


def test_web_probe_rejects_pages_that_are_not_the_web_interface(serve: Callable[..., int]) -> None:
    failure = run_probe(web.probe_web, address=LOOPBACK, port=serve(http_responder("200 OK", "It works!")))["failure"]
    assert failure == "no login page in the response (HTTP status 200)"
    failure = run_probe(web.probe_web, address=LOOPBACK, port=serve(http_responder("502 Bad", "login")))["failure"]
    assert failure == "no login page in the response (HTTP status 502)"
    failure = run_probe(web.probe_web, address=LOOPBACK, port=serve(lambda connection: None))["failure"]
    assert failure


def test_zone_probe_reaches_oned_through_the_proxy(serve: Callable[..., int]) -> None:
    assert run_probe(web.probe_zone, oned_port=serve(http_responder("200 OK", "<methodResponse>"))) == {"failure": None}
    result = run_probe(web.probe_zone, oned_port=serve(http_responder("503 Service Unavailable", "none")))
    assert result == {"failure": "HTTP status 503"}
