# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a front-end's oned.conf held before its adoption, and the plan that follows from it. No I/O."""

from __future__ import annotations

import posixpath
from dataclasses import dataclass

from .._network.destinations import is_address
from .._opennebula.oned_conf import parse

# A link to the saved state. It exists from the first change of an adoption to its last.
MARKER = "var/lib/nebula-ha-adoption"
HOOK_DIRECTORY = "/var/lib/one/remotes/hooks"
HOOKS = ("RAFT_LEADER_HOOK", "RAFT_FOLLOWER_HOOK")


@dataclass(frozen=True)
class Original:
    """The settings of oned.conf that an adoption depends on."""

    mariadb: bool
    db_password: str
    solo: bool
    hooks: tuple[str, ...]  # the programs of the Raft hooks
    addresses: tuple[str, ...]  # the addresses that those programs move to the leader


def read_original(conf: str) -> Original:
    """Parse oned.conf. Raise ConfError if it is invalid."""
    vectors = {entry.name.upper(): entry for entry in parse(conf) if entry.is_vector}

    def value(name: str, key: str) -> str:
        return (vectors[name].get(key) if name in vectors else None) or ""

    programs = [posixpath.join(HOOK_DIRECTORY, word) for name in HOOKS for word in value(name, "COMMAND").split()[:1]]
    words = [word.partition("/")[0] for name in HOOKS for word in value(name, "ARGUMENTS").split()]
    return Original(
        mariadb=value("DB", "BACKEND").lower() == "mysql",
        db_password=value("DB", "PASSWD"),
        solo=value("FEDERATION", "SERVER_ID").strip() in ("", "-1"),
        hooks=tuple(dict.fromkeys(programs)),
        addresses=tuple(dict.fromkeys(word for word in words if is_address(word))),
    )


def describe_plan(original: Original, frontends: int, virtual_ip: str, db_password: str) -> list[str]:
    """Return what the adoption does to the front-ends, with every pause of the API."""
    lines = []
    if not original.mariadb:
        lines.append("The database is converted from SQLite to MariaDB. The API pauses until that is done.")
    if original.solo or frontends == 1:
        lines.append("oned restarts up to twice, after its running operations. The API pauses for about 30 s each.")
    else:
        lines.append(
            "oned restarts on one front-end at a time, the leader last and after its running operations. The API "
            "pauses once, for about 30 s."
        )
    if original.solo and frontends > 1:
        lines.append("The other front-ends join one at a time. Writes pause until the first of them has started.")
    if original.hooks:
        lines.append(f"The Raft hooks ({', '.join(original.hooks)}) are removed from oned.conf.")
    for address in original.addresses:
        lines.append(
            f"{address} stays on its host until keepalived takes it over. The API then pauses for about 5 s and "
            "requires HTTPS from then on. OneGate and OneFlow pause for about a minute."
            if address == virtual_ip
            else f"{address} no longer follows the leader, and is lost when its host reboots. To keep it, set "
            "one_virtual_ip to it, with the group balancers."
        )
    if original.mariadb and original.db_password != db_password:
        lines.append("The database password is replaced with the vault's.")
    lines.append(
        "serveradmin's password is replaced. The API gate refuses a portal or another program that uses a server "
        "account, unless one_server_accounts has its address."
    )
    return lines
