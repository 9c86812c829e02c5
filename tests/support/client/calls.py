"""The record of one client call, and its format in the log."""

from __future__ import annotations

import dataclasses
import json
from collections.abc import Iterable
from typing import Literal

# page: a request for the page that requires a login, in the session of the preceding login.
Kind = Literal["write", "read", "login", "page"]
# unknown: no response arrived, but the call may have been executed. failed: it was rejected or never sent.
# logged out: the login page was returned in place of the requested page.
Outcome = Literal["acknowledged", "failed", "unknown", "logged out"]


@dataclasses.dataclass(frozen=True)
class Call:
    """One call: times are seconds since the epoch on the controller's clock."""

    kind: Kind
    name: str
    server: str
    sent: float
    done: float
    outcome: Outcome
    document: int | None = None
    reason: str = ""
    served_by: str = ""  # the responding host, from the balancer's header
    balanced_by: str = ""  # the balancer that forwarded the call

    def to_line(self) -> str:
        return json.dumps(dataclasses.asdict(self), sort_keys=True)


def from_lines(lines: Iterable[str]) -> list[Call]:
    """Parse a log. A line that is not a call raises an error instead of being skipped."""
    return [Call(**json.loads(line)) for line in lines if line.strip()]
