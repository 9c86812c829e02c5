# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Immutable types and parsers for the responses of oned and the health agents. No I/O."""

from __future__ import annotations

import enum
import json
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any, TypeVar
from urllib.parse import urlsplit
from xml.etree import ElementTree

DEFAULT_PORT = 2633
# A disk is full when free space is below both 1 GiB and 1/20 of its size. The ratio allows for small disks.
DISK_MIN_FREE = 1024**3
DISK_MIN_FREE_DIVISOR = 20


class DocumentError(ValueError):
    """A response is malformed or is not the expected document."""


class ServerState(enum.IntEnum):
    """Raft states, numbered as in OpenNebula."""

    SOLO = 0
    CANDIDATE = 1
    FOLLOWER = 2
    LEADER = 3


class FailureKind(str, enum.Enum):
    """The ways in which a call can fail."""

    REFUSED = "refused"
    TIMEOUT = "timeout"
    UNREACHABLE = "unreachable"
    UNRESOLVED = "unresolved"
    DROPPED = "dropped"
    HTTP = "http"
    FAULT = "fault"
    PROTOCOL = "protocol"
    CREDENTIALS = "credentials"
    ERROR = "error"

    @property
    def answered(self) -> bool:
        """Whether the server responded, either with an error or with unexpected content."""
        return self in (
            FailureKind.HTTP,
            FailureKind.FAULT,
            FailureKind.PROTOCOL,
            FailureKind.CREDENTIALS,
            FailureKind.ERROR,
        )


class DatabaseState(str, enum.Enum):
    """The result of a test write to a server's local database."""

    OK = "ok"
    DEAD = "dead"
    REFUSES_WRITES = "refuses_writes"


class HostState(enum.IntEnum):
    """Host states, numbered as in OpenNebula."""

    INIT = 0
    MONITORING_MONITORED = 1
    MONITORED = 2
    ERROR = 3
    DISABLED = 4
    MONITORING_ERROR = 5
    MONITORING_INIT = 6
    MONITORING_DISABLED = 7
    OFFLINE = 8

    @property
    def monitored(self) -> bool:
        """Whether the host is monitored successfully, including while a probe is in progress."""
        return self in (HostState.MONITORED, HostState.MONITORING_MONITORED)

    @property
    def failed(self) -> bool:
        """Whether the last probes failed."""
        return self in (HostState.ERROR, HostState.MONITORING_ERROR)

    @property
    def disabled(self) -> bool:
        """Whether an operator has disabled the host or set it offline, so that the scheduler skips it."""
        return self in (HostState.DISABLED, HostState.MONITORING_DISABLED, HostState.OFFLINE)


@dataclass(frozen=True)
class Failure:
    """How a call failed."""

    kind: FailureKind
    detail: str
    errno: int | None = None


@dataclass(frozen=True)
class ZoneServer:
    """One server as the zone's document lists it."""

    id: int
    name: str
    endpoint: str


@dataclass(frozen=True)
class Zone:
    """The document of one.zone.info."""

    id: int
    name: str
    enabled: bool
    endpoint: str
    servers: tuple[ZoneServer, ...]

    def find(self, name: str | None = None, endpoint: str | None = None) -> tuple[ZoneServer, ...]:
        """Return the servers that match the name and endpoint. An omitted argument matches any server."""
        return tuple(
            server
            for server in self.servers
            if (name is None or server.name == name)
            and (endpoint is None or endpoint_key(server.endpoint) == endpoint_key(endpoint))
        )


@dataclass(frozen=True)
class RaftStatus:
    """A server's own Raft status, as returned by one.zone.raftstatus."""

    server_id: int
    state: ServerState
    term: int
    voted_for: int
    commit: int
    log_index: int
    log_term: int
    fedlog_index: int


@dataclass(frozen=True)
class ServerResponse:
    """The response of one endpoint, or the failure to get one."""

    endpoint: str
    raft: RaftStatus | None = None
    zone: Zone | None = None
    version: str | None = None
    failure: Failure | None = None
    seconds: float | None = None


@dataclass(frozen=True)
class LogFacts:
    """A summary of a server's Raft log table. oned's API does not expose these values."""

    oldest: int
    newest: int
    applied: int
    skipped: tuple[int, ...] = ()  # indexes of the first few skipped records
    skipped_count: int = 0
    terms: tuple[tuple[int, int], ...] = ()  # (first index, term) of each term; the oldest may begin earlier

    @property
    def last_term(self) -> int:
        """The term of the newest record, or 0 if the terms are unknown."""
        return self.terms[-1][1] if self.terms else 0

    @property
    def waiting(self) -> int | None:
        """The index of the record that blocks the log: long overdue, with no later record applied."""
        return self.applied + 1 if self.applied + 1 in self.skipped else None

    def term(self, index: int) -> int | None:
        """Return the term of a record, or None if the record does not exist or is too old."""
        if index > self.newest:
            return None
        return next((term for first, term in reversed(self.terms) if first <= index), None)


class Awaited(str, enum.Enum):
    """The condition that the start guard is waiting for."""

    MAJORITY = "majority"
    LEADER = "leader"
    REBUILD = "rebuild"


@dataclass(frozen=True)
class StartDelay:
    """The reason why the start guard is delaying the start of oned."""

    awaited: Awaited
    sentence: str


@dataclass(frozen=True)
class HostFacts:
    """Facts about a front-end that can only be collected on the host itself."""

    database: DatabaseState = DatabaseState.OK
    database_detail: str = ""
    disk_free: int | None = None
    disk_total: int | None = None
    log: LogFacts | None = None
    credentials: str | None = None  # a digest
    held: StartDelay | None = None
    start: str = ""  # start ID, which changes whenever oned restarts
    overtaken: tuple[str, ...] = ()  # start IDs of deposed leaders whose oned must stop
    stall: str = ""  # the symptom, if the server has stopped applying new records
    large_record: int = 0  # the index of a large record in this log at which a server has stalled
    led_term: int = 0  # the term in which the server has steady contact with a leader, or 0

    @property
    def writable(self) -> bool:
        """Whether the host's database accepts writes."""
        return self.database is DatabaseState.OK

    @property
    def disk_full(self) -> bool:
        """Whether the database's disk is almost full. False if the free space is unknown."""
        if self.disk_free is None:
            return False
        minimum = (
            DISK_MIN_FREE if self.disk_total is None else min(DISK_MIN_FREE, self.disk_total // DISK_MIN_FREE_DIVISOR)
        )
        return self.disk_free < minimum


@dataclass(frozen=True)
class AgentStatus:
    """A health agent's report on its own host, collected `age` seconds ago."""

    name: str
    age: float
    answer: ServerResponse
    machine: HostFacts


@dataclass(frozen=True)
class Host:
    """A hypervisor host in OpenNebula's host pool."""

    id: int
    name: str
    state: HostState
    im_mad: str
    vm_mad: str
    cluster: str
    vms: tuple[int, ...] = ()
    error: str = ""


@dataclass(frozen=True)
class Datastore:
    """A datastore in OpenNebula's datastore pool, with the scalar attributes of its template."""

    id: int
    name: str
    attributes: Mapping[str, str]


@dataclass(frozen=True)
class ExpectedServer:
    """A server that should be in the zone according to the inventory."""

    name: str
    endpoint: str


def endpoint_key(endpoint: str) -> tuple[str, str, int, str]:
    """Normalize an endpoint URL so that equivalent spellings compare equal."""
    try:
        parts = urlsplit(endpoint.strip())
    except ValueError:
        # OpenNebula accepts any string as an endpoint, including an invalid URL.
        return "", "", 0, endpoint.strip()
    scheme = parts.scheme.lower()
    try:
        port = parts.port
    except ValueError:
        port = None
    if port is None:
        port = {"http": 80, "https": 443}.get(scheme, DEFAULT_PORT)
    return scheme, (parts.hostname or "").lower(), port, parts.path.rstrip("/") or "/RPC2"


def parse_zone(text: str) -> Zone:
    """Read the document of one.zone.info."""
    root = root_of(text, "ZONE")
    servers = tuple(
        ZoneServer(id=_integer(item, "ID"), name=_text(item, "NAME"), endpoint=_text(item, "ENDPOINT"))
        for item in root.findall("SERVER_POOL/SERVER")
    )
    return Zone(
        id=_integer(root, "ID"),
        name=_text(root, "NAME"),
        enabled=_integer(root, "STATE") == 0,
        endpoint=(root.findtext("TEMPLATE/ENDPOINT") or "").strip(),
        servers=servers,
    )


def parse_raft(text: str) -> RaftStatus:
    """Read the document of one.zone.raftstatus."""
    root = root_of(text, "RAFT")
    number = _integer(root, "STATE")
    try:
        state = ServerState(number)
    except ValueError:
        raise DocumentError(f"RAFT/STATE is {int(number)}, which is not a valid Raft state") from None
    return RaftStatus(
        server_id=_integer(root, "SERVER_ID"),
        state=state,
        term=_integer(root, "TERM"),
        voted_for=_integer(root, "VOTEDFOR"),
        commit=_integer(root, "COMMIT"),
        log_index=_integer(root, "LOG_INDEX"),
        log_term=_integer(root, "LOG_TERM"),
        fedlog_index=_integer(root, "FEDLOG_INDEX"),
    )


def parse_hosts(text: str) -> tuple[Host, ...]:
    """Read the document of one.hostpool.info."""
    return tuple(sorted((_host(item) for item in root_of(text, "HOST_POOL").findall("HOST")), key=lambda host: host.id))


def _host(item: ElementTree.Element) -> Host:
    number = _integer(item, "STATE")
    try:
        state = HostState(number)
    except ValueError:
        raise DocumentError(f"HOST/STATE is {int(number)}, which is not a valid host state") from None
    return Host(
        id=_integer(item, "ID"),
        name=_text(item, "NAME"),
        state=state,
        im_mad=_text(item, "IM_MAD"),
        vm_mad=_text(item, "VM_MAD"),
        cluster=_text(item, "CLUSTER"),
        vms=tuple(sorted(_number(machine.text or "", "VMS/ID", "HOST") for machine in item.findall("VMS/ID"))),
        error=(item.findtext("TEMPLATE/ERROR") or "").strip(),
    )


def parse_datastores(text: str) -> tuple[Datastore, ...]:
    """Read the document of one.datastorepool.info."""
    found = (
        Datastore(
            id=_integer(item, "ID"),
            name=_text(item, "NAME"),
            attributes={
                child.tag: (child.text or "").strip() for child in item.findall("TEMPLATE/*") if not len(child)
            },
        )
        for item in root_of(text, "DATASTORE_POOL").findall("DATASTORE")
    )
    return tuple(sorted(found, key=lambda datastore: datastore.id))


def parse_clusters(text: str) -> dict[str, int]:
    """Read the document of one.clusterpool.info: the ids by name."""
    return {_text(item, "NAME"): _integer(item, "ID") for item in root_of(text, "CLUSTER_POOL").findall("CLUSTER")}


def parse_password(text: str) -> str:
    """Read the digest of the password from the document of one.user.info."""
    return _text(root_of(text, "USER"), "PASSWORD")


def template_text(attributes: Mapping[str, str]) -> str:
    """Serialize single-valued attributes for oned."""
    return serialize_template(list(attributes.items()))


def serialize_template(attributes: list[tuple[str, str | dict[str, str]]]) -> str:
    """Serialize attributes in template syntax, or as XML if a final backslash would escape a closing quote."""
    strings = [text for _name, value in attributes for text in ([value] if isinstance(value, str) else value.values())]
    if any(text.endswith("\\") for text in strings):
        return f"<TEMPLATE>{''.join(_template_element(*item) for item in attributes)}</TEMPLATE>"
    return "\n".join(f"{name} = {template_value(value)}" for name, value in attributes)


def template_value(value: str | dict[str, str]) -> str:
    """Quote a string or a vector. The only escape sequence that oned knows is a backslash before a double quote."""
    if isinstance(value, dict):
        return "[ " + ", ".join(f"{key} = {template_value(text)}" for key, text in value.items()) + " ]"
    return '"' + value.replace('"', '\\"') + '"'


def _template_element(name: str, value: str | dict[str, str]) -> str:
    if isinstance(value, dict):
        content = "".join(_template_element(*item) for item in value.items())
    else:
        # oned ignores an element without content, so an empty value needs an empty CDATA section.
        content = value.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;") or "<![CDATA[]]>"
    return f"<{name}>{content}</{name}>"


def host_dict(host: Host) -> dict[str, Any]:
    """Convert a host to a JSON-serializable dict."""
    return {
        "id": host.id,
        "name": host.name,
        "state": host.state.name,
        "im_mad": host.im_mad,
        "vm_mad": host.vm_mad,
        "cluster": host.cluster,
        "vms": list(host.vms),
        "error": host.error,
    }


def zone_dict(zone: Zone) -> dict[str, Any]:
    """Convert a zone to a JSON-serializable dict."""
    return {
        "id": zone.id,
        "name": zone.name,
        "enabled": zone.enabled,
        "endpoint": zone.endpoint,
        "servers": [{"id": item.id, "name": item.name, "endpoint": item.endpoint} for item in zone.servers],
    }


def response_dict(answer: ServerResponse) -> dict[str, Any]:
    """Convert a server's response to a JSON-serializable dict."""
    raft = answer.raft
    failure = answer.failure
    return {
        "endpoint": answer.endpoint,
        "version": answer.version,
        "seconds": None if answer.seconds is None else round(answer.seconds, 4),
        "raft": None
        if raft is None
        else {
            "server_id": raft.server_id,
            "state": raft.state.name.lower(),
            "term": raft.term,
            "voted_for": raft.voted_for,
            "commit": raft.commit,
            "index": raft.log_index,
            "log_term": raft.log_term,
            "fedlog_index": raft.fedlog_index,
        },
        "zone": None if answer.zone is None else zone_dict(answer.zone),
        "failure": None
        if failure is None
        else {"kind": failure.kind.value, "detail": failure.detail, "errno": failure.errno},
    }


def parse_status(text: str) -> AgentStatus:
    """Parse a health agent's /status response."""
    return _status_from(_status_fields(text))


class StatusReader:
    """A caching parser for one agent's /status responses, which usually differ only in `age`."""

    def __init__(self) -> None:
        self._before: tuple[dict[str, Any], AgentStatus] | None = None

    def __call__(self, text: str) -> AgentStatus:
        fields = _status_fields(text)
        value = fields.without("age")
        if self._before is None or value != self._before[0]:
            self._before = value, _status_from(fields)
        return replace(self._before[1], age=fields.number("age"))


def _status_fields(text: str) -> _Fields:
    try:
        value = json.loads(text)
    except ValueError as error:
        raise DocumentError(f"the health agent's response is not JSON: {error}") from error
    return _Fields(value, "status")


def _status_from(fields: _Fields) -> AgentStatus:
    raft, zone, failure = (fields.part(name) for name in ("raft", "zone", "failure"))
    return AgentStatus(
        name=fields.text("name"),
        age=fields.number("age"),
        answer=ServerResponse(
            endpoint=fields.text("endpoint"),
            raft=None if raft is None else _raft_from(raft),
            zone=None if zone is None else _zone_from(zone),
            version=fields.optional("version", str),
            failure=None if failure is None else _failure_from(failure),
        ),
        machine=parse_host_facts(fields.value("machine")),
    )


def status_dict(status: AgentStatus) -> dict[str, Any]:
    """Build a health agent's /status response as a JSON-serializable dict."""
    response = response_dict(status.answer)
    return {
        "name": status.name,
        "endpoint": response["endpoint"],
        "age": round(status.age, 3),
        "raft": response["raft"],
        "zone": response["zone"],
        "version": response["version"],
        "failure": response["failure"],
        "machine": host_facts_dict(status.machine),
    }


def parse_host_facts(value: Any) -> HostFacts:
    """Parse host facts from decoded JSON."""
    fields = _Fields(value, "machine")
    log = fields.part("log")
    # Older agents do not report `held`, `stall`, `large_record`, the log's terms or start IDs.
    held = fields.part("held") if fields.has("held") else None
    return HostFacts(
        database=fields.one_of("database", DatabaseState),
        database_detail=fields.text("database_detail"),
        disk_free=fields.optional("disk_free", int),
        disk_total=fields.optional("disk_total", int),
        log=None
        if log is None
        else LogFacts(
            oldest=log.integer("oldest"),
            newest=log.integer("newest"),
            applied=log.integer("applied"),
            skipped=log.integers("skipped"),
            skipped_count=log.integer("skipped_count"),
            terms=log.pairs("terms") if log.has("terms") else (),
        ),
        credentials=fields.optional("credentials", str),
        held=None if held is None else StartDelay(held.one_of("awaited", Awaited), held.text("sentence")),
        start=fields.text("start") if fields.has("start") else "",
        overtaken=fields.texts("overtaken") if fields.has("overtaken") else (),
        stall=fields.text("stall") if fields.has("stall") else "",
        large_record=fields.integer("large_record") if fields.has("large_record") else 0,
        led_term=fields.integer("led_term") if fields.has("led_term") else 0,
    )


def host_facts_dict(machine: HostFacts) -> dict[str, Any]:
    """Convert host facts to a JSON-serializable dict."""
    log = machine.log
    return {
        "database": machine.database.value,
        "database_detail": machine.database_detail,
        "disk_free": machine.disk_free,
        "disk_total": machine.disk_total,
        "log": None
        if log is None
        else {
            "oldest": log.oldest,
            "newest": log.newest,
            "applied": log.applied,
            "skipped": list(log.skipped),
            "skipped_count": log.skipped_count,
            "terms": [list(item) for item in log.terms],
        },
        "credentials": machine.credentials,
        "held": None
        if machine.held is None
        else {"awaited": machine.held.awaited.value, "sentence": machine.held.sentence},
        "start": machine.start,
        "overtaken": list(machine.overtaken),
        "led_term": machine.led_term,
        "stall": machine.stall,
        "large_record": machine.large_record,
    }


Choice = TypeVar("Choice", bound=enum.Enum)


class _Fields:
    """Type-checked access to the fields of an untrusted JSON object."""

    def __init__(self, value: Any, where: str) -> None:
        if not isinstance(value, dict):
            raise DocumentError(f"{where} is not an object")
        self._value: dict[str, Any] = value
        self._where = where

    def has(self, name: str) -> bool:
        return name in self._value

    def without(self, name: str) -> dict[str, Any]:
        return {key: value for key, value in self._value.items() if key != name}

    def value(self, name: str) -> Any:
        if name not in self._value:
            raise DocumentError(f"{self._where} has no {name}")
        return self._value[name]

    def _typed(self, name: str, kind: type | tuple[type, ...]) -> Any:
        value = self.value(name)
        # bool is a subclass of int in Python, but a JSON boolean is not a number.
        if not isinstance(value, kind) or (isinstance(value, bool) and kind is not bool):
            raise DocumentError(f"{self._where}.{name} is {value!r}")
        return value

    def text(self, name: str) -> str:
        return str(self._typed(name, str))

    def texts(self, name: str) -> tuple[str, ...]:
        found: list[str] = self._typed(name, list)
        return tuple(_Fields({name: item}, self._where).text(name) for item in found)

    def integer(self, name: str) -> int:
        return int(self._typed(name, int))

    def number(self, name: str) -> float:
        return float(self._typed(name, (int, float)))

    def flag(self, name: str) -> bool:
        return bool(self._typed(name, bool))

    def optional(self, name: str, kind: type) -> Any:
        return None if self.value(name) is None else self._typed(name, kind)

    def integers(self, name: str) -> tuple[int, ...]:
        found: list[int] = self._typed(name, list)
        return tuple(_Fields({name: item}, self._where).integer(name) for item in found)

    def pairs(self, name: str) -> tuple[tuple[int, int], ...]:
        found = [_Fields({name: item}, self._where).integers(name) for item in self._typed(name, list)]
        if any(len(item) != 2 for item in found):
            raise DocumentError(f"{self._where}.{name} contains an item that is not a pair")
        return tuple((first, second) for first, second in found)

    def part(self, name: str) -> _Fields | None:
        return None if self.value(name) is None else _Fields(self._value[name], f"{self._where}.{name}")

    def parts(self, name: str) -> list[_Fields]:
        return [_Fields(item, f"{self._where}.{name}") for item in self._typed(name, list)]

    def one_of(self, name: str, choices: type[Choice]) -> Choice:
        value = self.value(name)
        for choice in choices:
            if value in (choice.value, choice.name.lower()):
                return choice
        raise DocumentError(f"{self._where}.{name} is {value!r}")


def _raft_from(fields: _Fields) -> RaftStatus:
    return RaftStatus(
        server_id=fields.integer("server_id"),
        state=fields.one_of("state", ServerState),
        term=fields.integer("term"),
        voted_for=fields.integer("voted_for"),
        commit=fields.integer("commit"),
        log_index=fields.integer("index"),
        log_term=fields.integer("log_term"),
        fedlog_index=fields.integer("fedlog_index"),
    )


def _zone_from(fields: _Fields) -> Zone:
    return Zone(
        id=fields.integer("id"),
        name=fields.text("name"),
        enabled=fields.flag("enabled"),
        endpoint=fields.text("endpoint"),
        servers=tuple(
            ZoneServer(item.integer("id"), item.text("name"), item.text("endpoint")) for item in fields.parts("servers")
        ),
    )


def _failure_from(fields: _Fields) -> Failure:
    return Failure(fields.one_of("kind", FailureKind), fields.text("detail"), fields.optional("errno", int))


def root_of(text: str, tag: str) -> ElementTree.Element:
    """Parse an XML response and return its root element, which must be `tag`."""
    try:
        root = ElementTree.fromstring(text)
    except ElementTree.ParseError as error:
        raise DocumentError(f"the response is not XML: {error}") from error
    if root.tag != tag:
        raise DocumentError(f"expected a <{tag}> document but received <{root.tag}>")
    return root


def _text(element: ElementTree.Element, tag: str) -> str:
    value = element.findtext(tag)
    if value is None:
        raise DocumentError(f"<{element.tag}> has no <{tag}>")
    return value.strip()


def _integer(element: ElementTree.Element, tag: str) -> int:
    return _number(_text(element, tag), tag, element.tag)


def _number(value: str, tag: str, parent: str) -> int:
    try:
        return int(value)
    except ValueError:
        raise DocumentError(f"<{tag}> of <{parent}> is '{value}', which is not a number") from None
