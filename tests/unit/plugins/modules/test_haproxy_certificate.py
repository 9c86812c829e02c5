# SPDX-License-Identifier: Apache-2.0
"""Preflight, the module haproxy_certificate and the role's tasks, against the real HAProxy."""

import json
import os
import subprocess
import sys
from base64 import b64encode
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.acme import pem
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.certificate import check_certificate
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.cloud import Cloud
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.pem import load_with_openssl
from cryptography import x509
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.support.tls import create_ca, sign_series
from tests.unit.plugins.plugin_utils._preflight.inventories import NOW, make_key_pair
from tests.unit.roles.balancer.proxy import HAPROXY, ROOT

OWN, KEY = make_key_pair("cloud.example.org")
OTHER, OTHER_KEY = make_key_pair()
# Each case is a certificate file, and what preflight reports about it.
FILES = {
    "chain": (OWN + OTHER, ""),
    "Windows": (b"\xef\xbb\xbf" + (OWN + OTHER).replace(b"\n", b"\r\n").rstrip(), ""),
    "comments": (b"subject=M\xfcller\n" + OWN + b"\nissuer\n" + OTHER, ""),
    "with its key": (KEY + OWN + OTHER, ""),
    "reverse order": (OTHER + OWN, "put the cloud's own certificate first"),
    "no line break": (OWN.rstrip() + OTHER, f"line {len(OWN.splitlines())} has a BEGIN or END marker"),
    "indented": (b"  " + OWN.replace(b"\n", b"\n  "), "without indentation"),
    "empty lines": (OWN.replace(b"\n", b"\n\n"), "line 2 is empty"),
    "damaged chain": (OWN + OTHER[:93] + OTHER[158:], "a block is damaged"),
    "UTF-16": (OWN.decode().encode("utf-16"), "UTF-16"),
    "with an old key": (OWN + OTHER_KEY, "different private key"),
}


@pytest.fixture
def installed(tmp_path, monkeypatch):
    """Return the paths of a working certificate and its key."""
    monkeypatch.setenv("PATH", f"{HAPROXY.parent}:{os.environ['PATH']}")
    files = tmp_path / "one.pem", tmp_path / "one.pem.key"
    for file, content in zip(files, (OTHER, OTHER_KEY), strict=True):
        file.write_bytes(content)
    return files


def read_files(files):
    return [file.read_bytes() for file in files]


def preflight(certificate, key, now=NOW):
    cloud = Cloud({"balancers": ["lb1"]}, {}, {"one_certificate": "crt", "one_certificate_key": "key"})
    return " ".join(finding.sentence for finding in check_certificate(cloud, {"crt": certificate, "key": key}, now))


def create_self_signed(directory, bits):
    files = directory / "rsa.crt", directory / "rsa.key"
    command = f"openssl req -x509 -nodes -subj /CN=test -newkey rsa:{bits}".split()
    subprocess.run([*command, "-out", files[0], "-keyout", files[1]], check=True, capture_output=True)
    return files


def install(run, installed, certificate, key=KEY, **options):
    encoded = {"certificate": b64encode(certificate).decode(), "key": b64encode(key).decode()}
    return run("haproxy_certificate", path=str(installed[0]), **encoded, **options)


@pytest.mark.parametrize(("content", "message"), FILES.values(), ids=FILES)
def test_preflight_agrees_with_haproxy_and_a_rejected_file_replaces_nothing(run, installed, content, message):
    reported = preflight(content, KEY)
    assert message in reported and bool(message) == bool(reported)
    assert install(run, installed, content)["failed"] == bool(message)
    assert read_files(installed) == ([OTHER, OTHER_KEY] if message else [content, KEY])


def test_weak_tls_key_is_rejected(run, installed, tmp_path):
    weak = read_files(create_self_signed(tmp_path, 1024))
    assert "key too small" in preflight(*weak, now=None)
    assert "HAProxy rejects" in install(run, installed, *weak)["msg"]


def test_certificate_and_key_are_installed_once_with_mode_0600(run, installed):
    assert install(run, installed, OWN, check=True)["changed"]
    assert read_files(installed) == [OTHER, OTHER_KEY]
    assert [install(run, installed, OWN)["changed"] for _ in range(2)] == [True, False]
    assert [file.stat().st_mode & 0o777 for file in installed[0].parent.iterdir()] == [0o600, 0o600]


@pytest.mark.parametrize("form", ["chain", "Windows", "comments", "with its key"])
def test_replaced_certificate_is_kept_once_for_the_acme_renewal(run, installed, tmp_path, form):
    kept = tmp_path / "state/haproxy/acme.pem"
    install(run, installed, FILES[form][0])
    for pair in ((OTHER, OTHER_KEY), (OWN, KEY)):
        assert install(run, installed, *pair, keep_as=str(kept))["changed"]
        assert pem.load(kept).pem.encode() == OWN + OTHER + KEY
    assert kept.stat().st_mode & 0o777 == 0o600


def test_certificate_of_a_series_is_not_kept_where_it_would_expire(run, installed, tmp_path):
    kept = tmp_path / "haproxy/acme.pem"
    options = {"path": str(installed[0]), "key": b64encode(KEY).decode(), "keep_as": str(kept)}
    for is_kept in (True, False):
        series = sign_series(KEY, create_ca(), ["DNS:cloud.example.org"])
        assert run("haproxy_certificate", series=series, **options)["changed"]
        assert kept.exists() is is_kept
        kept.unlink(missing_ok=True)


def test_damaged_certificate_is_replaced_and_not_kept(run, installed, tmp_path):
    installed[1].write_bytes(KEY)
    assert install(run, installed, OWN, keep_as=str(tmp_path / "haproxy/acme.pem"))["changed"]
    assert not (tmp_path / "haproxy").exists()


@settings(max_examples=40)
@given(st.integers(28, len(OTHER) - 2))
def test_truncated_certificate_chain_is_diagnosed(length):
    """HAProxy 2.6 would load the truncated file, and silently leave out the issuer."""
    assert "no END marker" in preflight(OWN + OTHER[:length], KEY)


def test_the_role_switches_from_a_given_certificate_to_the_clouds_ca(run, installed, tmp_path):
    rsa = create_self_signed(tmp_path, 2048)
    variables = {
        "ansible_python_interpreter": sys.executable,
        "__balancer_certificate": str(installed[0]),
        "__balancer_key": str(installed[1]),
        "__balancer_san": ["DNS:cloud.example.org"],
        "__balancer_acme": "",
        "balancer_name": "cloud.example.org",
        "balancer_certificate": "",
        "balancer_certificate_days": 365,
        "balancer_certificate_renew_days": 60,
        "one_ca_certificate": rsa[0].read_text(),
        "one_ca_key": rsa[1].read_text(),
    }

    def read_state():
        wanted = {
            "ca": variables["one_ca_certificate"],
            "names": variables["__balancer_san"],
            "days": 365,
            "renew_days": 60,
        }
        return run("balancer_info", certificate=str(installed[0]), **wanted)

    def play(**changed):
        changed["__balancer_state"] = read_state()
        tasks = [{"import_tasks": str(ROOT / "roles/balancer/tasks/certificate.yml")}]
        playbook = tmp_path / "play.yml"
        playbook.write_text(
            json.dumps([{"hosts": "all", "gather_facts": False, "vars": variables | changed, "tasks": tasks}])
        )
        command = [Path(sys.executable).with_name("ansible-playbook"), "-i", "localhost,", "-c", "local", playbook]
        done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
        return done.stdout + done.stderr if done.returncode else ""

    assert play(balancer_certificate=str(rsa[0]), balancer_certificate_key=str(rsa[1])) == ""
    assert "one_ca_key is damaged" in play(one_ca_key="damaged")
    assert read_files(installed) == read_files(rsa), "a run that fails before signing leaves the working pair"
    installed[1].unlink()
    assert play() == ""
    signed = read_files(installed)
    assert signed != read_files(rsa) and load_with_openssl(*signed) == ""
    valid_for = datetime.now(UTC) - x509.load_pem_x509_certificate(signed[0]).not_valid_before_utc
    assert valid_for > timedelta(hours=14), "the controller's clock may be ahead by a time zone's offset"
    assert sorted(tmp_path.glob("one.pem*")) == [*installed, tmp_path / "one.pem.series"]
    assert read_state()["current"]
    variables["__balancer_san"] = ["DNS:cloud.example.org", "IP:2001:DB8:0::1"]
    assert play() == ""
    assert read_state()["current"]
    assert installed[0].read_bytes() != signed[0] and installed[1].read_bytes() == signed[1], "a renewal keeps the key"
    variables |= create_ca()
    assert play() == ""
    assert read_state()["current"]
    assert installed[1].read_bytes() != signed[1], "a new CA does not certify a key that may be stolen"


def test_supplied_certificate_deletes_the_series(run, installed, tmp_path):
    series = sign_series(KEY, create_ca(3650), ["DNS:cloud.example.org"])
    options = {"path": str(installed[0]), "series": series, "key": b64encode(KEY).decode()}
    assert [run("haproxy_certificate", **options)["changed"] for _ in range(2)] == [True, False]
    for check, left in ((True, True), (False, False)):
        assert install(run, installed, OWN, check=check)["changed"]
        assert (tmp_path / "one.pem.series").exists() is left
