# SPDX-License-Identifier: Apache-2.0
"""Other machines, asked as oneadmin over ssh."""

from __future__ import annotations

import subprocess
from collections.abc import Collection
from contextlib import suppress

SSH = ("ssh", "-F", "/dev/null", "-o", "BatchMode=yes", "-o", "StrictHostKeyChecking=yes", "-o", "ConnectTimeout=3")
CLOSE = ("ssh", "-O", "exit")
VIRSH = "virsh --quiet --connect qemu:///system"
ANSWERS_S = 10.0
# To end a virtual machine takes a while where its process was stopped.
ENDS_S = 60.0


def ask(host: str, command: str, patience: float = ANSWERS_S) -> subprocess.CompletedProcess[str] | None:
    """What became of a command there; nothing when it does not end."""
    try:
        return subprocess.run([*SSH, host, command], capture_output=True, text=True, check=False, timeout=patience)
    except subprocess.TimeoutExpired:
        return None


def succeeds(host: str, command: str) -> bool:
    """Whether it ended well."""
    done = ask(host, command)
    return done is not None and done.returncode == 0


def disconnect(node: str) -> None:
    """Close the connection to a node that OpenNebula's drivers share, if there is one.

    They would wait in it for a node that is dead: 30 s and more, with the ssh configuration of 6.10 and 7.4.
    """
    with suppress(subprocess.TimeoutExpired):
        # Without -F: oneadmin's configuration says where its socket is.
        subprocess.run([*CLOSE, node], capture_output=True, check=False, timeout=ANSWERS_S)


def domains(node: str) -> set[str] | None:
    """The names of OpenNebula's virtual machines that libvirt runs there; nothing when it cannot be asked."""
    done = ask(node, f"{VIRSH} list --name")
    if done is None or done.returncode:
        return None
    return {name for name in done.stdout.split() if name.startswith("one-")}


def end_guests(node: str, stay: Collection[int]) -> bool:
    """End the virtual machines on a node but for some; whether none of the others is left."""
    stays = {f"one-{number}" for number in stay}
    found = domains(node)
    if found and found - stays:
        ask(node, f"for name in {' '.join(sorted(found - stays))}; do {VIRSH} destroy $name; done", ENDS_S)
        found = domains(node)
    return found is not None and found <= stays
