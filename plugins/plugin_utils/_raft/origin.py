# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which front-end brings the zone into an adopted cloud, and what the others take from it. No I/O.

oned.conf says where a front-end's data is. As long as it names SQLite, an unfinished copy in MariaDB is disposable.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from dataclasses import dataclass, field

MIB = 2**20
# An allowance for oned to stop, to add itself to its zone, and to elect itself.
RESTART_S = 90
# The conversion's speed on two slow, busy cores, rounded down.
BYTES_PER_S = 4 * MIB


@dataclass(frozen=True)
class Backends:
    """A front-end's result of the module database_backend_info."""

    backend: str
    mariadb: str
    sqlite: str
    bytes: int

    @property
    def has_mariadb_zone(self) -> bool:
        return self.mariadb == "zone" or (self.mariadb == "converting" and self.backend == "mysql")


@dataclass
class Origin:
    """What must happen before the front-ends are configured."""

    source: str = ""
    """The front-end that has the zone and the operator's files."""
    on_sqlite: bool = False
    """Whether the zone is still in the source's SQLite file."""
    convert: list[str] = field(default_factory=list)
    """Front-ends whose conversion is to be started or finished."""
    heirs: list[str] = field(default_factory=list)
    """Front-ends that were never configured, and receive the operator's files."""
    why: list[str] = field(default_factory=list)
    refuse: list[str] = field(default_factory=list)


def find_origin(found: Mapping[str, Backends]) -> Origin:
    """Evaluate all front-ends, given in rank order."""
    on_mariadb = [name for name, host in found.items() if host.has_mariadb_zone]
    on_sqlite = [name for name, host in found.items() if host.sqlite == "used"]
    if not on_sqlite and not on_mariadb:
        # oned cannot create another zone beside the credential files of an unused one.
        on_sqlite = [name for name, host in found.items() if host.sqlite == "unused"][:1]
    if on_sqlite and len(on_sqlite + on_mariadb) > 1:
        return Origin(refuse=[_describe_conflict(on_sqlite, on_mariadb)])
    source = next(iter(on_sqlite + [name for name in on_mariadb if found[name].backend == "mysql"]), "")
    if not source:
        return Origin()
    origin = Origin(source, bool(on_sqlite))
    origin.convert = on_sqlite + [name for name in on_mariadb if found[name].mariadb == "converting"]
    origin.heirs = [
        name for name, host in found.items() if host.backend != "mysql" and name not in on_sqlite + on_mariadb
    ]
    if origin.heirs:
        origin.why.append(f"The settings and drivers that were changed on {source} go to {', '.join(origin.heirs)}.")
    if on_sqlite:
        size = found[source].bytes
        minutes = math.ceil((RESTART_S + size / BYTES_PER_S) / 60)
        origin.why.append(
            f"The SQLite database of {source} ({math.ceil(size / MIB)} MiB) is converted to MariaDB, and {source} "
            f"becomes the first server of its zone. The API pauses for about {minutes} minutes. VMs keep running."
        )
    return origin


def _describe_conflict(on_sqlite: list[str], on_mariadb: list[str]) -> str:
    for name in on_sqlite:
        if name in on_mariadb:
            return (
                f"{name} has one zone in SQLite, which its oned.conf names, and another in MariaDB. To keep the one in "
                "SQLite, dump and drop the MariaDB database. To keep the one in MariaDB, stop oned and move "
                "/var/lib/one/one.db away."
            )
    places = [f"{name} (SQLite)" for name in on_sqlite] + [f"{name} (MariaDB)" for name in on_mariadb]
    return (
        f"Separate zones cannot be merged, and there are databases on {', '.join(places)}. Keep one zone in the group "
        "frontends. To give up a zone in SQLite, stop its oned and move /var/lib/one/one.db away."
    )
