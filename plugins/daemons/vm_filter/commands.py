# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the node's network tools."""

from __future__ import annotations

from functools import partial

from ..lib import process

# iptables waits for its lock, which the drivers of all starting VMs take in turn.
run = partial(process.run, timeout=300)


def run_script(script: str) -> None:
    """Apply an nft script in one transaction."""
    run("nft", "--file", "-", stdin=script)
