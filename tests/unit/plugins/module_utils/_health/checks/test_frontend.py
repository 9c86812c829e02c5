# SPDX-License-Identifier: Apache-2.0
"""Checks of front-ends."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health import probes
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import frontend

from tests.support.ports import free_port

from ..clouds import SERVICES, Break, Fault, Scene, all_of, check, check_texts
from ..probing import HERE, ask, http


def service(machine: str, name: str, **found: bool) -> Break:
    def breaks(scene: Scene) -> None:
        scene.looks(machine)["services"]["services"][name].update(found)

    return breaks


FAULTS: dict[str, Fault] = {
    "the leader lacks a service": (
        service("fe1", "OneGate", runs=True, serves=False),
        ["services_missing"],
        "degraded",
        ("fe1", "degraded", "leader services not running"),
    ),
    "the leader runs no service": (
        all_of(*(service("fe1", name, runs=False, serves=False) for name in SERVICES)),
        ["services_missing"],
        "degraded",
        ("fe1", "degraded", "leader services not running"),
    ),
    "a follower runs all services": (
        all_of(*(service("fe2", name, runs=True, serves=True) for name in SERVICES)),
        ["services_elsewhere"],
        "degraded",
        ("fe2", "degraded", "runs leader services as a follower"),
    ),
    "a follower has a service": (
        service("fe2", "OneFlow", runs=False, serves=True),
        ["services_elsewhere"],
        "degraded",
        ("fe2", "degraded", "runs leader services as a follower"),
    ),
    "a follower runs hooks": (
        service("fe2", "the hook manager", runs=True, serves=False),
        ["services_elsewhere"],
        "degraded",
        ("fe2", "degraded", "runs leader services as a follower"),
    ),
}


@pytest.mark.parametrize("fault", FAULTS)
def test_fault_is_reported(fault: str) -> None:
    check(FAULTS[fault])


def test_messages_match_the_recorded_text(fixtures: Path) -> None:
    check_texts(fixtures / "cloud/verdicts/frontend.txt", FAULTS, frontend.KINDS)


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
