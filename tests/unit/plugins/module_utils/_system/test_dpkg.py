# SPDX-License-Identifier: Apache-2.0
"""Which packages count as installed."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system.dpkg import installed


@pytest.mark.parametrize(
    ("state", "expected"),
    [("ii", True), ("hi", True), ("rc", False), ("un", False), ("iU", False), ("iF", False), ("", False)],
)
def test_held_package_counts_as_installed_and_half_installed_does_not(state: str, expected: bool) -> None:
    assert installed(state) is expected
