#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the OpenNebula versions that a package repository offers to a host."""

from __future__ import annotations

DOCUMENTATION = r"""
module: repository_offer
short_description: List the OpenNebula versions in a package repository
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Queries the repository with the host's apt, so that its proxies, certificates and signature checks apply. The host
    is not changed, because the lists, key and token are kept in a temporary directory.
  - An empty or unreachable repository does not fail the task. M(nebula.ha.preflight_machines) evaluates the results of
    all hosts.
extends_documentation_fragment:
  - nebula.ha.proxy
  - nebula.ha.repository
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  address:
    description:
      - URL of the repository. C({folder}) is replaced by each item of O(folders).
    type: str
    required: true
  folders:
    description:
      - Repository directories. Packages will be installed from the first. The others are queried to list alternatives.
    type: list
    elements: str
    default: []
  package:
    description: The package whose versions to list.
    type: str
    default: opennebula
    version_added: 0.10.0
"""

EXAMPLES = r"""
- name: List the upstream releases of 6.10
  nebula.ha.repository_offer:
    address: https://downloads.opennebula.io/repo/{folder}/Debian/12
    folders: ["6.10"]
    key: https://downloads.opennebula.io/repo/repo2.key
  register: asked
"""

RETURN = r"""
offer:
  description: The result of the query.
  returned: success
  type: dict
  contains:
    address:
      description: URL of the first directory.
      type: str
    versions:
      description: Versions of O(package) in the first directory.
      type: list
      elements: str
    others:
      description: Versions of O(package) in the other directories.
      type: list
      elements: str
    problem:
      description: The error from apt if the first directory could not be read.
      type: str
    key_problem:
      description: The error if the signing key could not be fetched.
      type: str
key:
  description: The key that signs the repository.
  returned: success
  type: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system.apt_query import SOURCE_OPTIONS, Source, query_versions
from ansible_collections.nebula.ha.plugins.module_utils._system.masking import UrlMasking
from ansible_collections.nebula.ha.plugins.module_utils._system.proxy_clients import proxy_from, proxy_spec


class MaskingModule(UrlMasking, AnsibleModule):
    """An AnsibleModule that masks the credentials of URLs."""


def main() -> None:
    """Query the repository and return its versions."""
    module = MaskingModule(
        argument_spec={
            **proxy_spec(),
            "address": {"type": "str", "required": True},
            "folders": {"type": "list", "elements": "str", "default": []},
            "package": {"type": "str", "default": "opennebula"},
            **SOURCE_OPTIONS,
        },
        supports_check_mode=True,
    )
    params = module.params
    directories = params["folders"] or [""]
    addresses = list(dict.fromkeys(params["address"].replace("{folder}", directory) for directory in directories))
    source = Source(
        addresses, params["suite"], params["components"], params["key"], params["token"], params["token_for"]
    )
    offer = query_versions(source, params["package"], proxy_from(params))
    first, *rest = addresses
    module.exit_json(
        changed=False,
        offer={
            "address": first,
            "versions": offer.versions.get(first, []),
            "others": [version for address in rest for version in offer.versions.get(address, [])],
            "problem": offer.problems.get(first, ""),
            "key_problem": offer.key_problem,
        },
        key=offer.key,
    )


if __name__ == "__main__":
    main()
