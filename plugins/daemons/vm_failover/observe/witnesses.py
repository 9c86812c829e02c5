# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask the other front-ends whether they, too, get no response from a node."""

from __future__ import annotations

import time
from collections.abc import Collection
from concurrent.futures import Future, ThreadPoolExecutor
from functools import partial

from ...lib import ssh
from .. import background
from ..config import Config

# An answer counts until the next one can be expected.
VALID_S = 2 * ssh.TIMEOUT_S + background.REPEAT_S


def ask(config: Config, name: str, hung: bool = False) -> bool:
    """Return whether another front-end responds and none gets a response from the node."""
    command = f"{config.program} reaches {config.addresses[name]}{' hung' if hung else ''}"
    witnesses = [f"oneadmin@{one}" for one in config.witnesses]
    with ThreadPoolExecutor(max(len(witnesses), 1)) as pool:
        statuses = [done and done.returncode for done in pool.map(lambda one: ssh.run(one, command), witnesses)]
    # Exit status 0: the node responds; 1: it does not; anything else: the front-end did not respond.
    return 0 not in statuses and 1 in statuses


class Witnesses:
    """Keep asking about the suspected nodes in the background. One instance serves one period of leadership."""

    def __init__(self, config: Config) -> None:
        self._config = config
        # The latest request and the latest answer about each node, with the time of the request.
        self._requests: dict[str, tuple[float, Future[bool]]] = {}
        self._answers: dict[str, tuple[float, bool]] = {}

    def poll(self, names: Collection[str], hung: Collection[str]) -> dict[str, bool]:
        """Return whether each node's failure is confirmed, omitting nodes without an answer. Forget all other nodes."""
        now = time.monotonic()
        self._requests = {name: one for name, one in self._requests.items() if name in names}
        for name in names:
            self._collect(name)
            began, request = self._requests.get(name, (float("-inf"), None))
            if (request is None or request.done()) and now - began >= background.REPEAT_S:
                self._requests[name] = now, background.spawn(partial(ask, self._config, name, name in hung))
                self._collect(name)
        self._answers = {name: one for name, one in self._answers.items() if name in names and now - one[0] < VALID_S}
        return {name: confirmed for name, (_began, confirmed) in self._answers.items()}

    def _collect(self, name: str) -> None:
        if name in self._requests and self._requests[name][1].done():
            began, request = self._requests[name]
            self._answers[name] = began, request.result()
