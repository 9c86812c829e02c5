# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from ansible_collections.nebula.ha.plugins.plugin_utils._health.repairs import repair_lines


def problem(code: str) -> dict[str, str]:
    return {"code": code, "severity": "warning", "sentence": f"{code} it is.", "next_step": f"Mend {code}."}


def test_plan_separates_automatic_from_manual_repairs() -> None:
    found = {"sentence": "It is degraded.", "problems": [problem("disk_full"), problem("record_skipped")]}
    assert repair_lines(found) == [
        "It is degraded.",
        "",
        "Problems that this playbook repairs:",
        "  record_skipped it is.",
        "",
        "Problems that need manual action:",
        "  disk_full it is.",
        "    Mend disk_full.",
    ]


def test_a_healthy_cloud_has_no_plan() -> None:
    assert repair_lines({"sentence": "It is healthy.", "problems": []}) == ["It is healthy."]
