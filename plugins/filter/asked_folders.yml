# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: asked_folders
  short_description: Select the hosts that must query the package repository, and the directories to query
  version_added: 0.5.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - A host queries the repository if it lacks OpenNebula packages, has packages of a different release than the cloud,
      or tracks a release series.
  options:
    _input:
      description: The results of M(nebula.ha.preflight_facts), by host.
      type: dict
      required: true
    version:
      description: The requested series or release. An empty string keeps the installed one.
      type: str
      required: true
    groups:
      description: The C(groups) of the play.
      type: dict
      required: true
    elsewhere:
      description: The installed version on front-ends outside this run.
      type: dict
      default: {}

EXAMPLES: |
  - name: Select the hosts that query the repository
    ansible.builtin.debug:
      msg: "{{ found | nebula.ha.asked_folders(one_version, groups) }}"

RETURN:
  _value:
    description: Directories of the upstream repository, by host. Packages are installed from the first.
    type: dict
