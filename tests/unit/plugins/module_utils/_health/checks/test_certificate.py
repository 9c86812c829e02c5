# SPDX-License-Identifier: Apache-2.0
"""Health checks of the balancers' TLS certificate."""

from __future__ import annotations

import subprocess
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import certificate

from ..clouds import (
    DAY,
    NOW,
    Case,
    Injection,
    Scenario,
    assert_catalog_is_covered,
    assert_reported,
    probe_fails,
    probe_returns,
)


def certificate_has(**values: object) -> Injection:
    return probe_returns("lb1", "certificate", **values)


CASES = {
    "a month left": Case(
        certificate_has(not_after=NOW + 30 * DAY),
        {"certificate_aging": ["lb1"]},
        "healthy",
        ("lb1", "healthy", "active"),
        ["in 30 days"],
    ),
    "more than a month left": Case(
        certificate_has(not_after=NOW + 31 * DAY), {}, "healthy", ("lb1", "healthy", "active")
    ),
    "a week left, and a successor": Case(
        certificate_has(not_after=NOW + 7 * DAY, use_from=NOW - 300 * DAY, use_until=NOW - 3600),
        {},
        "healthy",
        ("lb1", "healthy", "active"),
    ),
    "a failed renewal": Case(
        certificate_has(not_after=NOW + 59 * DAY, use_from=NOW - 300 * DAY, use_until=NOW - 4 * 3600),
        {"certificate_not_renewed": ["lb1"]},
        "degraded",
        ("lb1", "degraded", "certificate was not renewed"),
        ["expires in 59 days"],
    ),
    "a certificate that a wrong clock has selected": Case(
        certificate_has(not_after=NOW + 900 * DAY, use_from=NOW + 700 * DAY, use_until=NOW + 840 * DAY),
        {"certificate_not_renewed": ["lb1"]},
        "degraded",
        ("lb1", "degraded", "certificate was not renewed"),
        ["later date"],
    ),
    "an expired certificate with a successor": Case(
        certificate_has(not_after=NOW - 1, use_from=NOW - 300 * DAY, use_until=NOW - 60 * DAY),
        {"certificate_expired": ["lb1"]},
        "no_service",
        ("lb1", "degraded", "certificate has expired"),
        ["expired."],
    ),
    "the last week of the last certificate": Case(
        certificate_has(not_after=NOW + 7 * DAY, use_from=NOW - 100 * DAY, use_until=None),
        {"certificate_ending": ["lb1"]},
        "degraded",
        ("lb1", "degraded", "certificate expires within a week"),
        ["in 7 days"],
    ),
    "a CA with five months left": Case(
        probe_returns("fe1", "issuers", periods=[[NOW - 3500 * DAY, NOW + 150 * DAY]]),
        {"ca_ending": [None]},
        "healthy",
        ("lb1", "healthy", "active"),
        ["is valid until"],
    ),
    "a new CA that lasts a month": Case(
        probe_returns("fe1", "issuers", periods=[[NOW, NOW + 30 * DAY]]), {}, "healthy", ("lb1", "healthy", "active")
    ),
    "a week left": Case(
        certificate_has(not_after=NOW + 7 * DAY),
        {"certificate_ending": ["lb1"]},
        "degraded",
        ("lb1", "degraded", "certificate expires within a week"),
        ["in 7 days"],
    ),
    "an expired certificate": Case(
        certificate_has(not_after=NOW - 1),
        {"certificate_expired": ["lb1"]},
        "no_service",
        ("lb1", "degraded", "certificate has expired"),
        ["expired."],
    ),
    "a certificate for another name": Case(
        certificate_has(names=["other.example.org"]),
        {"certificate_names": ["lb1"]},
        "degraded",
        ("lb1", "degraded", "certificate name mismatch"),
        ["other.example.org, but users connect to 10.0.0.100"],
    ),
    "a certificate without names": Case(
        certificate_has(names=[]),
        {"certificate_names": ["lb1"]},
        "degraded",
        ("lb1", "degraded", "certificate name mismatch"),
        ["valid for no name"],
    ),
    "no certificate": Case(
        probe_fails("lb1", "certificate", "openssl: No such file"),
        {"certificate_unknown": ["lb1"]},
        "degraded",
        ("lb1", "degraded", "certificate cannot be read"),
        ["openssl: No such file"],
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_certificate_state_gives_the_expected_health_and_problems(case: str) -> None:
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes() -> None:
    assert_catalog_is_covered(CASES, certificate.KINDS)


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
    scenario = Scenario()
    scenario.cloud = replace(scenario.cloud, service_name="cloud.example.org")
    for name in ("lb1", "lb2"):
        scenario.probes(name)["certificate"]["names"] = names
    assert (scenario.evaluate().codes() == ()) is covered


def test_openssl_output_is_parsed(fixtures: Path) -> None:
    assert certificate.read_certificate((fixtures / "cloud/openssl.x509.txt").read_text()) == {
        "not_after": 1797884957,
        "names": ["cloud.example.org", "10.213.99.10", "fd00::1"],
    }
    with pytest.raises(ValueError, match="no expiry date"):
        certificate.read_certificate("unable to load certificate")


@pytest.mark.parametrize(("is_ca", "days"), [("TRUE", [3650]), ("FALSE", [])])
def test_validity_is_read_of_ca_certificates_only(tmp_path: Path, is_ca: str, days: list[int]) -> None:
    command = "openssl req -x509 -config /dev/null -newkey ed25519 -noenc -keyout key -subj /CN=a -days 3650 -addext"
    pem = subprocess.check_output([*command.split(), f"basicConstraints=CA:{is_ca}"], cwd=tmp_path, text=True)
    found = certificate.probe_issuers({"login": {"ca": pem}})
    assert found is not None
    assert [round((end - start) / DAY) for start, end in found["periods"]] == days
    assert certificate.probe_issuers({"login": None}) is None
