# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Power fencing through a node's BMC. The functions return an error message, or an empty string on success."""

from __future__ import annotations

from ....module_utils._fencing.bmc import Bmc, BmcError


def power_off(bmc: Bmc) -> str:
    """Power a node off. Only the status read afterwards counts as proof, whatever the command reported."""
    failure = switch(bmc, "off")
    try:
        return (failure or "the power is still on") if bmc.is_on() else ""
    except BmcError as error:
        return failure or str(error)


def switch(bmc: Bmc, action: str) -> str:
    """Send the command `on` or `off`."""
    try:
        bmc.run(action)
    except BmcError as error:
        return str(error)
    return ""
