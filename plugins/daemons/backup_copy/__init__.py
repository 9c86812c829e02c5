# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The protected copy of the backups, which a host outside the cloud pulls.

An intruder in the cloud controls the repository and knows its password. So this program copies files, never opens
them with restic, and lets nothing in them decide what expires. `restic copy` would also change the snapshots' IDs,
which OpenNebula stores.
"""
