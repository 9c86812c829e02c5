# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The programs that run on hosts, one sub-package each, and their library lib.

The role runtime installs them as one tree, and the lookup nebula.ha.program returns a program's launchers.
Imports within the collection must be relative, because the top-level package is called nebula_ha on hosts.
"""
