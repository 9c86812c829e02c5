# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the VMs from a front-end's MariaDB, which works without oned, and erase the cloud's databases."""

from __future__ import annotations

from collections.abc import Sequence

from .._database.mariadb import NO_TLS
from .._database.sqlite import identifier
from .files import MARIADB_CONF, has_header
from .host import Host

UNIT = "mariadb.service"
SYSTEM_DATABASES = ("mysql", "performance_schema", "sys", "test", "lost+found")
# State 6 is DONE (VirtualMachine.h of 7.4.0).
_VMS = "SELECT oid FROM vm_pool WHERE NOT ExtractValue(body, '/VM/STATE') <=> '6' ORDER BY oid"
_LOG_INDEX = "SELECT COALESCE(MAX(log_index), 0) FROM logdb WHERE applied = 1"


def _execute(host: Host, statements: str, *database: str) -> list[str]:
    return host.query("mariadb", *NO_TLS, "--batch", "--skip-column-names", "--execute", statements, *database).split()


def _encode(name: str) -> str:
    """Return the name of a database's directory."""
    return "".join(char if char.isalnum() or char == "_" else f"@{ord(char):04x}" for char in name)


def is_own(host: Host) -> bool:
    """Return whether the collection has configured the host's MariaDB."""
    return has_header(host.root / MARIADB_CONF)


def serves_others(host: Host, databases: Sequence[str]) -> bool:
    """Return whether MariaDB has a database besides these."""
    names = {path.name for path in host.glob("var/lib/mysql/[!#.]*") if path.is_dir()}
    return bool(names - {*SYSTEM_DATABASES, *map(_encode, databases)})


def read_vms(host: Host, database: str) -> tuple[int | None, list[str]]:
    """Return the last applied Raft record and the VMs' IDs, or None without a zone. Raise OSError if MariaDB fails."""
    if not host.glob(f"var/lib/mysql/{_encode(database)}/vm_pool.*"):
        return None, []
    index, *vms = _execute(host, f"{_LOG_INDEX}; {_VMS}", database)
    return int(index), vms


def erase(host: Host, databases: Sequence[str], users: Sequence[str]) -> None:
    """Drop databases and their users. MariaDB is left running."""
    if host.module.get_bin_path("mariadbd") and host.act(f"Drop the databases {', '.join(databases)}"):
        host.query("systemctl", "start", UNIT)
        statements = [f"DROP DATABASE IF EXISTS {identifier(name)}" for name in databases]
        _execute(host, "; ".join(statements + [f"DROP USER IF EXISTS {identifier(name)}@localhost" for name in users]))
