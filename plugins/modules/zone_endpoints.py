#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Update the endpoints of a zone's servers offline."""

from __future__ import annotations

DOCUMENTATION = r"""
module: zone_endpoints
short_description: Update the zone's server endpoints in a front-end's database after an address change
version_added: 0.1.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Use this when the servers' addresses have changed, so that they cannot elect a leader to accept the update. The
    module edits the zone's server list in the local database while oned is stopped.
  - Run it on every server of the zone before starting any of them. IDs, logs and all other data are preserved.
  - Fails if the local oned is running, except in check mode.
extends_documentation_fragment:
  - nebula.ha.database
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  endpoints:
    description: The new endpoints by zone server name. Other servers are left unchanged.
    type: dict
    required: true
  zone_id:
    description: Id of the zone.
    type: int
    default: 0
"""

EXAMPLES = r"""
- name: Update the servers' endpoints in this front-end's database
  nebula.ha.zone_endpoints:
    endpoints:
      fe1: http://198.51.100.11:2633/RPC2
      fe2: http://198.51.100.12:2633/RPC2
      fe3: http://198.51.100.13:2633/RPC2
"""

RETURN = r"""
moved:
  description: Names of the servers whose endpoint changed.
  returned: success
  type: list
  elements: str
"""

import traceback
from typing import Any

from ansible.module_utils.basic import AnsibleModule, missing_required_lib
from ansible_collections.nebula.ha.plugins.module_utils._api.model import DocumentError, parse_zone
from ansible_collections.nebula.ha.plugins.module_utils._database.mariadb import OPTIONS, open_offline, text
from ansible_collections.nebula.ha.plugins.module_utils._raft.endpoints import with_endpoints

try:
    import pymysql

    PYMYSQL_ERROR: str | None = None
except ImportError:
    PYMYSQL_ERROR = traceback.format_exc()


def update_endpoints(module: AnsibleModule) -> dict[str, Any]:
    """Update the endpoints in the stored zone document and return the module result."""
    params = module.params
    with open_offline(module, pymysql) as connection, connection.cursor() as cursor:
        cursor.execute("SELECT body FROM zone_pool WHERE oid = %s", (params["zone_id"],))
        row = cursor.fetchone()
        if row is None:
            module.fail_json(msg=f"The database {params['database']} has no zone with ID {params['zone_id']}.")
        before = text(row[0])
        after = with_endpoints(before, params["endpoints"])
        pairs = list(zip(parse_zone(before).servers, parse_zone(after).servers, strict=False))
        moved = [old.name for old, new in pairs if old != new]
        if moved and not module.check_mode:
            cursor.execute("UPDATE zone_pool SET body = %s WHERE oid = %s", (after, params["zone_id"]))
            connection.commit()
    return {
        "changed": bool(moved),
        "moved": moved,
        "diff": {
            "before": "".join(f"{old.name} {old.endpoint}\n" for old, _new in pairs),
            "after": "".join(f"{new.name} {new.endpoint}\n" for _old, new in pairs),
        },
    }


def main() -> None:
    """Run the zone_endpoints module."""
    module = AnsibleModule(
        argument_spec={
            "endpoints": {"type": "dict", "required": True},
            "zone_id": {"type": "int", "default": 0},
            **OPTIONS,
        },
        supports_check_mode=True,
    )
    if PYMYSQL_ERROR:
        module.fail_json(msg=missing_required_lib("PyMySQL"), exception=PYMYSQL_ERROR)
    try:
        result = update_endpoints(module)
    except DocumentError as error:
        module.fail_json(msg=f"Cannot parse the zone in the database {module.params['database']}: {error}.")
    module.exit_json(**result)


if __name__ == "__main__":
    main()
