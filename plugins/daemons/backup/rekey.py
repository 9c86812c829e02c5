# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace the backups' password, in two steps between which the hosts get the new one.

restic encrypts a repository's master key with each password, so no backup is rewritten and the master key stays.
"""

from __future__ import annotations

import json
import os
import re
import shlex
from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import partial

from ...module_utils._backup.location import S3
from ...module_utils._network.proxy import RUNNER
from ...module_utils._system.ssh_command import ssh_command
from ..lib.cloud import rclone
from ..lib.cloud.system import CONNECT_S, CloudError, Command, remote, run
from .access import advise_key, explained_errors
from .config import SERVER, Config
from .locks import when_unlocked
from .restic import CONTROL_PLANE, VMS, Repository

AUTHORIZED_KEYS = "~/.ssh/authorized_keys"
# A restricted shell may reject a script with any status but ssh's own.
ANY_STATUS = range(255)


def list_repositories(config: Config) -> list[str]:
    """List the repositories on the server, which include those that the zone has forgotten."""
    location = config.location
    if location.kind == S3:
        runner = [RUNNER] if os.path.exists(RUNNER) else []
        options = ["--recursive", "--files-only", "--max-depth=3", f"--include=/{VMS}/*/config"]
        environment = rclone.build_environment(location, config.s3_key, config.s3_secret, config.s3_region)
        arguments = [*runner, *rclone.RCLONE, "lsf", *options, rclone.locate(location, "")]
        command = Command(arguments, as_oneadmin=True, environment=environment, title="rclone lsf")
    else:
        # A server without a shell has no backups of VMs.
        command = replace(remote(SERVER, f"cd {location.path} && ls -d {VMS}/*/config"), statuses=ANY_STATUS)
    listing = run(command).decode(errors="replace")
    return [CONTROL_PLANE, *re.findall(rf"^({VMS}/\w+)/config$", listing, re.MULTILINE)]


def find_key(repository: Repository) -> str:
    """Return the ID of a key that the repository's password opens, or an empty string."""
    try:
        keys = json.loads(when_unlocked(repository, partial(run, repository.command("key", "list", "--json"))))
    except CloudError as error:
        if "wrong password" in str(error):
            return ""
        raise
    return next(str(key["id"]) for key in keys if key["current"])


def add_password(name: str, old: Repository, new: Repository, password: str) -> bool:
    """Make a repository accept the new password. Return whether it did not before."""
    if find_key(new):
        return False
    if not find_key(old):
        raise CloudError(f"Neither the old nor the new password opens {name}. Move it out of one_backup_repository")
    when_unlocked(old, partial(run, old.command("key", "add"), given=f"{password}\n".encode()))
    return True


def remove_password(old: Repository, new: Repository) -> bool:
    """Remove each key that the old password opens. Return whether there was one."""
    found = False
    while key := find_key(old):
        when_unlocked(new, partial(run, new.command("key", "remove", key)))
        found = True
    return found


def edit_authorized_keys(text: str, old: str, new: str, revoke: bool) -> str:
    """Give the new public key the options of the old one, and optionally remove that."""
    old, new = old.split()[1], new.split()[1]
    lines = text.splitlines()
    own = [line for line in lines if old in line.split()]
    added = [line.replace(old, new) for line in own if line.replace(old, new) not in lines]
    return "".join(f"{line}\n" for line in [*lines, *added] if not (revoke and line in own))


def admits(config: Config, private_key: str) -> bool:
    """Return whether the SFTP server lets a key log in. The hosts' SSH configuration would offer their own key too."""
    location = config.location
    options = ["-o", "IdentitiesOnly=yes", "-p", str(location.port or 22), "-l", location.user]
    login = shlex.join(ssh_command(*options, connect_s=CONNECT_S, configured=False, shared=False))
    script = f"""k=$(mktemp) && trap 'rm $k' EXIT && cat > $k && {login} -i $k -s {shlex.quote(location.host)} sftp"""
    try:
        run(Command(["sh", "-c", script], as_oneadmin=True, title="SFTP"), given=private_key.encode())
    except CloudError as error:
        if "Permission denied (" in str(error):
            return False
        # A working server may close the unused session without exit status 0.
        if not re.fullmatch(r"SFTP failed: exit status \d+", str(error)):
            raise
    return True


def replace_ssh_key(old: Config, new: Config, revoke: bool) -> None:
    """Edit the SFTP user's authorized_keys, if that user may."""
    text = run(replace(remote(SERVER, f"cat {AUTHORIZED_KEYS}"), statuses=ANY_STATUS)).decode(errors="surrogateescape")
    wanted = edit_authorized_keys(text, old.public_key, new.public_key, revoke)
    if wanted.splitlines() != text.splitlines():
        script = f"f={AUTHORIZED_KEYS}; [ -w $f ] && cp -p $f $f.new && cat > $f.new && sync $f.new && mv $f.new $f"
        run(replace(remote(SERVER, script), statuses=ANY_STATUS), given=wanted.encode(errors="surrogateescape"))


def rekey(config: Config, secrets: Mapping[str, Mapping[str, str]], revoke: bool) -> Iterator[str]:
    """Add the new password and SSH key, and optionally remove the old ones. `secrets` has both, as `old` and `new`."""
    old, new = (
        replace(config, password=secrets[age]["password"], public_key=secrets[age]["public_key"])
        for age in ("old", "new")
    )
    if old.password == new.password:
        raise CloudError("The old and the new password are the same")
    with explained_errors(config):
        names = list_repositories(config)
    for name in names:
        before, after = Repository.of(old, name), Repository.of(new, name)
        if add_password(name, before, after, new.password if name == CONTROL_PLANE else new.vms_password):
            yield f"{name} accepts the new password."
        if revoke and remove_password(before, after):
            yield f"{name} refuses the old password."
    if config.location.kind != S3:
        replace_ssh_key(old, new, revoke)
        cannot = f"The SSH keys on {config.location.host} cannot be edited from here, so"
        if not admits(config, secrets["new"]["private_key"]):
            raise CloudError(f"{cannot} {advise_key(new)}")
        if revoke and admits(config, secrets["old"]["private_key"]):
            raise CloudError(f"{cannot} remove this key of {config.location.user} there: {old.public_key}")
