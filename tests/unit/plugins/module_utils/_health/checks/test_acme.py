# SPDX-License-Identifier: Apache-2.0
"""Health checks of the ACME certificate's renewal."""

from __future__ import annotations

import json
import time
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import acme
from ansible_collections.nebula.ha.plugins.module_utils._health.probes import ProbeError

from ..clouds import DAY, NOW, Case, Injection, assert_catalog_is_covered, assert_reported, probe_fails, probe_returns

HEALTHY, FAILING = ("lb1", "healthy", "active"), ("lb1", "degraded", "certificate renewal fails")


def status(days_left: int | None, host: str = "lb1", failures: int = 0, error: str = "") -> Injection:
    """Report a certificate that is valid for 90 days, or none."""
    start, end = (None, None) if days_left is None else (NOW + (days_left - 90) * DAY, NOW + days_left * DAY)
    return probe_returns(
        host, "acme", not_before=start, not_after=end, as_configured=end is not None, failures=failures, error=error
    )


CASES = {
    "a short outage of the CA": Case(status(29, failures=3, error="503"), {}, "healthy", HEALTHY),
    "repeated failures": Case(
        status(29, failures=4, error="refused"), {"acme_failing": ["lb1"]}, "degraded", FAILING, ["renewed: refused."]
    ),
    "an overdue renewal": Case(status(14), {"acme_failing": ["lb1"]}, "degraded", FAILING),
    "the first order runs": Case(status(None), {"acme_pending": ["lb1"]}, "healthy", HEALTHY),
    "the first order failed": Case(
        status(None, failures=1, error="NXDOMAIN"), {"acme_failing": ["lb1"]}, "degraded", FAILING, ["NXDOMAIN"]
    ),
    "expired on the holder": Case(
        status(-1), {"acme_expired": ["lb1"]}, "no_service", ("lb1", "degraded", "ACME certificate has expired")
    ),
    "expired on the standby": Case(status(-1, "lb2"), {"acme_failing": ["lb2"]}, "degraded", HEALTHY),
    "a wrong setting long before the renewal": Case(
        probe_returns("lb1", "acme", not_before=NOW, not_after=NOW + 90 * DAY, error="", mistake="no token"),
        {"acme_misconfigured": ["lb1"]},
        "degraded",
        ("lb1", "degraded", "an ACME setting is wrong"),
        ["no token"],
    ),
    "a stopped service": Case(
        probe_fails("lb1", "acme", "nebula-acme is stopped"),
        {"acme_stopped": ["lb1"]},
        "degraded",
        ("lb1", "degraded", "certificate renewal is not running"),
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_renewal_state_gives_the_expected_health_and_problems(case: str) -> None:
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes() -> None:
    assert_catalog_is_covered(CASES, acme.KINDS)


def test_probe_fails_on_a_missing_or_stale_status(tmp_path: Path) -> None:
    path = tmp_path / "status.json"
    assert acme.probe_acme({"acme_status": ""}) is None
    with pytest.raises(ProbeError, match="stopped"):
        acme.probe_acme({"acme_status": str(path)})
    path.write_text(json.dumps({"time": time.time() - 3600}))
    with pytest.raises(ProbeError, match="unresponsive"):
        acme.probe_acme({"acme_status": str(path)})
