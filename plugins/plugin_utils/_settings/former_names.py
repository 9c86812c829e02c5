# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The former names of variables and groups. Nothing reads them, so they are refused instead of being ignored."""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from pathlib import Path

from ansible.errors import AnsibleFilterError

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
GROUPS = {"sunstones": "one_web_hosts"}


def find_former_variables(scopes: Sequence[Container[str]]) -> Iterator[str]:
    """Yield a change for each former variable in any of the scopes. No value is read, because it may be a secret."""
    for former, current in VARIABLES.items():
        if any(former in scope for scope in scopes):
            yield f"{former} to {current}"


def find_former_groups(groups: Mapping[str, Sequence[str]], sources: Sequence[str]) -> Iterator[str]:
    """Yield a change for each former group with hosts, and for its variables' files beside the inventory sources."""
    directories = dict.fromkeys(path if path.is_dir() else path.parent for path in map(Path, sources) if path.exists())
    for former, current in GROUPS.items():
        if groups.get(former):
            yield f"the group {former} to {current}"
        for directory in directories:
            for suffix in ("", ".yml", ".yaml", ".json"):
                if (path := directory / "group_vars" / f"{former}{suffix}").exists():
                    yield f"{path} to {current}{suffix}"


def refuse(changes: Iterable[str]) -> None:
    """Raise one error that lists all changes, if there are any."""
    if listed := ", ".join(changes):
        raise AnsibleFilterError(
            f"The inventory or -e has former names, which no longer work. Rename {listed}. "
            "The changelog's porting guide has the details."
        )
