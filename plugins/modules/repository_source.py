#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Configure the OpenNebula apt repository."""

from __future__ import annotations

DOCUMENTATION = r"""
module: repository_source
short_description: Configure the OpenNebula apt repository
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Writes the credentials, key, pins and source in that order, so that an interrupted run never leaves a source without
    the others.
  - The key is compared on every run, so that one with a later expiry arrives in time. A URL is fetched through apt and
    its proxy. If that fails and the source is unchanged, the installed key stays and the module warns.
  - Warns about a C(policy-rc.d) like the one that M(ansible.builtin.apt) leaves when it is killed. The file stays,
    because administrators write the same two lines.
extends_documentation_fragment:
  - nebula.ha.proxy
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  source:
    description: Contents of the sources file.
    type: str
    required: true
  preferences:
    description: Contents of the preferences file with the pins.
    type: str
    required: true
  key:
    description: URL, or path on the target host, of the repository's ASCII-armored signing key.
    type: str
    required: true
  key_text:
    description: Contents of the signing key, if it has already been fetched.
    type: str
    default: ""
  token:
    description:
      - Repository credentials as V(user:password). If empty, the credentials file is removed.
    type: str
    default: ""
  token_for:
    description: The URL prefix for which O(token) is used.
    type: str
    default: ""
  folder:
    description: The configuration directory of apt.
    type: path
    default: /etc/apt
  policy_rc_d:
    description: Path of the C(policy-rc.d) script, which prevents services from starting.
    type: path
    default: /usr/sbin/policy-rc.d
"""

EXAMPLES = r"""
- name: Configure the upstream repository
  nebula.ha.repository_source:
    source: "{{ lookup('ansible.builtin.template', 'opennebula.sources.j2') }}"
    preferences: "{{ lookup('ansible.builtin.template', 'opennebula.pref.j2') }}"
    key: https://downloads.opennebula.io/repo/repo2.key
"""

RETURN = r"""
written:
  description: Files that were written or removed, or would be.
  returned: success
  type: list
  elements: str
"""

import os

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system.apt_query import (
    fetch_key,
    find_url_credentials,
    format_auth_line,
)
from ansible_collections.nebula.ha.plugins.module_utils._system.hidden_options import mask
from ansible_collections.nebula.ha.plugins.module_utils._system.masking import UrlMasking
from ansible_collections.nebula.ha.plugins.module_utils._system.proxy_clients import proxy_from, proxy_spec
from ansible_collections.nebula.ha.plugins.module_utils._system.text_file import (
    is_up_to_date,
    make_directory,
    read_or_empty,
    replace_text,
    write_files,
)

APT_MODULE_POLICY = "#!/bin/sh\nexit 101\n"
KEY_END = "-----END PGP PUBLIC KEY BLOCK-----"


class MaskingModule(UrlMasking, AnsibleModule):
    """An AnsibleModule that masks the credentials of URLs."""


def write_credentials(module: AnsibleModule, path: str, text: str) -> bool:
    """Write the credentials file with mode 0600, or remove it if `text` is empty. Return whether it changed."""
    if not text:
        exists = os.path.lexists(path)
        if exists and not module.check_mode:
            os.unlink(path)
        return exists
    if read_or_empty(path) == text and os.stat(path).st_mode & 0o777 == 0o600:
        return False
    if not module.check_mode:
        make_directory(os.path.dirname(path))
        # The replacement inherits the existing file's mode. Set that first, so that the token is never world-readable.
        os.close(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600))
        os.chmod(path, 0o600)
        replace_text(module, path, text)
    return True


def read_key(module: AnsibleModule, required: bool) -> str:
    """Return the repository's current signing key, or an empty string if the run can continue without it."""
    params = module.params
    key, problem = fetch_key(params["key"], params["token"], params["token_for"], proxy_from(params))
    # A proxy's error page or a truncated download must not replace a working key.
    if KEY_END in key:
        return key
    fix = "Correct one_source_key, or make the key reachable from this host."
    if not required:
        module.warn(f"Cannot renew the repository signing key, so the installed one stays and may expire. {fix}")
    elif not module.check_mode:
        problem = problem or "it is not an ASCII-armored key"
        module.fail_json(msg=f"Cannot fetch the repository signing key {params['key']} ({problem}). {fix}")
    return ""


def main() -> None:
    """Write the repository files that differ."""
    module = MaskingModule(
        argument_spec={
            **proxy_spec(),
            "source": {"type": "str", "required": True},
            "preferences": {"type": "str", "required": True},
            "key": {"type": "str", "required": True, "no_log": False},
            "key_text": {"type": "str", "default": "", "no_log": False},
            "token": {"type": "str", "default": "", "no_log": True},
            "token_for": {"type": "str", "default": "", "no_log": False},
            "folder": {"type": "path", "default": "/etc/apt"},
            "policy_rc_d": {"type": "path", "default": "/usr/sbin/policy-rc.d"},
        },
        supports_check_mode=True,
    )
    params = module.params
    names = ("keyrings/opennebula.asc", "preferences.d/opennebula.pref", "sources.list.d/opennebula.sources")
    keyring, preferences, source = (os.path.join(params["folder"], name) for name in names)
    auth = os.path.join(params["folder"], "auth.conf.d/nebula-ha.conf")
    # The diff also shows the URL that is being replaced.
    mask(module, find_url_credentials(read_or_empty(source)))
    files = {preferences: params["preferences"], source: params["source"]}
    is_configured = bool(read_or_empty(keyring)) and is_up_to_date(source, params["source"])
    key = params["key_text"] or read_key(module, required=params["key"].startswith("/") or not is_configured)
    if key:
        files = {keyring: key, **files}
    changed = write_credentials(
        module, auth, format_auth_line(params["token"], params["token_for"]) if params["token"] else ""
    )
    if read_or_empty(params["policy_rc_d"]) == APT_MODULE_POLICY:
        module.warn(
            f"{params['policy_rc_d']} keeps packages from starting services. Remove it if an interrupted run left it. "
            "If it is yours, add a comment to it to silence this warning."
        )
    result = write_files(module, files)
    written = [*([auth] if changed else []), *result["written"]]
    module.exit_json(changed=bool(written), written=written, diff=result["diff"])


if __name__ == "__main__":
    main()
