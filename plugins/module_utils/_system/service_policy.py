# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A temporary policy-rc.d that keeps the packages of one apt process from starting services.

The option policy_rc_d of ansible.builtin.apt applies to every apt on the host. If that module is killed, its file
stays in force and the administrator's own is left in /tmp. This policy acts only on processes that have VARIABLE in
their environment, so it is harmless when it is left behind.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
from collections.abc import Callable

from .atomic_file import Sync, write_atomically

PATH = "usr/sbin/policy-rc.d"
SAVED_SUFFIX = ".nebula-ha-saved"
VARIABLE = "NEBULA_HA_POLICY_RC_D"
# The exit status that prevents packages from starting, stopping or restarting services.
FORBID = 101
MARKER = "# Written by nebula.ha for a package installation"
# With this variable too, sshd may restart. After a new release of OpenSSH, the old process accepts no connection.
SSH_VARIABLE = "NEBULA_HA_RESTART_SSH"
_SSH_RULE = f'case "${SSH_VARIABLE}:$1" in 1:ssh.service | 1:ssh.socket) exit 0;; esac\n'
# invoke-rc.d puts the action in parentheses if the service is disabled, and without a policy it would not run it.
SCRIPT = f"""#!/bin/sh
{MARKER}, and removed when the installation is complete.
{_SSH_RULE}[ -z "${VARIABLE}" ] || exit "${VARIABLE}"
[ ! -x "$0{SAVED_SUFFIX}" ] || exec "$0{SAVED_SUFFIX}" "$@"
case "$*" in *"("*) exit {FORBID};; esac
"""


def _read(root: str) -> bytes:
    with contextlib.suppress(OSError), open(os.path.join(root, PATH), "rb") as policy:
        return policy.read()
    return b""


def is_installed(root: str) -> bool:
    """Return whether the temporary policy is in place, even if somebody has edited it."""
    return MARKER.encode() in _read(root)


def is_edited(root: str) -> bool:
    """Return whether the temporary policy is in place and differs from those that any release writes."""
    return is_installed(root) and _read(root) not in (SCRIPT.encode(), SCRIPT.replace(_SSH_RULE, "").encode())


def _keep_edits(root: str, warn: Callable[[str], None]) -> None:
    """Keep an edited temporary policy under another name. The checksum in that name protects earlier copies."""
    if not is_edited(root):
        return
    path = os.path.join(root, PATH)
    copy = f"{path}.nebula-ha-edited-{hashlib.sha256(_read(root)).hexdigest()[:8]}"
    with contextlib.suppress(FileExistsError):
        os.link(path, copy)
    warn(
        f"{path} was a temporary file of an interrupted run, and has been edited. The edited file is now {copy} and "
        f"no longer applies. After this run, add your rules to {path} again."
    )


def install(root: str, warn: Callable[[str], None]) -> None:
    """Put the temporary policy in place, and keep the administrator's beside it. Safe to interrupt at any point."""
    path = os.path.join(root, PATH)
    saved = path + SAVED_SUFFIX
    if is_installed(root):
        _keep_edits(root, warn)
    elif os.path.lexists(path):
        with contextlib.suppress(FileNotFoundError):
            os.unlink(saved)
        os.link(path, saved, follow_symlinks=False)
    elif os.path.lexists(saved):
        # The administrator has deleted the policy since an interrupted run, so the saved one must not return.
        os.replace(saved, f"{saved}.old")
    write_atomically(path, SCRIPT.encode(), mode=0o755, sync=Sync.CONTENT)


def remove(root: str, warn: Callable[[str], None]) -> None:
    """Remove the temporary policy, and restore the administrator's."""
    if not is_installed(root):
        return
    _keep_edits(root, warn)
    path = os.path.join(root, PATH)
    if os.path.lexists(path + SAVED_SUFFIX):
        os.replace(path + SAVED_SUFFIX, path)
    else:
        os.unlink(path)
