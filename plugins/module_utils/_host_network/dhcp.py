# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move a DHCP lease to another interface, so that the server still recognizes the host.

A server knows a client by its identifier, or by its MAC address, which the layout keeps. The identifier consists of a
DUID and an IAID (RFC 4361):

| Client | DUID | IAID |
| dhclient 4.4.3 under ifupdown 0.8.41 | In the interface's lease file | From the MAC address |
| dhcpcd 10.1.0 under ifupdown 0.8.44 | One per host | From the MAC address, or the VLAN ID |
| systemd-networkd 252 and 257 | One per host | From the interface's name |
"""

from __future__ import annotations

import re
from collections.abc import Iterable

_COPY_LEASES = (
    'for old in /var/lib/dhcp/dhclient."$1".leases /var/lib/dhcp/dhclient6."$1".leases; do [ ! -e "$old" ] || '
    r'sed "s/^\( *interface \)\".*\";/\1\"$2\";/" "$old" >"${old%".$1.leases"}.$2.leases" || exit; done; '
    '[ ! -e /var/lib/dhcpcd/"$1".lease ] || cp --preserve /var/lib/dhcpcd/"$1".lease /var/lib/dhcpcd/"$2".lease'
)


def _name_scope(name: str) -> str:
    return f"nebula-dhcp-{re.sub(r'[^A-Za-z0-9.-]', '_', name)}.scope"


def detach(name: str, command: list[str]) -> list[str]:
    """Return an ifup command whose DHCP client outlives the unit that changes the network."""
    return ["systemd-run", "--quiet", "--collect", "--scope", f"--unit={_name_scope(name)}", *command]


def stop_clients(name: str) -> list[list[str]]:
    """Return the commands that stop ifupdown's DHCP client without releasing its lease."""
    stop = ["start-stop-daemon", "--stop", "--quiet", "--oknodo", "--retry=5", "--remove-pidfile", "--name=dhclient"]
    return [
        *([*stop, f"--pidfile=/run/{client}.{name}.pid"] for client in ("dhclient", "dhclient6")),
        ["sh", "-c", '! command -v dhcpcd >/dev/null || dhcpcd --exit "$1" 2>/dev/null', "-", name],
        # The scope also has an ifup that still waits for its first lease.
        ["sh", "-c", '! systemctl --quiet is-active "$1" || systemctl stop "$1"', "-", _name_scope(name)],
    ]


def copy_leases(old: str, new: str) -> list[str]:
    """Return the command that gives an interface the DUID and the lease that ifupdown's client has for another."""
    return ["sh", "-c", _COPY_LEASES, "-", old, new]


def find_iaid(lease: str) -> int | None:
    """Return the IAID in a lease file of systemd-networkd, if its client identifier has one."""
    match = re.search(r"(?m)^CLIENTID=ff([0-9a-f]{8})", lease)
    return int(match[1], 16) if match else None


def list_name_servers(files: Iterable[str]) -> list[str]:
    """Return the IPv4 name servers in the texts of resolv.conf files."""
    return sorted({server for text in files for server in re.findall(r"(?m)^nameserver[ \t]+([0-9.]+)\s*$", text)})
