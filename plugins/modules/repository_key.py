#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Download the signing key of an apt repository."""

from __future__ import annotations

DOCUMENTATION = r"""
module: repository_key
short_description: Download the signing key of an apt repository
version_added: 0.6.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Downloads with apt, so that its proxy applies. M(ansible.builtin.get_url) would need the proxy's password in the
    task's environment, which is visible on the command line.
extends_documentation_fragment:
  - nebula.ha.proxy
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  url:
    description: URL of the ASCII-armored key.
    type: str
    required: true
  dest:
    description: The file to write.
    type: path
    required: true
"""

EXAMPLES = r"""
- name: Download Ceph's key
  nebula.ha.repository_key:
    url: https://download.ceph.com/keys/release.asc
    dest: /usr/share/keyrings/ceph.asc
"""

RETURN = r"""
written:
  description: The file, if it was written or would be.
  returned: success
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system.apt_query import fetch_key
from ansible_collections.nebula.ha.plugins.module_utils._system.masking import UrlMasking
from ansible_collections.nebula.ha.plugins.module_utils._system.proxy_clients import proxy_from, proxy_spec
from ansible_collections.nebula.ha.plugins.module_utils._system.text_file import write_files


class MaskingModule(UrlMasking, AnsibleModule):
    """An AnsibleModule that masks the credentials of URLs."""


def main() -> None:
    """Write the key if it differs."""
    module = MaskingModule(
        argument_spec={
            **proxy_spec(),
            "url": {"type": "str", "required": True},
            "dest": {"type": "path", "required": True},
        },
        supports_check_mode=True,
    )
    url = module.params["url"]
    key, problem = fetch_key(url.removeprefix("file://"), proxy=proxy_from(module.params))
    if not key:
        module.fail_json(
            msg=f"Cannot fetch the signing key {url} ({problem or 'it is empty'}). Correct the URL or one_http_proxy."
        )
    result = write_files(module, {module.params["dest"]: key})
    module.exit_json(changed=bool(result["written"]), **result)


if __name__ == "__main__":
    main()
