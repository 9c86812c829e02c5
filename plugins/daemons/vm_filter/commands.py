# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the node's network tools."""

from __future__ import annotations

import subprocess


def run(*command: str, stdin: str = "") -> str:
    """Return a command's output. Raise OSError if it fails."""
    done = subprocess.run(command, input=stdin, text=True, errors="replace", capture_output=True, check=False)
    if done.returncode:
        raise OSError(f"{command[0]} failed: {done.stderr.strip()}")
    return done.stdout


def run_script(script: str) -> None:
    """Apply an nft script in one transaction."""
    run("nft", "--file", "-", stdin=script)
