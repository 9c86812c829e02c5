# SPDX-License-Identifier: Apache-2.0
"""Preflight's errors for certificates that the balancers cannot use."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks.certificate import names_host
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.certificate import (
    get_subject_names,
    validate_key_pair,
)
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.findings import Finding
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.inventory import check_inventory

from .inventories import CA, CERTIFICATE, KEY, NAMES, NOW, hosts, judged, pair, whole

GIVEN = {"one_certificate": "/tls/cloud.pem", "one_certificate_key": "/tls/cloud.key"}
FILES: dict[str, bytes | str] = {"/tls/cloud.pem": CERTIFICATE, "/tls/cloud.key": KEY}


def given(files: dict[str, bytes | str], **common: Any) -> list[Finding]:
    groups = {"frontends": NAMES, "balancers": ("lb1",)}
    of = hosts((*NAMES, "lb1"), **{**GIVEN, **common})
    found: list[Finding] = check_inventory(groups, of, files, NOW)
    return found


def test_valid_certificate_passes() -> None:
    assert given(FILES) == []
    assert given(FILES, one_service_name="cloud.example.org") == []


def test_certificate_and_key_must_both_be_set() -> None:
    assert [fault.variable for fault in given(FILES, one_certificate_key="")] == ["one_certificate_key"]
    assert [fault.variable for fault in given(FILES, one_certificate="")] == ["one_certificate"]


def test_files_that_cannot_be_read_are_both_named() -> None:
    found = given(dict.fromkeys(FILES, "No such file"))
    assert [fault.variable for fault in found] == ["one_certificate", "one_certificate_key"]
    assert "'/tls/cloud.key'" in found[1].sentence and "No such file" in found[1].problem


OTHER = pair("cloud.example.org")


@pytest.mark.parametrize(
    ("certificate", "key", "words"),
    [
        (b"nothing", KEY, "no certificate"),
        (CERTIFICATE, b"nothing", "no private key"),
        (CERTIFICATE, CERTIFICATE, "no private key"),
        (CERTIFICATE, OTHER[1], "another certificate"),
        (*pair(password=b"typed"), "encrypted"),
        (*pair(begins=-100, days=-3), "expired on 2026-11-18"),
        (*pair(begins=3), "not valid before 2026-11-24"),
        (CERTIFICATE, KEY, ""),
        (CERTIFICATE + OTHER[0], KEY, ""),
    ],
    ids=[
        "no certificate",
        "no key",
        "two certificates",
        "mismatch",
        "encrypted",
        "expired",
        "future",
        "valid",
        "chain",
    ],
)
def test_unusable_certificate_or_key_is_reported(certificate: bytes, key: bytes, words: str) -> None:
    problem = validate_key_pair(certificate, key, NOW)
    assert words in problem and bool(words) == bool(problem)
    found = given({"/tls/cloud.pem": certificate, "/tls/cloud.key": key})
    assert [fault.problem for fault in found] == ([problem] if problem else [])
    assert "BEGIN" not in "".join(fault.sentence for fault in found)


@pytest.mark.parametrize(
    ("names", "wanted", "fits"),
    [
        (("cloud.example.org",), "Cloud.example.org", True),
        (("*.example.org",), "cloud.example.org", True),
        (("*.example.org",), "a.cloud.example.org", False),
        (("*.example.org",), "example.org", False),
        ((), "cloud.example.org", False),
    ],
)
def test_certificate_names_are_matched_against_the_service_name(
    names: tuple[str, ...], wanted: str, fits: bool
) -> None:
    assert names_host(get_subject_names(pair(*names)[0]), wanted) is fits


def test_certificate_for_another_name_is_rejected() -> None:
    (fault,) = given(FILES, one_service_name="web.example.org")
    assert "for cloud.example.org, not for one_service_name (web.example.org)" in fault.problem


def test_ca_is_required_without_a_supplied_certificate() -> None:
    found = judged(whole(), one_ca_certificate=None, one_ca_key=None)
    assert [fault.variable for fault in found] == ["one_ca_certificate", "one_ca_key"]
    assert all("nebula.ha.secrets again, which adds only" in fault.fix for fault in found)
    assert judged(whole(balancers=()), one_ca_key=None, one_virtual_ip="") == []


def test_mismatched_ca_key_is_reported_and_redacted() -> None:
    (fault,) = judged(whole(), one_ca_key=OTHER[1].decode())
    assert fault.variable == "one_ca_certificate" and "another certificate" in fault.problem
    assert "BEGIN" not in fault.sentence
    of = hosts((*NAMES, "lb1"), **CA)
    of["lb1"]["one_ca_key"] = OTHER[1].decode()
    (differs,) = check_inventory({"frontends": NAMES, "balancers": ("lb1",)}, of, now=NOW)
    assert differs.variable == "one_ca_key" and "BEGIN" not in differs.sentence
