# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A Linux watchdog device (Documentation/watchdog/watchdog-api.rst of Linux 6.1)."""

from __future__ import annotations

import errno
import fcntl
import os
import struct
from pathlib import Path

DEVICES = Path("/sys/class/watchdog")
WDIOC_GETSUPPORT = 0x80285700
WDIOC_SETTIMEOUT = 0xC0045706
# struct watchdog_info: options, firmware version and identity.
INFO = struct.Struct("II32s")
# Without this option, any close stops the timer, even that of a killed process.
WDIOF_MAGICCLOSE = 0x0100
SOFTDOG = "Software Watchdog"
# Writing this before closing the device stops the timer.
MAGIC_CLOSE = b"V"


def _attribute(device: Path, name: str) -> str:
    try:
        return (device / name).read_text(encoding="utf-8").strip()
    except OSError:
        return ""


class Device:
    """An open watchdog, which resets the host unless it is fed within `timeout` seconds."""

    def __init__(self, name: str, timeout: int) -> None:
        self.name = name
        self._descriptor = os.open(f"/dev/{name}", os.O_WRONLY)
        try:
            options = INFO.unpack(fcntl.ioctl(self._descriptor, WDIOC_GETSUPPORT, bytes(INFO.size)))[0]
            if not options & WDIOF_MAGICCLOSE:
                raise OSError(errno.ENOTSUP, "would stop if the agent were killed")
            # The driver may round the timeout.
            result = fcntl.ioctl(self._descriptor, WDIOC_SETTIMEOUT, struct.pack("i", timeout))
        except OSError:
            self.stop()
            raise
        self.timeout: int = struct.unpack("i", result)[0]

    @classmethod
    def open(cls, timeout: int, preferred: str = "") -> Device:
        """Start a free watchdog that can be stopped again, in hardware if possible. Raise OSError if there is none."""
        usable = [device for device in DEVICES.glob("watchdog*") if _attribute(device, "nowayout") == "0"]
        usable.sort(key=lambda one: (one.name != preferred, _attribute(one, "identity") == SOFTDOG, one.name))
        errors = []
        for device in usable:
            try:
                return cls(device.name, timeout)
            except OSError as error:
                errors.append(f"{device.name}: {error.strerror}")
        raise OSError("; ".join(errors) or "the kernel offers no watchdog device that can be stopped")

    @staticmethod
    def is_running(name: str) -> bool:
        """Return whether a watchdog's timer runs, without feeding it."""
        return _attribute(DEVICES / name, "state") == "active"

    def feed(self) -> None:
        """Restart the timer."""
        os.write(self._descriptor, b"\0")

    def stop(self) -> None:
        """Stop the timer and close the device."""
        os.write(self._descriptor, MAGIC_CLOSE)
        os.close(self._descriptor)
