#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Initialize or verify the mounted shared storage."""

from __future__ import annotations

DOCUMENTATION = r"""
module: shared_storage
short_description: Initialize or verify the mounted shared storage
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Works as O(owner), so the server may map root to another user (C(root_squash)).
  - Rejects the storage of another cloud. Unused storage is rejected if it contains anything but datastores, or if it is
    a GlusterFS volume with write-behind. On storage that is already in use, write-behind causes a warning.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  diff_mode:
    support: none
options:
  path:
    description: The mount point.
    type: path
    required: true
  cloud:
    description: The name of the cloud in the file C(.nebula-share).
    type: str
    required: true
  state:
    description:
      - V(initialized) creates C(.nebula-share) and the datastore directories. Run it on one host.
      - V(verified) only checks that file and write access.
    type: str
    choices: [initialized, verified]
    default: verified
  datastores:
    description: IDs of the datastores whose directories are created.
    type: list
    elements: int
    default: []
  owner:
    description: User and group ID of oneadmin.
    type: int
    default: 9869
  timeout:
    description: Seconds to wait for the storage.
    type: int
    default: 60
"""

EXAMPLES = r"""
- name: Initialize or verify the mounted shared storage
  nebula.ha.shared_storage:
    path: /var/lib/one/datastores
    cloud: OpenNebula in 192.0.2.0/24
"""

RETURN = r"""
rejected:
  description: The storage responded, and the cloud cannot use it.
  returned: when that is the cause of a failure
  type: bool
source:
  description: What is mounted at O(path).
  returned: success
  type: str
"""

import os
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._health.probes import run_probes
from ansible_collections.nebula.ha.plugins.module_utils._system.mounts import read_mounts
from ansible_collections.nebula.ha.plugins.module_utils._system.shared_storage import StorageError, initialize, verify


def apply_state(params: Mapping[str, Any], check_mode: bool) -> dict[str, Any]:
    """Access the storage. Runs in a child process, which can be abandoned if the server hangs."""
    top, cloud, owner = Path(params["path"]), params["cloud"], params["owner"]
    os.umask(0o022)
    try:
        if params["state"] == "initialized":
            return {"changed": initialize(top, cloud, params["datastores"], owner, check_mode)}
        return {"changed": False, "warning": verify(top, cloud, owner)}
    except PermissionError as error:
        return {
            "error": f"oneadmin has no write access ({error}). On the server, run 'chown {owner}:{owner}' on the "
            "exported directory and export it read-write; root_squash can stay on"
        }
    except StorageError as error:
        return {"error": str(error)}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "path": {"type": "path", "required": True},
            "cloud": {"type": "str", "required": True},
            "state": {"type": "str", "choices": ["initialized", "verified"], "default": "verified"},
            "datastores": {"type": "list", "elements": "int", "default": []},
            "owner": {"type": "int", "default": 9869},
            "timeout": {"type": "int", "default": 60},
        },
        supports_check_mode=True,
    )
    params = module.params
    path = Path(params["path"])
    mount = read_mounts().get(str(path.parent.resolve() / path.name))
    if mount is None:
        module.fail_json(msg=f"nothing is mounted at {path}. Check that the storage server is running")
        return
    result = run_probes({"storage": (lambda: apply_state(params, module.check_mode), params["timeout"])})["storage"]
    if result["failure"]:
        module.fail_json(msg=f"{result['failure']}. Check the storage server and the network path to it")
    if "error" in result:
        module.fail_json(msg=result["error"], rejected=True)
    if result.get("warning"):
        module.warn(result["warning"])
    module.exit_json(changed=result["changed"], source=mount.source)


if __name__ == "__main__":
    main()
