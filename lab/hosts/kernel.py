"""Raise the kernel settings that the lab needs, and restore them when the last lab is destroyed."""

from __future__ import annotations

from pathlib import Path

from lab.hosts.plan import LOCKS, STATE
from lab.hosts.run import locked

SETTINGS = {
    Path("/proc/sys/net/ipv4/ip_forward"): 1,  # lets the hosts reach the package mirror
    # Each host's systemd needs about six inotify instances, and all hosts share root's limit. At the default of 128,
    # the 20th host does not boot.
    Path("/proc/sys/fs/inotify/max_user_instances"): 8192,
}


def _saved_path(setting: Path) -> Path:
    return STATE / f"{setting.name}.before"


def raise_settings() -> None:
    """Raise the sysctls that are too low, and save their original values."""
    with locked(LOCKS / "kernel"):
        for setting, needed in SETTINGS.items():
            found = setting.read_text()
            if int(found) < needed:
                _saved_path(setting).write_text(found)
                setting.write_text(f"{needed}\n")


def restore(labs_left: bool) -> None:
    """Restore the original sysctl values, unless other labs remain."""
    with locked(LOCKS / "kernel"):
        for setting in SETTINGS:
            if not labs_left and _saved_path(setting).exists():
                setting.write_text(_saved_path(setting).read_text())
                _saved_path(setting).unlink()
