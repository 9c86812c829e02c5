# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Health of the Raft zone and of the whole cloud: probes, checks, evaluation and reports.

The probes are defined in checks/ and run on each host by probes.py. Nothing else does I/O.
"""
