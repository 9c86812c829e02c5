# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files on a front-end that several programs read."""

from __future__ import annotations

# oneadmin's user name and password.
ONE_AUTH = "/var/lib/one/.one/one_auth"
# The health agent keeps the term in this file while its front-end is the leader.
LEADER_MARKER = "/run/nebula-health-agent/leads"
