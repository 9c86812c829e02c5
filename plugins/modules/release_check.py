#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report what a release of OpenNebula would break."""

from __future__ import annotations

DOCUMENTATION = r"""
module: release_check
short_description: Report what a release of OpenNebula would break
version_added: 0.8.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Unpacks the release's packages in a temporary directory, and fails if a patch, a guard of FireEdge or the
    directory of the nodes' drivers does not fit them.
  - Also lists FireEdge's other scripts that do not fit, and the API methods and settings that are new or gone.
  - In an untested series, all of those fail too, except for new settings, and for what O(enforces_allow_list) refuses.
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
    description: The packages that contain oned and the patched files, and FireEdge's if the cloud uses it.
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
  installed:
    description: Whether the host has the release, so that its files are read instead of the repository's.
    type: bool
    default: false
    version_added: 0.10.0
  workarounds_off:
    description: The workarounds that are turned off.
    type: list
    elements: str
    default: []
    version_added: 0.10.0
  enforces_allow_list:
    description: Whether the API gate refuses new methods and attributes to tenants.
    type: bool
    default: false
    version_added: 0.10.0
  allow_standin:
    description: Whether the packages may be the lab's test double, which has no drivers.
    type: bool
    default: false
    version_added: 0.10.0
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
faults:
  description: Why the release is refused. A clean report has none.
  returned: unless the packages cannot be read
  type: list
  elements: str
  version_added: 0.10.0
notes:
  description: The other findings.
  returned: unless the packages cannot be read
  type: list
  elements: str
  version_added: 0.10.0
revised:
  description: The workarounds under which the release changes code, each with that code's name.
  returned: success
  type: list
  elements: str
"""

from contextlib import nullcontext
from dataclasses import asdict

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._opennebula import fireedge_needs
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.patches import Patch
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.release_report import Cloud, report_on
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import inherit, series_of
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
    """Examine the release, and fail unless its report is clean."""
    module = MaskingModule(
        argument_spec={
            **proxy_spec(),
            "release": {"type": "str", "required": True},
            "packages": {"type": "list", "elements": "str", "required": True},
            "table": {"type": "list", "elements": "dict", "required": True},
            "address": {"type": "str", "required": True},
            "installed": {"type": "bool", "default": False},
            "workarounds_off": {"type": "list", "elements": "str", "default": []},
            "enforces_allow_list": {"type": "bool", "default": False},
            "allow_standin": {"type": "bool", "default": False},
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
    series = series_of(release) or inherit(release)
    if series is None:
        module.fail_json(msg=f"This collection does not support the series of OpenNebula {release}.")
        return
    cloud = Cloud(
        series,
        patches,
        has_fireedge=fireedge_needs.PACKAGE in params["packages"],
        workarounds_off=params["workarounds_off"],
        enforces_allow_list=params["enforces_allow_list"],
        allows_standin=params["allow_standin"],
    )
    if params["installed"]:
        refusal, fix = f"The collection cannot manage OpenNebula {release}, and has changed nothing.", ""
    else:
        refusal = f"OpenNebula {release} was not installed, and no service was stopped."
        fix = ", or leave one_version empty to keep the cloud's release"
    unpacked = unpack_packages(source, params["packages"], f"{release}-", proxy_from(params))
    try:
        with nullcontext("") if params["installed"] else unpacked as top:
            report = report_on(cloud, top)
    except (DownloadError, OSError) as error:
        module.fail_json(msg=f"{refusal} Check one_source and the space in /tmp. Its packages cannot be read: {error}")
    if report.faults:
        module.fail_json(
            msg=f"{refusal} {' '.join(report.faults)} Update the collection{fix}. If {release} has fixed a defect, "
            "add its workaround to one_workarounds_off.",
            **asdict(report),
        )
    module.exit_json(changed=False, **asdict(report))


if __name__ == "__main__":
    main()
