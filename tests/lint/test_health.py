# SPDX-License-Identifier: Apache-2.0
"""The documented problem codes of a zone match the code."""

from __future__ import annotations

import pytest

from plugins.module_utils._health.checks import KINDS
from plugins.module_utils._health.problems import CODES
from tools import role_docs


def test_documented_table_of_health_problems_is_up_to_date() -> None:
    text = role_docs.HEALTH.read_text(encoding="utf-8")
    assert text == role_docs.health(text), "docs/health.md: run make docs"


def test_outdated_table_of_health_problems_is_detected() -> None:
    text = role_docs.HEALTH.read_text(encoding="utf-8")
    for code in CODES:
        assert f"| `{code}` |" in text
    changed = text.replace("| `candidate` |", "| `elected` |")
    assert changed != text == role_docs.health(changed)


def test_new_problem_code_needs_a_meaning(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(KINDS, "fan_failed", KINDS["disk_worn"])
    with pytest.raises(ValueError, match=r"health_codes\.yml: fan_failed"):
        role_docs.health("")


def test_zone_health_module_documents_every_problem_code() -> None:
    source = role_docs.ZONE_HEALTH.read_text(encoding="utf-8")
    assert source == role_docs.returned(source), "plugins/modules/zone_health.py: run make docs"
    assert role_docs.returned(source.replace("two_leaders, ", "")) == source
