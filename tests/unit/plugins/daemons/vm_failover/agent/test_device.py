# SPDX-License-Identifier: Apache-2.0
"""The choice and use of a watchdog device. Files simulate sysfs, and no real device is opened."""

from __future__ import annotations

import errno
import struct
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent import device
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.device import SOFTDOG, Device


class Kernel:
    """The system calls of device.py. A device's path serves as its descriptor."""

    O_WRONLY = 1

    def __init__(self, sysfs):
        self.sysfs = sysfs
        self.options, self.busy, self.calls = {}, set(), []

    def add(self, name, identity, nowayout=0, options=device.WDIOF_MAGICCLOSE, state="inactive"):
        (self.sysfs / name).mkdir()
        for attribute, value in {"identity": identity, "nowayout": nowayout, "state": state}.items():
            (self.sysfs / name / attribute).write_text(f"{value}\n")
        self.options[f"/dev/{name}"] = options

    def open(self, path, _flags):
        if path in self.busy:
            raise OSError(errno.EBUSY, "busy")
        return path

    def ioctl(self, path, request, _argument):
        if request == device.WDIOC_GETSUPPORT:
            return device.INFO.pack(self.options[path], 0, b"")
        return struct.pack("i", 16)

    def write(self, path, content):
        self.calls.append((path, content))

    def close(self, path):
        self.calls.append((path, "close"))


@pytest.fixture
def kernel(tmp_path, monkeypatch):
    found = Kernel(tmp_path)
    monkeypatch.setattr(device, "DEVICES", tmp_path)
    monkeypatch.setattr(device, "os", found)
    monkeypatch.setattr(device, "fcntl", SimpleNamespace(ioctl=found.ioctl))
    return found


@pytest.mark.parametrize(("preferred", "chosen"), [("", "watchdog1"), ("watchdog0", "watchdog0")])
def test_hardware_watchdog_is_chosen_unless_the_previous_agent_used_softdog(kernel, preferred, chosen):
    kernel.add("watchdog0", SOFTDOG)
    kernel.add("watchdog1", "iTCO_wdt")
    opened = Device.open(10, preferred)
    assert (opened.name, opened.timeout) == (chosen, 16)


def test_unsuitable_watchdog_devices_are_skipped_and_left_stopped(kernel):
    kernel.add("watchdog0", "cannot stop", nowayout=1)
    kernel.add("watchdog1", "stops at any close", options=0)
    kernel.add("watchdog2", "used by systemd")
    kernel.busy.add("/dev/watchdog2")
    with pytest.raises(OSError, match=r"^watchdog1: would stop if the agent were killed; watchdog2: busy$"):
        Device.open(10)
    assert kernel.calls == [("/dev/watchdog1", b"V"), ("/dev/watchdog1", "close")]


def test_already_running_watchdog_timer_is_detected(kernel):
    kernel.add("watchdog0", SOFTDOG, state="active")
    kernel.add("watchdog1", "iTCO_wdt")
    assert [Device.is_running(name) for name in ("watchdog0", "watchdog1", "")] == [True, False, False]
