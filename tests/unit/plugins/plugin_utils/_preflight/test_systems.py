# SPDX-License-Identifier: Apache-2.0
"""The Debian versions that a new host may run depend on the OpenNebula series."""

from __future__ import annotations

from dataclasses import replace

import pytest

from .test_hosts import SETTINGS, check_front_end


@pytest.mark.parametrize(
    ("version", "debian", "refused"),
    [("7.4.0", "12", []), ("7.4.0", "13", []), ("6.10.5", "13", ["system"]), ("7.4.0", "11", ["system"])],
)
def test_new_front_end_needs_a_debian_tested_with_its_series(version: str, debian: str, refused: list[str]) -> None:
    settings = replace(SETTINGS, version=version)
    assert [finding.variable for finding in check_front_end(settings, release=debian)] == refused
