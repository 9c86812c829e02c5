# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the checks of one call ask oned. Nothing is asked before a check needs it, and nothing outlives the call."""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import NamedTuple
from xml.etree.ElementTree import Element

from ...module_utils._resources.viewer_group import is_viewer
from ..lib.second_factor import needs_token
from ..lib.user_input import documents
from ..lib.user_input.calls import AUTHENTICATION, AUTHORIZATION, NOT_FOUND, Refusal
from .accounts import ADMIN_GROUP, read_groups, read_token_expiry
from .upstream import Upstream

SELF = -1
THREAD_LENGTH = 16 * 1024
_NO_LOGIN = "The request cannot be checked, because the API gate cannot log in."


class Account(NamedTuple):
    """An authenticated caller."""

    number: int
    groups: frozenset[int]
    is_administrator: bool
    needs_token: bool
    # The group of the objects that the session creates.
    group: int
    is_viewer: bool = False
    token_expiry: int | None = None


class Stored(NamedTuple):
    """An object's document, which is empty if the object does not exist."""

    document: Element
    # A user may be allowed to change an object but not to read it.
    is_readable: bool = False


class Lookups:
    """The facts for one call. oneadmin's session is used only after oned has accepted the caller's."""

    def __init__(
        self, oned: Upstream, auth_file: Path, session: str, group: int | None, is_guest: bool = False
    ) -> None:
        self._oned, self._auth_file, self._session, self._group = oned, auth_file, session, group
        # OneGate acts as a VM's owner, whose rights the guest does not have.
        self.is_guest = is_guest
        self._account: Account | None = None
        self._objects: dict[tuple[str, int], Stored] = {}
        self._is_authenticated = False

    async def read_account(self) -> Account:
        """Return the caller, or raise Refusal."""
        if self._account is None:
            user = await self._oned.read("one.user.info", self._session, SELF)
            document, secret = await _parse(user), self._session.partition(":")[2]
            groups = read_groups(user, secret)
            is_administrator = self._group in (None, ADMIN_GROUP) and ADMIN_GROUP in groups and not self.is_guest
            number, primary = int(document.findtext("ID", "")), int(document.findtext("GID") or 0)
            if (group := self._group) is None:
                group = primary if primary in groups else min(groups, default=primary)
            self._account = Account(
                number,
                groups,
                is_administrator,
                needs_token(document, secret),
                group,
                is_viewer(document),
                read_token_expiry(document, secret),
            )
            self._is_authenticated = True
        return self._account

    async def is_administrator(self) -> bool:
        """Return whether the session has the group oneadmin."""
        return (await self.read_account()).is_administrator

    async def read_object(self, kind: str, number: int) -> Stored:
        """Read an object that the call names. A call gets the same document each time, so take its lock first."""
        known = self._objects.get((kind, number))
        if known is None or not len(known.document):
            known = self._objects[kind, number] = await self.read_anew(kind, number)
        return known

    async def read_anew(self, kind: str, number: int) -> Stored:
        """Read an object as it is now, without remembering it."""
        method = f"one.{kind}.info"
        result = await self._oned.ask(method, self._session, number, tolerated=(AUTHORIZATION, NOT_FOUND))
        self._is_authenticated = True
        if result.success:
            return Stored(await _parse(result.value), is_readable=True)
        return Stored(await self.read_as_oneadmin(method, number) if result.code == AUTHORIZATION else Element(""))

    async def read(self, method: str, *numbers: int) -> Element:
        """Return a document as the caller sees it."""
        return await _parse(await self._oned.read(method, self._session, *numbers))

    async def read_as_oneadmin(self, method: str, *parameters: int | str) -> Element:
        """Return a document, which is empty if its object does not exist."""
        if not self._is_authenticated:
            await self.read_account()
        try:
            result = await self._oned.ask(method, self.read_oneadmin_session(), *parameters, tolerated=(NOT_FOUND,))
        except Refusal as error:
            # A failed login here is not the caller's.
            if error.code != AUTHENTICATION:
                raise
            raise Refusal(_NO_LOGIN) from None
        return await _parse(result.value) if result.success else Element("")

    def read_oneadmin_session(self) -> str:
        """Return oneadmin's credentials, or raise Refusal."""
        try:
            return self._auth_file.read_text("utf-8").strip()
        except OSError:
            raise Refusal(_NO_LOGIN) from None

    async def is_oneadmin_login(self, name: str, secret: str) -> bool:
        """Return whether an administrator has named oneadmin's login. Others could use the answer to guess it."""
        own, _colon, password = self.read_oneadmin_session().partition(":")
        return name.lower() == own.lower() and await self.is_administrator() and secret == password

    async def query(self, sql: str) -> list[int]:
        """Return the numbers in the column N of a query, which the leader answers."""
        result = await self.read_as_oneadmin("one.system.sqlquery", sql)
        return [int(cell.text or "") for cell in result.iterfind("RESULT/ROW/N")]


async def _parse(document: str) -> Element:
    try:
        if len(document) < THREAD_LENGTH:
            return documents.read(document, is_limited=False)
        return await asyncio.to_thread(documents.read, document, is_limited=False)
    except documents.DocumentError as error:
        raise Refusal(f"The request cannot be checked, because a stored object {error}.") from None
