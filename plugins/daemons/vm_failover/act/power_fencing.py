# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Power fencing through a node's BMC."""

from __future__ import annotations

from ....module_utils._fencing.bmc import Bmc, BmcError


class PowerFence(Bmc):
    """A node's BMC. The methods return an error message, or an empty string on success."""

    def power_off(self) -> str:
        """Power the node off. Only the status read afterwards counts as proof, whatever the command reported."""
        failure = self._attempt("off")
        try:
            return (failure or "the power is still on") if self.is_on() else ""
        except BmcError as error:
            return failure or str(error)

    def power_on(self) -> str:
        """Power the node on."""
        return self._attempt("on")

    def _attempt(self, action: str) -> str:
        try:
            self.run(action)
        except BmcError as error:
            return str(error)
        return ""
