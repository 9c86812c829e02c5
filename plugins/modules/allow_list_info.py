#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what an enforced allow-list would refuse in an existing cloud."""

from __future__ import annotations

DOCUMENTATION = r"""
module: allow_list_info
short_description: Find what an enforced allow-list would refuse in an existing cloud
version_added: 0.11.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Reads the requests that this front-end's API gate has recorded, and the tenants' stored objects, which are the only
    evidence from before the gate. Changes nothing, and returns no value of an attribute.
extends_documentation_fragment:
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  version:
    description: The release that the cloud will run. Nothing is read if its series only records by default.
    type: str
    required: true
  extra:
    description: The operator's additions to the list.
    type: dict
    default: {}
  root:
    description: Root directory of the file system to inspect.
    type: path
    default: /
"""

EXAMPLES = r"""
- name: Find what the allow-list would refuse
  nebula.ha.allow_list_info:
    version: "7.4"
"""

RETURN = r"""
unlisted:
  description: By objection, the first users and objects that it concerns.
  returned: if the series enforces the list by default
  type: dict
error:
  description: Why the log or the stored objects could not be read, or an empty string.
  returned: if the series enforces the list by default
  type: str
"""

import json
import os
from collections.abc import Iterator
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._allow_list.checker import ENFORCE, AllowList
from ansible_collections.nebula.ha.plugins.module_utils._allow_list.stored import find_tenants_values
from ansible_collections.nebula.ha.plugins.module_utils._api.client import CredentialsError
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.installation import connect_locally, read_oned_conf
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import NEWEST, series_of

LOGS = "var/log/nebula-api-gate"
TIMEOUT_S = 120
# Tenants decide how many there are.
MAX_OBJECTIONS, MAX_SOURCES = 200, 20


def read_recorded(root: str) -> Iterator[tuple[str, str]]:
    """Yield the objection and the user of each request that only the recording mode has let pass."""
    for path in sorted(Path(root, LOGS).glob("refusals.jsonl*")):
        # oneadmin owns the directory, and could link any file into it.
        with open(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as log:
            for line in (line for line in log if b'"result": "unlisted"' in line):
                try:
                    entry = json.loads(line)
                except ValueError:
                    continue
                yield entry["message"], f"a request of {entry['user']}"


def read_stored(root: str, allow_list: AllowList) -> Iterator[tuple[str, str]]:
    """Yield the objection to each stored value, and its object."""
    client = connect_locally(root, read_oned_conf(root), TIMEOUT_S)
    for name, finding in find_tenants_values(client.call, allow_list):
        yield str(finding), name


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "version": {"type": "str", "required": True},
            "extra": {"type": "dict", "default": {}},
            "root": {"type": "path", "default": "/"},
        },
        supports_check_mode=True,
    )
    if (series_of(module.params["version"]) or NEWEST).allow_list != ENFORCE:
        module.exit_json(changed=False)
    unlisted: dict[str, list[str]] = {}
    root, error = module.params["root"], ""
    try:
        for found in (read_recorded(root), read_stored(root, AllowList(module.params["extra"]))):
            for objection, source in found:
                if objection in unlisted or len(unlisted) < MAX_OBJECTIONS:
                    unlisted[objection] = list(dict.fromkeys([*unlisted.get(objection, ()), source]))[:MAX_SOURCES]
    except (OSError, ValueError, CredentialsError) as failure:
        error = str(failure)
    module.exit_json(changed=False, unlisted=unlisted, error=error)


if __name__ == "__main__":
    main()
