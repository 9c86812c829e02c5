#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy an operator's settings and drivers between front-ends."""

from __future__ import annotations

DOCUMENTATION = r"""
module: frontend_files
short_description: Copy an operator's settings and drivers between front-ends
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Reads what differs from OpenNebula's packages in C(/etc/one) and C(/var/lib/one/remotes), with oneadmin's SSH client
    settings and LDAP group mappings. Or writes what was read on another front-end, without that one's SERVER_ID.
  - oned.conf is written last, so a front-end with the packaged one has not received all files yet.
  - Set C(no_log) on the task that reads, because the result contains secrets.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  diff_mode:
    support: partial
    details:
      - Shows the names of the files, never their contents.
options:
  archive:
    description: The RV(archive) of another front-end. If omitted, the local files are read.
    type: str
  address:
    description: This front-end's address, for monitord if it listens on a specific one. Required with O(archive).
    type: str
  root:
    description: The root directory.
    type: path
    default: /
"""

EXAMPLES = r"""
- name: Read the files of the first front-end
  nebula.ha.frontend_files:
  delegate_to: fe1
  register: found
  no_log: true

- name: Write them on a new front-end
  nebula.ha.frontend_files:
    archive: "{{ found.archive }}"
    address: 192.0.2.12
"""

RETURN = r"""
archive:
  description: The files, compressed and encoded in Base64.
  returned: without O(archive)
  type: str
paths:
  description: The paths that were read, or those that were changed.
  returned: success
  type: list
  elements: str
"""

import base64
import json
import zlib

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.customizations import ONED_CONF, apply, collect
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.oned_conf import ConfError
from ansible_collections.nebula.ha.plugins.module_utils._system.text_file import printable


def main() -> None:
    """Run the frontend_files module."""
    module = AnsibleModule(
        argument_spec={
            "archive": {"type": "str", "no_log": True},
            "address": {"type": "str"},
            "root": {"type": "path", "default": "/"},
        },
        required_together=[("archive", "address")],
        supports_check_mode=True,
    )
    root = module.params["root"].rstrip("/")
    if module.params["archive"] is None:
        files = collect(root)
        archive = base64.b64encode(zlib.compress(json.dumps(files).encode("ascii"))).decode("ascii")
        module.exit_json(changed=False, archive=archive, paths=sorted(map(printable, files)))
    files = json.loads(zlib.decompress(base64.b64decode(module.params["archive"])))
    paths = []
    for path in sorted(files, key=lambda name: (name == ONED_CONF, name)):
        try:
            if apply(root, path, files[path], module.params["address"], module.check_mode):
                paths.append(printable(path))
        except (OSError, ConfError) as error:
            module.fail_json(
                msg=f"Cannot copy {printable(path)} from the other front-end: {error}. Correct or remove that path, "
                "then run the playbook again."
            )
    names = "".join(f"{path}\n" for path in paths)
    module.exit_json(changed=bool(paths), paths=paths, diff={"before": "", "after": names, "after_header": "files"})


if __name__ == "__main__":
    main()
