# SPDX-License-Identifier: Apache-2.0
"""The health check of the directories, and its LDAP client."""

from __future__ import annotations

import contextlib
import datetime
import ipaddress
import random
import socket
import ssl
import threading
import time
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import ldap
from ansible_collections.nebula.ha.plugins.module_utils._ldap.client import LdapError, decode, encode
from ansible_collections.nebula.ha.plugins.module_utils._ldap.settings import SETTINGS
from ansible_collections.nebula.ha.plugins.plugin_utils._ldap.files import render_files
from ansible_collections.nebula.ha.plugins.plugin_utils._ldap.reader import read_directories
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from ..clouds import Case, all_of, assert_catalog_is_covered, assert_reported, probe_fails, probe_returns

UP, DOWN = {"error": "", "missing": []}, {"error": "timed out", "missing": []}
CASES = {
    "all servers down": Case(
        all_of(*(probe_returns(name, "ldap", directories=[{"a": UP}, {"b": DOWN}]) for name in ("fe2", "fe3"))),
        {"ldap_unavailable": ["fe2"]},
        "degraded",
        ("fe1", "healthy", ""),
        ["cannot log in: b: timed out (seen from fe2 and fe3)"],
    ),
    "one replica down": Case(
        probe_returns("fe2", "ldap", directories=[{"a": DOWN, "b": UP}]),
        {"ldap_server_failed": ["fe2"]},
        "healthy",
        ("fe2", "healthy", ""),
        ["skip a: timed out"],
    ),
    "missing groups": Case(
        probe_returns("fe2", "ldap", directories=[{"a": {**UP, "missing": ["cn=x"]}}], unknown_groups=["sales"]),
        {"ldap_group_missing": ["fe2", "fe2"]},
        "degraded",
        ("fe1", "healthy", ""),
        ["DN cn=x", "to sales"],
    ),
    "a failed probe": Case(
        probe_fails("fe2", "ldap"), {"ldap_unavailable": ["fe2"]}, "degraded", ("fe1", "healthy", "")
    ),
}
ENTRIES = (b"dc=org", b"cn=staff,dc=org")


@pytest.mark.parametrize("case", CASES)
def test_directory_problem_is_reported_with_its_cause(case):
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes():
    assert_catalog_is_covered(CASES, ldap.KINDS)


def create_pem(address):
    """Return a key and a self-signed certificate."""
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.datetime.now(datetime.UTC)
    name, day = x509.Name.from_rfc4514_string("CN=directory"), datetime.timedelta(1)
    names = x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address(address))])
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, now - day, now + day).add_extension(names, False)
    pem = serialization.Encoding.PEM
    private = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    return (private + builder.sign(key, hashes.SHA256()).public_bytes(pem)).decode()


def serve(listener, pem_file):
    """Answer one connection's StartTLS, bind and searches."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pem_file)
    with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
        line = stack.enter_context(listener.accept()[0])
        while data := line.recv(4096):
            number, (tag, body) = decode(decode(data)[0][1])
            fields = [value for _tag, value in decode(body)]
            code = {0x77: 0, 0x60: 0 if fields[-1] == b"secret" else 49, 0x63: 0 if fields[0] in ENTRIES else 32}[tag]
            responses = [encode(0x64, encode(4, fields[0]))] if fields[0] in ENTRIES else []
            responses.append(encode(tag + (2 if tag == 0x63 else 1), encode(10, bytes([code]))))
            line.sendall(b"".join(encode(0x30, encode(*number), response) for response in responses))
            if tag == 0x77:
                line = stack.enter_context(context.wrap_socket(line, server_side=True))


def probe(tmp_path, monkeypatch, listener, timeout, **given):
    server = f"ldap://127.0.0.1:{listener.getsockname()[1]}"
    groups = {"users": ["cn=Staff,dc=org", "cn=gone,dc=org"]}
    entry = {"schema": "ad", "base": "dc=org", "bind_dn": "cloud", "bind_password": "secret", "groups": groups}
    stored = render_files(read_directories({**entry, "servers": server, **given}))["secret_files"][SETTINGS]
    assert "PRIVATE" not in stored
    options = {"timeout": timeout, "address": "127.0.0.1", "port": 1, "auth_file": str(tmp_path / "none")}
    monkeypatch.setattr(ldap, "SETTINGS", str(tmp_path / "settings"))
    assert ldap.probe_directories(options) is None
    Path(ldap.SETTINGS).write_text(stored)
    return ldap.probe_directories(options)["directories"][0][server]


@pytest.mark.parametrize(
    ("address", "given", "error"),
    [
        ("127.0.0.1", {}, ""),
        ("192.0.2.1", {}, "certificate is rejected (IP address mismatch"),
        ("127.0.0.1", {"ca_certificate": ""}, "certificate is rejected (self"),
        ("127.0.0.1", {"bind_password": "other"}, "rejects bind_dn"),
        ("127.0.0.1", {"base": "dc=com", "schema": "ipa"}, "the base dc=com does not exist"),
    ],
)
def test_probe_verifies_certificate_bind_base_and_groups(tmp_path, monkeypatch, address, given, error):
    pem = create_pem(address)
    (tmp_path / "pem").write_text(pem)
    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=serve, args=(listener, tmp_path / "pem"), daemon=True).start()
        result = probe(tmp_path, monkeypatch, listener, 200, timeout_s=50, **{"ca_certificate": pem, **given})
    assert error in result["error"] if error else result == {"error": "", "missing": ["cn=gone,dc=org"]}


def test_unresponsive_server_is_reported_as_timed_out(tmp_path, monkeypatch):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        assert probe(tmp_path, monkeypatch, listener, 0.2) == DOWN


def test_server_gets_no_longer_than_a_login_gives_it(tmp_path, monkeypatch):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        start = time.monotonic()
        assert probe(tmp_path, monkeypatch, listener, 300, timeout_s=1) == DOWN
    assert 1 <= time.monotonic() - start < 60


def test_ber_elements_round_trip_and_truncated_ones_are_rejected():
    chance = random.Random(1)
    for _ in range(200):
        elements = [(chance.randrange(256), chance.randbytes(chance.randrange(300))) for _ in range(3)]
        data = b"".join(encode(*element) for element in elements)
        assert decode(data) == elements
        with pytest.raises(LdapError):
            decode(data[:-1])
