# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run slow calls beside the HA manager's loop, which collects their results and never waits for them."""

from __future__ import annotations

import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import TypeVar

Result = TypeVar("Result")

# Set when a call has ended, so that the loop continues at once.
FINISHED = threading.Event()
# The minimum interval between two equal calls. One that fails at once would otherwise keep the loop spinning.
REPEAT_S = 1.0


def complete(call: Callable[[], Result], future: Future[Result]) -> None:
    """Make a call, and store its result or its exception in a future."""
    try:
        future.set_result(call())
    except Exception as error:  # noqa: BLE001 - the future raises it again
        future.set_exception(error)


def spawn(call: Callable[[], Result], wake: bool = True) -> Future[Result]:
    """Start a call in a thread of its own, because a pool would let calls that hang delay the others."""
    future: Future[Result] = Future()

    def run() -> None:
        complete(call, future)
        if wake:
            FINISHED.set()

    threading.Thread(target=run, daemon=True).start()
    return future
