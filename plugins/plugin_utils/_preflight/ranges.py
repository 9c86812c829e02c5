# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The valid ranges of the roles' variables, which their argument specs do not express."""

from __future__ import annotations

import math
from collections.abc import Mapping
from dataclasses import dataclass

from .findings import Finding, format_value


@dataclass(frozen=True)
class Range:
    """Inclusive limits of a number."""

    low: float
    high: float = math.inf

    def __str__(self) -> str:
        return f"of at least {self.low}" if self.high == math.inf else f"from {self.low} to {self.high}"


PORT = Range(1, 65535)
OPTIONAL_PORT = Range(0, 65535)
POSITIVE = Range(1)
NON_NEGATIVE = Range(0)

# A variable that is not listed is a PORT if its name says so, and POSITIVE otherwise.
RANGES: Mapping[str, Range] = {
    "backup_copy_bandwidth_mbit": NON_NEGATIVE,
    "backup_copy_keep_months": NON_NEGATIVE,
    "backup_timeout_s": NON_NEGATIVE,
    "balancer_certificate_renew_days": NON_NEGATIVE,
    "balancer_hsts_s": NON_NEGATIVE,
    "balancer_leader_wait_s": NON_NEGATIVE,
    "balancer_vrrp_id": Range(1, 255),
    "gateway_vrrp_id": Range(1, 255),
    # VRRP 3 sends the interval as 12 bits of centiseconds (RFC 5798).
    "balancer_vrrp_interval": Range(0.01, 40.95),
    "balancer_waiting_calls": NON_NEGATIVE,
    # A lower limit could kill a healthy manager.
    "ceph_cluster_manager_memory_limit_mb": Range(1024),
    "common_apt_cache_valid_time": NON_NEGATIVE,
    "datastore_ids": NON_NEGATIVE,
    "frontend_driver_nice": NON_NEGATIVE,
    "frontend_operation_wait_s": NON_NEGATIVE,
    "frontend_rank": NON_NEGATIVE,
    "health_agent_min_free_mb": NON_NEGATIVE,
    "health_agent_min_free_percent": Range(0, 100),
    "health_agent_port": OPTIONAL_PORT,
    "health_agent_services_grace_s": NON_NEGATIVE,
    "health_console_port": OPTIONAL_PORT,
    "health_settle_s": NON_NEGATIVE,
    "health_wait": NON_NEGATIVE,
    "host_network_rollback_s": Range(10),
    "host_network_wait_s": NON_NEGATIVE,
    "import_vm_cpus": NON_NEGATIVE,
    "import_vm_memory_mb": NON_NEGATIVE,
    "kvm_node_cpu_ratio": Range(0, 100),
    "kvm_node_extra_reserved_memory_mb": NON_NEGATIVE,
    "kvm_node_tracked_connections": Range(0, 2**26),
    "kvm_node_wait_s": NON_NEGATIVE,
    "logs_rotate_count": NON_NEGATIVE,
    "logs_vm_keep_days": NON_NEGATIVE,
    "maintain_migration_timeout_s": NON_NEGATIVE,
    "maintain_operation_wait_s": NON_NEGATIVE,
    "maintain_wait_s": NON_NEGATIVE,
    "resources_image_wait_s": NON_NEGATIVE,
    "rolling_restart_port": OPTIONAL_PORT,
    # Preflight rejects shorter passwords.
    "secrets_length": Range(12),
    # The HA manager reads 20 history records of a VM.
    "vm_failover_restarts": Range(1, 8),
    # HAProxy, systemd and oned read 0 as unlimited.
    "balancer_api_connections": NON_NEGATIVE,
    "balancer_client_connections": NON_NEGATIVE,
    "frontend_stop_timeout_s": NON_NEGATIVE,
    "frontend_xmlrpc_timeout_ms": NON_NEGATIVE,
    "leader_services_stop_timeout_s": NON_NEGATIVE,
    "loopback_proxy_oned_timeout_s": NON_NEGATIVE,
}
# The first variable must be less than the second; the text is what happens otherwise.
ORDERED = (
    ("balancer_certificate_renew_days", "balancer_certificate_days", "a new certificate would already be due"),
    ("frontend_broadcast_timeout_ms", "frontend_election_timeout_ms", "elections would start between heartbeats"),
    ("health_agent_peer_interval_ms", "health_agent_confirm_ms", "the leader would seem to lose quorum between polls"),
)


def check_ranges(host: str, values: Mapping[str, object], defaults: Mapping[str, object]) -> list[Finding]:
    """Check the numbers and lists of numbers that the inventory sets for a host."""
    findings = []
    for name, value in values.items():
        valid = RANGES.get(name, PORT if name.endswith(("_port", "_ports")) else POSITIVE)
        for number in value if isinstance(value, list) else [value]:
            if isinstance(number, (int, float)) and (isinstance(number, bool) or not valid.low <= number <= valid.high):
                findings.append(Finding(name, str(number), host, "it is out of range", f"write a number {valid}"))
    effective = {**defaults, **values, **{finding.variable: None for finding in findings}}
    for lesser, greater, consequence in ORDERED:
        low, high = effective.get(lesser), effective.get(greater)
        if isinstance(low, int) and isinstance(high, int) and low >= high:
            findings.append(Finding(lesser, str(low), host, consequence, f"make it less than {greater} ({high})"))
    return findings


def check_string(host: str, name: str, value: object) -> list[Finding]:
    """Check the string variables that accept only certain values."""
    text = "" if value is None else str(value)
    if name == "sunstone_console_port" and text and not (text.isdecimal() and PORT.low <= int(text) <= PORT.high):
        return [
            Finding(
                name, format_value(name, value), host, "it is not a port", f"write a number {PORT}, or leave it empty"
            )
        ]
    if name == "kvm_node_reserved_memory_mb" and text != "auto" and not text.strip().isdecimal():
        fix = f"write a number {NON_NEGATIVE}, or auto"
        return [Finding(name, format_value(name, value), host, "it is not a size in MiB", fix)]
    if name == "datastore_tm_mad" and text not in ("shared", "qcow2"):
        return [
            Finding(name, format_value(name, value), host, "it is not a shared storage driver", "write shared or qcow2")
        ]
    return []
