# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Slow down and count the guessing of passwords, and slow down clients that retry refused requests. No I/O.

Each pair of client address and user has its own budget, so guesses never affect another pair. Only a password that the
pair has not sent before uses it up: a script with an outdated password slows nobody. Once the budget is spent, the
right password waits like any other, or its speed would reveal it.
"""

from __future__ import annotations

import re
import unicodedata
from collections import Counter, OrderedDict, deque
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import unquote

FREE_ATTEMPTS = 5
INTERVAL_S = 3.0
MAX_DELAY_S = 10.0
MAX_PAIRS = 10_000
# A user can have ten login tokens.
REMEMBERED = 16
WINDOW_S = 600.0
ALERT_COUNT = 20
FREE_REFUSALS, REFUSAL_INTERVAL_S, REFUSAL_DELAY_S = 50, 0.05, 1.0
# Generated login tokens have a budget of their own. Those that oned generates have only 31 bits.
_TOKEN = re.compile(r"[0-9a-f]{64}")


def fold(name: str) -> str:
    """Return what the spellings of a name that a database or a directory accepts have in common."""
    letters = unicodedata.normalize("NFKD", unquote(name[:256]).rpartition("\\")[2].partition("@")[0]).casefold()
    return "".join(letter for letter in letters if letter.isalnum() or letter in "._-")


@dataclass
class _Budget:
    full_at: float = 0.0
    seen: list[int] = field(default_factory=list)


class Throttle:
    """The budgets of recent clients. It keeps passwords only as Python's hashes, which have a random key."""

    def __init__(self) -> None:
        self._budgets: OrderedDict[tuple[str, str], _Budget] = OrderedDict()
        self._failures: deque[tuple[float, str, str, int]] = deque(maxlen=MAX_PAIRS)

    def reserve(self, address: str, user: str, password: str, now: float) -> float | None:
        """Return the seconds that an attempt must wait, or None if too many wait already."""
        pair = (address, fold(user) + " token" * bool(_TOKEN.fullmatch(password)))
        budget = self._budgets[pair] = self._budgets.pop(pair, _Budget())
        if len(self._budgets) > MAX_PAIRS:
            self._budgets.popitem(last=False)
        delay = max(0.0, budget.full_at - now - (FREE_ATTEMPTS - 1) * INTERVAL_S)
        if delay > MAX_DELAY_S:
            return None
        if hash(password) not in budget.seen:
            budget.seen = [hash(password), *budget.seen][:REMEMBERED]
            budget.full_at = max(budget.full_at, now) + INTERVAL_S
        return delay

    def add_failure(self, address: str, user: str, password: str, now: float) -> None:
        """Count a failed login."""
        self._failures.append((now, address, user[:128], hash(password)))

    def summarize(self, now: float) -> dict[str, Any]:
        """Return the number of recent failures, and the addresses that sent many different credentials."""
        recent = [failure[1:] for failure in self._failures if now - failure[0] < WINDOW_S]
        attempts = [failure[:2] for failure in dict.fromkeys(recent)]
        users = dict(pair for pair, _count in reversed(Counter(attempts).most_common()))
        busiest = Counter(address for address, _user in attempts).most_common(5)
        return {
            "failed_logins": len(recent),
            "guessing": [
                {"address": address, "user": users[address], "count": count}
                for address, count in busiest
                if count >= ALERT_COUNT
            ],
        }


class RefusalPace:
    """The rate of refusals by address. Immediate refusals would let a script's retries occupy the gate."""

    def __init__(self) -> None:
        self._full_at: OrderedDict[str, float] = OrderedDict()

    def reserve(self, address: str, now: float) -> float:
        """Return the seconds that a refusal must wait."""
        full_at = max(self._full_at.pop(address, now), now)
        is_spent = full_at - now >= FREE_REFUSALS * REFUSAL_INTERVAL_S
        self._full_at[address] = full_at if is_spent else full_at + REFUSAL_INTERVAL_S
        if len(self._full_at) > MAX_PAIRS:
            self._full_at.popitem(last=False)
        return REFUSAL_DELAY_S if is_spent else 0.0
