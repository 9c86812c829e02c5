"""The API methods: their parameters, the server that handles them, what they read and which log records they write."""

from __future__ import annotations

import functools
import hashlib
import re
import secrets
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any, Protocol
from xml.etree import ElementTree

from . import VERSION
from .raft import TERMS, Quirks, Replicate, Response
from .release import RELEASE
from .store import TABLES, Store, quote
from .template import Template, TemplateError, body, cdata, element, merge, of_element, parse
from .wire import Scalar

AUTHENTICATION, AUTHORIZATION, NO_EXISTS, ACTION, XML_RPC_API, INTERNAL = 256, 512, 1024, 2048, 4096, 8192
REPLICATION = 65536
# The maximum number of unexpired login tokens per user.
MAX_TOKENS = 10

RIGHTS = [f"{who}_{what}" for who in ("OWNER", "GROUP", "OTHER") for what in "UMA"]
_QUOTA_NAMES = ("DATASTORE_QUOTA", "NETWORK_QUOTA", "VM_QUOTA", "IMAGE_QUOTA")
_QUOTAS = "".join(f"<{name}></{name}>" for name in _QUOTA_NAMES)


class Refused(Exception):
    """An error response. As in every oned error, the text follows the method name."""

    def __init__(self, errno: int, text: str, oid: int = -1, last: int = -1) -> None:
        super().__init__(text)
        self.errno, self.text, self.oid, self.last = errno, text, oid, last


class Sessions:
    """A cache of each user's last accepted password, valid for a while without a database lookup.

    A password change clears the entry only on the leader. The other servers accept the old password until the entry
    expires or the new password is used.
    """

    def __init__(self, seconds: float) -> None:
        self._seconds = seconds
        self._known: dict[int, tuple[str, float]] = {}

    def knows(self, uid: int, password: str) -> bool:
        known, end = self._known.get(uid, ("", 0.0))
        return secrets.compare_digest(known.encode(), password.encode()) and time.monotonic() < end

    def begin(self, uid: int, password: str) -> None:
        self._known[uid] = (password, time.monotonic() + self._seconds)

    def end(self, uid: int) -> None:
        self._known.pop(uid, None)


class Node(Protocol):
    """The server interface that the API methods use."""

    @property
    def store(self) -> Store: ...
    @property
    def zone_id(self) -> int: ...
    @property
    def sessions(self) -> Sessions: ...
    @property
    def quirks(self) -> Quirks: ...
    def write(self, sql: str, leaving: int | None = None) -> None:
        """Replicate one log record to all servers except the one that it removes from the zone, or raise Refused."""

    def raft_status(self) -> dict[str, int]: ...
    def configuration(self) -> str: ...
    def driver(self, kind: str, name: str) -> dict[str, str]:
        """Return a driver's settings from oned.conf, or raise ConfError."""

    def monitoring(self, host: int) -> list[str]:
        """Return the monitoring data that this server collected from a host while it was the leader, oldest first."""

    def drive(self, vm: int, hard: bool = False) -> None:
        """Start the driver action that a VM's state waits for."""

    def reset_server(self, server: int) -> None: ...
    def vote(self, term: int, candidate: int, log_index: int, log_term: int) -> Response: ...
    def replicate(self, message: Replicate) -> Response: ...


@dataclass(frozen=True)
class Caller:
    uid: int
    gid: int
    name: str
    group: str

    @property
    def admin(self) -> bool:
        return self.gid == 0


@dataclass(frozen=True)
class Request:
    node: Node
    caller: Caller
    args: tuple[Scalar, ...]

    def number(self, position: int) -> int:
        return int(self.args[position])

    def text(self, position: int) -> str:
        return str(self.args[position])

    @property
    def store(self) -> Store:
        return self.node.store

    def template(self, position: int) -> Template:
        try:
            return parse(self.text(position))
        except TemplateError as error:
            raise Refused(INTERNAL, f"Cannot parse the template: {error}") from error


def digest(password: str) -> str:
    return hashlib.sha256(password.encode()).hexdigest()


# Objects and their XML bodies

# Login tokens with their expiry times; -1 means never.
Tokens = tuple[tuple[str, int], ...]


@dataclass(frozen=True)
class User:
    oid: int
    gid: int
    name: str
    password: str
    driver: str
    group: str
    template: Template
    tokens: Tokens = ()

    def render(self) -> str:
        tokens = "".join(
            f"<LOGIN_TOKEN><TOKEN>{escape(token)}</TOKEN><EXPIRATION_TIME>{end}</EXPIRATION_TIME><EGID>-1</EGID>"
            "</LOGIN_TOKEN>"
            for token, end in sorted(self.tokens)
        )
        return (
            f"<USER><ID>{self.oid}</ID><GID>{self.gid}</GID><GROUPS><ID>{self.gid}</ID></GROUPS>"
            f"<GNAME>{self.group}</GNAME><NAME>{escape(self.name)}</NAME><PASSWORD>{cdata(self.password)}</PASSWORD>"
            f"<AUTH_DRIVER>{cdata(self.driver)}</AUTH_DRIVER><ENABLED>1</ENABLED>{tokens}"
            f"<TEMPLATE>{body(self.template)}</TEMPLATE></USER>"
        )

    @classmethod
    def read(cls, text: str) -> User:
        root = ElementTree.fromstring(text)
        get = getter(root)
        return cls(
            int(get("ID")),
            int(get("GID")),
            get("NAME"),
            get("PASSWORD"),
            get("AUTH_DRIVER"),
            get("GNAME"),
            template_of(root),
            tuple((leaf.findtext("TOKEN") or "", int(leaf[1].text or 0)) for leaf in root.findall("LOGIN_TOKEN")),
        )

    def has_token(self, token: str) -> bool:
        """Return whether this is an unexpired login token of the user."""
        return any(known == token and (end == -1 or time.time() < end) for known, end in self.tokens)


@dataclass(frozen=True)
class Group:
    oid: int
    name: str
    template: Template

    def render(self, users: list[int] | None = None) -> str:
        """Render the group's XML. Only API responses list its members: membership is stored with the users."""
        ids = "".join(f"<ID>{uid}</ID>" for uid in users or [])
        return (
            f"<GROUP><ID>{self.oid}</ID><NAME>{escape(self.name)}</NAME><TEMPLATE>{body(self.template)}</TEMPLATE>"
            f"<USERS>{ids}</USERS><ADMINS></ADMINS></GROUP>"
        )

    @classmethod
    def read(cls, text: str) -> Group:
        root = ElementTree.fromstring(text)
        get = getter(root)
        return cls(int(get("ID")), get("NAME"), template_of(root))


@dataclass(frozen=True)
class Zone:
    oid: int
    name: str
    state: int
    template: Template
    servers: tuple[dict[str, str], ...]

    def render(self) -> str:
        servers = "".join(element("SERVER", server) for server in self.servers)
        return (
            f"<ZONE><ID>{self.oid}</ID><NAME>{escape(self.name)}</NAME><STATE>{self.state}</STATE>"
            f"<TEMPLATE>{body(self.template)}</TEMPLATE><SERVER_POOL>{servers}</SERVER_POOL></ZONE>"
        )

    @classmethod
    def read(cls, text: str) -> Zone:
        root = ElementTree.fromstring(text)
        get = getter(root)
        servers = tuple({leaf.tag: leaf.text or "" for leaf in server} for server in root.findall("SERVER_POOL/SERVER"))
        return cls(int(get("ID")), get("NAME"), int(get("STATE")), template_of(root), servers)

    def endpoints(self) -> dict[int, str]:
        return {int(server["ID"]): server["ENDPOINT"] for server in self.servers}


@dataclass(frozen=True)
class Document:
    oid: int
    owner: Caller
    name: str
    kind: int
    template: Template
    lock: int = 0

    def render(self) -> str:
        lock = f"<LOCK><LOCKED>{self.lock}</LOCKED></LOCK>" if self.lock else ""
        return (
            f"<DOCUMENT>{owner_xml(self.oid, self.owner, self.name)}<TYPE>{self.kind}</TYPE>"
            f"{permissions('OWNER_U', 'OWNER_M')}{lock}<TEMPLATE>{body(self.template)}</TEMPLATE></DOCUMENT>"
        )

    @classmethod
    def read(cls, text: str) -> Document:
        root = ElementTree.fromstring(text)
        get = getter(root)
        lock = int(get("LOCK/LOCKED") or 0)
        return cls(int(get("ID")), owner_of(get), get("NAME"), int(get("TYPE")), template_of(root), lock)


def owner_xml(oid: int, owner: Caller, name: str) -> str:
    """Render the ID, owner and name with which the XML of every user-owned object begins."""
    return (
        f"<ID>{oid}</ID><UID>{owner.uid}</UID><GID>{owner.gid}</GID><UNAME>{escape(owner.name)}</UNAME>"
        f"<GNAME>{owner.group}</GNAME><NAME>{escape(name)}</NAME>"
    )


def owner_of(get: Callable[[str], str]) -> Caller:
    return Caller(int(get("UID")), int(get("GID")), get("UNAME"), get("GNAME"))


def permissions(*granted: str) -> str:
    return f"<PERMISSIONS>{''.join(f'<{name}>{int(name in granted)}</{name}>' for name in RIGHTS)}</PERMISSIONS>"


def escape(text: str) -> str:
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")


def getter(root: ElementTree.Element) -> Callable[[str], str]:
    return lambda name: root.findtext(name) or ""


def template_of(root: ElementTree.Element) -> Template:
    found = root.find("TEMPLATE")
    return [] if found is None else of_element(found)


# SQL statements of log records


def sql_last_id(table: str, oid: int) -> str:
    return f"REPLACE INTO pool_control (tablename, last_oid) VALUES ({quote(table)},{oid})"


def sql_insert(table: str, oid: int, name: str, text: str, uid: int = 0, gid: int = 0, **columns: int) -> str:
    columns |= {"uid": uid, "gid": gid, "owner_u": 1, "group_u": 0, "other_u": 0}
    return (
        f"INSERT INTO {table} (oid, name, body, {', '.join(columns)}) "
        f"VALUES ({oid},{quote(name)},{quote(text)},{','.join(map(str, columns.values()))})"
    )


def sql_insert_document(document: Document) -> str:
    return (
        "INSERT INTO document_pool (oid, name, body, type, uid, gid, owner_u, group_u, other_u) "
        f"VALUES ({document.oid},{quote(document.name)},{quote(document.render())},{document.kind},"
        f"{document.owner.uid},{document.owner.gid},1,0,0)"
    )


def sql_update(table: str, oid: int, name: str, text: str, **columns: int) -> str:
    more = "".join(f", {column} = {value}" for column, value in columns.items())
    return f"UPDATE {table} SET name = {quote(name)}, body = {quote(text)}{more} WHERE oid = {oid}"


def bootstrap(oneadmin: str, password: str, server_password: str, now: int) -> list[str]:
    """Return the initial contents of a zone's database, except its datastores."""
    views = {
        "DEFAULT_VIEW": "cloud",
        "GROUP_ADMIN_DEFAULT_VIEW": "groupadmin",
        "GROUP_ADMIN_VIEWS": "groupadmin,cloud",
        "VIEWS": "cloud",
    }
    groups = [Group(0, "oneadmin", []), Group(1, "users", [("SUNSTONE", views)])]
    users = [
        User(0, 0, oneadmin, digest(password), "core", "oneadmin", _token()),
        User(1, 0, "serveradmin", digest(server_password), "server_cipher", "oneadmin", _token()),
    ]
    zone = Zone(0, "OpenNebula", 0, list(RELEASE.endpoints.items()), ())
    comment = quote(f"OpenNebula {VERSION} stand-in bootstrap")
    return [
        *[sql_insert("group_pool", group.oid, group.name, group.render()) for group in groups],
        *[sql_insert("user_pool", user.oid, user.name, user.render()) for user in users],
        sql_insert("zone_pool", 0, zone.name, zone.render()),
        *[sql_last_id(table, last) for table, last in (("group_pool", 99), ("user_pool", 1), ("zone_pool", 99))],
        *[
            f"INSERT INTO {table} (oid, version, timestamp, comment, is_slave) "
            f"VALUES (0,{quote(RELEASE.schema)},{now},{comment},0)"
            for table in ("db_versioning", "local_db_versioning")
        ],
    ]


def _token() -> Template:
    return [("TOKEN_PASSWORD", secrets.token_hex(32))]


@functools.lru_cache
def _decrypt(token: str, password: str) -> str:
    key = password[:32].encode().hex()
    command = ["/usr/bin/openssl", "enc", "-d", "-aes-256-cbc", "-a", "-A", "-K", key, "-iv", key[:32]]
    done = subprocess.run(command, input=token.encode(), capture_output=True, check=False)
    return "" if done.returncode else done.stdout.decode(errors="replace")


def _signed_for(store: Store, server: User, text: str) -> Caller | None:
    """Verify a web service's token, and return the user on whose behalf it calls.

    The text is NAME:TOKEN. The token is SERVICE:NAME:EXPIRY, encrypted with the service's password.
    """
    name, _, token = text.partition(":")
    account, _, end = _decrypt(token, server.password).rpartition(":")
    if account != f"{server.name}:{name}" or int(end) < time.time():
        return None
    found = [User.read(text) for text in store.bodies("user_pool", f"name = {quote(name)}")]
    return Caller(found[0].oid, found[0].gid, found[0].name, found[0].group) if found else None


def authenticate(store: Store, sessions: Sessions, session: str) -> Caller | None:
    name, colon, password = session.partition(":")
    found = store.bodies("user_pool", f"name = {quote(name)}")
    if not found or not colon:
        return None
    user = User.read(found[0])
    if user.driver == "server_cipher":
        return _signed_for(store, user, password)
    if not (user.has_token(password) or sessions.knows(user.oid, password)):
        if not secrets.compare_digest(user.password, digest(password)):
            return None
        sessions.begin(user.oid, password)
    return Caller(user.oid, user.gid, user.name, user.group)


# Helpers of the API method handlers


def find(request: Request, table: str, noun: str, oid: int) -> str:
    found = request.store.body(table, oid)
    if found is None:
        raise Refused(NO_EXISTS, f"Error getting {noun} [{oid}].", oid)
    return found


def new_name(request: Request, table: str, noun: str, name: str) -> str:
    if not name:
        raise Refused(INTERNAL, "Invalid NAME, it cannot be empty")
    taken = request.store.rows(f"SELECT oid FROM {table} WHERE name = {quote(name)}")
    if taken:
        raise Refused(INTERNAL, f"NAME is already taken by {noun} {taken[0][0]}.")
    return name


def updated(request: Request, old: Template) -> Template:
    new = request.template(1)
    return merge(old, new) if request.number(2) == 1 else new


def pick(template: Template, name: str) -> tuple[str, Template]:
    """Split an attribute off a template. NAME, for example, belongs to the object and not to its template."""
    found = [value for key, value in template if key == name and isinstance(value, str)]
    return (found[-1] if found else ""), [item for item in template if item[0] != name]


# API methods for the zone


def _zone(request: Request, position: int = 0) -> Zone:
    return Zone.read(find(request, "zone_pool", "zone", request.number(position)))


def _own_zone(request: Request, what: str) -> Zone:
    if request.number(0) != request.node.zone_id:
        raise Refused(ACTION, f"Servers have to be {what} through the target zone endpoints")
    return _zone(request)


def _save_zone(request: Request, zone: Zone, leaving: int | None = None) -> int:
    request.node.write(sql_update("zone_pool", zone.oid, zone.name, zone.render()), leaving)
    return zone.oid


def zone_info(request: Request) -> Scalar:
    return _zone(request).render()


def zonepool_info(request: Request) -> Scalar:
    return f"<ZONE_POOL>{''.join(request.store.bodies('zone_pool'))}</ZONE_POOL>"


def zone_add_server(request: Request) -> Scalar:
    zone = _own_zone(request, "added")
    try:
        template = dict(parse(request.text(1)))
    except TemplateError as error:
        raise Refused(ACTION, "") from error
    server = template.get("SERVER")
    if not isinstance(server, dict) or not {"NAME", "ENDPOINT"} <= set(server):
        raise Refused(ACTION, "")
    there = [int(known["ID"]) for known in zone.servers if {**known, **server} == known]
    if there and not request.node.quirks.added_twice:
        return there[0]
    # The highest server ID in a zone is reused after its server is deleted.
    new = max(zone.endpoints(), default=-1) + 1
    oid = _save_zone(request, replace(zone, servers=(*zone.servers, {**server, "ID": str(new)})))
    return oid if request.node.quirks.added_twice else new


def zone_del_server(request: Request) -> Scalar:
    zone = _own_zone(request, "deleted")
    left = tuple(server for server in zone.servers if int(server["ID"]) != request.number(1))
    if len(left) == len(zone.servers):
        raise Refused(ACTION, "SERVER not found in zone")
    return _save_zone(request, replace(zone, servers=left), request.number(1))


def zone_reset_server(request: Request) -> Scalar:
    zone = _own_zone(request, "reset")
    request.node.reset_server(request.number(1))
    return zone.oid


def zone_enable(request: Request) -> Scalar:
    return _save_zone(request, replace(_zone(request), state=0 if request.args[1] else 1))


def zone_rename(request: Request) -> Scalar:
    zone = _zone(request)
    if request.text(1) == zone.name:
        return zone.oid
    return _save_zone(request, replace(zone, name=new_name(request, "zone_pool", "ZONE", request.text(1))))


def zone_update(request: Request) -> Scalar:
    zone = _zone(request)
    return _save_zone(request, replace(zone, template=updated(request, zone.template)))


def zone_raft_status(request: Request) -> Scalar:
    status = {**request.node.raft_status(), "FEDLOG_INDEX": -1}
    return f"<RAFT>{''.join(f'<{name}>{value}</{name}>' for name, value in status.items())}</RAFT>"


def _raft_answer(answer: Response) -> Scalar:
    if not answer.ok:
        raise Refused(ACTION, answer.error, answer.term)
    return answer.term


def zone_vote_request(request: Request) -> Scalar:
    term, candidate, log_index, log_term = (int(arg) for arg in request.args)
    return _raft_answer(request.node.vote(term % TERMS, candidate, log_index, log_term))


def zone_replicate(request: Request) -> Scalar:
    leader, commit, term, index, record_term, prev_index, prev_term = (int(arg) for arg in request.args[:7])
    message = Replicate(leader, commit, term % TERMS, index, record_term, prev_index, prev_term, request.text(8))
    return _raft_answer(request.node.replicate(message))


def zone_fed_replicate(request: Request) -> Scalar:
    if not request.text(2):
        raise Refused(
            REPLICATION,
            f"Error replicating log entry {2**64 - 1}: Received an empty SQL command at index{request.number(0)}.",
        )
    raise Refused(REPLICATION, "The stand-in has no federation")


# API methods for users and groups


def _user(request: Request) -> User:
    oid = request.number(0)
    return User.read(find(request, "user_pool", "user", request.caller.uid if oid == -1 else oid))


def _group(request: Request) -> Group:
    oid = request.number(0)
    return Group.read(find(request, "group_pool", "group", request.caller.gid if oid == -1 else oid))


def _with(text: str, tag: str, more: str) -> str:
    return text.removesuffix(f"</{tag}>") + more + f"</{tag}>"


def _default_quotas(kind: str) -> str:
    return f"<DEFAULT_{kind}_QUOTAS>{_QUOTAS}</DEFAULT_{kind}_QUOTAS>"


def page(request: Request, objects: list[Any]) -> list[Any]:
    """Select a part of a pool. An end below -1 makes the range an offset and a size."""
    offset, end = request.number(1), request.number(2)
    return objects[offset : offset - end] if end < -1 else objects


def _pool(kind: str, objects: list[tuple[int, str]]) -> str:
    inside = "".join(f"{text}<QUOTAS><ID>{oid}</ID>{_QUOTAS}</QUOTAS>" for oid, text in objects)
    return f"<{kind}_POOL>{inside}{_default_quotas(kind)}</{kind}_POOL>"


def user_info(request: Request) -> Scalar:
    user = _user(request)
    if user.oid != request.caller.uid and not request.caller.admin:
        text = f"User [{request.caller.uid}] : Not authorized to perform USE USER [{user.oid}]."
        raise Refused(AUTHORIZATION, text, user.oid)
    return _with(user.render(), "USER", _QUOTAS + _default_quotas("USER"))


def userpool_info(request: Request) -> Scalar:
    users = [User.read(text) for text in request.store.bodies("user_pool")]
    return _pool("USER", [(user.oid, user.render()) for user in users])


def user_allocate(request: Request) -> Scalar:
    name, password, driver = (str(arg) for arg in request.args[:3])
    new_name(request, "user_pool", "USER", name)
    groups = request.text(3) if request.args[3:] else ""
    group = Group.read(find(request, "group_pool", "group", int(groups.partition(",")[0] or 1)))
    oid = request.store.next_id("user_pool", 2)
    user = User(oid, group.oid, name, digest(password), driver or "core", group.name, _token())
    request.node.write(sql_last_id("user_pool", oid))
    request.node.write(sql_insert("user_pool", oid, name, user.render(), uid=oid, gid=group.oid))
    return oid


def user_update(request: Request) -> Scalar:
    user = _user(request)
    user = replace(user, template=updated(request, user.template))
    request.node.write(sql_update("user_pool", user.oid, user.name, user.render()))
    return user.oid


def user_passwd(request: Request) -> Scalar:
    user, password = _user(request), request.text(1)
    if not password:
        raise Refused(ACTION, "Invalid password, it cannot be empty")
    if bad := [char for char in password if char in " \t\n\v\f\r"]:
        raise Refused(ACTION, f"Invalid password, character '{bad[0]}' is not allowed")
    user = replace(user, password=digest(password) if user.driver == "core" else password, tokens=())
    request.node.write(sql_update("user_pool", user.oid, user.name, user.render()))
    request.node.sessions.end(user.oid)
    return user.oid


def user_login(request: Request) -> Scalar:
    """Create a token that replaces the password for the given number of seconds. 0 revokes one token, or all."""
    name, token, seconds = request.text(0), request.text(1), request.number(2)
    found = request.store.bodies("user_pool", f"name = {quote(name)}")
    if not found:
        raise Refused(NO_EXISTS, "Error getting user Pool.")
    user = User.read(found[0])
    if user.gid != request.caller.gid:
        raise Refused(XML_RPC_API, "Cannot create a full token with a specific group token")
    if seconds == 0:
        tokens: Tokens = tuple(known for known in user.tokens if token and known[0] != token)
    else:
        token = token or secrets.token_hex(32)
        valid = [known for known in user.tokens if user.has_token(known[0])]
        if len(valid) >= MAX_TOKENS:
            raise Refused(XML_RPC_API, "Max number of tokens limit reached.")
        tokens = (*valid, (token, -1 if seconds < 0 else int(time.time()) + seconds))
    user = replace(user, tokens=tokens)
    request.node.write(sql_update("user_pool", user.oid, user.name, user.render()))
    return token


def user_delete(request: Request) -> Scalar:
    user = _user(request)
    if user.oid == 0:
        raise Refused(ACTION, "Cannot delete user. oneadmin cannot be deleted.", user.oid)
    request.node.write(f"DELETE FROM user_pool WHERE oid = {user.oid}")
    return user.oid


def _rendered(request: Request, group: Group) -> str:
    users = sorted((User.read(text) for text in request.store.bodies("user_pool")), key=lambda user: user.oid)
    return group.render([user.oid for user in users if user.gid == group.oid])


def group_info(request: Request) -> Scalar:
    return _with(_rendered(request, _group(request)), "GROUP", _QUOTAS + _default_quotas("GROUP"))


def grouppool_info(request: Request) -> Scalar:
    groups = [Group.read(text) for text in request.store.bodies("group_pool")]
    return _pool("GROUP", [(group.oid, _rendered(request, group)) for group in groups])


def group_allocate(request: Request) -> Scalar:
    name = new_name(request, "group_pool", "GROUP", request.text(0))
    oid = request.store.next_id("group_pool", 100)
    request.node.write(sql_last_id("group_pool", oid))
    request.node.write(sql_insert("group_pool", oid, name, Group(oid, name, []).render()))
    return oid


def group_update(request: Request) -> Scalar:
    group = _group(request)
    group = replace(group, template=updated(request, group.template))
    request.node.write(sql_update("group_pool", group.oid, group.name, group.render()))
    return group.oid


def group_delete(request: Request) -> Scalar:
    group = _group(request)
    if group.oid < 100:
        raise Refused(ACTION, "Cannot delete group. System groups cannot be deleted.", group.oid)
    request.node.write(f"DELETE FROM group_pool WHERE oid = {group.oid}")
    return group.oid


# API methods for documents, which tests use for harmless writes


def _document(request: Request) -> Document:
    document = Document.read(find(request, "document_pool", "document", request.number(0)))
    if document.owner.uid != request.caller.uid and not request.caller.admin:
        text = f"User [{request.caller.uid}] : Not authorized to perform USE DOCUMENT [{document.oid}]."
        raise Refused(AUTHORIZATION, text, document.oid)
    return document


def _save_document(request: Request, document: Document) -> int:
    request.node.write(sql_update("document_pool", document.oid, document.name, document.render()))
    return document.oid


def document_info(request: Request) -> Scalar:
    return _document(request).render()


def documentpool_info(request: Request) -> Scalar:
    owner_filter, first, last, kind = (int(arg) for arg in request.args)
    where = [f"type = {kind}"]
    if owner_filter != -2 or not request.caller.admin:
        where.append(f"uid = {owner_filter if owner_filter >= 0 else request.caller.uid}")
    if first >= 0:
        where.append(f"oid >= {first}")
    if last >= 0:
        where.append(f"oid <= {last}")
    return f"<DOCUMENT_POOL>{''.join(request.store.bodies('document_pool', ' AND '.join(where)))}</DOCUMENT_POOL>"


def document_allocate(request: Request) -> Scalar:
    name, template = pick(request.template(0), "NAME")
    oid = request.store.next_id("document_pool", 0)
    document = Document(oid, request.caller, name or f"document-{oid}", request.number(1), template)
    request.node.write(sql_last_id("document_pool", oid))
    request.node.write(sql_insert_document(document))
    return oid


def document_update(request: Request) -> Scalar:
    document = _document(request)
    return _save_document(request, replace(document, template=updated(request, document.template)))


def document_rename(request: Request) -> Scalar:
    document = _document(request)
    if not request.text(1):
        raise Refused(INTERNAL, "Invalid NAME, it cannot be empty")
    return _save_document(request, replace(document, name=request.text(1)))


def document_lock(request: Request) -> Scalar:
    """Store a document's lock without enforcing it. Only the owner and oneadmin may write, and a lock stops neither."""
    return _save_document(request, replace(_document(request), lock=request.number(1)))


def document_unlock(request: Request) -> Scalar:
    return _save_document(request, replace(_document(request), lock=0))


def document_delete(request: Request) -> Scalar:
    document = _document(request)
    request.node.write(f"DELETE FROM document_pool WHERE oid = {document.oid}")
    return document.oid


# API methods of one.system


def system_version(_: Request) -> Scalar:
    return VERSION


def system_sql(request: Request) -> Scalar:
    request.node.write(request.text(0))
    return 0


def system_sqlquery(request: Request) -> Scalar:
    """Answer a query for one column with an alias, which is all that the API gate asks."""
    sql = request.text(0)
    column = re.fullmatch(r"SELECT \S+ AS (\w+) FROM (\w+) .*", sql)
    if not column or column[2] not in TABLES:
        raise Refused(ACTION, "The test double does not know this query.")
    rows = "".join(f"<ROW>{element(column[1], str(row[0]))}</ROW>" for row in request.node.store.rows(sql))
    return f"<SQL_COMMAND>{element('QUERY', sql)}<RESULT>{rows}</RESULT></SQL_COMMAND>"


def system_config(request: Request) -> Scalar:
    return request.node.configuration()
