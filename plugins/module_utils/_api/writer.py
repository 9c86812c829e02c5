# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply changes to a zone at most once. After a call without a response, poll for its effect instead of retrying."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any, Protocol, TypeVar

from .._system.progress import ProgressDeadline
from .call_errors import cause_of
from .client import CallError
from .model import FailureKind

PAUSE = 0.2
# Failures that a retry would not change.
FINAL = (FailureKind.CREDENTIALS, FailureKind.ERROR, FailureKind.FAULT, FailureKind.UNRESOLVED)

Seen = TypeVar("Seen")


class ChangeError(Exception):
    """A change was rejected or did not become visible. The message is written for the operator."""


class Module(Protocol):
    """The subset of AnsibleModule that this file uses."""

    params: dict[str, Any]
    check_mode: bool

    def warn(self, warning: str) -> None: ...

    def fail_json(self, msg: str) -> Any: ...


def retry_read(module: Module, read: Callable[[], Seen], wait: float) -> Seen | None:
    """Retry `read` until oned responds. Raise CallError after `wait` seconds.

    Check mode does not wait. It returns None if oned does not respond, which is normal before the first deployment.
    """
    deadline = time.monotonic() + wait
    while True:
        try:
            return read()
        except CallError as error:
            if module.check_mode and not error.failure.kind.answered:
                module.warn(f"oned does not respond yet ({error.failure.detail}), so the state of the zone is unknown.")
                return None
            if module.check_mode or error.failure.kind in FINAL or time.monotonic() >= deadline:
                raise
        time.sleep(PAUSE)


def change(
    what: str,
    call: Callable[[], None],
    look: Callable[[], Seen | None],
    otherwise: str,
    wait: float,
    backlog: Callable[[], int] = lambda: 0,
) -> Seen:
    """Make a call once, then poll `look` until it returns a value. `otherwise` is the error message on timeout.

    The call is retried only if it was rejected without any effect, which happens while there is no leader.
    The wait starts again for as long as `backlog` shrinks.
    """
    start = time.monotonic()
    deadline = ProgressDeadline(start, wait)
    why = _call_once(what, call, start + wait)
    while True:
        try:
            seen = look()
            if seen is not None:
                return seen
        except CallError as error:
            why = f" {error}."
        if deadline.update(backlog(), time.monotonic()) <= 0:
            raise ChangeError(
                f"{otherwise} after {wait:g} s.{why} "
                "Check that the zone has a leader, then run the playbook again, which is safe."
            )
        time.sleep(PAUSE)


def _call_once(what: str, call: Callable[[], None], deadline: float) -> str:
    """Make the call. Return an empty string on success, or a note for error messages if the outcome is unknown."""
    while True:
        try:
            call()
            return ""
        except CallError as error:
            if error.unknown:
                return f" The call got no response ({error.failure.detail}) and may still be applied."
            if not cause_of(error.failure).passing or time.monotonic() >= deadline:
                raise ChangeError(f"The zone refused {what}: {error.failure.detail}.") from None
        time.sleep(PAUSE)
