# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: no_proxy
  short_description: List the destinations that bypass the HTTP proxy
  version_added: 0.6.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Returns C(one_no_proxy) with loopback and the cloud's own hosts, subnets and virtual IP.
  options:
    _input:
      description: The URL of the proxy. If empty, so is the result.
      type: str
      required: true

EXAMPLES: |
  - name: Show what is reached without the proxy
    ansible.builtin.debug:
      msg: "{{ 'one_http_proxy' | nebula.ha.setting | nebula.ha.no_proxy }}"

RETURN:
  _value:
    description: Domains, addresses and networks.
    type: list
    elements: str
