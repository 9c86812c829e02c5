# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse the agent's JSON configuration, which the health_agent role writes. No I/O."""

from __future__ import annotations

import json
import socket
from collections.abc import Mapping
from dataclasses import dataclass, fields
from typing import Any

from ...module_utils._raft.leadership import Limits


class ConfigError(Exception):
    """The configuration is invalid. The message names the cause."""


@dataclass(frozen=True)
class Peer:
    """Another front-end: its name and oned endpoint, and the address and port of its agent."""

    name: str
    endpoint: str
    address: str
    port: int


@dataclass(frozen=True)
class Database:
    """Connection settings for the local MariaDB's Unix socket."""

    socket: str
    user: str
    schema: str
    zone_schema: str


@dataclass(frozen=True)
class Intervals:
    """Polling intervals in seconds.

    `hurry` applies while no leader is known. `state` is how long oned's reported Raft state is reused while the vote
    stored in MariaDB is unchanged.
    """

    oned: float = 0.25
    hurry: float = 0.05
    state: float = 5.0
    peers: float = 0.25
    zone: float = 3.0
    database: float = 1.0
    log: float = 10.0
    disk: float = 2.0


@dataclass(frozen=True)
class Timeouts:
    """Request timeouts in seconds.

    `refused` is how long oned may reject possibly outdated credentials before the agent restarts.
    """

    oned: float = 2.0
    # Applies until the first failure. It is short because an exiting oned can leave a call neither answered nor reset.
    first: float = 1.0
    # A TCP handshake completes immediately or never: the source port may still belong to an older connection.
    connect: float = 0.5
    peers: float = 1.0
    database: float = 1.0
    vote: float = 0.2
    refused: float = 30.0


@dataclass(frozen=True)
class Config:
    """The agent's complete configuration."""

    name: str
    endpoint: str
    zone_id: int
    address: str
    port: int
    session_file: str
    leads_file: str
    # The file that tells systemd to stop oned, and the file in which the start guard reports what it is waiting for.
    outlived_file: str
    held_file: str
    # The symlink that holds oned's start ID, and the file that lists the peers to fence (empty: fencing is off).
    start_link: str
    fence_file: str
    oned_conf: str
    peers: tuple[Peer, ...]
    allowed: Allowed
    database: Database
    disk_paths: tuple[str, ...]
    intervals: Intervals
    timeouts: Timeouts
    limits: Limits
    # Whether the agent keeps oned from starting an election that a quorum does not want.
    pre_vote: bool = False
    # Whether the start guard removes uncommitted records.
    return_guard: bool = True
    # The directory for the dumps of a rebuild (empty: a server with a gap is only reported).
    rebuild_directory: str = ""


class Allowed:
    """The client addresses and networks that may query the agent."""

    def __init__(self, networks: list[str]) -> None:
        self._networks = [_network(text) for text in networks]

    def __contains__(self, address: str) -> bool:
        value, bits = _address(address)
        return any(
            size == bits and value >> (bits - length) == network >> (bits - length)
            for network, length, size in self._networks
        )


def _address(text: str) -> tuple[int, int]:
    plain = text.split("%", 1)[0]
    # A dual-stack listener reports IPv4 clients as IPv4-mapped IPv6 addresses.
    if plain.lower().startswith("::ffff:") and "." in plain:
        plain = plain[7:]
    family = socket.AF_INET6 if ":" in plain else socket.AF_INET
    packed = socket.inet_pton(family, plain)
    return int.from_bytes(packed, "big"), len(packed) * 8


def _network(text: str) -> tuple[int, int, int]:
    address, slash, length = text.strip().partition("/")
    try:
        value, bits = _address(address)
        prefix = int(length) if slash else bits
    except (OSError, ValueError):
        raise ConfigError(f"'{text}' in 'allowed' is not an IP address or a CIDR network") from None
    if not 0 <= prefix <= bits:
        raise ConfigError(f"'{text}' in 'allowed' has an invalid prefix length")
    return value, prefix, bits


def _parse_numbers(kind: type[Any], values: Mapping[str, Any], where: str) -> Any:
    known = {field.name for field in fields(kind)}
    unknown = sorted(set(values) - known)
    if unknown:
        raise ConfigError(f"'{where}' has the unknown key '{unknown[0]}'; valid keys are {', '.join(sorted(known))}")
    for name, value in values.items():
        if isinstance(value, bool) or not isinstance(value, (int, float)) or value < 0:
            raise ConfigError(f"'{where}.{name}' is {value!r}, but must be a number of at least 0")
    return kind(**values)


def parse(text: str, session_file: str) -> Config:
    """Parse the JSON configuration. `session_file` is the default path of oneadmin's credentials."""
    try:
        values = json.loads(text)
        database = values["database"]
        return Config(
            name=str(values["name"]),
            endpoint=str(values["endpoint"]),
            zone_id=int(values.get("zone_id", 0)),
            address=str(values["listen"]["address"]),
            port=int(values["listen"]["port"]),
            session_file=str(values.get("session_file") or session_file),
            leads_file=str(values["leads_file"]),
            outlived_file=str(values["outlived_file"]),
            held_file=str(values["held_file"]),
            start_link=str(values["start_link"]),
            fence_file=str(values["fence_file"]),
            oned_conf=str(values.get("oned_conf", "/etc/one/oned.conf")),
            peers=tuple(
                Peer(str(peer["name"]), str(peer["endpoint"]), str(peer["address"]), int(peer["port"]))
                for peer in values["peers"]
            ),
            allowed=Allowed([str(item) for item in values["allowed"]]),
            database=Database(
                str(database["socket"]), str(database["user"]), str(database["schema"]), str(database["zone_schema"])
            ),
            disk_paths=tuple(str(path) for path in values["disk_paths"]),
            intervals=_parse_numbers(Intervals, values.get("intervals", {}), "intervals"),
            timeouts=_parse_numbers(Timeouts, values.get("timeouts", {}), "timeouts"),
            limits=_parse_numbers(Limits, values.get("limits", {}), "limits"),
            pre_vote=bool(values.get("pre_vote")),
            return_guard=bool(values.get("return_guard", True)),
            rebuild_directory=str(values.get("rebuild_directory", "")),
        )
    except KeyError as error:
        raise ConfigError(f"{error} is missing") from None
    except (ValueError, TypeError, AttributeError) as error:
        raise ConfigError(f"invalid configuration: {error}") from None
