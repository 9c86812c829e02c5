# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and abort a migration on its source host, from a front-end. OpenNebula's API can do neither."""

from __future__ import annotations

import os
import pwd
import subprocess
from typing import Any

from .._system.ssh_command import ssh_command
from .progress import Job, parse_job

SSH = ssh_command(connect_s=10, strict=True, configured=False)
SSH_FAILED = 255
REJECTED = ("Permission denied", "Host key verification failed")
VIRSH = "env LC_ALL=C virsh --connect qemu:///system"
USER = "oneadmin"
TIMEOUT_S = 30.0


class SourceError(Exception):
    """The source host or its libvirt does not respond."""


class LoginError(SourceError):
    """This host cannot log in to the source host, which says nothing about the state of that host."""


def run_virsh(host: str, arguments: str) -> str:
    """Run virsh on a host and return its output, which is empty if the domain has left."""
    try:
        owner = pwd.getpwnam(USER)
        user: dict[str, Any] = {} if os.geteuid() else {"user": USER, "group": owner.pw_gid, "extra_groups": []}
        done = subprocess.run(
            [*SSH, "--", host, f"{VIRSH} {arguments}"],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            errors="replace",
            check=False,
            timeout=TIMEOUT_S,
            cwd="/",
            **user,
        )
    except subprocess.TimeoutExpired:
        raise SourceError(f"{host} does not respond within {TIMEOUT_S:g} s") from None
    except (KeyError, OSError) as error:
        raise LoginError(f"SSH to {host} as {USER} cannot start: {error}") from None
    if done.returncode == SSH_FAILED:
        kind = LoginError if any(words in done.stderr for words in REJECTED) else SourceError
        raise kind(f"SSH to {host} fails: {done.stderr.strip().rstrip('.')}")
    return str(done.stdout)


def read_job(host: str, vm: int) -> Job | None:
    """Return a VM's outgoing migration, if libvirt has one."""
    return parse_job(run_virsh(host, f"domjobinfo one-{vm}"))


def abort_job(host: str, vm: int) -> None:
    """Abort a VM's migration. The VM keeps running on the host, and OpenNebula records a failed migration."""
    run_virsh(host, f"domjobabort one-{vm}")
