#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace keys in a running Ceph cluster."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_keys
short_description: Replace keys in a running Ceph cluster
version_added: 0.9.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Sets the keys that derive from O(secret), and keeps the users' capabilities.
  - Always begins with the key of C(client.admin), in the cluster and in this host's keyring.
  - A client with an old key works until it next connects to a monitor.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  check_mode:
    support: none
  diff_mode:
    support: none
options:
  secret:
    description: The new secret.
    type: str
    required: true
  users:
    description: Further users whose keys to replace. Their keyrings are not written.
    type: list
    elements: str
    default: []
  osds:
    description: Whether to replace the keys of this host's OSDs, which keep running. That needs Ceph 18 or later.
    type: bool
    default: false
  wait:
    description: Seconds to wait for a quorum, and for each OSD.
    type: float
    default: 300
"""

EXAMPLES = r"""
- name: Replace the keys of the administrator and the cloud
  nebula.ha.ceph_keys:
    secret: "{{ one_ceph_secret }}"
    users: [client.one]
"""

RETURN = r"""
replaced:
  description: The users that got a new key.
  returned: success
  type: list
  elements: str
"""

import json
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._ceph import client, cluster
from ansible_collections.nebula.ha.plugins.module_utils._ceph.client import CephError, ceph, query, run, wait_until
from ansible_collections.nebula.ha.plugins.module_utils._ceph.identity import derive_key, render_keyring
from ansible_collections.nebula.ha.plugins.module_utils._system.atomic_file import Sync, write_atomically

ADMIN = "client.admin"
OSD_DATA = Path("/var/lib/ceph/osd")
# The first series in which every release has the commands rotate-key and rotate-stored-key.
LIVE_ROTATION = 18


def import_keys(secret: str, users: Sequence[str]) -> list[str]:
    """Set these users' keys in the monitors' database. Return those that have changed."""
    dump = query("auth", "ls")["auth_dump"]
    stale = {
        item["entity"]: item["caps"]
        for item in dump
        if item["entity"] in users and item["key"] != derive_key(secret, item["entity"])
    }
    for change in cluster.plan_users(secret, stale, dump):
        ceph(*change.words, stdin=change.stdin)
    return list(stale)


def write_keyring(path: Path, secret: str, user: str) -> None:
    """Replace a keyring, and keep its owner."""
    status, content = path.stat(), render_keyring(secret, user).encode()
    write_atomically(path, content, mode=0o600, owner=(status.st_uid, status.st_gid), sync=Sync.CONTENT_AND_NAME)


def replace_admin_key(secret: str, scratch: str) -> list[str]:
    """Replace the administrator's key. Another host or an interrupted run may already have done so in the cluster."""
    keyring, wanted = Path(client.ADMIN_KEYRING), render_keyring(secret, ADMIN)
    if keyring.read_text(encoding="utf-8") == wanted:
        return []
    trial = Path(scratch, "keyring")
    trial.write_text(wanted, encoding="utf-8")
    if client.find_objection(f"--keyring={trial}", "fsid"):
        import_keys(secret, [ADMIN])
    write_keyring(keyring, secret, ADMIN)
    return [ADMIN]


def list_osds() -> Iterator[tuple[int, Path]]:
    """Yield the ID and the directory of each OSD here. A directory may outlast its OSD, whose ID is then reused."""
    for osd in query("osd", "dump")["osds"]:
        directory = OSD_DATA / f"ceph-{osd['osd']}"
        if (directory / "fsid").exists() and (directory / "fsid").read_text(encoding="utf-8").strip() == osd["uuid"]:
            yield osd["osd"], directory


def read_stored_key(directory: Path) -> str:
    """Return the key in an OSD's label, from which its keyring is written at boot."""
    labels = json.loads(run(["ceph-bluestore-tool", "show-label", f"--dev={directory / 'block'}"]))
    return str(next(iter(labels.values())).get("osd_key", ""))


def replace_osd_key(secret: str, number: int, directory: Path) -> list[str]:
    """Replace an OSD's key. Its disk comes first, because only an OSD that can log in accepts commands."""
    user = f"osd.{number}"
    key = derive_key(secret, user)
    if read_stored_key(directory) != key:
        ceph("tell", user, "rotate-stored-key", "-i", "-", stdin=key)
        if read_stored_key(directory) != key:
            raise CephError(f"{user} has not stored its new key")
    write_keyring(directory / "keyring", secret, user)
    replaced = import_keys(secret, [user])
    ceph("tell", user, "rotate-key", "-i", "-", stdin=key)
    return replaced


def repeat(goal: str, step: Callable[[], list[str]], timeout: float) -> list[str]:
    """Repeat a step until it succeeds, as after an election, and return its result."""
    replaced: list[str] = []

    def attempt() -> str:
        replaced.extend(step())
        return ""

    wait_until(goal, attempt, timeout)
    return replaced


def main() -> None:
    """Replace the keys of the administrator, the users and the OSDs, in this order."""
    module = AnsibleModule(
        argument_spec={
            "secret": {"type": "str", "required": True, "no_log": True},
            "users": {"type": "list", "elements": "str", "default": []},
            "osds": {"type": "bool", "default": False},
            "wait": {"type": "float", "default": 300},
        }
    )
    secret, users, timeout = (module.params[name] for name in ("secret", "users", "wait"))
    try:
        replaced = repeat(f"{ADMIN} has its new key", partial(replace_admin_key, secret, module.tmpdir), timeout)
        if users:
            replaced += repeat("the users have their new keys", partial(import_keys, secret, users), timeout)
        for number, directory in list_osds() if module.params["osds"] else ():
            version = query("osd", "metadata", str(number))["ceph_version_short"]
            if int(version.partition(".")[0]) < LIVE_ROTATION:
                module.warn(f"The OSDs keep their keys, because Ceph {version} cannot replace them.")
                continue
            step = partial(replace_osd_key, secret, number, directory)
            replaced += repeat(f"osd.{number} has its new key", step, timeout)
    except (CephError, OSError) as error:
        module.fail_json(msg=f"{error}. See `ceph health detail` on this host, then repeat the command.")
    module.exit_json(changed=bool(replaced), replaced=replaced)


if __name__ == "__main__":
    main()
