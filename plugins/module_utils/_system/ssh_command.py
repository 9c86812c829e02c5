# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the command lines of OpenSSH's client."""

from __future__ import annotations


def ssh_command(
    *arguments: str,
    connect_s: int | None = None,
    alive_s: int | None = None,
    strict: bool = False,
    configured: bool = True,
    shared: bool = True,
    program: str = "ssh",
) -> tuple[str, ...]:
    """Return ssh with its options and `arguments`. What is not given is left to the user's SSH configuration.

    With `connect_s`, ssh never prompts. With `alive_s`, it ends after three such intervals without a response.
    `strict` refuses an unknown host key. `configured=False` ignores the configuration files, and `shared=False`
    only the master connection of OpenNebula's drivers.
    """
    options = {
        "BatchMode": None if connect_s is None else "yes",
        "StrictHostKeyChecking": "yes" if strict else None,
        "ConnectTimeout": connect_s,
        "ServerAliveInterval": alive_s,
        "ControlPath": None if shared else "none",
    }
    command = [program] if configured else [program, "-F", "/dev/null"]
    for name, value in options.items():
        if value is not None:
            command += ["-o", f"{name}={value}"]
    return (*command, *arguments)
