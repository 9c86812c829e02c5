# SPDX-License-Identifier: Apache-2.0
"""The renewal from a series that was signed in advance, with a real HAProxy and a client that verifies at any time."""

from __future__ import annotations

import http.client
import socket
import ssl
import subprocess
import threading
import time
from contextlib import closing
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest
from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.daemons.acme import haproxy, presigned
from ansible_collections.nebula.ha.plugins.daemons.acme.system import AcmeError
from ansible_collections.nebula.ha.plugins.module_utils._health.checks.certificate import probe_certificate
from ansible_collections.nebula.ha.plugins.module_utils._system.certificate_series import Series, locked
from cryptography import x509

from tests.support.pace import TIMEOUT_S
from tests.support.tls import create_ca, sign_series
from tests.unit.plugins.plugin_utils._preflight.inventories import make_key_pair
from tests.unit.roles.balancer.conftest import ADDRESS, Balancer, running_balancer
from tests.unit.roles.balancer.proxy import ROOT, wait_until, write_certificate

DAY = 86400
YEAR = 365 * DAY
CA = create_ca(3650)
OTHER, OTHER_KEY = make_key_pair("cloud.example.org")


def install_series(path: Path, *names: str) -> Series:
    """Sign a series for the installed key and install its first certificate, as `site` does."""
    text = sign_series(Path(f"{path}.key").read_bytes(), CA, [f"IP:{ADDRESS}", *names])
    Path(f"{path}.series").write_text(text)
    series = Series.parse(text)
    path.write_text(series.entries[0].pem)
    return series


@pytest.fixture
def path(tmp_path: Path) -> Path:
    """The certificate of a load balancer whose HAProxy is stopped."""
    write_certificate(tmp_path / "one.pem", ADDRESS)
    install_series(tmp_path / "one.pem")
    return tmp_path / "one.pem"


@pytest.fixture
def serving(balancer: Balancer, monkeypatch: pytest.MonkeyPatch) -> Balancer:
    monkeypatch.setattr(haproxy, "TIMEOUT_S", TIMEOUT_S)
    install_series(balancer.proxy.certificate)
    renew(balancer.proxy.certificate, 0)
    balancer.proxy.certificate.with_name("ca.crt").write_text(CA["one_ca_certificate"])
    return balancer


def renew(path: Path, later: float) -> None:
    presigned.renew(path, str(path.with_name("admin.sock")), time.time() + later)


def is_accepted(balancer: Balancer, later: float) -> bool:
    command = f"openssl s_client -connect {ADDRESS}:{balancer.ports['web']} -verify_return_error -verify_ip {ADDRESS}"
    trust = ["-CAfile", str(balancer.proxy.certificate.with_name("ca.crt")), "-attime", str(int(time.time() + later))]
    return subprocess.run([*command.split(), *trust], input=b"", capture_output=True, check=False).returncode == 0


def fetch_certificate(balancer: Balancer, name: str | None = None) -> str:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    plain = socket.create_connection((ADDRESS, balancer.ports["web"]), TIMEOUT_S)
    with context.wrap_socket(plain, server_hostname=name) as connection:
        return ssl.DER_cert_to_PEM_cert(connection.getpeercert(binary_form=True) or b"")


@pytest.mark.parametrize(("days", "renew_days"), [(365, 60), (365, 0), (365, 364), (825, 60), (3000, 1000), (14, 7)])
def test_series_covers_the_life_of_the_ca_and_no_certificate_exceeds_825_days(days: int, renew_days: int) -> None:
    series = Series.parse(sign_series(OTHER_KEY, CA, ["DNS:cloud.example.org"], days=days, renew_days=renew_days))
    certificates = [x509.load_pem_x509_certificate(entry.pem.encode()) for entry in series.entries]
    periods = [(one.not_valid_before_utc.timestamp(), one.not_valid_after_utc.timestamp()) for one in certificates]
    assert max(end - start for start, end in periods) < 825 * DAY
    assert periods[0][0] <= time.time() - DAY
    assert (
        certificates[-1].not_valid_after_utc
        == x509.load_pem_x509_certificate(CA["one_ca_certificate"].encode()).not_valid_after_utc
    )
    assert [entry.not_after for entry in series.entries] == [end for _start, end in periods]
    for ((_, old_end), (new_start, _)), entry in zip(pairwise(periods), series.entries[1:], strict=True):
        assert new_start + DAY <= entry.use_from <= old_end - DAY
    assert len({one.serial_number for one in certificates}) == len(certificates)
    assert not any(one.extensions.get_extension_for_class(x509.BasicConstraints).value.ca for one in certificates)


def test_expired_ca_signs_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    later = time.time() + 11 * YEAR
    monkeypatch.setattr(time, "time", lambda: later)
    with pytest.raises(AnsibleFilterError, match="CA has expired"):
        sign_series(OTHER_KEY, CA, ["DNS:cloud.example.org"])


def test_client_accepts_the_certificate_years_later_and_after_the_clock_is_set_back(serving: Balancer) -> None:
    for later in (3 * YEAR, 3649 * DAY, 0):
        assert not is_accepted(serving, later)
        renew(serving.proxy.certificate, later)
        assert is_accepted(serving, later)
        assert fetch_certificate(serving) == serving.proxy.certificate.read_text()


def test_renewal_keeps_connections_and_drained_servers(serving: Balancer) -> None:
    context = ssl.create_default_context(cadata=CA["one_ca_certificate"])
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT  # The test's CA has no key usage.
    serving.proxy.execute("set server api_read/fe2 state maint")
    with closing(
        http.client.HTTPSConnection(ADDRESS, serving.ports["api"], timeout=TIMEOUT_S, context=context)
    ) as client:
        client.connect()
        before = fetch_certificate(serving)
        renew(serving.proxy.certificate, YEAR)
        client.request("POST", "/RPC2", "")
        assert client.getresponse().status == 200
    assert fetch_certificate(serving) != before
    assert "fe2" not in serving.proxy.up("api_read")


def test_certificate_is_replaced_60_days_before_its_end_and_site_sees_no_change(path: Path) -> None:
    first, modified = path.read_text(), path.stat().st_mtime_ns
    renew(path, 304 * DAY)
    assert path.read_text() == first
    renew(path, 306 * DAY)
    assert path.read_text() != first
    assert (path.stat().st_mtime_ns, path.stat().st_mode & 0o777) == (modified, 0o644)


@pytest.mark.parametrize("later", [-50 * YEAR, 11 * YEAR])
def test_clock_outside_the_series_changes_nothing(path: Path, later: int) -> None:
    renew(path, 3 * YEAR)
    installed = path.read_text()
    with pytest.raises(AcmeError, match="the clock is wrong"):
        renew(path, later)
    assert path.read_text() == installed


@pytest.mark.parametrize("has_series", [True, False])
def test_certificate_of_the_operator_is_left_alone(path: Path, has_series: bool) -> None:
    path.write_bytes(OTHER)
    if not has_series:
        Path(f"{path}.series").unlink()
    renew(path, 3 * YEAR)
    assert path.read_bytes() == OTHER
    assert "use_from" not in probe_certificate({"certificate": str(path)})


def test_damaged_successor_is_not_installed(path: Path) -> None:
    series, first = install_series(path), path.read_text()
    Path(f"{path}.series").write_text(series.serialize().replace(series.entries[1].pem.splitlines()[1], "A" * 64))
    with pytest.raises(AcmeError, match="damaged"):
        renew(path, 306 * DAY)
    assert path.read_text() == first


def test_damaged_series_fails_the_service_and_the_probe(path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    Path(f"{path}.series").write_text("{")
    assert presigned.main([str(path), str(path.with_name("admin.sock"))]) == 1
    assert "damaged" in capsys.readouterr().err
    with pytest.raises(ValueError, match="damaged"):
        probe_certificate({"certificate": str(path)})


def test_file_stays_while_haproxy_hangs_so_that_health_notices(path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(haproxy, "TIMEOUT_S", 0.1)
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(path.with_name("admin.sock")))
        listener.listen()
        with pytest.raises(AcmeError, match="does not respond"):
            renew(path, 306 * DAY)
    assert probe_certificate({"certificate": str(path)})["use_until"] < time.time() + 306 * DAY


def test_probe_reports_no_successor_of_the_last_certificate(path: Path) -> None:
    renew(path, 3649 * DAY)
    assert probe_certificate({"certificate": str(path)})["use_until"] is None


def test_renewal_waits_while_site_replaces_the_files(path: Path) -> None:
    path.write_text(install_series(path).entries[3].pem)
    service = threading.Thread(target=presigned.main, args=([str(path), str(path.with_name("admin.sock"))],))
    with locked(path):
        service.start()
        wait_until("the service waits", lambda: f":{path.parent.stat().st_ino} " in read_waiting_locks())
        path.write_bytes(OTHER)
    service.join()
    assert path.read_bytes() == OTHER


def read_waiting_locks() -> str:
    return "".join(line for line in Path("/proc/locks").read_text().splitlines() if "->" in line)


def test_acme_certificate_is_left_alone(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(haproxy, "TIMEOUT_S", TIMEOUT_S)
    path = tmp_path / "one.pem"
    (tmp_path / "haproxy").mkdir()
    (tmp_path / "haproxy/acme.pem").write_bytes(OTHER + OTHER_KEY)
    template = (ROOT / "roles/balancer/templates/default-certificate.list.j2").read_text()
    (tmp_path / "list").write_text(template.replace("{{ __balancer_certificate }}", str(path)))
    variables: dict[str, Any] = {
        "__balancer_acme": "https://ca.example.org/dir",
        "__balancer_acme_list": str(tmp_path / "list"),
        "__balancer_acme_state": str(tmp_path),
    }
    with running_balancer(tmp_path, **variables) as balancer:
        first = install_series(path, "DNS:cloud.example.org").entries[0].pem
        renew(path, 3 * YEAR)
        assert fetch_certificate(balancer) == path.read_text() != first
        assert fetch_certificate(balancer, "cloud.example.org") == OTHER.decode()
