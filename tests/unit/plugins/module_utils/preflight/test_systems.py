# SPDX-License-Identifier: Apache-2.0
"""Which Debian a new machine may have depends on the release series of OpenNebula."""

from __future__ import annotations

from dataclasses import replace

import pytest

from .test_hosts import SETTINGS, of_machine


@pytest.mark.parametrize(
    ("version", "debian", "refused"),
    [("7.4.0", "12", []), ("7.4.0", "13", []), ("6.10.5", "13", ["system"]), ("7.4.0", "11", ["system"])],
)
def test_a_new_front_end_has_a_debian_that_its_series_was_tried_on(
    version: str, debian: str, refused: list[str]
) -> None:
    settings = replace(SETTINGS, version=version)
    assert [fault.variable for fault in of_machine(settings, release=debian)] == refused
