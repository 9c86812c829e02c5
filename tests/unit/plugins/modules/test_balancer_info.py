# SPDX-License-Identifier: Apache-2.0
"""The module balancer_info reports every reason to renew a certificate."""

import json
import time

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system.certificate_series import Series
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

from tests.support.tls import create_ca, sign_series
from tests.unit.plugins.plugin_utils._preflight.inventories import make_key_pair

KEY, OTHER_KEY = (ec.generate_private_key(ec.SECP256R1()) for _ in range(2))
P384_KEY = ec.generate_private_key(ec.SECP384R1())
CA = create_ca(3650)
NAMES = ["DNS:cloud.example.org", "IP:2001:db8::1"]


def sign(key=KEY, ca=CA, names=NAMES, installed=0, edit=lambda _entries: None, **settings):
    """Return the installed certificate and its series, whose entries `edit` may change."""
    series = json.loads(sign_series(encode(key), ca, names, **settings))
    edit(series["entries"])
    return series["entries"][installed]["pem"].encode(), json.dumps(series).encode()


def encode(key, password=b""):
    encryption = serialization.BestAvailableEncryption(password) if password else serialization.NoEncryption()
    return key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, encryption)


@pytest.fixture
def inspect(run, tmp_path):
    """Install a certificate and a key, unless they are None, and return the module's result."""

    def install_and_run(files, key, mode=0o600, **options):
        for name, content in zip(("one.pem", "one.pem.series", "one.pem.key"), (*files, key), strict=True):
            if content is not None:
                (tmp_path / name).write_bytes(content)
                (tmp_path / name).chmod(mode)
        wanted = {
            "ca": CA["one_ca_certificate"],
            "names": ["IP:2001:DB8:0::1", NAMES[0]],
            "days": 365,
            "renew_days": 60,
        }
        return run("balancer_info", certificate=str(tmp_path / "one.pem"), **wanted | options)

    return install_and_run


@pytest.mark.parametrize(("mode", "exposed"), [(0o600, False), (0o640, True)])
def test_certificate_that_matches_its_key_ca_and_names_needs_no_renewal(inspect, mode, exposed):
    result = inspect(sign(), encode(KEY), mode)
    assert (result["current"], result["key_exposed"], result["changed"]) == (True, exposed, False)


CERTIFICATES = {
    "no series, as an earlier release left it": (sign()[0], None),
    "damaged series": (sign()[0], b"[]"),
    "of another series": (sign()[0], sign()[1]),
    "meant for later": sign(installed=1),
    "not renewed": sign(edit=lambda entries: entries[1].update(use_from=time.time() - 4 * 3600)),
    "damaged successor": sign(edit=lambda entries: entries[5].update(pem="damaged")),
    "ends before the CA": sign(edit=list.pop),
    "other validity": sign(days=366),
    "other time of renewal": sign(renew_days=59),
    "other key": sign(key=OTHER_KEY),
    "missing name": sign(names=NAMES[:1]),
    "extra name": sign(names=[*NAMES, "DNS:old.example.org"]),
}


@pytest.mark.parametrize("files", CERTIFICATES.values(), ids=CERTIFICATES)
def test_invalid_certificate_or_series_needs_renewal_but_its_key_stays_usable(inspect, files):
    result = inspect(files, encode(KEY))
    assert (result["current"], result["key_usable"], result["exists"]) == (False, True, True)


NOT_FROM_THE_CA = {
    "missing": (None, sign()[1]),
    "damaged": (sign()[0][:200], sign()[1]),
    "other CA": sign(ca=create_ca(3650)),
    "supplied": (make_key_pair()[0], None),
}


@pytest.mark.parametrize("files", NOT_FROM_THE_CA.values(), ids=NOT_FROM_THE_CA)
def test_key_is_replaced_unless_the_ca_has_issued_the_certificate(inspect, files):
    result = inspect(files, encode(KEY))
    assert (result["current"], result["key_usable"], result["exists"]) == (False, False, files[0] is not None)


def test_certificate_that_the_timer_has_installed_needs_no_renewal(inspect):
    files = sign(installed=1, edit=lambda entries: entries[1].update(use_from=time.time()))
    assert inspect(files, encode(KEY))["current"]


def test_last_certificate_of_a_ca_is_not_signed_again(inspect):
    ca = create_ca(10)
    assert inspect(sign(ca=ca), encode(KEY), ca=ca["one_ca_certificate"])["current"]


@pytest.mark.parametrize(("installed", "current"), [(0, True), (500, False)])
def test_series_of_the_maximum_length_is_extended_when_half_used(inspect, installed, current):
    files = sign(days=3, renew_days=1, installed=installed, edit=lambda all_: all_[installed].update(use_from=0))
    assert len(Series.parse(files[1]).entries) == 1000
    assert inspect(files, encode(KEY), days=3, renew_days=1)["current"] is current


KEYS = {"missing": None, "damaged": encode(KEY)[:80], "encrypted": encode(KEY, b"secret"), "P-384": encode(P384_KEY)}


@pytest.mark.parametrize("key", KEYS.values(), ids=KEYS)
def test_missing_damaged_or_unsupported_key_is_reported_as_unusable(inspect, key):
    result = inspect(sign(P384_KEY), key)
    assert (result["current"], result["key_usable"], result["key_exposed"]) == (False, False, False)


def test_certificate_is_not_reported_as_up_to_date_without_a_ca(inspect):
    assert inspect(sign(), encode(KEY), ca="")["current"] is False


def test_damaged_ca_is_reported(inspect):
    assert "one_ca_certificate" in inspect(sign(), encode(KEY), ca="damaged")["msg"]


def test_interface_is_found_by_its_address(inspect):
    assert inspect((None, None), None, address="127.0.0.1")["interface"] == "lo"
    assert (
        "No interface of this host has the address 203.0.113.77"
        in inspect((None, None), None, address="203.0.113.77")["msg"]
    )
