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

from .inventories import CA, CERTIFICATE, KEY, NAMES, NOW, check_cloud, full_groups, hosts, make_key_pair

GIVEN = {"one_certificate": "/tls/cloud.pem", "one_certificate_key": "/tls/cloud.key"}
FILES: dict[str, bytes | str] = {"/tls/cloud.pem": CERTIFICATE, "/tls/cloud.key": KEY}


def check_supplied(files: dict[str, bytes | str], **common: Any) -> list[Finding]:
    groups = {"frontends": NAMES, "balancers": ("lb1",)}
    hostvars = hosts((*NAMES, "lb1"), **{**GIVEN, **common})
    found: list[Finding] = check_inventory(groups, hostvars, files, NOW)
    return found


def test_valid_certificate_passes_preflight() -> None:
    assert check_supplied(FILES) == []
    assert check_supplied(FILES, one_service_name="cloud.example.org") == []


def test_certificate_and_key_must_both_be_set() -> None:
    assert [finding.variable for finding in check_supplied(FILES, one_certificate_key="")] == ["one_certificate_key"]
    assert [finding.variable for finding in check_supplied(FILES, one_certificate="")] == ["one_certificate"]


def test_unreadable_certificate_and_key_files_are_both_reported() -> None:
    found = check_supplied(dict.fromkeys(FILES, "No such file"))
    assert [finding.variable for finding in found] == ["one_certificate", "one_certificate_key"]
    assert "'/tls/cloud.key'" in found[1].sentence and "No such file" in found[1].problem


OTHER = make_key_pair("cloud.example.org")


@pytest.mark.parametrize(
    ("certificate", "key", "phrase"),
    [
        (b"nothing", KEY, "no certificate"),
        (CERTIFICATE, b"nothing", "no private key"),
        (CERTIFICATE, CERTIFICATE, "no private key"),
        (CERTIFICATE, OTHER[1], "another certificate"),
        (*make_key_pair(password=b"typed"), "encrypted"),
        (*make_key_pair(valid_from=-100, days=-3), "expired on 2026-11-18"),
        (*make_key_pair(valid_from=3), "not valid before 2026-11-24"),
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
def test_unusable_certificate_or_key_is_reported(certificate: bytes, key: bytes, phrase: str) -> None:
    problem = validate_key_pair(certificate, key, NOW)
    assert phrase in problem and bool(phrase) == bool(problem)
    found = check_supplied({"/tls/cloud.pem": certificate, "/tls/cloud.key": key})
    assert [finding.problem for finding in found] == ([problem] if problem else [])
    assert "BEGIN" not in "".join(finding.sentence for finding in found)


@pytest.mark.parametrize(
    ("names", "desired", "matches"),
    [
        (("cloud.example.org",), "Cloud.example.org", True),
        (("*.example.org",), "cloud.example.org", True),
        (("*.example.org",), "a.cloud.example.org", False),
        (("*.example.org",), "example.org", False),
        ((), "cloud.example.org", False),
    ],
)
def test_certificate_names_are_matched_against_the_service_name(
    names: tuple[str, ...], desired: str, matches: bool
) -> None:
    assert names_host(get_subject_names(make_key_pair(*names)[0]), desired) is matches


def test_certificate_for_another_name_is_rejected() -> None:
    (finding,) = check_supplied(FILES, one_service_name="web.example.org")
    assert "for cloud.example.org, not for one_service_name (web.example.org)" in finding.problem


def test_ca_is_required_without_a_supplied_certificate() -> None:
    found = check_cloud(full_groups(), one_ca_certificate=None, one_ca_key=None)
    assert [finding.variable for finding in found] == ["one_ca_certificate", "one_ca_key"]
    assert all("nebula.ha.secrets again, which adds only" in finding.fix for finding in found)
    assert check_cloud(full_groups(balancers=()), one_ca_key=None, one_virtual_ip="") == []


def test_mismatched_ca_key_is_reported_and_redacted() -> None:
    (finding,) = check_cloud(full_groups(), one_ca_key=OTHER[1].decode())
    assert finding.variable == "one_ca_certificate" and "another certificate" in finding.problem
    assert "BEGIN" not in finding.sentence
    hostvars = hosts((*NAMES, "lb1"), **CA)
    hostvars["lb1"]["one_ca_key"] = OTHER[1].decode()
    (differs,) = check_inventory({"frontends": NAMES, "balancers": ("lb1",)}, hostvars, now=NOW)
    assert differs.variable == "one_ca_key" and "BEGIN" not in differs.sentence
