# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Load the nftables rules that fence an unresponsive leader: `python3 -I -B <directory> fence CONFIG`

systemd runs this as root whenever the agent's fence file changes. It must finish before a new leader can be elected, so
it imports very little. The rules expire, so that no peer stays fenced if the agent dies.
"""

from __future__ import annotations

import json
import socket
from collections.abc import Iterable
from urllib.parse import urlsplit

from ..lib import files, process
from ..lib.journal import log

SECONDS = 60
NFT = "/usr/sbin/nft"
ONEADMIN = 9869  # match only oned's UID: a local load balancer does its own health checks
TABLE = "inet nebula_ha_fence"


def rules(peers: Iterable[tuple[str, int]]) -> str:
    """Return an nft script that atomically replaces or removes the fence table. All servers use the same oned port."""
    families: dict[int, list[str]] = {4: [], 6: []}
    for address, port in peers:
        families[6 if ":" in address else 4].append(f"{address} . {port} timeout {SECONDS}s")
    sets, out, into = [], [], []
    for version, word in ((4, "ip"), (6, "ip6")):
        if families[version]:
            name = f"silent{version}"
            kind = f"type ipv{version}_addr . inet_service; flags timeout;"
            sets.append(f"  set {name} {{ {kind} elements = {{ {', '.join(families[version])} }}; }}")
            out.append(f"    meta skuid {ONEADMIN} {word} daddr . tcp dport @{name} drop")
            # Block inbound traffic too. An old leader that has just learned of a newer term can send its own record
            # under that term, and the receiver would drop everything committed since.
            into.append(f"    {word} saddr . tcp dport @{name} drop")
    lines = [f"add table {TABLE}", f"delete table {TABLE}"]
    if sets:
        lines += [f"table {TABLE} {{", *sets]
        for hook, drops in (("output", out), ("input", into)):
            lines += [
                f"  chain {hook} {{",
                f"    type filter hook {hook} priority filter; policy accept;",
                *drops,
                "  }",
            ]
        lines += ["}"]
    return "\n".join([*lines, ""])


def load(text: str) -> None:
    """Load an nft script. Raise OSError with nft's message on failure."""
    process.run(NFT, "-f", "-", stdin=text, timeout=None, error=OSError)


def main(arguments: list[str]) -> int:
    """Fence the peers named in the fence file. Names that are not configured peers are ignored."""
    try:
        with open(arguments[0], encoding="utf-8") as handle:
            config = json.load(handle)
        named = (files.read_text(config["fence_file"]) or "").splitlines()
        peers = [
            (str(socket.getaddrinfo(peer["address"], None)[0][4][0]), urlsplit(peer["endpoint"]).port or 80)
            for peer in config["peers"]
            if peer["name"] in named
        ]
        load(rules(peers))
    except (KeyError, ValueError, OSError) as error:
        log(f"Cannot update the nftables rules that fence an unresponsive leader: {error}")
        return 1
    return 0
