# SPDX-License-Identifier: Apache-2.0
"""An oned test double for the module tests: an in-memory zone whose responses follow the recordings."""

from __future__ import annotations

import hashlib
import re
import threading
import xmlrpc.client
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Self
from xml.sax.saxutils import escape

from .servers import Fake, failure, success

SESSION = "oneadmin:secret-of-the-test"


class Refused(Exception):
    """Raised by a method to return an API error."""


@dataclass
class ApiDispatcher:
    """Base class that dispatches API calls to methods by name: `_host_allocate` serves one.host.allocate."""

    # Injected faults by API method: "drop" (applied, no response), "lose" (not applied, no response), or an error
    # message.
    trouble: dict[str, str] = field(default_factory=dict)
    calls: list[str] = field(default_factory=list)
    # The credentials that this oned accepts.
    sessions: set[str] = field(default_factory=lambda: {SESSION})

    def __post_init__(self) -> None:
        self.fake = Fake(self.handle)

    @property
    def url(self) -> str:
        return self.fake.url

    @property
    def port(self) -> int:
        return self.fake.port

    def __enter__(self) -> Self:
        self.fake.__enter__()
        return self

    def __exit__(self, *arguments: object) -> None:
        self.fake.__exit__(*arguments)

    def handle(self, body: str) -> tuple[int, str]:
        arguments, method = xmlrpc.client.loads(body)
        name = str(method).removeprefix("one.")
        self.calls.append(name)
        if arguments[0] not in self.sessions:
            return 200, failure("User couldn't be authenticated, aborting call.", 256)
        trouble = self.trouble.get(name, "")
        if trouble == "lose":
            return 0, ""
        if trouble and trouble != "drop":
            return 200, failure(trouble, 2048)
        self.caller = str(arguments[0]).partition(":")[0]
        try:
            answer = getattr(self, "_" + name.replace(".", "_"))(*arguments[1:])
        except Refused as refusal:
            return 200, failure(str(refusal), 2048)
        return (0, "") if trouble == "drop" else (200, success(answer))


def digest(session: str) -> str:
    """Return the password hash that oned stores."""
    return hashlib.sha256(session.partition(":")[2].encode()).hexdigest()


@dataclass
class Oned(ApiDispatcher):
    """One server. `servers` is the zone's server list, which several servers may share."""

    state: int = 0
    server_id: int = -1
    servers: list[tuple[int, str, str]] = field(default_factory=list)
    enabled: bool = True
    zone_name: str = "OpenNebula"
    endpoint: str = "http://localhost:2633/RPC2"
    term: int = 3
    index: int = 50
    # The servers to which this one replicates its writes.
    followers: list[Oned] = field(default_factory=list)
    # Seconds until a write becomes visible to reads.
    delay: float = 0.0
    password: str = digest(SESSION)

    def _later(self, change: object) -> None:
        assert callable(change)
        if not self.delay:
            change()
            return
        threading.Timer(self.delay, change).start()

    def _zone_raftstatus(self) -> str:
        return (
            f"<RAFT><SERVER_ID>{self.server_id}</SERVER_ID><STATE>{self.state}</STATE><TERM>{self.term}</TERM>"
            f"<VOTEDFOR>-1</VOTEDFOR><COMMIT>{self.index}</COMMIT><LOG_INDEX>{self.index}</LOG_INDEX>"
            f"<LOG_TERM>{self.term}</LOG_TERM><FEDLOG_INDEX>-1</FEDLOG_INDEX></RAFT>"
        )

    def _zone_info(self, zone_id: int, _decrypt: bool) -> str:
        entries = "".join(
            f"<SERVER><ENDPOINT>{escape(endpoint)}</ENDPOINT><ID>{number}</ID><NAME>{escape(name)}</NAME></SERVER>"
            for number, name, endpoint in self.servers
        )
        return (
            f"<ZONE><ID>{zone_id}</ID><NAME>{escape(self.zone_name)}</NAME><STATE>{int(not self.enabled)}</STATE>"
            f"<TEMPLATE><ENDPOINT>{escape(self.endpoint)}</ENDPOINT></TEMPLATE>"
            f"<SERVER_POOL>{entries}</SERVER_POOL></ZONE>"
        )

    def _system_version(self) -> str:
        return "6.10.5"

    def _zone_addserver(self, _zone_id: int, template: str) -> int:
        match = re.fullmatch(r'SERVER=\[NAME="([^"]*)",ENDPOINT="([^"]*)"\]', template)
        assert match, template
        number = max((entry[0] for entry in self.servers), default=-1) + 1
        self._later(lambda: self.servers.append((number, match.group(1), match.group(2))))
        return 0

    def _zone_delserver(self, _zone_id: int, number: int) -> int:
        assert number in [entry[0] for entry in self.servers]
        self._later(lambda: self.servers.__setitem__(slice(None), [e for e in self.servers if e[0] != number]))
        return 0

    def _zone_resetserver(self, _zone_id: int, _number: int) -> int:
        return 0

    def _zone_rename(self, _zone_id: int, name: str) -> int:
        assert self.enabled, "a disabled zone refuses the rename"
        self.zone_name = name
        return 0

    def _zone_enable(self, _zone_id: int, enabled: bool) -> int:
        self.enabled = enabled
        return 0

    def _zone_update(self, _zone_id: int, template: str, merge: int) -> int:
        match = re.fullmatch(r'ENDPOINT = "([^"]*)"', template)
        assert match and merge == 1, template
        self.endpoint = match.group(1)
        self.index += 1
        for other in self.followers:
            other.index = self.index
        return 0

    def _everywhere(self, change: Callable[[Oned], None]) -> None:
        def everywhere() -> None:
            for server in (self, *self.followers):
                change(server)

        self._later(everywhere)

    def _user_info(self, _user_id: int) -> str:
        return f"<USER><ID>0</ID><NAME>oneadmin</NAME><PASSWORD>{self.password}</PASSWORD></USER>"

    def _user_login(self, user: str, token: str, seconds: int, _group: int) -> str:
        assert seconds == -1, "the token would expire while the servers use it"
        self._everywhere(lambda server: server.sessions.add(f"{user}:{token}"))
        return token

    def _user_passwd(self, _user_id: int, password: str) -> int:
        def change(server: Oned) -> None:
            server.sessions = {f"oneadmin:{password}"}
            server.password = digest(f"oneadmin:{password}")

        self._everywhere(change)
        return 0
