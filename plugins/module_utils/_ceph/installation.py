# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the release of Ceph that this host has installed with the cluster's."""

from __future__ import annotations

import re
from contextlib import suppress
from pathlib import Path

from .client import CephError, query_all, run
from .releases import QUERIES, Releases

OSD_DATA = Path("/var/lib/ceph/osd")


def read_installed(kind: str = "osd") -> int:
    """Return the release on which a daemon would start; 0 if its program is missing or cannot run."""
    with suppress(CephError):
        if match := re.match(r"ceph version (\d+)\.", run([f"ceph-{kind}", "--version"])):
            return int(match[1])
    return 0


def read_required() -> int:
    """Return the cluster's require_osd_release as this host's OSDs last recorded it; 0 if none has."""
    found = [0]
    for path in OSD_DATA.glob("ceph-*/require_osd_release"):
        with suppress(OSError, ValueError):
            found.append(int(path.read_text(encoding="ascii")))
    return max(found)


def read_releases() -> Releases:
    """Ask the monitors for the cluster's releases."""
    return Releases.parse(dict(zip(QUERIES, query_all(*QUERIES), strict=False)))


def describe_hold(kind: str, name: str = "") -> str:
    """Return why an OSD or a metadata server may not start here now; empty if it may.

    Outside an upgrade this asks no monitor, unless no OSD has run here yet.
    """
    installed = read_installed(kind)
    return read_releases().describe_hold(kind, name, installed) if installed > read_required() else ""
