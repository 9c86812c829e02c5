#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check or replace serveradmin's password."""

from __future__ import annotations

DOCUMENTATION = r"""
module: server_password
short_description: Check or replace serveradmin's password
version_added: 0.8.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - OneFlow, OneGate and the web interface log in as serveradmin, with a password from their own files. oned accepts
    only one at a time, so run V(stored) on one front-end, and V(written) on all hosts immediately afterwards.
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes.declared
  - nebula.ha.internal
options:
  state:
    description:
      - V(checked) compares a front-end's files with the zone. If they agree, it restarts the services that are older
        than their files.
      - V(stored) sets O(password) in the zone. Before that, it replaces each C(TOKEN_PASSWORD) that oned has generated
        and on which no VM depends.
      - V(written) writes O(password) to the existing files beside O(auth_file), and restarts their running services.
    type: str
    choices: [checked, stored, written]
    required: true
  password:
    description: The new password. Only one of 48 letters and digits counts as strong, as oned generates none like it.
    type: str
  wait:
    description: Seconds to wait for oned to respond, and again for each change.
    type: float
    default: 30
"""

EXAMPLES = r"""
- name: Check serveradmin's password
  nebula.ha.server_password:
    state: checked
  register: serveradmin
"""

RETURN = r"""
status:
  description:
    - V(strong) or V(weak) if the zone accepts the password in all files, and otherwise V(rejected).
    - V(unknown) before the first deployment, or if serveradmin does not log in with a password.
  returned: with V(checked)
  type: str
"""

import hashlib
import os
import re
from xml.etree.ElementTree import fromstring

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import SERVER_USER, CallError, Client
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._api.token_passwords import replace_unused
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import ChangeError, change, retry_read
from ansible_collections.nebula.ha.plugins.module_utils._system.hidden_options import mask
from ansible_collections.nebula.ha.plugins.module_utils._system.safe_paths import Access, read_file, replace_file
from ansible_collections.nebula.ha.plugins.module_utils._system.systemd import (
    STARTED,
    outdated,
    run_systemctl,
    unit_states,
)

PREFIX = b"serveradmin:"
STRONG = re.compile(b"[A-Za-z0-9]{48}")
# The units that read each file at startup.
READERS = {
    "sunstone_auth": ("opennebula-fireedge", "opennebula-sunstone"),
    "oneflow_auth": ("opennebula-flow", "opennebula-form"),
    "onegate_auth": ("opennebula-gate",),
    "oneform_auth": (),
    "oneks_auth": ("opennebula-ks",),
}


def read_passwords(module: AnsibleModule) -> dict[str, bytes]:
    """Return the password in each file, by path. A file that names another account is the operator's."""
    paths = (os.path.join(os.path.dirname(module.params["auth_file"]), name) for name in READERS)
    contents = {path: found[0] for path in paths if (found := read_file(path))}
    return {path: text[len(PREFIX) :].strip() for path, text in contents.items() if text.startswith(PREFIX)}


def restart_readers(module: AnsibleModule, paths: list[str]) -> bool:
    """Restart the running services that are older than their files. Return whether there were any."""
    files = {unit: path for path in paths for unit in READERS[os.path.basename(path)]}
    units = [
        unit for unit, state in unit_states(module, list(files)).items() if outdated(state, [files[unit]], STARTED)
    ]
    if units:
        run_systemctl(module, "try-restart", *units)
    return bool(units)


def read_status(module: AnsibleModule, client: Client, passwords: list[bytes]) -> str:
    """Compare the passwords with the zone's. The digest is the services' key, so it must not leave the module."""
    if not passwords:
        return "unknown"
    user = retry_read(module, lambda: client.info(fromstring, "one.user.info", SERVER_USER), module.params["wait"])
    if user is None:
        return "unknown"
    if user.findtext("AUTH_DRIVER") != "server_cipher":
        module.warn("serveradmin does not use the driver server_cipher, so its credentials are left unchanged.")
        return "unknown"
    if {hashlib.sha256(password).hexdigest() for password in passwords} != {user.findtext("PASSWORD")}:
        return "rejected"
    return "strong" if STRONG.fullmatch(passwords[0]) else "weak"


def check(module: AnsibleModule, client: Client) -> None:
    """Report the status, and complete the restarts of an interrupted run."""
    passwords = read_passwords(module)
    status = read_status(module, client, list(passwords.values()))
    module.exit_json(changed=status in ("strong", "weak") and restart_readers(module, list(passwords)), status=status)


def replace_token_passwords(module: AnsibleModule, client: Client) -> None:
    """Only warn about a failure, because no tenant's record may keep serveradmin's password from being replaced."""
    wait = module.params["wait"]
    try:
        # The VM pool of a large cloud takes longer than other calls.
        kept = replace_unused(Client(client.endpoint, client.session, max(wait, client.timeout)), wait)
    except (CallError, ChangeError) as error:
        module.warn(f"Some users keep a weak TOKEN_PASSWORD until you run nebula.ha.passwords: {error}")
        return
    if kept:
        module.warn(
            "These user IDs keep a weak TOKEN_PASSWORD, because their VMs' OneGate tokens depend on it: "
            f"{', '.join(map(str, kept))}. See 'Rotate passwords' in docs/operate.md."
        )


def store(module: AnsibleModule, client: Client) -> None:
    """Set the password in the zone. For the driver server_cipher, oned expects the digest and stores it as it is."""
    digest, wait = hashlib.sha256(module.params["password"].encode()).hexdigest(), module.params["wait"]
    mask(module, [digest])
    changed = retry_read(module, lambda: client.password_digest(SERVER_USER), wait) != digest
    if changed and not module.check_mode:
        # First, so that the next run repeats it after an interruption.
        replace_token_passwords(module, client)
        change(
            "the new password of serveradmin",
            lambda: client.set_password(SERVER_USER, digest),
            lambda: client.password_digest(SERVER_USER) == digest or None,
            "serveradmin still has its old password",
            wait,
        )
    module.exit_json(changed=changed)


def write(module: AnsibleModule) -> None:
    """Write the password to this host's files, and restart their services."""
    password, found = module.params["password"].encode(), read_passwords(module)
    paths = [path for path, old in found.items() if old != password]
    if not module.check_mode:
        for path in paths:
            replace_file(path, PREFIX + password + b"\n", Access.from_status(os.lstat(path))._replace(mode=0o600))
    module.exit_json(
        changed=restart_readers(module, list(found)) or bool(paths),
        diff={"before": "", "after": "".join(f"{path}\n" for path in paths), "after_header": "files written"},
    )


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "state": {"type": "str", "choices": ["checked", "stored", "written"], "required": True},
            "password": {"type": "str", "no_log": True},
            "wait": {"type": "float", "default": 30},
        },
        required_if=[("state", "stored", ["password"]), ("state", "written", ["password"])],
        supports_check_mode=True,
    )
    if module.params["state"] == "written":
        write(module)
    else:
        task = check if module.params["state"] == "checked" else store
        run_task(module, lambda client: task(module, client))


if __name__ == "__main__":
    main()
