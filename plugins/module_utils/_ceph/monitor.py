# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create and inspect the database of this host's monitor."""

from __future__ import annotations

import re
import shutil
import tempfile
from collections.abc import Mapping
from pathlib import Path

from .client import run
from .identity import derive_fsid, render_keyring

CONFIGURATION = Path("/etc/ceph/ceph.conf")
DATA = Path("/var/lib/ceph/mon")
# Written last, so a database without it has never been started. It holds the monitor's address.
MARKER = "nebula-ha-address"
ADMIN_CAPABILITIES = dict.fromkeys(("mon", "osd", "mgr", "mds"), "allow *")


def directory_of(name: str) -> Path:
    """Return a monitor's data directory."""
    return DATA / f"ceph-{name}"


def _read(path: Path) -> str:
    return path.read_text(encoding="utf-8", errors="replace") if path.exists() else ""


def read_fsid() -> str:
    """Return the ID of the cluster for which this host is configured; empty if there is none."""
    match = re.search(r"^\s*fsid\s*=\s*(\S+)", _read(CONFIGURATION), re.MULTILINE)
    return match[1] if match else ""


def read_address(name: str) -> str:
    """Return the address of a monitor that has a complete database here; empty if there is none."""
    return _read(directory_of(name) / MARKER).strip()


def create(name: str, secret: str, members: Mapping[str, str]) -> None:
    """Create a monitor's database. `members` has the addresses of the monitors that it first contacts, and its own.

    The database is built under another name and renamed, so that an interruption leaves no incomplete one.
    """
    target = directory_of(name)
    draft = target.with_name(f"new-{name}")
    shutil.rmtree(draft, ignore_errors=True)
    with tempfile.TemporaryDirectory() as scratch:
        keyring, monitor_map = Path(scratch, "keyring"), f"{scratch}/map"
        keyring.write_text(
            render_keyring(secret, "mon.", {"mon": "allow *"})
            + render_keyring(secret, "client.admin", ADMIN_CAPABILITIES),
            encoding="utf-8",
        )
        entries = [word for one, ip in members.items() for word in ("--addv", one, f"[v2:{ip}:3300,v1:{ip}:6789]")]
        run(["monmaptool", "--create", "--fsid", derive_fsid(secret), *entries, monitor_map])
        files = [f"--mon-data={draft}", f"--monmap={monitor_map}", f"--keyring={keyring}"]
        # The monitor could not write to a log file that root has created.
        run(["ceph-mon", "--mkfs", "-i", name, "--log-to-file=false", *files])
    (draft / MARKER).write_text(f"{members[name]}\n", encoding="utf-8")
    draft.chmod(0o750)
    run(["chown", "--recursive", "ceph:ceph", str(draft)])
    run(["sync", "--file-system", str(draft)])
    draft.rename(target)
