# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check which addresses respond to packets of a given size."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping

# The IPv4 and ICMP headers.
PING_OVERHEAD = 28


def find_unresponsive(sizes: Mapping[str, int]) -> list[str]:
    """Ping all addresses at once, with unfragmented packets of the given sizes."""
    pings = {
        address: subprocess.Popen(
            ["ping", "-n", "-c1", "-w2", "-i0.3", "-Mdo", f"-s{size - PING_OVERHEAD}", address],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        for address, size in sizes.items()
    }
    return [address for address, ping in pings.items() if ping.wait() != 0]
