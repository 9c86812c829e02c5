# SPDX-License-Identifier: Apache-2.0
"""Checks of front-ends."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health import probes
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import frontend

from tests.support.ports import free_port

from ..clouds import SERVICES, Break, Case, Scene, all_of, assert_catalog_is_covered, assert_reported
from ..probing import HERE, ask, http


def service(machine: str, name: str, **found: bool) -> Break:
    def breaks(scene: Scene) -> None:
        scene.looks(machine)["services"]["services"][name].update(found)

    return breaks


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
    "a follower has a service": Case(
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


def test_every_problem_code_and_next_step_has_a_case() -> None:
    assert_catalog_is_covered(CASES, frontend.KINDS)


def test_services_probe_reports_running_and_serving(serve: Callable[..., int], monkeypatch: pytest.MonkeyPatch) -> None:
    """A service is expected if its package is installed, runs if systemd reports so, and serves if HTTP responds."""
    there = {"address": HERE, "port": serve(http("401 Unauthorized", ""))}
    gone = {"address": HERE, "port": free_port()}
    plain = {"address": HERE, "port": 0, "package": ""}
    wanted = [
        {"name": "there", "unit": "there.service", "package": "dpkg", **there},
        {"name": "gone", "unit": "gone.service", "package": "", **gone},
        {"name": "not installed", "unit": "other.service", "package": "no-such-package", **there},
        *({"name": state, "unit": f"{state}.timer", **plain} for state in ("active", "activating", "deactivating")),
    ]
    states = {"there": "inactive", "gone": "active"}

    def systemctl(*command: str) -> str:
        if command[0] != "systemctl":
            return str(output(*command))
        shown = {name: states.get(name.partition(".")[0], name.partition(".")[0]) for name in command[3:]}
        return "\n".join(f"Id={name}\nActiveState={state}\n" for name, state in shown.items())

    output = probes.output
    monkeypatch.setattr(probes, "output", systemctl)
    assert ask(frontend.probe_services, services=wanted)["services"] == {
        "there": {"unit": "there", "runs": False, "serves": True},
        "gone": {"unit": "gone", "runs": True, "serves": False},
        "active": {"unit": "active.timer", "runs": True, "serves": True},
        "activating": {"unit": "activating.timer", "runs": True, "serves": False},
        "deactivating": {"unit": "deactivating.timer", "runs": False, "serves": False},
    }


def test_systemd_is_not_queried_without_expected_services(monkeypatch: pytest.MonkeyPatch) -> None:
    """Without unit names, systemd would list all units."""

    def asked(_names: object) -> dict[str, str]:
        raise probes.ProbeError("systemd was queried")

    monkeypatch.setattr(probes, "units", asked)
    wanted = [{"name": "OneFlow", "unit": "a.service", "package": "no-such-package", "address": HERE, "port": 1}]
    assert ask(frontend.probe_services, services=wanted) == {"services": {}, "failure": None}
