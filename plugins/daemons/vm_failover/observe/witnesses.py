# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask the other front-ends whether they, too, get no response from a node."""

from __future__ import annotations

from collections.abc import Collection
from concurrent.futures import Future
from functools import partial

from ...lib import ssh
from ..config import Config
from ..env import REPEAT_S, env

# An answer counts until the next one can be expected.
VALID_S = 2 * ssh.TIMEOUT_S + REPEAT_S


def ask(config: Config, name: str, hung: bool = False) -> bool:
    """Return whether another front-end responds and none gets a response from the node."""
    command = f"{config.program} reaches {config.addresses[name]}{' hung' if hung else ''}"
    answers = env().gather(lambda one: env().ssh.run(f"oneadmin@{one}", command), config.witnesses)
    statuses = [done and done.returncode for done in answers.values()]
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
        now = env().now()
        self._requests = {name: one for name, one in self._requests.items() if name in names}
        for name in names:
            began, request = self._requests.get(name, (float("-inf"), None))
            if request and not request.done():
                continue
            if request:
                self._answers[name] = began, request.result()
            if now - began >= REPEAT_S:
                self._requests[name] = now, env().spawn(partial(ask, self._config, name, name in hung))
        self._answers = {name: one for name, one in self._answers.items() if name in names and now - one[0] < VALID_S}
        return {name: confirmed for name, (_began, confirmed) in self._answers.items()}
