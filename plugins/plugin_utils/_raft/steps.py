# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a zone plan: one class for each task file of the same name in roles/frontend/tasks/steps. No I/O.

A task file may use only the fields of its class, as `step.FIELD`, and the role's variables.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict, dataclass, field, replace
from typing import Any


@dataclass(frozen=True)
class Step:
    """A step that runs on all `hosts` in parallel. `seed` is the source of zone queries and database copies."""

    hosts: list[str]
    seed: str
    seed_address: str

    def to_dict(self) -> dict[str, Any]:
        return {"do": type(self).__name__.lower(), **asdict(self)}

    def for_check_mode(self) -> Step | None:
        """Return the part of the step whose modules can predict their changes in check mode, if any."""
        return None

    def describe(self) -> dict[str, str]:
        """Return the messages that check mode prints instead of running the step, by front-end."""
        return {}


@dataclass(frozen=True)
class Move(Step):
    """Update the addresses of the zone's servers."""

    endpoints: dict[str, str]
    databases: list[str]  # front-ends whose database has the old addresses

    def describe(self) -> dict[str, str]:
        return {name: f"{name}: its database would get the servers' new addresses." for name in self.databases}


@dataclass(frozen=True)
class Relist(Step):
    """Replace host names by addresses in the server list of a running zone."""

    endpoints: dict[str, str]

    def describe(self) -> dict[str, str]:
        return dict.fromkeys(self.hosts, "The zone would list its servers by address. No server stops for that.")


@dataclass(frozen=True)
class Bootstrap(Step):
    """Create a new zone on `seed`."""

    solo: bool  # the seed briefly runs in solo mode to create its database or add servers
    stop: list[str]  # front-ends whose oned must be stopped
    servers: list[dict[str, str]]  # name and endpoint of the servers that start together
    followers: list[str]  # servers that receive a database copy
    dump: list[str]  # followers whose old database is dumped first
    in_use: bool  # the seed serves a cloud, whose operations are awaited

    def describe(self) -> dict[str, str]:
        return {server["name"]: f"{server['name']} would become a server of the new zone." for server in self.servers}


@dataclass(frozen=True)
class Repair(Step):
    """Repair credential files, SERVER_ID and start at boot on existing zone members."""

    credentials: list[str]  # front-ends that receive the credential files of `credentials_from`
    credentials_from: str
    ids: dict[str, int]  # SERVER_ID
    enable: list[str]  # front-ends whose oned is not enabled at boot

    def for_check_mode(self) -> Step | None:
        return self


@dataclass(frozen=True)
class Start(Step):
    """Start zone members that are stopped."""

    outdated: list[str]  # front-ends whose packages are upgraded first
    databases: list[str]  # front-ends whose MariaDB is restarted first
    missing: list[str]  # endpoints that the health gates do not wait for
    reset: list[str]  # endpoints whose database may have been replaced since the leader last saw them

    def for_check_mode(self) -> Step | None:
        return replace(self, outdated=[], databases=[], reset=[])


@dataclass(frozen=True)
class Name(Step):
    """Set the zone's name and endpoint from the inventory, or enable the zone."""

    name: str
    endpoint: str  # empty: keep the current endpoint
    enable: bool

    def describe(self) -> dict[str, str]:
        where = f" and the endpoint {self.endpoint}" if self.endpoint else ""
        return dict.fromkeys(self.hosts, f"The zone would get the name {self.name}{where}.")


@dataclass(frozen=True)
class Stop(Step):
    """Stop oned."""


@dataclass(frozen=True)
class Open(Step):
    """Unblock the other front-ends after a recovery from one survivor."""


@dataclass(frozen=True)
class Forget(Step):
    """Remove a server from the zone."""

    name: str
    id: int
    endpoint: str
    stops: bool  # the host is reachable, so its oned is stopped first
    missing: list[str]

    def describe(self) -> dict[str, str]:
        return dict.fromkeys(self.hosts, f"{self.name} would leave the zone.")


@dataclass(frozen=True)
class Join(Step):
    """Add a new front-end to the zone."""

    name: str
    endpoint: str
    credentials_from: str
    dump: bool  # dump the old database first
    force: bool  # replace the old database regardless of its contents
    outdated: bool
    database: bool  # restart MariaDB
    missing: list[str]
    awaited: bool = field(default=False, kw_only=True)  # the leader has no quorum without this server

    def describe(self) -> dict[str, str]:
        return {self.name: f"{self.name} would get a copy of the zone's database."}


@dataclass(frozen=True)
class Rejoin(Join):
    """Remove a server that has lost its database and add it again with a new ID."""

    id: int
    stops: bool = True


@dataclass(frozen=True)
class Refresh(Join):
    """Replace a server's unusable database with a copy, keeping its ID."""

    id: int


@dataclass(frozen=True)
class Restart(Step):
    """Restart one of `hosts` to apply new settings. The choice depends on which host is the leader at that time."""

    outdated: list[str]
    databases: list[str]  # front-ends whose MariaDB is also restarted
    staged: dict[str, list[str]]  # front-ends that try settings of the operator, each with the others' endpoints

    def describe(self) -> dict[str, str]:
        return {name: f"{name}: oned would restart with its new settings." for name in self.hosts}


@dataclass(frozen=True)
class Restore(Step):
    """Recover a zone from one surviving server after a permanent loss of quorum."""

    lost: list[dict[str, str]]  # name and endpoint of the other servers
    missing: list[str]  # names of the unreachable servers


@dataclass(frozen=True)
class Skip(Step):
    """Skip log records that the database rejects and that OpenNebula would retry forever."""


@dataclass(frozen=True)
class Announce(Step):
    """Report in check mode what a real run would do on each host."""

    says: dict[str, list[str]]


def in_check_mode(steps: Sequence[Step]) -> list[Step]:
    """Convert steps to their check-mode equivalents, which change nothing."""
    says: dict[str, list[str]] = {}
    for step in steps:
        for host, message in step.describe().items():
            if message not in says.setdefault(host, []):
                says[host].append(message)
    check_steps = [predicted for step in steps for predicted in [step.for_check_mode()] if predicted]
    if says:
        check_steps.append(Announce(list(says), steps[0].seed, steps[0].seed_address, says))
    return check_steps
