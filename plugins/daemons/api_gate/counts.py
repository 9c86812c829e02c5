# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How many objects a user may own, of the kinds for which OpenNebula has no quota. No I/O."""

from __future__ import annotations

from collections.abc import Collection
from typing import NamedTuple

from ..lib.user_input.calls import AUTHORIZATION, Call, Refusal


class Pool(NamedTuple):
    """A table of oned's database, and what users call its objects."""

    table: str
    plural: str

    def write_query(self, owner: int, groups: Collection[int]) -> str:
        """Return the SQL that counts. The API lists whole objects, and documents only by type."""
        condition = f"gid IN ({', '.join(map(str, sorted(groups))) or -1})" if self == USERS else f"uid = {owner}"
        return f"SELECT COUNT(*) AS N FROM {self.table} WHERE {condition}"  # constants and numbers

    def check(self, count: int, limit: int) -> None:
        """Refuse one more object at the limit."""
        if count >= limit:
            raise Refusal(
                f"One user may have {limit} {self.plural}. "
                "Delete some, or ask the operator to raise api_gate_objects_per_user.",
                AUTHORIZATION,
            )


USERS = Pool("user_pool", "accounts in the groups that they administer")
POOLS = {
    "backupjob": Pool("backupjob_pool", "backup jobs"),
    "document": Pool("document_pool", "documents, such as services and their templates"),
    "marketapp": Pool("marketplaceapp_pool", "marketplace apps"),
    "secgroup": Pool("secgroup_pool", "security groups"),
    "template": Pool("template_pool", "VM templates"),
    "user": USERS,
    "vmgroup": Pool("vmgroup_pool", "VM groups"),
    "vn": Pool("network_pool", "networks"),
    "vntemplate": Pool("vn_template_pool", "network templates"),
    "vrouter": Pool("vrouter_pool", "virtual routers"),
}
_CREATES = {"one.vntemplate.instantiate": "vn", "one.vn.reserve": "vn", "one.image.restore": "template"}
_PERSISTENT = 5


def find_pool(call: Call) -> Pool | None:
    """Return the pool in which a call gives a user one more object."""
    kind, _dot, verb = call.method.removeprefix("one.").partition(".")
    is_copy = call.method == "one.template.instantiate" and call.is_true(_PERSISTENT)
    if is_copy or verb in ("allocate", "clone") or find_new_owner(call) is not None:
        return POOLS.get(kind)
    return POOLS.get(_CREATES.get(call.method, ""))


def find_new_owner(call: Call) -> int | None:
    """Return the user to whom a call gives an existing object."""
    owner = call.number(2) if call.method.endswith(".chown") else None
    return owner if owner is not None and owner >= 0 else None
