# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The former names of variables, choices and inventory groups, all of which keep working.

In a role's defaults, which `make docs` generates, the former variable holds the default and the current one refers to
it. The roles read the current one, and so see a value that is set under either name. `hostvars` and `groups` contain
only what the user wrote, so read them with CurrentNames and list_members.
"""

from __future__ import annotations

from typing import Any, Iterable, Iterator, List, Mapping

# Former name: current name
VARIABLES = {
    "backup_of": "backup_stage",
    "balancer_floating_address": "balancer_virtual_ip",
    "balancer_patience_s": "balancer_leader_wait_s",
    "database_kept_folder": "database_dump_dir",
    "datastore_of": "datastore_stage",
    "firewall_floating_address": "firewall_virtual_ip",
    "frontend_forget": "frontend_remove_servers",
    "health_agent_outlived_ms": "health_agent_self_fence_ms",
    "health_looks": "health_attempts",
    "health_of": "health_stage",
    "health_share_belongs_to": "health_storage_owner",
    "health_share_sentinel": "health_storage_sentinel",
    "host_network_of": "host_network_stage",
    "kvm_node_of": "kvm_node_stage",
    "logs_kept": "logs_rotate_count",
    "maintain_move_s": "maintain_migration_timeout_s",
    "maintain_of": "maintain_stage",
    "one_call_patience_s": "one_leader_wait_s",
    "one_floating_address": "one_virtual_ip",
    "one_images_without_share": "one_allow_local_images",
    "passwords_of": "passwords_stage",
    "preflight_ask_repository": "preflight_query_repository",
    "preflight_floating_address": "preflight_virtual_ip",
    "preflight_of": "preflight_stage",
    "preflight_share": "preflight_mount_point",
    "remove_confirmed": "remove_confirm",
    "remove_of": "remove_stage",
    "repository_sole": "repository_exclusive",
    "restore_of": "restore_stage",
    "secrets_of": "secrets_stage",
    "vm_failover_at_once": "vm_failover_max_failed_nodes",
    "vm_failover_board": "vm_failover_bmc",
    "vm_failover_silence_s": "vm_failover_node_timeout_s",
}
# The renamed choices of a former variable. They are valid under that name only.
CHOICES = {
    "datastore_of": {"machine": "host"},
    "health_of": {"verdict": "check"},
    "kvm_node_of": {"machine": "host"},
    "maintain_of": {"machine": "host"},
    "preflight_of": {"machines": "hosts"},
    "remove_of": {"ask": "confirm", "address": "virtual_ip", "machine": "host", "farewell": "summary"},
    "secrets_of": {"make": "generate", "settle": "finish"},
}
# The playbooks' host patterns and roles/one/vars/main.yml list both names, too.
# The prefix keeps a site's own group, such as web_hosts, from becoming part of the cloud.
GROUPS = {"sunstones": "one_web_hosts"}

# Current name: former name
FORMER_VARIABLE = {current: former for former, current in VARIABLES.items()}
FORMER_GROUP = {current: former for former, current in GROUPS.items()}


def list_members(groups: Mapping[str, Iterable[str]], group: str) -> List[str]:
    """Return the hosts of a group. Either name of a renamed group selects the hosts of both."""
    current = GROUPS.get(group, group)
    if current not in FORMER_GROUP:
        return list(groups.get(group, ()))
    return list(dict.fromkeys([*groups.get(current, ()), *groups.get(FORMER_GROUP[current], ())]))


def read_former(variables: Mapping[str, Any], former: str) -> Any:
    """Return the value of a former variable as the current one would have it."""
    value = variables[former]
    return CHOICES[former].get(value, value) if former in CHOICES and isinstance(value, str) else value


class CurrentNames(Mapping[str, Any]):
    """A host's variables under their current names. Values are rendered on access, as in `hostvars`."""

    def __init__(self, typed: Mapping[str, Any]) -> None:
        self._typed = typed

    def __getitem__(self, name: str) -> Any:
        former = FORMER_VARIABLE.get(name)
        if former and former in self._typed and name not in self._typed:
            return read_former(self._typed, former)
        return self._typed[name]

    def __contains__(self, name: object) -> bool:
        return name in self._typed or FORMER_VARIABLE.get(str(name), name) in self._typed

    def __iter__(self) -> Iterator[str]:
        return iter(dict.fromkeys(VARIABLES.get(name, name) for name in self._typed))

    def __len__(self) -> int:
        return sum(1 for _name in self)
