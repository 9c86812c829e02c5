# SPDX-License-Identifier: Apache-2.0
"""Health checks that apply to every host."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import host

from ..clouds import Fault, Scene, check, check_texts, fails
from ..probing import HERE, ask


def not_a_word(scene: Scene) -> None:
    scene.results["cache2"] = {"msg": "/usr/bin/python3: not found.\n", "failed": True}


FAULTS: dict[str, Fault] = {
    "a host is unreachable": (
        lambda scene: scene.unreachable("node2"),
        ["machine_unreachable"],
        "degraded",
        ("node2", "down", "unreachable"),
    ),
    "a host cannot be probed": (
        not_a_word,
        ["machine_unknown"],
        "degraded",
        ("cache2", "degraded", "probe failed"),
    ),
}


FAULTS |= {
    f"a host does not report its {question}": (
        fails(name, question, "no response within 10.5 s"),
        ["machine_unknown"],
        "degraded",
        (name, "degraded", "probe failed"),
    )
    for name, question in {"node1": "addresses", "lb1": "units", "fe1": "services"}.items()
}


@pytest.mark.parametrize("fault", FAULTS)
def test_fault_is_reported(fault: str) -> None:
    check(FAULTS[fault])


def test_messages_match_the_recorded_text(fixtures: Path) -> None:
    check_texts(fixtures / "cloud/verdicts/host.txt", FAULTS, host.KINDS)


def test_address_probe_lists_interface_addresses(fixtures: Path) -> None:
    assert HERE in ask(host.probe_addresses)["addresses"]
    found = host.interface_addresses((fixtures / "cloud/ip.address.json").read_text())
    assert found[:2] == ["127.0.0.1", "::1"]
    assert "10.213.99.21" in found
