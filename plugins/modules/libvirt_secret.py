#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Store a Ceph key as a libvirt secret."""

from __future__ import annotations

DOCUMENTATION = r"""
module: libvirt_secret
short_description: Store a Ceph key as a libvirt secret
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Creates the secret or updates its value. Running VMs keep the value that they were started with.
  - In check mode, reports a change if libvirt is not installed yet.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  uuid:
    description: The UUID by which VMs refer to the secret.
    type: str
    required: true
  usage:
    description: The usage name shown in libvirt's list of secrets.
    type: str
    required: true
  value:
    description: The key, as printed by C(ceph auth print-key).
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Store the Ceph key as a libvirt secret
  nebula.ha.libvirt_secret:
    uuid: 5f36c10a-374e-57d7-9daa-37cae3a45d60
    usage: client.one
    value: "{{ one_ceph_key }}"
"""

RETURN = r"""
known:
  description: Whether libvirt already had a key with this UUID.
  returned: success
  type: bool
"""

from typing import Any
from xml.sax.saxutils import escape

from ansible.module_utils.basic import AnsibleModule

DEFINITION = "<secret ephemeral='no' private='no'><uuid>{}</uuid><usage type='ceph'><name>{}</name></usage></secret>"


def virsh(module: Any, action: str, *arguments: str, stdin: str = "", check: bool = True) -> str:
    """Run virsh and return its output. Pass secrets in `stdin`, never as arguments."""
    command = [module.get_bin_path("virsh", required=True), "--quiet", "--connect", "qemu:///system", action]
    code, out, error = module.run_command([*command, *arguments], data=stdin.encode(), binary_data=True)
    if code and check:
        module.fail_json(msg=f"Cannot store the Ceph key in libvirt (virsh {action}): {error.strip()}")
    return "" if code else str(out).strip()


def main() -> None:
    """Define the secret and set its value if it differs."""
    text = {"type": "str", "required": True}
    module = AnsibleModule(
        argument_spec={"uuid": text, "usage": text, "value": {**text, "no_log": True}}, supports_check_mode=True
    )
    uuid, value = module.params["uuid"], module.params["value"]
    if module.check_mode and module.get_bin_path("virsh") is None:
        module.exit_json(changed=True, known=False)
    before = virsh(module, "secret-get-value", uuid, check=False)
    changed = before != value
    if changed and not module.check_mode:
        virsh(module, "secret-define", "/dev/stdin", stdin=DEFINITION.format(uuid, escape(module.params["usage"])))
        virsh(module, "secret-set-value", uuid, "--file", "/dev/stdin", stdin=value)
    module.exit_json(changed=changed, known=bool(before))


if __name__ == "__main__":
    main()
