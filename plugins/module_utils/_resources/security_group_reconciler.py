# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bring security groups to their declared state, and let networks and templates use them by name."""

from __future__ import annotations

from .._api.client import MERGE
from .._api.writer import retry_read
from .attributes import Attributes
from .comparison import Resource, template
from .reconciler import Reconciler
from .security_groups import RULE, has_rules, list_group_names, resolve_group_names


class SecurityGroupReconciler(Reconciler):
    """Reconcile security groups. oned applies a change to the running VMs by itself."""

    def update_attributes(self, found: Resource, wanted: Attributes) -> None:
        """Replace the rules as a whole if they differ, then merge the other attributes."""

        def verify() -> str:
            return "" if has_rules(self.read(found.id).attributes.get(RULE, ()), wanted[RULE]) else "has other rules"

        if RULE in wanted and not has_rules(stored := found.attributes.get(RULE, []), wanted[RULE]):
            self.record(found, "rules of the ", {RULE: stored}, {RULE: wanted[RULE]})
            self.write(found.name, "update", [found.id, template({RULE: wanted[RULE]}), MERGE], verify)
        super().update_attributes(found, {key: values for key, values in wanted.items() if key != RULE})

    def resolve_names(self, user: Reconciler, resources: dict[str, Attributes]) -> dict[str, Attributes]:
        """Return another kind's resources with IDs for the groups' names. Fail those that would miss a group."""
        if not any(map(list_group_names, resources.values())):
            return resources
        pool = retry_read(self.module, self.read_pool, self.timeout) or {}
        ids = {name: group.id for name, group in pool.items()}
        resolved = {}
        for name, wanted in resources.items():
            title, groups = f"The {user.kind.word} {name}", list_group_names(wanted)
            if failed := [group for group in groups if self.has_failed(group)]:
                user.fail(name, f"{title} was skipped: it needs the security group {failed[0]}.")
            # In check mode, a declared group may not exist yet.
            elif missing := [group for group in groups if group not in ids and group not in self.declared]:
                fix = "Declare it, or write its ID from onesecgroup list"
                user.fail(name, f"{title} names the security group {missing[0]}, which oneadmin does not have. {fix}.")
            else:
                resolved[name] = resolve_group_names(wanted, ids)
        return resolved
