# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Raft: leadership, the log, a server's membership, and offline changes to a zone that has no quorum.

plugin_utils/_raft plans membership changes and has the timing profiles.
"""
