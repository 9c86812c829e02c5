#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the patches apply to a release of OpenNebula."""

from __future__ import annotations

DOCUMENTATION = r"""
module: release_check
short_description: Check that the patches apply to a release of OpenNebula
version_added: 0.8.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Unpacks the release's packages in a temporary directory, and fails if a patch does not apply to them.
extends_documentation_fragment:
  - nebula.ha.proxy
  - nebula.ha.repository
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  release:
    description: The release.
    type: str
    required: true
  packages:
    description: The packages that contain the patched files.
    type: list
    elements: str
    required: true
  table:
    description: The table of M(nebula.ha.patches).
    type: list
    elements: dict
    required: true
  address:
    description: URL of the repository.
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Check that 7.4.1 has a method
  nebula.ha.release_check:
    release: 7.4.1
    packages: [opennebula]
    table:
      - name: example
        needs:
          lib/mads/one_vmm_exec.rb: [ExecDriver#deploy/2]
    address: https://downloads.opennebula.io/repo/7.4/Debian/13
    key: https://downloads.opennebula.io/repo/repo2.key
"""

RETURN = r"""
revised:
  description: The workarounds under which the release changes code, each with that code's name.
  returned: success
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.patch_installer import check_release
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.patches import Patch
from ansible_collections.nebula.ha.plugins.module_utils._system.apt_query import (
    SOURCE_OPTIONS,
    DownloadError,
    Source,
    unpack_packages,
)
from ansible_collections.nebula.ha.plugins.module_utils._system.masking import UrlMasking
from ansible_collections.nebula.ha.plugins.module_utils._system.proxy_clients import proxy_from, proxy_spec


class MaskingModule(UrlMasking, AnsibleModule):
    """An AnsibleModule that masks the credentials of URLs."""


def main() -> None:
    """Try the patches on the unpacked release."""
    module = MaskingModule(
        argument_spec={
            **proxy_spec(),
            "release": {"type": "str", "required": True},
            "packages": {"type": "list", "elements": "str", "required": True},
            "table": {"type": "list", "elements": "dict", "required": True},
            "address": {"type": "str", "required": True},
            **SOURCE_OPTIONS,
        },
        supports_check_mode=True,
    )
    params = module.params
    release = params["release"]
    source = Source([params["address"]], *(params[key] for key in ("suite", "components", "key", "token", "token_for")))
    # A patch's own files always fit.
    rows = ({key: value for key, value in row.items() if key != "generated"} for row in params["table"])
    patches = [Patch.from_dict({"edits": [], **row, "files": {}}) for row in rows]
    refusal = f"OpenNebula was not updated to {release}, and no service was stopped."
    try:
        with unpack_packages(source, params["packages"], f"{release}-", proxy_from(params)) as unpacked:
            faults, revised = check_release(patches, unpacked)
    except (DownloadError, OSError) as error:
        module.fail_json(msg=f"{refusal} Check one_source and the space in /tmp. Its packages cannot be read: {error}")
    if faults:
        module.fail_json(
            msg=f"{refusal} {' '.join(faults)} Update the collection, or leave one_version empty to keep the cloud's "
            f"release. If {release} has fixed the defect, add its workaround to one_workarounds_off."
        )
    module.exit_json(changed=False, revised=revised)


if __name__ == "__main__":
    main()
