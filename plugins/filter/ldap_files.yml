# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: ldap_files
  short_description: Render the front-ends' files for directory logins
  version_added: 0.7.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Renders the configuration of OpenNebula's LDAP driver, its group mappings and CA certificates, and the settings of
      the login guard and the health check.
  options:
    _input:
      description: The value of C(one_ldap).
      type: raw
      required: true

EXAMPLES: |
  - name: Write the files that contain the bind password
    nebula.ha.text_files:
      secret_files: "{{ (one_ldap | nebula.ha.ldap_files).secret_files }}"

RETURN:
  _value:
    description: The C(files) and C(secret_files) for M(nebula.ha.text_files).
    type: dict
