# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: proxy_for
  short_description: Select the HTTP proxy for a URL
  version_added: 0.6.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Applies C(one_http_proxy) and C(one_no_proxy).
    - Loopback and the cloud's own hosts, subnets and virtual IP are always direct.
  options:
    _input:
      description: The URL to request.
      type: str
      required: true

EXAMPLES: |
  - name: Download a file
    ansible.builtin.get_url:
      url: https://example.org/file
      dest: /var/tmp/file
      mode: "0644"
    environment:
      https_proxy: "{{ 'https://example.org/file' | nebula.ha.proxy_for }}"

RETURN:
  _value:
    description: The URL of the proxy, which may contain a password. Empty if the request is direct.
    type: str
