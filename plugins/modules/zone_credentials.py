#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy oneadmin's credential files between front-ends."""

from __future__ import annotations

DOCUMENTATION = r"""
module: zone_credentials
short_description: Copy oneadmin's credential files between front-ends
description:
  - Reads the files in oneadmin's C(.one) directory, or writes files that were read on another front-end.
  - The controller holds the files only in memory. Set C(no_log) on both tasks, because the result and the argument
    contain secrets.
  - Files that the source does not have are left unchanged, as is the host-specific C(known_hosts).
version_added: 0.1.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  files:
    description:
      - The RV(files) returned on another front-end. If omitted, the local files are read and nothing is written.
    type: dict
  names:
    description:
      - The files to read, such as V(.one/sunstone_auth), for a host that needs only some. Each must exist.
      - If omitted, all files are read.
    type: list
    elements: str
  home:
    description: The home of oneadmin.
    type: path
    default: /var/lib/one
  owner:
    description: The user and group that the files belong to.
    type: str
    default: oneadmin
attributes:
  diff_mode:
    support: partial
    details:
      - Shows the names of the files, never what is in them.
"""

EXAMPLES = r"""
- name: Read the credentials of the first front-end
  nebula.ha.zone_credentials:
  delegate_to: fe1
  run_once: true
  register: credentials
  no_log: true

- name: Write the credentials on all front-ends
  nebula.ha.zone_credentials:
    files: "{{ credentials.files }}"
  no_log: true

- name: Read the credentials that a web host needs
  nebula.ha.zone_credentials:
    names: [.one/sunstone_auth]
  delegate_to: fe1
  run_once: true
  register: credentials
  no_log: true
"""

RETURN = r"""
files:
  description: Content (Base64) and mode by file name.
  returned: without O(files)
  type: dict
written:
  description: The names of the files that were written.
  returned: with O(files)
  type: list
  elements: str
"""

import base64
import binascii
import os
import pwd
import stat
import tempfile
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.credentials import DIRECTORIES, list_shared_files
from ansible_collections.nebula.ha.plugins.module_utils._system.hidden_options import HiddenOptions


def read_files(home: str) -> dict[str, Any]:
    """Read the local credential files with their modes."""
    files = {}
    for relative in list_shared_files(home):
        path = os.path.join(home, relative)
        with open(path, "rb") as handle:
            content = base64.b64encode(handle.read()).decode("ascii")
        files[relative] = {"content": content, "mode": f"{stat.S_IMODE(os.stat(path).st_mode):04o}"}
    return files


def read_current(path: str) -> Any:
    """Return a file's content, mode and owner, or None if it does not exist."""
    try:
        with open(path, "rb") as handle:
            status = os.fstat(handle.fileno())
            return handle.read(), stat.S_IMODE(status.st_mode), status.st_uid
    except FileNotFoundError:
        return None


def write_file(module: AnsibleModule, path: str, content: bytes, mode: int, user: Any) -> None:
    """Replace a file atomically and set its owner and mode."""
    directory = os.path.dirname(path)
    if not os.path.isdir(directory):
        os.mkdir(directory, 0o700)
        os.chown(directory, user.pw_uid, user.pw_gid)
    handle, temporary = tempfile.mkstemp(dir=module.tmpdir)
    with os.fdopen(handle, "wb") as stream:
        stream.write(content)
    os.chmod(temporary, mode)
    os.chown(temporary, user.pw_uid, user.pw_gid)
    module.atomic_move(temporary, path)
    os.chown(path, user.pw_uid, user.pw_gid)
    os.chmod(path, mode)


class Module(HiddenOptions, AnsibleModule):
    """Hides the credentials."""

    hidden = ("files",)


def main() -> None:
    module = Module(
        argument_spec={
            "files": {"type": "dict"},
            "names": {"type": "list", "elements": "str"},
            "home": {"type": "path", "default": "/var/lib/one"},
            "owner": {"type": "str", "default": "oneadmin"},
        },
        mutually_exclusive=[("files", "names")],
        supports_check_mode=True,
    )
    home = module.params["home"]
    files = module.params["files"]
    if files is None:
        found = read_files(home)
        wanted = module.params["names"] or sorted(found)
        missing = [name for name in wanted if name not in found]
        if missing:
            module.fail_json(
                msg=f"{', '.join(missing)} not found in {home}. oned creates these credentials, so deploy the "
                "front-ends first."
            )
        module.exit_json(changed=False, files={name: found[name] for name in wanted})
    try:
        user = pwd.getpwnam(module.params["owner"])
    except KeyError:
        module.fail_json(msg=f"User {module.params['owner']} does not exist on this host. Install OpenNebula first.")
    written = []
    for relative, wanted in sorted(files.items()):
        directory, _slash, name = relative.partition("/")
        if directory not in DIRECTORIES or not name or "/" in name:
            module.fail_json(
                msg=f"'{relative}' is not a file in {' or '.join(DIRECTORIES)}. "
                "Pass the files that this module returned on another host."
            )
        try:
            content = base64.b64decode(wanted["content"], validate=True)
            mode = int(wanted["mode"], 8)
        except (KeyError, TypeError, ValueError, binascii.Error):
            module.fail_json(
                msg=f"'{relative}' has no valid content and mode. Pass the files that this module returned on another "
                "host."
            )
        path = os.path.join(home, relative)
        if read_current(path) != (content, mode, user.pw_uid):
            written.append(relative)
            if not module.check_mode:
                write_file(module, path, content, mode, user)
    names = "".join(f"{name}\n" for name in written)
    module.exit_json(
        changed=bool(written), written=written, diff={"before": "", "after": names, "after_header": "files written"}
    )


if __name__ == "__main__":
    main()
