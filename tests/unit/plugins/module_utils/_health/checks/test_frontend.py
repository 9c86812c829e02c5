# SPDX-License-Identifier: Apache-2.0
"""Health checks of the services on front-ends."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health import probes
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import frontend

from tests.support.ports import free_port

from ..clouds import SERVICES, Case, Injection, Scenario, all_of, assert_catalog_is_covered, assert_reported
from ..probing import LOOPBACK, http_responder, run_probe


def service(host: str, name: str, **found: bool) -> Injection:
    def inject(scenario: Scenario) -> None:
        scenario.probes(host)["services"]["services"][name].update(found)

    return inject


CASES = {
    "the leader lacks a service": Case(
        service("fe1", "OneGate", runs=True, serves=False),
        {"services_missing": ["fe1"]},
        "degraded",
        ("fe1", "degraded", "leader services not running"),
        ["but OneGate is not", "nebula-leader-services opennebula-gate"],
    ),
    "the leader runs no service": Case(
        all_of(*(service("fe1", name, runs=False, serves=False) for name in SERVICES)),
        {"services_missing": ["fe1"]},
        "degraded",
        ("fe1", "degraded", "leader services not running"),
        ["OneFlow, OneGate, the hook manager and the showback timer are not"],
    ),
    "a follower runs all services": Case(
        all_of(*(service("fe2", name, runs=True, serves=True) for name in SERVICES)),
        {"services_elsewhere": ["fe2"]},
        "degraded",
        ("fe2", "degraded", "runs leader services as a follower"),
    ),
    "a service responds on a follower": Case(
        service("fe2", "OneFlow", runs=False, serves=True),
        {"services_elsewhere": ["fe2"]},
        "degraded",
        ("fe2", "degraded", "runs leader services as a follower"),
        ["runs OneFlow, but the leader is fe1"],
    ),
    "a follower runs hooks": Case(
        service("fe2", "the hook manager", runs=True, serves=False),
        {"services_elsewhere": ["fe2"]},
        "degraded",
        ("fe2", "degraded", "runs leader services as a follower"),
        ["runs the hook manager,"],
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_leader_service_state_gives_the_expected_health_and_problems(case: str) -> None:
    assert_reported(CASES[case])


def test_cases_cover_every_health_problem_code_and_its_suggested_fixes() -> None:
    assert_catalog_is_covered(CASES, frontend.KINDS)


def test_services_probe_reports_whether_each_unit_runs_and_responds_to_http(
    serve: Callable[..., int], monkeypatch: pytest.MonkeyPatch
) -> None:
    """A service is expected if its package is installed, runs if systemd reports so, and serves if HTTP responds."""
    listening = {"address": LOOPBACK, "port": serve(http_responder("401 Unauthorized", ""))}
    closed = {"address": LOOPBACK, "port": free_port()}
    plain = {"address": LOOPBACK, "port": 0, "package": ""}
    desired = [
        {"name": "listening", "unit": "listening.service", "package": "dpkg", **listening},
        {"name": "closed", "unit": "closed.service", "package": "", **closed},
        {"name": "not installed", "unit": "other.service", "package": "no-such-package", **listening},
        *({"name": state, "unit": f"{state}.timer", **plain} for state in ("active", "activating", "deactivating")),
    ]
    states = {"listening": "inactive", "closed": "active"}

    def systemctl(*command: str) -> str:
        if command[0] != "systemctl":
            return str(output(*command))
        shown = {name: states.get(name.partition(".")[0], name.partition(".")[0]) for name in command[3:]}
        return "\n".join(f"Id={name}\nActiveState={state}\n" for name, state in shown.items())

    output = probes.output
    monkeypatch.setattr(probes, "output", systemctl)
    assert run_probe(frontend.probe_services, services=desired)["services"] == {
        "listening": {"unit": "listening", "runs": False, "serves": True},
        "closed": {"unit": "closed", "runs": True, "serves": False},
        "active": {"unit": "active.timer", "runs": True, "serves": True},
        "activating": {"unit": "activating.timer", "runs": True, "serves": False},
        "deactivating": {"unit": "deactivating.timer", "runs": False, "serves": False},
    }


def test_systemd_is_not_queried_without_expected_services(monkeypatch: pytest.MonkeyPatch) -> None:
    """Without unit names, systemd would list all units."""

    def reject(_names: object) -> dict[str, str]:
        raise probes.ProbeError("systemd was queried")

    monkeypatch.setattr(probes, "units", reject)
    desired = [{"name": "OneFlow", "unit": "a.service", "package": "no-such-package", "address": LOOPBACK, "port": 1}]
    assert run_probe(frontend.probe_services, services=desired) == {"services": {}, "failure": None}
