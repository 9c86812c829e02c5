#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the action plugin of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: packages
short_description: Manage Debian packages, waiting for apt's locks
version_added: 0.1.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Runs M(ansible.builtin.apt). If another process holds an apt lock, as C(apt-daily) does on a freshly booted host,
    the module reports the process and retries for up to 15 minutes.
  - M(ansible.builtin.apt) itself waits for the dpkg and package list locks, but not for the download lock, and not
    while it installs C(python3-apt).
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  name:
    description: The packages. Not needed with O(upgrade) or O(update_cache) alone.
    type: list
    elements: str
  state:
    description: As in M(ansible.builtin.apt).
    type: str
    default: present
    choices: [present, latest, absent]
  purge:
    description: Whether V(absent) also deletes the packages' configuration.
    type: bool
    default: false
    version_added: 0.7.0
  install_recommends:
    description: Whether to install recommended packages. Defaults to apt's configuration.
    type: bool
  upgrade:
    description: V(dist) brings all packages of the system up to date, as in M(ansible.builtin.apt).
    type: str
    choices: [dist]
  only_upgrade:
    description: Skip packages that are not installed.
    type: bool
    default: false
  update_cache:
    description: Update the package lists first.
    type: bool
    default: false
  cache_valid_time:
    description: Skip O(update_cache) if the package lists are newer than this many seconds.
    type: int
    default: 0
  policy_rc_d:
    description: >-
      Exit status of C(policy-rc.d) during the operation. V(101) prevents services from being started or stopped.
      It applies to this operation only; see M(nebula.ha.service_policy).
    type: int
  remembered:
    description: Add the packages to the fact C(packages), which later tasks check before they run apt.
    type: bool
    default: false
seealso:
  - module: ansible.builtin.apt
"""

EXAMPLES = r"""
- name: Install memcached
  nebula.ha.packages:
    name: [memcached]
    install_recommends: false
"""

RETURN = r"""
stdout:
  description: The output of apt.
  returned: when it was run
  type: str
"""
