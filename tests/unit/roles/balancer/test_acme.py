# SPDX-License-Identifier: Apache-2.0
"""The renewal service with two real HAProxy. A script in the place of lego issues the certificates."""

from __future__ import annotations

import json
import os
import socket
import ssl
from collections.abc import Iterator
from contextlib import ExitStack
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.daemons.acme import haproxy, peers, service
from ansible_collections.nebula.ha.plugins.daemons.acme.system import Config

from tests.support.pace import TIMEOUT_S
from tests.support.ports import free_port
from tests.unit.plugins.plugin_utils._preflight.inventories import NOW, make_key_pair
from tests.unit.roles.balancer.conftest import ADDRESS, running_balancer
from tests.unit.roles.balancer.proxy import ROOT

NAME = "cloud.example.org"
LEGO = """#!/bin/sh
cd "$(dirname "$0")"
echo "$*" >> orders
[ -f new.crt ] || { echo "the DNS provider refuses $TOKEN" >&2; exit 1; }
mkdir -p "${1#--path=}/certificates"
mv new.crt new.key "${1#--path=}/certificates"
"""
HOSTS = ("127.0.0.78", "127.0.0.79")


class Host:
    """A load balancer with its renewal service. The first of HOSTS holds the virtual IP."""

    def __init__(self, stack: ExitStack, directory: Path, address: str, port: int) -> None:
        (directory / "haproxy").mkdir(parents=True)
        template = (ROOT / "roles/balancer/templates/default-certificate.list.j2").read_text()
        (directory / "list").write_text(template.replace("{{ __balancer_certificate }}", str(directory / "one.pem")))
        variables: dict[str, Any] = {
            "__balancer_acme": "https://ca.example.org/dir",
            "__balancer_acme_list": str(directory / "list"),
            "__balancer_acme_state": str(directory),
        }
        self.balancer = stack.enter_context(running_balancer(directory, **variables))
        self.config = Config(
            directory=variables["__balancer_acme"],
            email="ops@example.org",
            names=[NAME],
            options=[],
            environment={"TOKEN": "dns-token"},
            ca_file="",
            secret="shared",
            address=address,
            user_address=address,
            peers=[host for host in HOSTS if host != address],
            port=port,
            socket=str(self.balancer.proxy.admin),
            state_directory=str(directory),
            status_file=str(directory / "status.json"),
        )
        self.server = stack.enter_context(peers.Server(address, port))
        self.server.start()
        stack.callback(self.server.shutdown)

    def run(self) -> dict[str, Any]:
        """Run one round of a newly started service, and return its status."""
        service.Renewer(self.config, self.server).run_once()
        status: dict[str, Any] = json.loads(Path(self.config.status_file).read_text())
        return status

    def presents(self, name: str | None = NAME) -> str:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        plain = socket.create_connection((ADDRESS, self.balancer.ports["web"]), TIMEOUT_S)
        with context.wrap_socket(plain, server_hostname=name) as connection:
            return ssl.DER_cert_to_PEM_cert(connection.getpeercert(binary_form=True) or b"")


@pytest.fixture
def hosts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[list[Host]]:
    (tmp_path / "lego").write_text(LEGO)
    (tmp_path / "lego").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setattr(service, "holds_address", lambda address: address == HOSTS[0])
    for module in (haproxy, peers):
        monkeypatch.setattr(module, "TIMEOUT_S", TIMEOUT_S)
    port = free_port(HOSTS[0])
    with ExitStack() as stack:
        yield [Host(stack, tmp_path / str(number), address, port) for number, address in enumerate(HOSTS)]


def issue(directory: Path, age: int, key: bytes = b"") -> str:
    """Prepare the result of the next order: a certificate for 90 days that is `age` days old."""
    start = (datetime.now(UTC) - NOW).days - age
    certificate, own_key = make_key_pair(NAME, valid_from=start, days=start + 90)
    (directory / "new.crt").write_bytes(certificate)
    (directory / "new.key").write_bytes(key or own_key)
    return certificate.decode()


def test_holder_orders_and_standby_copies_each_certificate(tmp_path: Path, hosts: list[Host]) -> None:
    holder, standby = hosts
    own = holder.presents()
    for age in (20, 10):
        certificate = issue(tmp_path, age)
        assert standby.run()["error"] == ""
        assert standby.presents() != certificate
        for host in hosts:
            assert host.run()["as_configured"]
            assert host.presents() == certificate
        holder.run()
        (tmp_path / "0/renew").touch()
    assert len((tmp_path / "orders").read_text().splitlines()) == 2
    assert (tmp_path / "1/haproxy/acme.pem").stat().st_mode & 0o777 == 0o600
    holder.balancer.proxy.reload()
    assert (holder.presents(), holder.presents(None)) == (certificate, own)


def test_rejected_certificate_and_failed_order_keep_the_old_one_and_are_not_repeated(
    tmp_path: Path, hosts: list[Host]
) -> None:
    holder, old = hosts[0], issue(tmp_path, 20)
    holder.run()
    issue(tmp_path, 10, key=make_key_pair()[1])
    (tmp_path / "0/renew").touch()
    assert all("HAProxy rejects" in holder.run()["error"] for _round in range(2))
    (tmp_path / "0/renew").touch()
    assert all("the DNS provider refuses ********" in holder.run()["error"] for _round in range(2))
    assert holder.presents() == old
    assert old in (tmp_path / "0/haproxy/acme.pem").read_text()
    orders = (tmp_path / "orders").read_text()
    assert len(orders.splitlines()) == 3
    assert "dns-token" not in orders
