# SPDX-License-Identifier: Apache-2.0
"""Checks of the certificate."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import certificate

from ..clouds import DAY, NOW, Break, Fault, Scene, check, check_texts, fails, says


def has(**values: object) -> Break:
    return says("lb1", "certificate", **values)


FAULTS: dict[str, Fault] = {
    "a month left": (
        has(not_after=NOW + 30 * DAY),
        ["certificate_aging"],
        "healthy",
        ("lb1", "healthy", "active"),
    ),
    "more than a month left": (has(not_after=NOW + 31 * DAY), [], "healthy", ("lb1", "healthy", "active")),
    "a week left": (
        has(not_after=NOW + 7 * DAY),
        ["certificate_ending"],
        "degraded",
        ("lb1", "degraded", "certificate expires within a week"),
    ),
    "an expired certificate": (
        has(not_after=NOW - 1),
        ["certificate_expired"],
        "no_service",
        ("lb1", "degraded", "certificate has expired"),
    ),
    "a certificate for another name": (
        has(names=["other.example.org"]),
        ["certificate_names"],
        "degraded",
        ("lb1", "degraded", "certificate name mismatch"),
    ),
    "a certificate without names": (
        has(names=[]),
        ["certificate_names"],
        "degraded",
        ("lb1", "degraded", "certificate name mismatch"),
    ),
    "no certificate": (
        fails("lb1", "certificate", "openssl: No such file"),
        ["certificate_unknown"],
        "degraded",
        ("lb1", "degraded", "certificate cannot be read"),
    ),
}


@pytest.mark.parametrize("fault", FAULTS)
def test_fault_is_reported(fault: str) -> None:
    check(FAULTS[fault])


def test_messages_match_the_recorded_text(fixtures: Path) -> None:
    check_texts(fixtures / "cloud/verdicts/certificate.txt", FAULTS, certificate.KINDS)


@pytest.mark.parametrize(
    ("names", "covered"),
    [
        (["CLOUD.example.org"], True),
        (["*.example.org"], True),
        (["*.org"], False),
        (["example.org"], False),
        ([], False),
    ],
)
def test_certificate_must_cover_the_service_name(names: list[str], covered: bool) -> None:
    scene = Scene()
    scene.cloud = replace(scene.cloud, service_name="cloud.example.org")
    for name in ("lb1", "lb2"):
        scene.looks(name)["certificate"]["names"] = names
    assert (scene.verdict().codes() == ()) is covered


def test_openssl_output_is_parsed(fixtures: Path) -> None:
    assert certificate.read_certificate((fixtures / "cloud/openssl.x509.txt").read_text()) == {
        "not_after": 1797884957,
        "names": ["cloud.example.org", "10.213.99.10", "fd00::1"],
    }
    with pytest.raises(ValueError, match="no expiry date"):
        certificate.read_certificate("unable to load certificate")
