# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Notice when traffic fills a physical port, from its counters in sysfs."""

from __future__ import annotations

from collections import deque
from contextlib import suppress
from pathlib import Path

from .diagnosis import DOWN_S

# A port is saturated if it was this full in so many of the recent readings: fewer than a link needs to count as lossy.
FULL, READINGS = 0.8, 3


def find_ports(interface: Path) -> list[Path]:
    """Return the NICs below a bridge, a VLAN or a bond. A VM's tap has no device."""
    if (interface / "device").exists():
        return [interface]
    return [port for lower in interface.glob("lower_*") for port in find_ports(lower.resolve())]


class PortMeter:
    """The ports below one interface. One flow can fill a single member of a bond."""

    def __init__(self, root: Path = Path("/sys/class/net")) -> None:
        self._root = root
        self._ports: list[Path] = []
        self._listed = float("-inf")
        self._counters: dict[Path, tuple[float, int]] = {}
        self._full: deque[float] = deque([float("-inf")] * READINGS, maxlen=READINGS)

    def update(self, interface: str, now: float) -> bool:
        """Read the counters, and return whether a port has been saturated for as long as its effects are remembered."""
        if interface and now - self._listed >= DOWN_S:
            self._ports, self._listed = find_ports(self._root / interface), now
        if sum(self._is_full(port, name, now) for port in self._ports for name in ("rx_bytes", "tx_bytes")):
            self._full.append(now)
        return now - self._full[0] <= DOWN_S + READINGS

    def _is_full(self, port: Path, name: str, now: float) -> bool:
        # The speed is in Mbit/s. It is unreadable or -1 without a link.
        with suppress(OSError, ValueError):
            counter = port / "statistics" / name
            count, speed = int(counter.read_bytes()), int((port / "speed").read_bytes())
            then, before = self._counters.get(counter, (now, count))
            self._counters[counter] = now, count
            return speed > 0 and 8 * (count - before) > FULL * 1e6 * speed * (now - then)
        return False
