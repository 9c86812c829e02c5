# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Notice when traffic fills a port, and when a port is faulty, from its counters in sysfs."""

from __future__ import annotations

from collections import deque
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from .diagnosis import DOWN_S, OUTAGES
from .model import Port

# A port is saturated if it was this full in so many of the recent readings: fewer than a link needs to count as lossy.
FULL, READINGS = 0.8, 3
# A frame's checksum, preamble and gap take time on the wire, but are not among the counted bytes.
OVERHEAD = 24
# A port is faulty if this share of the frames had CRC errors in each of so many periods.
ERRORS, PERIODS, PERIOD_S = 0.01, 3, 10.0
# Like the taps of VMs, the ports of the gateways are on a bridge without being its uplink.
GATEWAY_PORTS = "ngw"


def _find_lowest(interface: Path) -> list[Path]:
    lowers = [] if (interface / "device").exists() else sorted(interface.glob("lower_*"))
    return [port for lower in lowers for port in _find_lowest(lower.resolve())] or [interface]


def find_ports(interface: Path, routed: bool) -> list[Path]:
    """Return the NICs that may carry an interface's traffic.

    Those are the ones below a bridge, a VLAN or a bond. Sysfs shows neither the NICs of an Open vSwitch bridge nor the
    other uplinks of a route, so then all count. A container has only virtual ports.
    """
    lowest = _find_lowest(interface)
    own = [port for port in lowest if (port / "device").exists() and not routed]
    nics = own or [device.parent for device in sorted(interface.parent.glob("*/device"))]
    virtual = (port for port in lowest if not (port / "tun_flags").exists())
    return nics or [port for port in virtual if not port.name.startswith(GATEWAY_PORTS)]


def _read(path: Path) -> int:
    """Return a number from sysfs, or 0. A port that is down has neither a speed nor a carrier to read."""
    with suppress(OSError, ValueError):
        return int(path.read_bytes())
    return 0


class Reading(NamedTuple):
    """A port's counters at a monotonic time. `frames` are the good ones that it has received."""

    time: float
    received_bits: int
    sent_bits: int
    frames: int
    crc_errors: int
    carrier_losses: int

    @classmethod
    def take(cls, port: Path, now: float) -> Reading:
        """Read the counters."""
        names = "rx_bytes", "rx_packets", "tx_bytes", "tx_packets", "rx_crc_errors"
        received, frames, sent, sent_frames, errors = (_read(port / "statistics" / name) for name in names)
        bits = 8 * (received + OVERHEAD * frames), 8 * (sent + OVERHEAD * sent_frames)
        return cls(now, *bits, frames, errors, _read(port / "carrier_down_count"))


class PortHistory:
    """The recent counters of one port. No I/O."""

    def __init__(self, first: Reading) -> None:
        self._last = self._period = first
        self._shares = deque([0.0] * PERIODS, maxlen=PERIODS)
        self._errors = 0.0
        self._flaps, self._flapped = 0, float("-inf")

    def record(self, reading: Reading, speed_mbit: int) -> bool:
        """Note a reading, and return whether the port has been full since the last."""
        last, self._last = self._last, reading
        if reading.carrier_losses > last.carrier_losses:
            self._flaps, self._flapped = self._flaps + reading.carrier_losses - last.carrier_losses, reading.time
        elif reading.time - self._flapped > 2 * DOWN_S:
            self._flaps = 0
        if reading.time - self._period.time >= PERIOD_S:
            errors, frames = reading.crc_errors - self._period.crc_errors, reading.frames - self._period.frames
            # Some drivers count from zero after a reset.
            self._shares.append(errors / (errors + frames) if errors > 0 and frames >= 0 else 0.0)
            self._period = reading
            # A fault lasts while there are any errors: the short ACKs of a migration are damaged less often.
            self._errors = max(self._shares) if self._errors or min(self._shares) >= ERRORS else 0.0
        bits = max(reading.received_bits - last.received_bits, reading.sent_bits - last.sent_bits)
        return bits > FULL * 1e6 * speed_mbit * (reading.time - last.time) > 0

    def summarize(self, name: str) -> Port:
        """Describe the port."""
        return Port(name, self._errors, self._flaps if self._flaps >= OUTAGES else 0)


class PortMeter:
    """The ports of one interface. One flow can fill a single member of a bond."""

    def __init__(self, root: Path = Path("/sys/class/net")) -> None:
        self._root = root
        self._histories: dict[Path, PortHistory] = {}
        self._listed = float("-inf")
        self._full: deque[float] = deque([float("-inf")] * READINGS, maxlen=READINGS)

    def update(self, interface: str, now: float, routed: bool = False) -> bool:
        """Read the counters, and return whether a port has been saturated for as long as its effects are remembered."""
        if interface and now - self._listed >= DOWN_S:
            paths, self._listed = find_ports(self._root / interface, routed), now
            self._histories = {one: self._histories.get(one) or PortHistory(Reading.take(one, now)) for one in paths}
        if sum(one.record(Reading.take(path, now), _read(path / "speed")) for path, one in self._histories.items()):
            self._full.append(now)
        return now - self._full[0] <= DOWN_S + READINGS

    def summarize(self) -> tuple[Port, ...]:
        """Describe the ports. An unplugged one is left out, because it is no working member of a bond."""
        ports = {path: history.summarize(path.name) for path, history in self._histories.items()}
        return tuple(port for path, port in ports.items() if port.faulty or _read(path / "carrier"))
