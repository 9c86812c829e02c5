# SPDX-License-Identifier: Apache-2.0
"""The module balancer_info reports every reason to renew a certificate."""

import ipaddress
from datetime import UTC, datetime, timedelta

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

CA_KEY, KEY, OTHER_KEY = (ec.generate_private_key(ec.SECP256R1()) for _ in range(3))
P384_KEY = ec.generate_private_key(ec.SECP384R1())
NAMES = [x509.DNSName("cloud.example.org"), x509.IPAddress(ipaddress.ip_address("2001:db8::1"))]


def sign(key=KEY, issuer=CA_KEY, names=NAMES, days=(-1, 61)):
    subject = x509.Name.from_rfc4514_string("CN=test")
    start, end = (datetime.now(UTC) + timedelta(days=day) for day in days)
    builder = x509.CertificateBuilder(subject, subject, key.public_key(), 1, start, end)
    authority = x509.AuthorityKeyIdentifier.from_issuer_public_key(issuer.public_key())
    for extension in (authority, *([x509.SubjectAlternativeName(names)] if names else [])):
        builder = builder.add_extension(extension, critical=False)
    return builder.sign(issuer, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)


def encode(key, password=b""):
    encryption = serialization.BestAvailableEncryption(password) if password else serialization.NoEncryption()
    return key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, encryption)


@pytest.fixture
def inspect(run, tmp_path):
    """Install a certificate and a key, unless they are None, and return the module's result."""

    def install_and_run(certificate, key, mode=0o600, **options):
        for name, content in (("one.pem", certificate), ("one.pem.key", key)):
            if content is not None:
                (tmp_path / name).write_bytes(content)
                (tmp_path / name).chmod(mode)
        wanted = {"ca": sign(CA_KEY).decode(), "names": ["IP:2001:DB8:0::1", "DNS:cloud.example.org"], "renew_days": 60}
        return run("balancer_info", certificate=str(tmp_path / "one.pem"), **wanted | options)

    return install_and_run


@pytest.mark.parametrize(("mode", "exposed"), [(0o600, False), (0o640, True)])
def test_certificate_that_matches_its_key_ca_and_names_needs_no_renewal(inspect, mode, exposed):
    result = inspect(sign(), encode(KEY), mode)
    assert (result["current"], result["key_exposed"], result["changed"]) == (True, exposed, False)


CERTIFICATES = {
    "missing": None,
    "damaged": sign()[:200],
    "expires soon": sign(days=(-1, 59)),
    "not valid yet": sign(days=(61, 400)),
    "other key": sign(key=OTHER_KEY),
    "other CA": sign(issuer=OTHER_KEY),
    "missing name": sign(names=NAMES[:1]),
    "extra name": sign(names=[*NAMES, x509.DNSName("old.example.org")]),
    "no names": sign(names=[]),
}


@pytest.mark.parametrize("certificate", CERTIFICATES.values(), ids=CERTIFICATES)
def test_invalid_or_expiring_certificate_needs_renewal_but_its_key_stays_usable(inspect, certificate):
    result = inspect(certificate, encode(KEY))
    assert (result["current"], result["key_usable"], result["exists"]) == (False, True, certificate is not None)


KEYS = {"missing": None, "damaged": encode(KEY)[:80], "encrypted": encode(KEY, b"secret"), "P-384": encode(P384_KEY)}


@pytest.mark.parametrize("key", KEYS.values(), ids=KEYS)
def test_missing_damaged_or_unsupported_key_is_reported_as_unusable(inspect, key):
    result = inspect(sign(P384_KEY), key)
    assert (result["current"], result["key_usable"], result["key_exposed"]) == (False, False, False)


def test_certificate_is_not_reported_as_up_to_date_without_a_ca(inspect):
    assert inspect(sign(), encode(KEY), ca="")["current"] is False


def test_certificate_needs_renewal_while_the_path_that_outdates_it_exists(inspect, tmp_path):
    assert inspect(sign(), encode(KEY), outdated_by=str(tmp_path / "missing"))["current"]
    assert not inspect(sign(), encode(KEY), outdated_by=str(tmp_path))["current"]


def test_damaged_ca_is_reported(inspect):
    assert "one_ca_certificate" in inspect(sign(), encode(KEY), ca="damaged")["msg"]


def test_interface_is_found_by_its_address(inspect):
    assert inspect(None, None, address="127.0.0.1")["interface"] == "lo"
    assert (
        "No interface of this host has the address 203.0.113.77" in inspect(None, None, address="203.0.113.77")["msg"]
    )
