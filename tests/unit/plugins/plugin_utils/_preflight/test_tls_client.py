# SPDX-License-Identifier: Apache-2.0
"""Preflight accepts a certificate only if a client would."""

import ipaddress
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.certificate import warn_about_certificate
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.inventory import build_cloud
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.tls_client import find_rejection
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import ExtendedKeyUsageOID as Usage

from .inventories import NOW, hosts
from .test_certificate import GIVEN, check_supplied

CASE = Path(__file__).parents[3] / "fixtures/cases/certificate-for-clients-only.pem"
CA = x509.BasicConstraints(ca=True, path_length=None)
NAME = x509.SubjectAlternativeName([x509.DNSName("cloud.example.org")])
SERVER, CLIENT = x509.ExtendedKeyUsage([Usage.SERVER_AUTH]), x509.ExtendedKeyUsage([Usage.CLIENT_AUTH])


class Party:
    """A certificate with its key. Of its extensions, only the names and extended usages are not critical."""

    def __init__(self, name, issuer, *extensions, key=None, days=36500, begins=datetime(2020, 1, 1, tzinfo=UTC)):
        self.key = key or ec.generate_private_key(ec.SECP256R1())
        self.name = x509.Name.from_rfc4514_string(f"CN={name}")
        issuer = issuer or self
        validity = begins, NOW + timedelta(days=days)
        builder = x509.CertificateBuilder(
            issuer.name, self.name, self.key.public_key(), x509.random_serial_number(), *validity
        )
        for one in extensions:
            builder = builder.add_extension(one, not isinstance(one, (type(NAME), type(SERVER))))
        self.pem = builder.sign(issuer.key, hashes.SHA256()).public_bytes(Encoding.PEM)


def permit(*names):
    usages = ("digital_signature", "content_commitment", "key_encipherment", "data_encipherment", "key_agreement")
    usages += ("key_cert_sign", "crl_sign", "encipher_only", "decipher_only")
    return x509.KeyUsage(**{usage: usage in names for usage in usages})


RSA = rsa.generate_private_key(65537, 2048)
ROOT = Party("Root", None, CA)
ISSUER = Party("Issuer", ROOT, CA)
EXPIRED = Party("Issuer", ROOT, CA, key=ISSUER.key, days=-400)
FUTURE = Party("Issuer", ROOT, CA, key=ISSUER.key, days=40000, begins=NOW + timedelta(days=1))
OLD_ROOT = Party("Root", None, CA, key=ROOT.key, days=-400)
# Basic constraints that spell out their default, as BER allows and DER does not.
BER = x509.UnrecognizedExtension(x509.ObjectIdentifier("2.5.29.19"), bytes.fromhex("3003010100"))
OWN = Party("cloud", ISSUER, NAME, SERVER, permit("digital_signature"))


def check(own, *others):
    key = own.key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    files = {"/tls/cloud.pem": b"".join(one.pem for one in (own, *others)), "/tls/cloud.key": key}
    return " ".join(finding.problem for finding in check_supplied(files))


def warn(*parties):
    cloud = build_cloud({"balancers": ("lb1",)}, hosts(("lb1",), **GIVEN))[0]
    return " ".join(warn_about_certificate(cloud, {"/tls/cloud.pem": b"".join(one.pem for one in parties)}, NOW))


def issue(*extensions, **options):
    return Party("cloud", ISSUER, *extensions, **options), ISSUER


def issue_under(*extensions, parent=ROOT):
    issuer = Party("Other issuer", parent, *extensions)
    return Party("cloud", issuer, NAME), issuer, parent


def constrain(domain):
    return x509.NameConstraints([x509.DNSName(domain)], None)


def test_certificate_for_clients_only_is_refused_with_its_usage():
    problem, _fix = find_rejection(CASE.read_bytes(), b"", NOW)
    assert "extended key usage is clientAuth, without serverAuth" in problem


REJECTED = {
    "its extended key usage is clientAuth": issue(NAME, CLIENT),
    "2.5.29.37.0, without serverAuth": issue(NAME, x509.ExtendedKeyUsage([Usage.ANY_EXTENDED_KEY_USAGE])),
    "unhandled critical extension": issue(NAME, x509.UnrecognizedExtension(x509.ObjectIdentifier("1.2.3"), b"\5\0")),
    "CN=Issuer is valid only from": (OWN, EXPIRED),
    "unsuitable certificate purpose": issue(NAME, CLIENT, BER),
    "certificate signature failure": (OWN, Party("Issuer", ROOT, CA)),
    "may not sign for servers": issue_under(CA, CLIENT),
    "invalid ca certificate": issue_under(x509.BasicConstraints(ca=False, path_length=None)),
    "trusts its CA rejects it": issue_under(CA, permit("crl_sign")),
    "permitted subtree violation": issue_under(CA, constrain("example.com")),
    "path length": issue_under(CA, parent=Party("Short root", None, x509.BasicConstraints(ca=True, path_length=0))),
}
WARNED = {
    "lacks digitalSignature": issue(NAME, permit("key_encipherment"), key=RSA),
    "no DNS name or address": (Party("cloud.example.org", None, CA),),
    "type of key": issue(NAME, key=ed25519.Ed25519PrivateKey.generate()),
    "P-256 and P-384": issue(NAME, key=ec.generate_private_key(ec.SECP521R1())),
    "is its issuer, CN=Issuer": (OWN, ROOT),
    "CN=Root is valid only": (OWN, ISSUER, Party("Root", Party("Old root", None, CA), CA, key=ROOT.key, days=-400)),
    "Root is valid only from": (Party("cloud", ROOT, NAME), OLD_ROOT),
}
ACCEPTED = {
    "wildcard": issue(x509.SubjectAlternativeName([x509.DNSName("*.example.org")])),
    "address": issue(x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address("192.0.2.10"))])),
    "that only OpenSSL can parse": issue(NAME, BER),
    "with the current and the next issuer": (OWN, FUTURE, ISSUER),
    "without its issuer": (OWN,),
    "twice": (OWN, OWN),
    "with its issuer": (OWN, ISSUER),
    "with the root, in any order": (OWN, ROOT, ISSUER),
    "with an expired and a renewed issuer": (OWN, EXPIRED, ISSUER),
    "with an unrelated expired certificate": (OWN, ISSUER, Party("Old", None, CA, days=-400)),
    "RSA": issue(NAME, key=RSA),
    "for servers and clients": issue(NAME, x509.ExtendedKeyUsage([Usage.CLIENT_AUTH, Usage.SERVER_AUTH])),
    "from openssl req -x509": (Party("cloud", None, CA, NAME),),
    "within its issuer's constraints": issue_under(CA, SERVER, constrain("example.org")),
}


@pytest.mark.parametrize("reason", REJECTED)
def test_certificate_that_clients_reject_is_refused(reason):
    assert reason in check(*REJECTED[reason])


@pytest.mark.parametrize("case", ACCEPTED)
def test_certificate_that_clients_accept_passes(case):
    assert check(*ACCEPTED[case]) == warn(*ACCEPTED[case]) == ""


@pytest.mark.parametrize("reason", WARNED)
def test_certificate_that_only_some_clients_reject_passes_with_a_warning(reason):
    assert check(*WARNED[reason]) == ""
    assert reason in warn(*WARNED[reason])
