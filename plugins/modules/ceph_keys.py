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
  - A key of the type C(aes256k) is kept, and so may be that of an OSD that stays down. Both cause a warning.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  check_mode:
    support: partial
    details:
      - Predicts no change. Fails if an OSD is down and not rebuilt, or if C(client.admin), one of O(users) or the
        monitor's keyring has a key of the type C(aes256k).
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
    description:
      - Whether to replace the keys of this host's OSDs, which keep running. That needs Ceph 18 or later.
      - The module then waits until the quorum can do without a monitor.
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
from ansible_collections.nebula.ha.plugins.module_utils._ceph import client, cluster, keyrings, monitor
from ansible_collections.nebula.ha.plugins.module_utils._ceph.client import (
    CephError,
    ceph,
    query,
    read_state,
    run,
    wait_until,
)
from ansible_collections.nebula.ha.plugins.module_utils._ceph.identity import derive_key, render_keyring
from ansible_collections.nebula.ha.plugins.module_utils._ceph.state import Osd
from ansible_collections.nebula.ha.plugins.module_utils._system.atomic_file import Sync, write_atomically

ADMIN = "client.admin"
OSD_DATA = Path("/var/lib/ceph/osd")
# The first series in which every release has the commands rotate-key and rotate-stored-key.
LIVE_ROTATION = 18
KEPT = "{} keeps its key, whose type aes256k the collection cannot create. Rotate it by hand (docs/ceph.md)."


def list_kept_users() -> list[str]:
    """Return the users whose keys have the type aes256k."""
    return cluster.list_kept_users(query("auth", "ls")["auth_dump"])


def find_objection(users: Sequence[str]) -> str:
    """Return why no rotation may begin; empty if one may."""
    kept = [user for user in list_kept_users() if user in (ADMIN, *users)]
    kept += [path for path in keyrings.list_kept_keyrings() if monitor.DATA in Path(path).parents]
    if kept:
        return (
            f"The rotation would set the aes256k key of {', '.join(kept)} back to the type aes. "
            "Rotate Ceph's keys by hand (docs/ceph.md), and the passwords without passwords_all"
        )
    state = read_state()
    failed = (osd for osd in state.osds if not osd.up and not osd.new)
    if down := [f"osd.{osd.id}" for osd in failed if osd.is_in or state.describe_unsafe()]:
        return (
            f"Ceph has not rebuilt the data of {', '.join(down)}, which {'is' if len(down) == 1 else 'are'} down. "
            "Start or replace that disk, or wait until `ceph status` shows the rebuild as complete"
        )
    return ""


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


def list_osds() -> Iterator[tuple[Osd, Path]]:
    """Yield each OSD here with its directory. A directory may outlast its OSD, whose ID is then reused."""
    for osd in read_state().osds:
        directory = OSD_DATA / f"ceph-{osd.id}"
        if (directory / "fsid").exists() and (directory / "fsid").read_text(encoding="utf-8").strip() == osd.uuid:
            yield osd, directory


def is_up(number: int) -> bool:
    """Return whether an OSD is up now."""
    return any(osd["osd"] == number and osd["up"] for osd in query("osd", "dump")["osds"])


def send_key(number: int, command: str, key: str) -> None:
    """Send a key to an OSD. Ceph may wait for one that is down."""
    if not is_up(number):
        raise CephError(f"osd.{number} is down")
    ceph("tell", f"osd.{number}", command, "-i", "-", stdin=key)


def read_stored_key(directory: Path) -> str:
    """Return the key in an OSD's label, from which its keyring is written at boot."""
    # A process that waits for a hung disk cannot be killed, and `run` waits only for its own child to end.
    labels = json.loads(run(["timeout", "30", "ceph-bluestore-tool", "show-label", f"--dev={directory / 'block'}"]))
    return str(next(iter(labels.values())).get("osd_key", ""))


def replace_osd_key(secret: str, number: int, directory: Path) -> list[str]:
    """Replace an OSD's key. Its disk comes first, because only an OSD that can log in accepts commands.

    The monitors' copy only ever follows the disk, so an OSD that is down can log in when it returns.
    """
    user = f"osd.{number}"
    key = derive_key(secret, user)
    if read_stored_key(directory) != key:
        send_key(number, "rotate-stored-key", key)
        if read_stored_key(directory) != key:
            raise CephError(f"{user} has not stored its new key")
    write_keyring(directory / "keyring", secret, user)
    replaced = import_keys(secret, [user])
    send_key(number, "rotate-key", key)
    return replaced


def repeat(goal: str, step: Callable[[], list[str]], timeout: float) -> list[str]:
    """Repeat a step until it succeeds, as after an election, and return its result."""
    replaced: list[str] = []

    def attempt() -> str:
        replaced.extend(step())
        return ""

    wait_until(goal, attempt, timeout)
    return replaced


def replace_osd_keys(module: AnsibleModule, kept: Sequence[str]) -> Iterator[str]:
    """Replace the keys of this host's OSDs, and yield their names. A dead disk must not keep HA paused."""
    for osd, directory in list_osds():
        user = f"osd.{osd.id}"
        if user in kept:
            module.warn(KEPT.format(user))
            continue
        try:
            version = query("osd", "metadata", str(osd.id))["ceph_version_short"]
            if int(version.partition(".")[0]) < LIVE_ROTATION:
                module.warn(f"The OSDs keep their keys, because Ceph {version} cannot replace them.")
                continue
            step = partial(replace_osd_key, module.params["secret"], osd.id, directory)
            yield from repeat(f"{user} has its new key", step, module.params["wait"] if osd.up or osd.is_in else 0)
        except CephError:
            if is_up(osd.id):
                raise
            module.warn(f"{user} is down and may keep its old key. Replace its disk, or rotate again once it is up.")


def describe_fragile_quorum() -> str:
    """Return why the quorum would not survive the loss of a monitor; empty if it would."""
    state = read_state()
    objection = state.describe_quorum_without(list(state.quorum)[:1])
    return objection and f"the quorum has only {', '.join(state.quorum)}"


def main() -> None:
    """Replace the keys of the administrator, the users and the OSDs, in this order."""
    module = AnsibleModule(
        argument_spec={
            "secret": {"type": "str", "required": True, "no_log": True},
            "users": {"type": "list", "elements": "str", "default": []},
            "osds": {"type": "bool", "default": False},
            "wait": {"type": "float", "default": 300},
        },
        supports_check_mode=True,
    )
    secret, users, timeout = (module.params[name] for name in ("secret", "users", "wait"))
    try:
        if module.check_mode:
            if objection := find_objection(users):
                module.fail_json(msg=f"Nothing was changed. {objection}.")
            module.exit_json(changed=False, replaced=[])
        replaced = repeat(f"{ADMIN} has its new key", partial(replace_admin_key, secret, module.tmpdir), timeout)
        kept = repeat("Ceph lists its users", list_kept_users, timeout) if users or module.params["osds"] else []
        for user in sorted({"mon.", *users} & {*kept}):
            module.warn(KEPT.format(user))
        if derived := [user for user in users if user not in kept]:
            replaced += repeat("the users have their new keys", partial(import_keys, secret, derived), timeout)
        if module.params["osds"]:
            replaced += replace_osd_keys(module, kept)
            wait_until("the monitors have rejoined", describe_fragile_quorum, timeout)
    except (CephError, OSError) as error:
        module.fail_json(msg=f"{error}. See `ceph health detail` on this host, then repeat the command.")
    module.exit_json(changed=bool(replaced), replaced=replaced)


if __name__ == "__main__":
    main()
