#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Edit the configuration of Sunstone, FireEdge, OneFlow or OneGate."""

from __future__ import annotations

DOCUMENTATION = r"""
module: service_conf
short_description: Edit the configuration of Sunstone, FireEdge, OneFlow or OneGate without reformatting it
version_added: 0.2.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Sets top-level scalars in a YAML file, adds items to top-level lists, and preserves everything else byte for byte.
    Keys are Ruby symbols (C(:port:)) or plain (C(port:)), following the file's first key.
  - Replacing a list or nested section with a scalar is an error.
  - A setting that already has the requested value and type keeps its formatting.
  - The file's owner, group and mode are preserved. Changes take effect when the service restarts.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
attributes:
  check_mode:
    details:
      - A missing file is treated as empty, with a warning, so that a first deployment can be predicted.
options:
  path:
    description:
      - Path of the file to edit.
    type: path
    required: true
  settings:
    description:
      - Strings, integers or booleans by setting name, without the colons.
    type: dict
    required: true
  items:
    description:
      - Strings to add to lists, by list name. Existing items are kept.
    type: dict
    default: {}
    version_added: 0.5.0
"""

EXAMPLES = r"""
- name: Store Sunstone's sessions in memcached
  nebula.ha.service_conf:
    path: /etc/one/sunstone-server.conf
    settings:
      sessions: memcache
      memcache_host: 127.0.0.1
      memcache_port: 11211
    items:
      routes: [uploads]
"""

RETURN = r"""
path:
  description: Path of the edited file.
  returned: success
  type: str
changes:
  description: The changes, one line per value.
  returned: success
  type: list
  elements: str
  sample: ["sessions: memory -> memcache"]
"""

import os

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.service_conf import write_settings


def main() -> None:
    """Apply the settings and list items to the file."""
    module = AnsibleModule(
        argument_spec={
            "path": {"type": "path", "required": True},
            "settings": {"type": "dict", "required": True},
            "items": {"type": "dict", "default": {}},
        },
        supports_check_mode=True,
    )
    path, settings, items = (module.params[name] for name in ("path", "settings", "items"))
    lines, diff = write_settings(module, path, settings, items)
    module.exit_json(changed=diff["before"] != diff["after"], path=os.path.realpath(path), changes=lines, diff=diff)


if __name__ == "__main__":
    main()
