# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The means of fencing: a node's BMC, Ceph's blocklist, and network rules against a Raft peer.

daemons/vm_failover/decide/fencing.py decides when a node is fenced.
"""
