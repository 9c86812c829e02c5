# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build rbd's command lines, and QEMU's names of RBD images."""

from __future__ import annotations

from collections.abc import Callable, Iterable


def access_options(user: str | None = None, keyfile: str | None = None, conf: str | None = None) -> list[str]:
    """Return the options with which rbd or ceph reaches a cluster. VM snapshots store them in this form."""
    return [f"--{name}={value}" for name, value in (("id", user), ("keyfile", keyfile), ("conf", conf)) if value]


def read_access(find: Callable[[str], str | None], prefix: str = "") -> list[str]:
    """Return the access options of a disk or a datastore. `find` returns an attribute by its path."""
    return access_options(*(find(f"{prefix}CEPH_{name}") for name in ("USER", "KEY", "CONF")))


def rbd_command(access: Iterable[str], *arguments: str, program: str = "rbd") -> list[str]:
    """Return a command line of rbd, or of another of Ceph's clients."""
    return [program, *access, *arguments]


def qemu_url(access: Iterable[str], image: str) -> str:
    """Return the name under which qemu-img opens POOL/NAME."""
    return ":".join(["rbd", image, *(option.lstrip("-") for option in access)])
