# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks, which report all errors at once before any host is changed. Independent of Ansible.

Two sets of checks run on the controller. `inventory`, with `cloud` and `certificate`, validates the inventory without
contacting any host. `hosts` validates the facts gathered from the hosts. Only `packet_filter` also runs on the
hosts, so it uses only the standard library of Python 3.9.
"""

from __future__ import annotations
