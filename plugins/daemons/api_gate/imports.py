# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell the datastore guard whether a tenant is creating an image. oned has it measured without naming the user."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

from ..lib.user_input.calls import Call

IsAdministrator = Callable[[], Awaitable[bool]]


class Imports:
    """The new images whose calls are with oned."""

    def __init__(self) -> None:
        self._calls: dict[asyncio.Task[object], tuple[str, IsAdministrator, int | None]] = {}

    def note(self, call: Call, is_administrator: IsAdministrator, room: int | None) -> None:
        """Remember a call, as it is forwarded, until the current task ends."""
        if call.method == "one.image.allocate" and (task := asyncio.current_task()):
            self._calls[task] = call.string(1), is_administrator, room
            task.add_done_callback(self._calls.pop)

    async def describe(self, text: str) -> bool | int:
        """Return whether the template of a tenant's call contains a text, or the MiB that snapshots leave for it."""
        calls = list(self._calls.values())
        rooms = [
            room for template, is_administrator, room in calls if text in template and not await is_administrator()
        ]
        return min((room for room in rooms if room is not None), default=bool(rooms))
