# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply the rules, and ask oned for the facts that they need. Most calls need none."""

from __future__ import annotations

import asyncio
import contextlib
import ipaddress
import math
import re
import secrets
import time
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, NamedTuple
from xml.etree import ElementTree

from ...module_utils._allow_list.checker import ENFORCE, RECORD, AllowList
from ...module_utils._api.client import MERGE
from ...module_utils._api.token_passwords import new_token_password
from ...module_utils._api.xml_names import without_namespaces
from ..lib.user_input import calls, ciphertext
from ..lib.user_input.calls import AUTHENTICATION, AUTHORIZATION, Call, Refusal
from ..lib.user_input.schema import SchemaFile
from . import references, responses, rules, viewers, vlans
from .accounts import SERVICE_ACCOUNT, Directory, ServerSession, read_groups
from .imports import Imports
from .inspection import Inspection
from .locks import Locks
from .lookups import SELF, Lookups
from .running import RunningVms
from .screening import Screening, describe
from .sizes import Write
from .throttle import Throttle
from .upstream import NotForwarded, Upstream

OWN, ALL = -3, -1
# A delayed attempt occupies one of the load balancer's connections.
MAX_DELAYED = 16
ADMISSION_AGE_S, STATUS_AGE_S = 10.0, 60.0
MAX_PAUSE_S, STATUS_WAIT_S, TOKEN_WAIT_S = 5.0, 1.0, 5.0
# oned starts a token's time later than the gate computes it, so a chain of tokens could otherwise gain time.
TOKEN_MARGIN_S = 10


class Client(NamedTuple):
    """Where a request comes from."""

    address: str
    via: str
    # Whether one of the cloud's services made the credentials, rather than pass on what a client sent.
    is_service: bool

    @property
    def is_oneflow(self) -> bool:
        """Whether OneFlow calls. Its clients' credentials have passed the gate before."""
        return self.is_service and self.via == "oneflow"

    @property
    def is_web_login(self) -> bool:
        """Whether the web interface passes on what a user has typed, to start a session of its own."""
        return self.via == "web" and not self.is_service


class Caller(NamedTuple):
    """An admitted session. oned has yet to authenticate it."""

    user: str
    session: str
    group: int | None = None
    # The server account of a portal that acts for the user.
    account: str = ""


@dataclass(frozen=True)
class Admitted:
    """A call to forward."""

    call: Call
    lookups: Lookups
    locks: contextlib.AsyncExitStack
    # The attributes of the response that only administrators see.
    secret_names: re.Pattern[str] | None = None
    # Why the allow-list would have refused the call.
    unlisted: str = ""
    keeps_vlans: bool = False
    # The web interface reads hosts, clusters and the configuration with its own account, and shows them to any user.
    is_for_anybody: bool = False
    # The call has oneadmin's session in place of a viewer's.
    is_for_viewer: bool = False

    async def find_retry(self, start: bytes) -> Admitted | None:
        """Return what to forward instead, if oned has wrongly refused the call. The locks are still held."""
        call = await vlans.find_retry(self.call, start, self.lookups) if self.keeps_vlans else None
        return replace(self, call=call, keeps_vlans=False) if call else None

    async def finish(self, start: bytes, is_whole: bool) -> responses.Filter | None:
        """Release the locks once oned has answered, and return the filter for a response that may contain secrets."""
        await self.locks.aclose()
        if not calls.has_succeeded(start):
            return None
        if self.is_for_viewer:
            return viewers.Redactor()
        if self.call.method == "one.user.allocate" and isinstance(user := calls.read_result(start).value, int):
            await self._replace_token_password(user)
        if self.call.method == responses.CONFIGURATION:
            return None if await self._may_see_secrets() else responses.Rewriter(responses.keep_public_settings)
        if self.secret_names is None or (is_whole and ciphertext.mask(start, self.secret_names) == start):
            return None
        return None if await self._may_see_secrets() else ciphertext.Masker(self.secret_names)

    async def _replace_token_password(self, user: int) -> None:
        """Replace a new user's weak secret before the client learns of the user. A portal creates a VM at once.

        The outcome is ignored, because the user exists either way, and nebula-weak-tokens makes up for a failure.
        """
        with contextlib.suppress(NotForwarded, Refusal, TimeoutError):
            async with asyncio.timeout(TOKEN_WAIT_S):
                await self.lookups.read_as_oneadmin("one.user.update", user, new_token_password(), MERGE)

    async def _may_see_secrets(self) -> bool:
        return not self.is_for_anybody and await self.lookups.is_administrator()


class Recent:
    """A set that is emptied regularly, so that a changed account is noticed."""

    def __init__(self) -> None:
        self._items: set[int] = set()
        self._since = -math.inf

    def read(self) -> set[int]:
        """Return the current set. What is added to an earlier one is forgotten."""
        if time.monotonic() - self._since > ADMISSION_AGE_S:
            self._items, self._since = set(), time.monotonic()
        return self._items


class Admission:
    """The gate's decisions, and what it remembers for them."""

    def __init__(
        self,
        oned: Upstream,
        auth_file: Path,
        declared: Mapping[str, Sequence[str]],
        oned_conf: Path,
        objects_per_user: int,
        allow_list: AllowList,
        is_enforced: bool,
        running_vms: RunningVms,
        keeps_vlans: bool = True,
        leader: Upstream | None = None,
        own_addresses: Collection[str] = (),
    ) -> None:
        self._allow_list, self._is_enforced, self._unlisted = allow_list, is_enforced, 0
        self._oned, self._auth_file, self._keeps_vlans = oned, auth_file, keeps_vlans
        self._leader, self._own_addresses = leader or oned, own_addresses
        # The hashes of the sessions that need no second factor, and of the users who are no viewers.
        self._sufficient, self._no_viewers = Recent(), Recent()
        self._schema, self._objects_per_user, self._locks = SchemaFile(oned_conf), objects_per_user, Locks()
        self._declared = {
            name: [ipaddress.ip_network(source, strict=False) for source in declared[name]] for name in declared
        }
        self.imports, self.running_vms = Imports(), running_vms
        self._throttle = Throttle()
        self._delayed = asyncio.Semaphore(MAX_DELAYED)
        self._lookups = asyncio.Semaphore(MAX_DELAYED)
        self._directory, self._read_at, self._next_reading = Directory(), -math.inf, 0.0
        self._reading = asyncio.Lock()
        self._refresh: asyncio.Task[None] | None = None

    async def admit_session(self, client: Client, session: str) -> Caller:
        """Return the session to forward, or raise Refusal."""
        name, colon, secret = session.partition(":")
        if colon and name != "oneadmin":
            await self._check_stored_password(name)
        # oned accepts a server account only with a second colon, but a password may have one too.
        if ":" in secret and self._may_use(client, name):
            is_ours = client.is_service and name == SERVICE_ACCOUNT
            return (await self._admit_server(session))._replace(account="" if is_ours else name)
        if not client.is_oneflow:
            await self._wait_for_turn(client, name, secret)
        if ":" in secret and await self._may_be_server(name):
            raise Refusal(
                "A server account works only from its addresses in one_server_accounts. "
                "With a colon in your password, spell your user name exactly.",
                AUTHENTICATION,
            )
        return Caller(name if colon else "", session)

    def choose_oned(self, caller: Caller) -> Upstream:
        """Return the server that judges a caller. No ACL rule applies to the cloud's own accounts."""
        return self._oned if caller.user in ("oneadmin", SERVICE_ACCOUNT) else self._leader

    def prepare_lookups(self, client: Client, caller: Caller) -> Lookups:
        """Return the source of facts for one request."""
        oned = self.choose_oned(caller)
        return Lookups(oned, self._auth_file, caller.session, caller.group, client.via == "onegate")

    async def check_second_factor(self, client: Client, caller: Caller, lookups: Lookups) -> None:
        """Refuse the password of an account with a second factor. The web interface asks for the code itself."""
        # Health and the drill test the public API as oneadmin.
        is_ours = caller.user == "oneadmin" and client.address in self._own_addresses
        if is_ours or client.is_service or client.via == "web" or caller.account or not caller.user:
            return
        if hash(caller.session) not in (sufficient := self._sufficient.read()):
            if (await lookups.read_account()).needs_token:
                raise Refusal(
                    "The account has a second factor. Create a login token in the web interface's settings, "
                    "and use it instead of the password.",
                    AUTHENTICATION,
                )
            sufficient.add(hash(caller.session))

    async def is_viewer(self, client: Client, caller: Caller, lookups: Lookups) -> bool:
        """Return whether the gate reads for a caller. OneFlow and OneGate act for owners, with the owners' rights."""
        if caller.user in ("", "oneadmin", SERVICE_ACCOUNT) or (client.is_service and client.via != "web"):
            return False
        if hash(caller.user) not in (no_viewers := self._no_viewers.read()):
            if (await lookups.read_account()).is_viewer:
                return True
            no_viewers.add(hash(caller.user))
        return False

    @contextlib.asynccontextmanager
    async def admit_call(self, client: Client, caller: Caller, call: Call) -> AsyncIterator[Admitted]:
        """Yield the call to forward, or raise Refusal."""
        lookups = self.prepare_lookups(client, caller)
        await self.check_second_factor(client, caller, lookups)
        call = await _limit_expiring_token(client, call, lookups)
        if await self.is_viewer(client, caller, lookups):
            account = await lookups.read_account()
            if not viewers.is_own_call(call, caller.user, account):
                read = viewers.prepare_read(call, account, lookups.read_oneadmin_session())
                yield Admitted(read, lookups, contextlib.AsyncExitStack(), is_for_viewer=True)
                return
        schema, screening = self._schema.read(), Screening(self._allow_list, self._is_enforced, lookups)
        call = await self._apply_rules(caller, call, lookups)
        await screening.check_method(call, client.is_oneflow)
        action, secret_names = call.method.removeprefix("one."), None
        async with contextlib.AsyncExitStack() as held:
            if calls.is_read(action):
                secret_names = ciphertext.find_secret_names(action.partition(".")[0].removesuffix("pool"), schema)
            else:
                await self.running_vms.check(call, lookups)
                write = Write.parse(call)
                inspection = Inspection(lookups, schema, self._objects_per_user, self._locks, held)
                call = await inspection.check(call, write)
                call = await screening.check_template(call, write, schema)
                await references.check(call, write, lookups)
                self.imports.note(call, lookups.is_administrator, inspection.room)
            self._unlisted += bool(screening.unlisted)
            unlisted, is_for_anybody = (
                describe(screening.unlisted),
                (client.via, caller.user) == ("web", SERVICE_ACCOUNT),
            )
            yield Admitted(call, lookups, held, secret_names, unlisted, self._keeps_vlans, is_for_anybody)

    async def _apply_rules(self, caller: Caller, call: Call, lookups: Lookups) -> Call:
        if call.string(0) != caller.session:
            call = call.with_string(0, caller.session)
        call = rules.check_login_token(rules.check_text(call), lambda: secrets.token_hex(32))
        rules.check_oneadmin(call)
        if (refusal := rules.find_privilege(call)) and not await lookups.is_administrator():
            raise refusal
        creates_token = call.method == "one.user.login" and call.number(3)
        if creates_token and await lookups.is_oneadmin_login(call.string(1), call.string(2)):
            # oned looks for a token first, and would refuse the password once that has expired.
            raise Refusal("A login token cannot be oneadmin's password, which only nebula.ha.passwords changes.")
        if call.method in rules.BACKUP_JOB_TEMPLATES and not await lookups.is_administrator():
            pool = await self._leader.read("one.vmpool.info", caller.session, OWN, ALL, ALL, ALL)
            own = {vm.findtext("ID", "") for vm in ElementTree.fromstring(without_namespaces(pool))}
            return rules.check_backup_job(call, own)
        return call

    def count_failure(self, client: Client, session: str) -> None:
        """Count a failed login for the alert. A service's expired token is no guess."""
        name, colon, secret = session.partition(":")
        if colon and not (client.is_service and name == SERVICE_ACCOUNT):
            self._throttle.add_failure(client.address, name, secret, time.monotonic())

    async def summarize(self) -> dict[str, Any]:
        """Return what health reports, with the last known accounts if oned is slow."""
        if self._refresh is None or self._refresh.done():
            self._refresh = asyncio.create_task(self._refresh_directory())
            await asyncio.wait([self._refresh], timeout=STATUS_WAIT_S)
        undeclared = sorted(self._directory.servers - {SERVICE_ACCOUNT, *self._declared})
        return {
            **self._throttle.summarize(time.monotonic()),
            "undeclared_server_accounts": undeclared,
            "allow_list": ENFORCE if self._is_enforced else RECORD,
            "unlisted": self._unlisted,
        }

    def _may_use(self, client: Client, account: str) -> bool:
        if (client.is_service and account == SERVICE_ACCOUNT) or (client.is_oneflow and account in self._declared):
            return True
        networks = self._declared.get(account, []) if client.address else []
        return any(ipaddress.ip_address(client.address) in network for network in networks)

    async def _admit_server(self, session: str) -> Caller:
        """Ignore a group that is not the user's. A refusal would strand a service whose owner has changed groups."""
        server = ServerSession.parse(session)
        if server.group is not None and server.group in await self._read_groups(server.without_group()):
            return Caller(server.user, session, server.group)
        return Caller(server.user, server.without_group())

    async def _check_stored_password(self, name: str) -> None:
        """No request can store a line break any more, so the accounts are read only once, and before a refusal."""
        if self._read_at == -math.inf or self._directory.may_be_multiline(name):
            await self._read_directory(ADMISSION_AGE_S)
        if self._directory.may_be_multiline(name):
            message = "The account's stored password has a line break. An administrator must set another one."
            raise Refusal(message, AUTHENTICATION)

    async def _wait_for_turn(self, client: Client, name: str, secret: str) -> None:
        delay = self._throttle.reserve(client.address, name, secret, time.monotonic())
        if delay is None or (delay and self._delayed.locked()):
            message = "Too many wrong passwords for this user came from your address. Try again in a few seconds."
            raise Refusal(message, AUTHENTICATION)
        if delay:
            async with self._delayed:
                await asyncio.sleep(delay)

    async def _read_groups(self, session: str) -> frozenset[int]:
        return read_groups(await self._oned.read("one.user.info", session, SELF), session.partition(":")[2])

    async def _may_be_server(self, name: str) -> bool:
        if name == SERVICE_ACCOUNT:
            return True
        if name in self._directory.ordinary or name in self._directory.servers:
            await self._read_directory(ADMISSION_AGE_S)
        elif self._lookups.locked():
            raise Refusal("Too many unknown users are logging in. Try again in a few seconds.", AUTHENTICATION)
        else:
            async with self._lookups:
                await self._read_directory(0.0)
        return self._directory.may_be_server(name)

    async def _read_directory(self, max_age: float) -> None:
        """Read the accounts unless they are recent enough. Concurrent callers share one reading."""
        oldest = time.monotonic() - max_age
        if self._read_at >= oldest:
            return
        async with self._reading:
            if self._read_at >= oldest:
                return
            await asyncio.sleep(self._next_reading - time.monotonic())
            started = time.monotonic()
            try:
                pool = await self._oned.read("one.userpool.info", self._auth_file.read_text("utf-8").strip())
                self._directory = await asyncio.to_thread(Directory.parse, pool)
            except (OSError, Refusal, ElementTree.ParseError):
                raise Refusal("The password cannot be checked, because the API gate cannot read the users.") from None
            finally:
                # Anyone can cause a reading, so a large pool gets pauses.
                self._next_reading = time.monotonic() + min(4 * (time.monotonic() - started), MAX_PAUSE_S)
            self._read_at = started

    async def _refresh_directory(self) -> None:
        with contextlib.suppress(NotForwarded, Refusal):
            await self._read_directory(STATUS_AGE_S)


async def _limit_expiring_token(client: Client, call: Call, lookups: Lookups) -> Call:
    """Keep a login token from outlasting its expiry. An administrator's could simply create an account."""
    seconds = call.number(3) if call.method == "one.user.login" else None
    if client.is_web_login:
        action = "log in to the web interface"
    elif seconds:
        action = "create another token in its last seconds"
    elif call.method == "one.user.passwd" and call.number(1) in (SELF, (await lookups.read_account()).number):
        action = "change its account's password"
    else:
        return call
    account = await lookups.read_account()
    if account.token_expiry is None or account.is_administrator:
        return call
    left = int(account.token_expiry - time.time() - TOKEN_MARGIN_S)
    if seconds and left > 0:
        # Without a user name, `oneuser login` calls with the current token. oned shortens likewise, to MAX_TOKEN_TIME.
        granted = calls.to_value(seconds if 0 < seconds < left else left)
        return Call(call.method, (*call.values[:3], granted, *call.values[4:]))
    raise Refusal(f"Not authorized. A login token with an expiry cannot {action}. Use the password.", AUTHORIZATION)
