# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The audit log. It holds names and IDs, but neither parameters nor oned's messages, which may contain secrets."""

from __future__ import annotations

import json
import logging
import re
import sys
import time
from dataclasses import dataclass, field
from logging.handlers import RotatingFileHandler
from pathlib import Path

from ..lib.user_input.calls import AUTHENTICATION, AUTHORIZATION, NOT_FOUND, Call, Result, is_read

MIB = 1024 * 1024
ROTATED_FILES = 9
MAX_NAME_LENGTH = 128
ERROR_AGE_S = 600
# The result of an additional entry, for a call that only the recording mode of the allow-list lets pass.
UNLISTED = "unlisted"
# The methods that return the ID of a new object of another kind.
_CREATES = {"template.instantiate": "vm", "vntemplate.instantiate": "vn", "vm.disksaveas": "image", "vn.reserve": "vn"}


@dataclass
class Entry:
    """What is known about a request."""

    address: str
    via: str
    user: str = ""
    action: str = "request"
    objects: list[str] = field(default_factory=list)
    # A call stays unknown if its response is lost.
    result: str = "unknown"
    message: str = ""
    # The server account that acted for the user.
    account: str = ""

    def add_call(self, call: Call) -> None:
        """Note the action and its object."""
        self.action = call.method.removeprefix("one.")
        kind, number = self.action.partition(".")[0], call.number(1)
        if self.action == "vm.action":
            self.add_verb(call.string(1))
            number = call.number(2)
        if number is not None and number >= 0 and not kind.endswith("pool"):
            self.objects.append(f"{kind} {number}")

    def add_verb(self, verb: object) -> None:
        """Extend the action by a client's keyword."""
        if isinstance(verb, str) and re.fullmatch(r"[a-z_-]{1,32}", verb):
            self.action += f" {verb}"

    def add_result(self, result: Result) -> None:
        """Note the outcome, and the object that was created."""
        if result.success:
            self.result = "ok"
            kind, _dot, verb = self.action.partition(".")
            created = kind if verb in ("allocate", "clone", "addrule") else _CREATES.get(self.action)
            if created and isinstance(result.value, int):
                self.objects.append(f"{created} {result.value}")
        elif result.code == AUTHENTICATION:
            self.action, self.result = "login", "login_failed"
        elif result.code == AUTHORIZATION:
            self.result, self.message = "refused", "Not authorized."
        else:
            self.result, self.message = "failed", "Not found." if result.code == NOT_FOUND else ""

    @property
    def is_read(self) -> bool:
        """Whether the action changes nothing."""
        return is_read(self.action)


class _File(RotatingFileHandler):
    """A log that keeps its last error for health, because a full disk must not stop the API."""

    def __init__(self, path: Path, size: int) -> None:
        super().__init__(path, maxBytes=size, backupCount=ROTATED_FILES, delay=True)
        self.error, self.failed_at = "", 0.0

    def handleError(self, record: logging.LogRecord) -> None:  # noqa: N802  # the base class's name
        self.error, self.failed_at = str(sys.exc_info()[1]), time.monotonic()


class AuditLog:
    """Two rotated logs, so that requests without a valid password cannot displace the changes."""

    def __init__(self, directory: Path) -> None:
        self._changes = _File(directory / "changes.jsonl", 20 * MIB)
        self._refusals = _File(directory / "refusals.jsonl", 5 * MIB)

    @property
    def error(self) -> str:
        """Why the last entry of a log was lost, if that was recently."""
        recent = (log for log in (self._changes, self._refusals) if time.monotonic() - log.failed_at < ERROR_AGE_S)
        return next((log.error for log in recent if log.error), "")

    def write(self, entry: Entry) -> None:
        """Append an entry, unless it is a permitted read."""
        if entry.is_read and entry.result not in ("refused", UNLISTED):
            return
        log = self._changes if entry.result in ("ok", "unknown") else self._refusals
        fields = {"time": round(time.time(), 3), **vars(entry), "user": entry.user[:MAX_NAME_LENGTH]}
        log.error = ""
        log.emit(logging.makeLogRecord({"msg": json.dumps(fields)}))
