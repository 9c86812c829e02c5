#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the CPU models that VMs can use on a node."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cpu_model_info
short_description: List the CPU models that VMs can use on a node
version_added: 0.6.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Lists the models that C(virsh domcapabilities) reports as usable and that pass libvirt's check at a VM's start.
  - Does not fail if libvirt is missing or does not respond, but returns RV(cpu.error).
extends_documentation_fragment:
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  virt_type:
    description: The type of the VMs. V(auto) is V(kvm) if the node has C(/dev/kvm), and V(qemu) otherwise.
    type: str
    choices: [auto, kvm, qemu]
    default: auto
"""

EXAMPLES = r"""
- name: List the node's CPU models
  nebula.ha.cpu_model_info:
  register: node
"""

RETURN = r"""
virt_type:
  description: The type of the VMs, V(kvm) or V(qemu).
  returned: success
  type: str
cpu:
  description: What M(nebula.ha.cpu_model) needs to know about the node.
  returned: success
  type: dict
  contains:
    models:
      description: The names of the models.
      type: list
      elements: str
    features:
      description: The CPU features that VMs can use. Empty under emulation.
      type: list
      elements: str
    vendor:
      description: The vendor of the CPU. Empty under emulation.
      type: str
    error:
      description: Why the models are unknown, or an empty string.
      type: str
"""

import os

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system.libvirt_cpu import (
    LibvirtError,
    probe_features,
    probe_models,
)

KVM_DEVICE = "/dev/kvm"
# libvirt probes QEMU during the first call after an installation or update.
TIMEOUT_S = 120
TIMED_OUT = 124
# A call fails if an idle libvirtd is just exiting, or if a busy host needs longer for that probe.
ATTEMPTS = 3


def main() -> None:
    """Query libvirt and exit."""
    module = AnsibleModule(
        argument_spec={"virt_type": {"type": "str", "choices": ["auto", "kvm", "qemu"], "default": "auto"}},
        supports_check_mode=True,
    )
    virt_type = module.params["virt_type"]
    if virt_type == "auto":
        virt_type = "kvm" if os.path.exists(KVM_DEVICE) else "qemu"

    def virsh(arguments: list[str], data: str) -> tuple[int, str, str]:
        command = ["timeout", str(TIMEOUT_S), "virsh", "--connect", "qemu:///system", *arguments]
        status, output, error = module.run_command(command, data=data or None)
        if status == TIMED_OUT:
            raise LibvirtError(f"libvirt did not respond within {TIMEOUT_S} s")
        return status, output, error

    for _attempt in range(ATTEMPTS):
        try:
            vendor, models = probe_models(virsh, virt_type)
            features = probe_features(virsh, virt_type) if virt_type == "kvm" else []
            cpu = {"vendor": vendor, "models": models, "features": features, "error": ""}
            break
        except LibvirtError as error:
            cpu = {"vendor": "", "models": [], "features": [], "error": str(error)}
    module.exit_json(changed=False, virt_type=virt_type, cpu=cpu)


if __name__ == "__main__":
    main()
