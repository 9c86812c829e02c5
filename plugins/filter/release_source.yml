# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: release_source
  short_description: Determine the repository directory and apt pin for an OpenNebula release
  version_added: 0.5.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Most inventories specify only a series, or no version at all. Preflight then selects one release for all hosts.
  options:
    _input:
      description: The requested series or release, or an empty string.
      type: str
      required: true
    chosen:
      description: The release that preflight selected. If empty, apt is pinned to the series.
      type: str
      default: ""
    offer:
      description: The host's result of M(nebula.ha.repository_offer), if it has queried the repository.
      type: dict
      version_added: 0.8.0
    configured:
      description: The release whose own directory is the host's apt source, if any. It stays unless there is an offer.
      type: str
      default: ""
      version_added: 0.8.0

EXAMPLES: |
  - name: Show the repository source of a release
    ansible.builtin.debug:
      msg: "{{ '6.10' | nebula.ha.release_source('6.10.0.1') }}"

RETURN:
  _value:
    description: >-
      The release or series (release), the common prefix of its package versions (versions), and the directory in the
      upstream repository (folder).
    type: dict
