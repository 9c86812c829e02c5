# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which objects have changed their state lately, for the web interface's live updates.

oned's events contain whole records with their secrets. Only an object's kind and ID leave this module.
"""

from __future__ import annotations

import asyncio
import re
import time
from collections import OrderedDict

KINDS = (b"VM", b"HOST", b"IMAGE", b"NET")
# As published by one_hm.rb of 7.4.0.
TOPIC = re.compile(rb"EVENT ((?:%b) [0-9]{1,10})/" % b"|".join(KINDS))
# Long enough for a web host to find a new leader, and for a browser to find another web host.
RETENTION_S = 120
MAX_OBJECTS = 10_000


class Changes:
    """The time of each object's last change, oldest first."""

    def __init__(self) -> None:
        self._times: OrderedDict[str, float] = OrderedDict()
        self.error = ""

    def add(self, topic: bytes, now: float) -> None:
        """Record an event if it is a change of state."""
        if found := TOPIC.match(topic):
            name = found[1].decode()
            self._times[name] = now
            self._times.move_to_end(name)
            if len(self._times) > MAX_OBJECTS:
                self._times.popitem(last=False)

    def list_recent(self, now: float) -> dict[str, float]:
        """Return the times by names such as `VM 12`."""
        while next(iter(self._times.values()), now) < now - RETENTION_S:
            self._times.popitem(last=False)
        return dict(self._times)

    async def follow(self, endpoint: str) -> None:
        """Record oned's events. ZeroMQ reconnects when oned restarts."""
        try:
            await self._receive(endpoint)
        except Exception as error:  # noqa: BLE001  # reported to the web hosts
            self.error = f"The API gate cannot receive oned's events: {error}"

    async def _receive(self, endpoint: str) -> None:
        import zmq.asyncio  # noqa: PLC0415  # the gate must also serve where api_gate_packages lacks it

        with zmq.asyncio.Context() as context, context.socket(zmq.SUB) as events:
            events.linger = 0
            for kind in KINDS:
                events.subscribe(b"EVENT %b " % kind)
            events.connect(endpoint)
            while True:
                self.add((await events.recv_multipart())[0], time.monotonic())
                # A queued event is returned without giving requests a turn.
                await asyncio.sleep(0)
