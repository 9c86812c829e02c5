# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run commands on other hosts over SSH as oneadmin."""

from __future__ import annotations

import shlex
from collections.abc import Collection
from contextlib import suppress

from ...module_utils._system.ssh_command import ssh_command
from . import process

SSH = ssh_command(connect_s=3, strict=True, configured=False)
CLOSE = ssh_command("-O", "exit")
VIRSH = "virsh --quiet --connect qemu:///system"
TIMEOUT_S = 10.0
# Timeout for destroying VMs, which is slow if only libvirt can end their processes.
DESTROY_TIMEOUT_S = 120.0
PID_DIRECTORY = "/run/libvirt/qemu"


def run(host: str, command: str, timeout: float = TIMEOUT_S, *, stdin: str = "") -> process.Done | None:
    """Run a command on a host. Return None if it times out."""
    with suppress(TimeoutError):
        return process.run(*SSH, host, command, stdin=stdin, timeout=timeout, accepted=process.ANY_STATUS)
    return None


def succeeds(host: str, command: str) -> bool:
    """Run a command on a host and return whether it succeeded."""
    done = run(host, command)
    return done is not None and done.returncode == 0


def disconnect(node: str) -> None:
    """Close the SSH master connection that OpenNebula's drivers share for a node, if there is one.

    With the SSH configuration of 6.10 and 7.4, the drivers would otherwise wait 30 s or more for a dead node.
    """
    with suppress(TimeoutError):
        # No -F option, because oneadmin's SSH configuration has the path of the control socket.
        process.run(*CLOSE, node, timeout=TIMEOUT_S, accepted=process.ANY_STATUS)


def domains(node: str) -> set[str] | None:
    """Return the libvirt domain names of OpenNebula's VMs on a node, or None if the query fails."""
    done = run(node, f"{VIRSH} list --name")
    if done is None or done.returncode:
        return None
    return {name for name in done.stdout.split() if name.startswith("one-")}


def destroy_vms(node: str, stay: Collection[int]) -> bool:
    """Destroy all VMs on a node except those in `stay`, all at once. Return whether that succeeded."""
    stays = {f"one-{number}" for number in stay}
    found = domains(node)
    if found and found - stays:
        # libvirt gives a QEMU that is frozen or waits for Ceph 10 s before SIGKILL, and serves only 20 calls at once.
        # The PID file of a QEMU that has ended may name another VM's process by now.
        destroy = (
            f'pid=$(cat "{PID_DIRECTORY}/$name.pid"); '
            'grep -qz "^guest=$name," "/proc/$pid/cmdline" && kill -s KILL "$pid"; '
            f'{VIRSH} destroy "$name"'
        )
        run(node, f"for name in {shlex.join(sorted(found - stays))}; do ({destroy}) & done; wait", DESTROY_TIMEOUT_S)
        found = domains(node)
    return found is not None and found <= stays
