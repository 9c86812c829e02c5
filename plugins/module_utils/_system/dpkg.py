# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Interpret dpkg's package states, and detect an interrupted installation."""

from __future__ import annotations

import contextlib
import os

from . import service_policy


def installed(state: str) -> bool:
    """Return whether an abbreviated state such as `ii` means installed.

    The first letter is the desired action and is ignored, so a held package counts too.
    """
    return state[1:] == "i"


def is_unfinished(state: str) -> bool:
    """Return whether a package is partly installed or removed, or waits for triggers."""
    return state[1:2] in tuple("HUFWt") or state.endswith("R")


def is_half_unpacked(state: str) -> bool:
    """Return whether a package must be unpacked again. With the flag R, dpkg also refuses to remove it."""
    return state.endswith("R") or state in ("iH", "hH")


def is_half_removed(state: str) -> bool:
    """Return whether dpkg had begun to remove a package."""
    return state in ("rH", "rF", "pH", "pF")


def was_interrupted(root: str) -> bool:
    """Return whether dpkg has left an open journal, or an installation of this collection its policy."""
    if service_policy.is_installed(root):
        return True
    with contextlib.suppress(OSError):
        return any(name.isdigit() for name in os.listdir(os.path.join(root, "var/lib/dpkg/updates")))
    return False
