# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system.progress import ProgressDeadline


@pytest.mark.parametrize(
    ("backlogs", "expiry"),
    [
        ([0] * 9, 3),
        ([50] * 9, 3),
        ([10, 20, 30, 40, 50], 3),
        ([90, 80, 70, 60, 50, 40, 30, 20, 10], None),
        ([0, 5, 90, 80, 70, 60, 50, 40, 30], None),
        ([90, 1, 70, 60, 50, 40, 30, 20, 10], None),
        ([90, 80, 70, 0, 0, 0, 0, 0, 0], 6),
        ([90, 80, 70, 60, 90, 80, 70, 60, 90], 6),
    ],
    ids=["unknown", "stuck", "growing", "shrinking", "reported late", "briefly understated", "stopped", "restarting"],
)
def test_deadline_moves_only_while_the_backlog_shrinks(backlogs: list[int], expiry: int | None) -> None:
    deadline = ProgressDeadline(0, 3)
    assert next((now for now, backlog in enumerate(backlogs) if deadline.update(backlog, now) <= 0), None) == expiry
