# SPDX-License-Identifier: Apache-2.0
"""A locked virtual machine takes no command, not even oneadmin's: its lock is lifted for one call, and put back.

6.10.0.1 and 7.4.0 agree in this (AclManager::oneadmin_authorize).
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from xml.etree import ElementTree

from zone.client import CallError, Client
from zone.placement import Lock

# The host's attribute while a lock is lifted: virtual machine, level and owner. A new leader puts that lock back.
LIFTED = "NEBULA_HA_UNLOCKED"
ONEADMIN = 0
# A token ends by itself, in case this front-end dies before it has revoked it.
TOKEN_S = 60
REVOKED = 0


@contextmanager
def lifted(oned: Client, host: int, guest: int, lock: Lock | None) -> Iterator[None]:
    """Have a virtual machine unlocked meanwhile."""
    if lock is None:
        yield
        return
    oned.update_host(host, {LIFTED: f"{guest} {lock.level} {lock.owner}"})
    try:
        oned.call("one.vm.unlock", guest)
        yield
    finally:
        _restore(oned, host, guest, lock)


def restore_all(oned: Client, pool: str) -> None:
    """Put back the locks that the document of one.hostpool.info names as lifted."""
    for item in ElementTree.fromstring(pool).iter("HOST"):
        if words := (item.findtext(f"TEMPLATE/{LIFTED}") or "").split():
            guest, level, owner = map(int, words)
            _restore(oned, int(item.findtext("ID", "")), guest, Lock(level, owner))


def _restore(oned: Client, host: int, guest: int, lock: Lock) -> None:
    """As its owner, who could not lift a lock of oneadmin's; as oneadmin where that user is deleted or disabled."""
    for owner in dict.fromkeys((lock.owner, ONEADMIN)):
        try:
            with _client_of(oned, owner) as client:
                # True: a lock that somebody has set meanwhile stays.
                client.call("one.vm.lock", guest, lock.level, True)
            break
        except CallError as error:
            if not error.refused:
                raise
    oned.update_host(host, {LIFTED: ""})


@contextmanager
def _client_of(oned: Client, user: int) -> Iterator[Client]:
    if user == ONEADMIN:
        yield oned
        return
    item = ElementTree.fromstring(oned.call("one.user.info", user))
    name, group = item.findtext("NAME", ""), int(item.findtext("GID", ""))
    # oned makes a token for another user only if it is for one group.
    token = oned.call("one.user.login", name, "", TOKEN_S, group)
    try:
        yield Client(oned.endpoint, f"{name}:{token}", oned.timeout)
    finally:
        oned.call("one.user.login", name, token, REVOKED, group)
