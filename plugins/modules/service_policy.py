#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install or remove the temporary policy-rc.d."""

from __future__ import annotations

DOCUMENTATION = r"""
module: service_policy
short_description: Install or remove the temporary policy-rc.d
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - M(nebula.ha.packages) calls this module before and after an installation that must not start services.
  - The policy exits with the status in the environment variable E(NEBULA_HA_POLICY_RC_D). Without that variable it
    calls the administrator's own policy, which is kept as C(/usr/sbin/policy-rc.d.nebula-ha-saved) meanwhile.
  - If an interrupted run has left the policy and somebody has edited it, a warning names a copy of the edited file.
  - Concurrent runs on one host share the policy, and the first to finish removes it.
  - Honors dpkg's environment variable E(DPKG_ROOT).
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  diff_mode:
    support: none
options:
  state:
    description: Whether the temporary policy is in place. V(absent) restores the administrator's policy.
    type: str
    choices: [present, absent]
    required: true
"""

EXAMPLES = r"""
- name: Restore the administrator's policy-rc.d
  nebula.ha.service_policy:
    state: absent
"""

RETURN = r"""
path:
  description: The path of the policy.
  returned: success
  type: str
"""

import os

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system import service_policy


def main() -> None:
    """Bring the policy into the requested state."""
    module = AnsibleModule(
        argument_spec={"state": {"type": "str", "choices": ["present", "absent"], "required": True}},
        supports_check_mode=True,
    )
    root = os.environ.get("DPKG_ROOT") or "/"
    path = os.path.join(root, service_policy.PATH)
    wanted = module.params["state"] == "present"
    changed = wanted != service_policy.is_installed(root) or service_policy.is_edited(root)
    if changed and not module.check_mode:
        try:
            (service_policy.install if wanted else service_policy.remove)(root, module.warn)
        except OSError as error:
            module.fail_json(msg=f"Cannot replace {path}: {error.strerror}.")
    module.exit_json(changed=changed, path=path)


if __name__ == "__main__":
    main()
