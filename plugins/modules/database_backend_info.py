#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report which database a front-end uses."""

from __future__ import annotations

DOCUMENTATION = r"""
module: database_backend_info
short_description: Report which database a front-end uses
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Reads the back end from oned.conf, and whether SQLite and MariaDB hold a zone. oned may be running.
  - P(nebula.ha.zone_origin#filter) evaluates the results of all front-ends.
extends_documentation_fragment:
  - nebula.ha.database
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  config:
    description: Path of oned.conf.
    type: path
    default: /etc/one/oned.conf
  path:
    description: Path of the SQLite database.
    type: path
    default: /var/lib/one/one.db
"""

EXAMPLES = r"""
- name: Read the front-end's database back end
  nebula.ha.database_backend_info:
  register: found
"""

RETURN = r"""
backend:
  description: BACKEND in oned.conf. Empty if OpenNebula is not installed.
  returned: success
  type: str
mariadb:
  description: What MariaDB holds, V(empty), a V(zone), or V(converting) for an unfinished conversion.
  returned: success
  type: str
sqlite:
  description:
    - What the SQLite file holds, V(empty), an V(unused) zone as oned creates it, or a V(used) one.
    - Always V(empty) if oned uses MariaDB.
  returned: success
  type: str
bytes:
  description: Size of the SQLite file, or 0 if RV(sqlite) is V(empty).
  returned: success
  type: int
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._database.backends import BACKEND_OPTIONS, read_backends

try:
    import pymysql

    HAS_PYMYSQL = True
except ImportError:
    HAS_PYMYSQL = False


def main() -> None:
    """Run the database_backend_info module."""
    module = AnsibleModule(argument_spec=BACKEND_OPTIONS, supports_check_mode=True)
    module.exit_json(changed=False, **read_backends(module, pymysql if HAS_PYMYSQL else None))


if __name__ == "__main__":
    main()
