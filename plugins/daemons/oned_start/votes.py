# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hold back the requests of a starting oned, which asks for votes before it can hear the leader."""

from __future__ import annotations

import os
from collections.abc import Sequence

from ..lib import process
from ..lib.journal import log

TABLE = "inet nebula_ha_starting"
RELEASE = f"add table {TABLE}\ndelete table {TABLE}\n"
CGROUPS = "/sys/fs/cgroup"
# The rule expires unless it is renewed, so it cannot outlast the supervisor for long.
EXPIRY_S = 30


def match_cgroup(cgroup: str) -> str:
    """Return the nftables match for a control group's sockets, or an empty string without cgroup v2."""
    for path in (cgroup.lstrip("/"), f"unified{cgroup}"):
        if cgroup and os.path.exists(f"{CGROUPS}/{path}/cgroup.controllers"):
            return f'socket cgroupv2 level {cgroup.count("/")} "{path}"'
    return ""


def rules(ports: Sequence[int], uid: int, match: str) -> str:
    """Return an nft script that refuses new connections to other hosts. The UID exempts root's log check."""
    elements = ", ".join(f"{port} timeout {EXPIRY_S}s" for port in sorted(set(ports)))
    return f"""{RELEASE}table {TABLE} {{
  set ports {{ type inet_service; flags timeout; elements = {{ {elements} }}; }}
  chain output {{
    type filter hook output priority filter; policy accept;
    oifname != "lo" tcp dport @ports tcp flags & (syn | ack) == syn meta skuid {uid} {match} reject with tcp reset
  }}
}}
"""


def hold(ports: Sequence[int], uid: int, cgroup: str) -> None:
    """Load or renew the rule. If the kernel cannot match the control group, it applies to all of the user's sockets."""
    if not _load(rules(ports, uid, match_cgroup(cgroup))):
        _load(rules(ports, uid, ""))


def release() -> None:
    """Remove the rule."""
    _load(RELEASE)


def _load(script: str) -> bool:
    try:
        process.run("/usr/sbin/nft", "-f", "-", stdin=script, timeout=EXPIRY_S)
    except OSError as error:
        log(f"Cannot update the nftables table {TABLE}: {error}")
        return False
    return True
