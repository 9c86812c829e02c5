# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks, which report all errors at once before any host is changed. Independent of Ansible.

`inventory` validates the inventory without contacting any host. `hosts` validates the facts gathered from the hosts.
"""
