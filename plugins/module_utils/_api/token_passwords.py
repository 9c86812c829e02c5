# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace the weak TOKEN_PASSWORD that oned gives each user. It encrypts the OneGate tokens of the user's VMs."""

from __future__ import annotations

import re
import secrets
from xml.etree.ElementTree import fromstring

from .client import MERGE, Client
from .writer import change

# oned writes a SHA-256 digest, and wrote SHA-1 in early releases.
GENERATED = re.compile("[0-9a-f]{64}|[0-9a-f]{40}")
PATH = "TEMPLATE/TOKEN_PASSWORD"
# Only a VM with a token has CREATED_BY. The pool would take some 10 KB for each VM. oned cannot return NULL, which
# ExtractValue yields for a document that it cannot parse.
_CREATORS = (
    "SELECT CONCAT_WS(',',oid,IFNULL(ExtractValue(body,'/VM/TEMPLATE/CREATED_BY'),uid)) AS N FROM vm_pool "
    "WHERE state <> 6 AND oid >= {:d}"
)


def new_token_password() -> str:
    """Return a template with a strong value. OpenNebula 7.4.0 uses its first 32 characters as the key."""
    return f'TOKEN_PASSWORD = "{secrets.token_urlsafe(36)}"'


def _replace(client: Client, user: int, old: str, wait: float) -> None:
    change(
        f"a new TOKEN_PASSWORD for user {user}",
        lambda: client.call("one.user.update", user, new_token_password(), MERGE),
        lambda: client.info(fromstring, "one.user.info", user).findtext(PATH) != old or None,
        f"User {user} still has the old TOKEN_PASSWORD",
        wait,
    )


def replace_unused(client: Client, wait: float) -> list[int]:
    """Replace each generated value on which no VM's token depends. Return the IDs of the users who keep theirs."""
    kept, creators, next_vm = [], set(), 0
    for user in client.info(fromstring, "one.userpool.info").findall("USER"):
        uid, old = int(user.findtext("ID", "")), user.findtext(PATH, "")
        if not GENERATED.fullmatch(old):
            continue
        if str(uid) not in creators:
            # Before each change, because users keep creating VMs.
            for row in client.info(fromstring, "one.system.sqlquery", _CREATORS.format(next_vm)).iter("N"):
                vm, _comma, creator = (row.text or "").partition(",")
                creators.add(creator)
                next_vm = max(next_vm, int(vm) + 1)
        if str(uid) in creators:
            kept.append(uid)
        else:
            _replace(client, uid, old, wait)
    return kept
