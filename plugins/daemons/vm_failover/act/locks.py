# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Temporarily unlock a VM for one call.

A locked VM rejects all commands, even from oneadmin, in both 6.10.0.1 and 7.4.0 (AclManager::oneadmin_authorize).
"""

from __future__ import annotations

import secrets
from collections.abc import Iterator
from contextlib import contextmanager
from xml.etree import ElementTree

from ....module_utils._api.client import Client
from ....module_utils._placement.scheduler import Lock
from ...lib.refusals import logging_refusal
from ..env import env
from ..hosts import UNLOCKED_ATTRIBUTE, HostPool

ONEADMIN = 0
# Lifetime of the login token, in case this front-end fails before revoking it.
TOKEN_S = 60
REVOKED = 0


@contextmanager
def unlocked(oned: Client, host: int, guest: int, lock: Lock | None) -> Iterator[None]:
    """Unlock a VM for the duration of the context, then restore its lock."""
    if lock is None:
        yield
        return
    oned.update_host(host, {UNLOCKED_ATTRIBUTE: f"{guest} {lock.level} {lock.owner}"})
    try:
        oned.call("one.vm.unlock", guest)
        yield
    finally:
        _restore(oned, host, guest, lock)


def restore_all(oned: Client, pool: HostPool) -> None:
    """Restore all locks that are recorded as released."""
    for node in (node for node in pool.nodes if node.name in pool.unlocked):
        guest, level, owner = pool.unlocked[node.name]
        _restore(oned, node.id, guest, Lock(level, owner))


def _restore(oned: Client, host: int, guest: int, lock: Lock) -> None:
    """Lock a VM again as the lock's owner, who could not release a lock set by oneadmin.

    Fall back to oneadmin if that user has been deleted or disabled.
    """
    for owner in dict.fromkeys((lock.owner, ONEADMIN)):
        with logging_refusal(f"Cannot lock VM {guest} again as the user {owner}"), _client_of(oned, owner) as client:
            # The last argument preserves a lock that was set in the meantime.
            client.call("one.vm.lock", guest, lock.level, True)
            break
    oned.update_host(host, {UNLOCKED_ATTRIBUTE: ""})


@contextmanager
def _client_of(oned: Client, user: int) -> Iterator[Client]:
    if user == ONEADMIN:
        yield oned
        return
    item = ElementTree.fromstring(oned.call("one.user.info", user))
    name, group = item.findtext("NAME", ""), int(item.findtext("GID", ""))
    # oned issues a token for another user only if it is restricted to one group.
    token = oned.call("one.user.login", name, secrets.token_hex(32), TOKEN_S, group)
    try:
        yield env().client(oned.endpoint, f"{name}:{token}", oned.timeout)
    finally:
        oned.call("one.user.login", name, token, REVOKED, group)
