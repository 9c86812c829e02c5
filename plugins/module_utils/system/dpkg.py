# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Interpret dpkg's package states. No I/O."""

from __future__ import annotations


def installed(state: str) -> bool:
    """Return whether an abbreviated state such as `ii` means installed.

    The first letter is the desired action and is ignored, so a held package counts too.
    """
    return state[1:] == "i"
