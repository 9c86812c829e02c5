# SPDX-License-Identifier: Apache-2.0
"""Properties that every message in the health report of a zone or a cloud must have."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._health.problems import Kind

# An unfilled placeholder, the repr of a Python value, or the gap that an empty value leaves.
MALFORMED = re.compile(r"[{}]|\bNone\b|\['|\(\)|  | [,:]| \.( |$)|\w\.\.( |$)")
# This message names a dead node, and not the host that found the problem.
NOT_ABOUT_THE_HOST = ("failover_waits",)


def group_hosts(problems: Sequence[Mapping[str, Any]], host_key: str) -> dict[str, list[str | None]]:
    """Return the affected hosts by problem code, in report order."""
    hosts: dict[str, list[str | None]] = {}
    for problem in problems:
        hosts.setdefault(problem["code"], []).append(problem[host_key])
    return hosts


def assert_well_formed(health: Mapping[str, Any], lines: Sequence[str], host_key: str) -> None:
    """Assert that each problem names its host, has a next step, and appears in the `lines` of the terminal report."""
    assert health["sentence"][0].isupper() and health["sentence"].endswith((".", ")"))
    assert not MALFORMED.search(health["sentence"])
    assert lines[0] == health["sentence"]
    for problem in health["problems"]:
        message, step = problem["sentence"], problem["next_step"]
        assert message.endswith(".") and not MALFORMED.search(message)
        assert step and not MALFORMED.search(step)
        assert (problem[host_key] or "") in message or problem["code"] in NOT_ABOUT_THE_HOST
        own = "\n     ".join((message, *problem.get("measures", ()), step))
        shown = f"Effect: {message}" if "effect_of" in problem else own
        assert (f" {shown} [{problem['code']}]" in "\n".join(lines)) == ("planned" not in problem)


def list_unused_steps(catalog: Mapping[str, Kind], problems: Sequence[Mapping[str, Any]]) -> list[tuple[str, str]]:
    """Return the code and template of each next step in the catalog that none of the problems has."""

    def is_used(code: str, template: str) -> bool:
        pattern = ".+".join(map(re.escape, re.split(r"\{\w+\}", template)))
        return any(problem["code"] == code and re.fullmatch(pattern, problem["next_step"]) for problem in problems)

    return [(code, step) for code, kind in catalog.items() for step in kind.steps if not is_used(code, step)]
