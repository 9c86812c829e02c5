# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from ansible_collections.nebula.ha.plugins.plugin_utils._health.repairs import repair_lines


def problem(code: str) -> dict[str, str]:
    return {"code": code, "severity": "warning", "sentence": f"Found {code}.", "next_step": f"Fix {code}."}


def test_repair_plan_separates_automatic_from_manual_repairs() -> None:
    found = {"sentence": "The cloud is degraded.", "problems": [problem("disk_full"), problem("record_skipped")]}
    assert repair_lines({**found, "planned": []}) == [
        "The cloud is degraded.",
        "",
        "Problems that this playbook repairs:",
        "  Found record_skipped.",
        "",
        "Problems that need manual action:",
        "  Found disk_full.",
        "    Fix disk_full.",
    ]


def test_healthy_cloud_has_no_repair_plan() -> None:
    assert repair_lines({"sentence": "The cloud is healthy.", "problems": [], "planned": []}) == [
        "The cloud is healthy."
    ]
