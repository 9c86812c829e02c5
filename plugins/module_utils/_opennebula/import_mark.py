# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The attribute of the VM, the images and the address ranges that an import creates."""

from __future__ import annotations

# The value is the import's key, and on the VM also its stage.
MARK = "NEBULA_HA_IMPORT"
