# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure a host's links and disks in two threads of a program that runs there anyway."""

from __future__ import annotations

import json
import threading
import time
from contextlib import suppress
from typing import Any, NoReturn

from .._system.atomic_file import write_atomically
from . import osds, pings
from .model import Networks, Survey
from .published import MAX_AGE_S

TICKS_PER_SURVEY = 4


class Meter:
    """Keep the host's survey current, in memory and in a file for health."""

    def __init__(self, name: str, networks: Networks, path: str) -> None:
        self._name, self._networks, self._path = name, networks, path
        self._disks = osds.DiskMeter()
        self._survey: dict[str, Any] = {}
        self._surveyed = float("-inf")

    @property
    def survey(self) -> dict[str, Any]:
        """The result of `Survey.as_dict`, or {} if it is older than MAX_AGE_S."""
        return self._survey if time.monotonic() - self._surveyed <= MAX_AGE_S else {}

    def start(self) -> None:
        """Start the threads. An OSD may be slow to respond, which must not delay the pings."""
        for loop in (self._measure_links, self._measure_disks):
            threading.Thread(target=loop, daemon=True).start()

    def _measure_links(self) -> NoReturn:
        links = None
        while True:
            # Neither a ban on ping sockets nor a full /run may stop the program.
            with suppress(OSError):
                links = links or pings.LinkMeter(self._name, self._networks)
            for _tick in range(TICKS_PER_SURVEY):
                time.sleep(pings.TICK_S)
                if links:
                    links.tick()
            with suppress(OSError):
                self._survey = Survey(time.time(), links.summarize() if links else {}, self._disks.disks).as_dict()
                self._surveyed = time.monotonic()
                write_atomically(self._path, json.dumps(self._survey).encode())

    def _measure_disks(self) -> NoReturn:
        while True:
            with suppress(OSError):
                self._disks.update()
            time.sleep(osds.INTERVAL_S)
