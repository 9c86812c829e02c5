"""Recordings excluded from the comparison, with reasons. Each must be either compared or listed here, never both."""

from __future__ import annotations

import re

GUESTS = "the contract test creates no VMs, images or templates"
HOOKS = "the test double keeps no log of hook executions"
BROKEN = "a host's state depends on its last probe; user and zone queries cover reads from a broken zone"
OTHER = "the contract test does not cover these pools"

# The excluded recordings, each as a method pattern, a name pattern and the reason.
LISTED: tuple[tuple[str, str, str], ...] = (
    (r"one\.(vm|vmpool|image|imagepool|template)\..*", ".*", GUESTS),
    (r"one\.host(pool)?\..*", r"ha3-hostcut\..*|.*\.(with-vm|after-failover|mixed)|ha3-cut\..*", GUESTS),
    (r"one\.hostpool\.info", r"(ha3-down2|ha3-noleader|mismatch-server-id\.-?\d)\.read", BROKEN),
    (r"one\.hook\.info", r".*-executions", HOOKS),
    (r"one\.(acl|aclpool|marketpool|vnpool)\..*", ".*", OTHER),
)


def reason(method: str, name: str) -> str | None:
    """Return why a recording is excluded from the comparison, or None if it must be compared."""
    for methods, names, why in LISTED:
        if re.fullmatch(methods, method) and re.fullmatch(names, name):
            return why
    return None
