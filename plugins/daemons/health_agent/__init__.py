# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The health agent of a front-end.

It polls the local oned, database and disks and the peers' agents, and serves the results from memory. It needs pymysql.
"""
