# SPDX-License-Identifier: Apache-2.0
"""The dry run of the ACME settings, with Debian's lego and a local web server as the CA."""

import json
import re
import ssl
import threading
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.acme import dry_run, service
from ansible_collections.nebula.ha.plugins.daemons.acme.system import Config
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.acme import PROVIDERS

from tests.support.pace import TIMEOUT_S
from tests.support.ports import free_port
from tests.support.tls import create_pem

LEGO = Path(__file__).resolve().parents[5] / ".cache/lego/usr/bin/lego"
DIRECTORY = dict.fromkeys(("newNonce", "newAccount", "newOrder"), "/unused")
PAGES = {
    "/dir": (200, json.dumps(DIRECTORY)),
    "/binding": (200, json.dumps({**DIRECTORY, "meta": {"externalAccountRequired": True}})),
    "/html": (200, "<html>"),
    "/json": (200, "{}"),
    "/none": (404, "not found"),
    "/down": (503, "<html>"),
}
DNS = {"options": ["--dns=rfc2136"], "environment": {"RFC2136_NAMESERVER": "127.0.0.1"}}
PASSED, UNDECIDED = (True, ""), (False, "")


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        status, body = PAGES[self.path]
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body.encode())


@pytest.fixture
def config(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(LEGO.parent), prepend=":")
    monkeypatch.setattr(dry_run, "TIMEOUT_S", TIMEOUT_S)
    (tmp_path / "pem").write_text(create_pem())
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "pem")
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield Config(
            directory=f"https://127.0.0.1:{server.server_port}/dir",
            email="ops@example.org",
            names=["cloud.example.org"],
            options=["--http"],
            environment={},
            ca_file=str(tmp_path / "pem"),
            secret="",
            address="",
            user_address="",
            peers=[],
            port=0,
            socket="",
            state_directory=str(tmp_path),
            status_file=str(tmp_path / "status"),
        )
        server.shutdown()


def at(config, path):
    return replace(config, directory=config.directory.replace("/dir", path))


def test_preflight_accepts_exactly_the_providers_that_lego_is_built_with():
    built = re.findall(rb"providers/dns/(\w+)\.NewDNSProvider", LEGO.read_bytes())
    assert set(PROVIDERS) == {name.decode() for name in built}


def test_dry_run_registers_no_account_even_with_the_operators_consent(config):
    assert dry_run.try_settings(replace(config, options=["--http", "-a", "--accept-tos"]), False) == PASSED


@pytest.mark.parametrize("path", ["/html", "/json", "/none"])
def test_url_that_is_no_directory_is_a_mistake_unless_it_has_issued_the_certificate(config, path):
    assert "is not an ACME directory" in dry_run.try_settings(at(config, path), False)[1]
    assert dry_run.try_settings(at(config, path), True) == UNDECIDED


def test_ca_that_needs_account_binding_is_a_mistake(config):
    assert "external account binding" in dry_run.try_settings(at(config, "/binding"), False)[1]


def test_outage_is_no_mistake(config):
    assert dry_run.try_settings(at(config, "/down"), False) == UNDECIDED
    assert dry_run.try_settings(replace(config, directory=f"https://127.0.0.1:{free_port()}/"), False) == UNDECIDED


@pytest.mark.parametrize(
    ("given", "advice", "followed"),
    [
        ({"ca_file": ""}, "set one_acme_ca", {}),
        ({"options": ["--dns=azuredns"]}, "use rfc2136", DNS),
        ({**DNS, "environment": {"RFC2136_SERVER": "dns-token"}}, "missing: RFC2136_NAMESERVER", DNS),
        ({"options": ["--http", "--key-type ec384"]}, "--name=value", {"options": ["--http", "--key-type=ec384"]}),
        (
            {**DNS, "environment": {**DNS["environment"], "RFC2136_TSIG_SECERT": "dns-token"}},
            "write RFC2136_TSIG_SECRET",
            {**DNS, "environment": {**DNS["environment"], "RFC2136_TSIG_SECRET": "dns-token", "LEGO_OTHER": "1"}},
        ),
    ],
)
def test_wrong_setting_passes_once_the_advice_is_followed(config, given, advice, followed):
    passed, mistake = dry_run.try_settings(replace(config, **given), True)
    assert not passed
    assert advice in mistake
    assert "dns-token" not in mistake
    assert dry_run.try_settings(replace(config, **followed), True) == PASSED


def test_start_tries_only_changed_settings_and_a_failure_is_retried_later(config, monkeypatch):
    def check(retry):
        renewer = service.Renewer(config, SimpleNamespace())
        renewer.check_settings(retry)
        renewer.synchronize()
        return json.loads(Path(config.status_file).read_text())["mistake"]

    assert not check(retry=False)
    with monkeypatch.context() as broken:
        broken.setitem(PAGES, "/dir", PAGES["/html"])
        assert not check(retry=True)
        Path(config.ca_file).write_text(Path(config.ca_file).read_text() + "\n")
        assert check(retry=False)
    assert check(retry=True)
    monkeypatch.setattr(service, "RETRY_S", 0)
    assert check(retry=False)
    assert not check(retry=True)
