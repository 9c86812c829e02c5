# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""OneFlow's requests. OneFlow calls oned as a trusted service, so its clients are judged before it. No I/O."""

from __future__ import annotations

import base64
import json
import re
from typing import Any

from ..lib.user_input.calls import AUTHENTICATION, AUTHORIZATION, NOT_FOUND, Refusal, Result
from ..lib.user_input.documents import MAX_ELEMENTS
from ..lib.user_input.variables import CDATA_END
from .audit import Entry
from .rules import refuse_text

_PATH = re.compile(r"/+(service(?:_template|_pool)?)(?:/([0-9]{1,10}))?(?:/.*?([a-z_]{1,32})(?:/[0-9]+)?)?/?")
_VERBS = {"POST": "allocate", "PUT": "update", "DELETE": "delete"}


def read_session(authorization: str) -> str:
    """Return the credentials in an Authorization header, or an empty string."""
    scheme, _space, encoded = authorization.partition(" ")
    try:
        session = base64.b64decode(encoded).decode() if scheme.lower() == "basic" else ""
    except ValueError:
        return ""
    # OneFlow's client or oned's parser might drop a control character, and so change the name.
    return "" if re.search(r"[\x00-\x1f]", session) else session


def write_session(session: str) -> dict[str, str]:
    """Return the headers that carry a session."""
    return {"Authorization": f"Basic {base64.b64encode(session.encode()).decode()}"} if session else {}


def describe(entry: Entry, method: str, path: str) -> None:
    """Note a request's action and object."""
    found = _PATH.fullmatch(path[:512])
    kind, number, verb = found.groups() if found else ("service", None, "request")
    entry.action = f"{kind}.{verb or _VERBS[method]}" if method in _VERBS else f"{kind}.info"
    if number:
        entry.objects.append(f"{kind} {int(number)}")


def check_body(entry: Entry, body: bytes) -> None:
    """Refuse text that OneFlow would not store as typed, and note the requested action."""
    if sum(map(body.count, (b",", b"[", b"{"))) > MAX_ELEMENTS:
        raise Refusal(f"The request has more than {MAX_ELEMENTS} elements.")
    try:
        document = json.loads(body or b"null")
        _check_text("The request", document)
    except (ValueError, RecursionError):
        # OneFlow has its own messages, and stores nothing without another call through the gate.
        if CDATA_END.encode() in body:
            raise refuse_text("The request") from None
        return
    if isinstance(document, dict) and isinstance(document.get("action"), dict):
        entry.add_verb(document["action"].get("perform"))


def _check_text(name: str, value: Any) -> None:
    if isinstance(value, str) and CDATA_END in value:
        raise refuse_text(name)
    if isinstance(value, dict):
        for key, item in value.items():
            _check_text(name, key)
            _check_text(key if key.isidentifier() else name, item)
    elif isinstance(value, list):
        for item in value:
            _check_text(name, item)


def read_result(status: int, start: bytes) -> Result:
    """Read a response. OneFlow has one status for a wrong password and for a missing right."""
    if status == 401:
        return Result(False, code=AUTHENTICATION if start == b"Invalid credentials" else AUTHORIZATION)
    return Result(status < 400, code=NOT_FOUND if status == 404 else 0)


def status_of(refusal: Refusal) -> int:
    """Return the HTTP status for a refusal."""
    return 401 if refusal.code == AUTHENTICATION else 400
