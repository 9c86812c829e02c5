# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect the facts that the roles need, with the same names as ansible.builtin.setup but much faster."""

from __future__ import annotations

import os
import re
import subprocess
from typing import Any

KEY_KINDS = ("rsa", "ecdsa", "ed25519")
# The container types that the roles recognize. systemd distinguishes more.
CONTAINERS = ("docker", "lxc", "openvz", "podman", "systemd-nspawn")
# Maximum number of ancestor processes to search. sudo and shells sit between sshd and the module.
MAX_ANCESTORS = 20


def read(path: str) -> str:
    """Return a file's contents, or an empty string if it cannot be read."""
    try:
        with open(path, encoding="utf-8", errors="replace") as handle:
            return handle.read()
    except OSError:
        return ""


def host_keys(root: str) -> dict[str, str]:
    """Return the public SSH host keys as facts."""
    found = {}
    for kind in KEY_KINDS:
        words = read(os.path.join(root, f"etc/ssh/ssh_host_{kind}_key.pub")).split()
        if len(words) >= 2:
            found[f"ssh_host_key_{kind}_public_keytype"], found[f"ssh_host_key_{kind}_public"] = words[:2]
    return found


def virtualization(detect: str) -> dict[str, str]:
    """Detect whether the host is a container. `detect` is the systemd-detect-virt command."""
    try:
        kind = subprocess.run([detect, "--container"], stdout=subprocess.PIPE, text=True, check=False).stdout.strip()
    except OSError:
        kind = ""
    if kind in ("", "none"):
        return {"virtualization_role": "", "virtualization_type": ""}
    return {"virtualization_role": "guest", "virtualization_type": kind if kind in CONTAINERS else "container"}


def is_bare_metal(detect: str) -> bool:
    """Return whether the host is neither a VM nor a container. `detect` is the systemd-detect-virt command."""
    try:
        return subprocess.run([detect], stdout=subprocess.PIPE, text=True, check=False).stdout.strip() == "none"
    except OSError:
        return False


def ssh_port(processes: str = "/proc") -> int:
    """Return the server port of this run's SSH connection, or 0 if there is none.

    sudo removes SSH_CONNECTION from the environment, so the ancestor processes are searched.
    """
    pid = str(os.getpid())
    for _step in range(MAX_ANCESTORS):
        for entry in read(f"{processes}/{pid}/environ").split("\0"):
            name, _equals, value = entry.partition("=")
            if name == "SSH_CONNECTION" and value.split():
                return int(value.split()[-1])
        parents = [line.split()[1] for line in read(f"{processes}/{pid}/status").splitlines() if line[:5] == "PPid:"]
        if not parents or parents[0] in ("0", "1"):
            break
        pid = parents[0]
    return 0


def last_system_uid(root: str) -> int:
    """Return the highest ID that useradd, or adduser with its defaults, gives to a system account."""
    limits = dict(re.findall(r"^\s*(SYS_UID_MAX|UID_MIN)\s+([0-9]+)", read(os.path.join(root, "etc/login.defs")), re.M))
    return max(int(limits.get("SYS_UID_MAX") or int(limits.get("UID_MIN", 0)) - 1), 999)


def can_write(path: str, uid: int, timeout: float) -> bool | None:
    """Return whether a user can write to a directory, or None if the check times out."""
    check = subprocess.Popen(
        ["test", "-w", path],
        user=uid,
        group=uid,
        extra_groups=[],
        # Ansible waits for every process that holds the module's descriptors.
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )
    try:
        return check.wait(timeout) == 0
    except subprocess.TimeoutExpired:
        # A process that waits for a FUSE daemon outlives SIGKILL, so it is not awaited.
        check.kill()
        return None


def collect_facts(root: str) -> dict[str, Any]:
    """Return the facts about host keys, virtualization, the SSH port and accounts."""
    return {
        **host_keys(root),
        **virtualization("systemd-detect-virt"),
        "bare_metal": is_bare_metal("systemd-detect-virt"),
        "ssh_port": ssh_port(),
        "last_system_uid": last_system_uid(root),
    }
