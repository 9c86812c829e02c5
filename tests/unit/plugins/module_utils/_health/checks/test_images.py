# SPDX-License-Identifier: Apache-2.0
"""Health reports a front-end that cannot import tenants' images. The datastore guard's tests run the probe too."""

from ansible_collections.nebula.ha.plugins.module_utils._health.checks import images

from ..clouds import Case, assert_catalog_is_covered, assert_reported, probe_returns

CASES = {
    "unconfined": Case(
        probe_returns("fe2", "image_sandboxes", failure="The convert job is not confined: it can use the network"),
        {"image_imports_down": ["fe2"]},
        "degraded",
        ("fe2", "degraded", "cannot import users' images"),
        ["images: the convert job is not confined"],
    )
}


def test_failed_sandbox_degrades_its_front_end():
    assert_reported(CASES["unconfined"])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes():
    assert_catalog_is_covered(CASES, images.KINDS)


def test_slow_start_of_a_sandbox_is_not_reported_as_its_failure():
    slow = probe_returns("fe2", "image_sandboxes", failure="no response within 20.5 s")
    assert_reported(Case(slow, {"probe_timeout": ["fe2"]}, "degraded", ("fe2", "degraded", "check timed out"), []))
