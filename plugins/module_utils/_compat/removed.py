# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Released constants and signatures of planning, preflight and the network that the collection no longer uses."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from pathlib import Path
from typing import Any

from .._inventory.former_names import GROUPS
from .._network import ports
from .._opennebula.series import SERIES
from .._raft.rejected_records import packed  # noqa: F401  # pylint: disable=unused-import
from .forwarding import load

NEW, ANEW, AGAIN = "new", "anew", "again"
SPECIFICATION = Path(__file__).parents[3] / "roles" / "one" / "meta" / "argument_specs.yml"
SYSTEMS = {"6.10": {"debian": ("11", "12"), "ubuntu": ("22.04", "24.04")}}
TAGS = ("install", "configure", "service")
# fmt: off
CLOUD_WIDE = (
    "one_version", "one_source", "one_source_key", "one_allow_standin", "one_adopt", "one_subnet", "one_rpc_port",
    "one_zone_name", "one_oneadmin_password", "one_db_password", "one_db_name", "one_db_user", "one_db_connections",
    "one_rpc_connections", "one_timing", "one_election_timeout_ms", "one_election_timeout_step_ms",
    "one_broadcast_timeout_ms", "one_xmlrpc_timeout_ms", "one_log_retention", "one_limit_purge",
    "one_log_purge_timeout", "one_floating_address", "one_service_name", "one_web_port", "one_api_port",
    "one_api_read_port", "one_flow_port", "one_gate_port", "one_certificate", "one_certificate_key",
    "one_ca_certificate", "one_ca_key", "one_sunstone_port", "one_memcached_port", "one_health_port",
    "one_trusted_sources", "one_datastore_source", "one_datastore_fstype", "one_datastore_options", "one_leaving",
)
PORT_VARIABLES = ()
NUMBERS = (
    "one_rpc_port", "one_db_connections", "one_rpc_connections", "one_election_timeout_ms",
    "one_election_timeout_step_ms", "one_broadcast_timeout_ms", "one_xmlrpc_timeout_ms", "one_log_retention",
    "one_limit_purge", "one_log_purge_timeout", "one_web_port", "one_api_port", "one_api_read_port", "one_flow_port",
    "one_gate_port", "one_sunstone_port", "one_memcached_port", "one_health_port",
)
# fmt: on
VARIABLES = (*CLOUD_WIDE, "one_oneadmin_password_before", "one_db_password_before", "one_address")


def tag_faults(skipped: Collection[str]) -> list[Any]:  # noqa: ARG001
    """Return no errors, because a run may now skip any of TAGS."""
    return []


def _call_with_table(function: Callable[..., Any], arguments: tuple[Any, ...], options: dict[str, Any]) -> Any:
    """Call a function whose first argument is the port table. The first release had none, and only OpenNebula 6.10."""
    first = arguments[0] if arguments else options.get("table")
    if isinstance(first, (list, tuple)) and all(isinstance(port, ports.Port) for port in first):
        return function(*arguments, **options)
    return function(SERIES["6.10"].ports, *arguments, **options)


def rules(*arguments: Any, **options: Any) -> Any:
    return _call_with_table(load("plugin_utils._network.firewall").rules, arguments, options)


def claims(*arguments: Any, **options: Any) -> Any:
    def claim(table: Sequence[ports.Port], groups: Collection[str], *others: Any, **named: Any) -> Any:
        return ports.claims(table, _rename_groups(groups), *others, **named)

    return _call_with_table(claim, arguments, options)


def listening(port: ports.Port, groups: Collection[str]) -> bool:
    return ports.listening(port, _rename_groups(groups))


def _rename_groups(groups: Collection[str]) -> set[str]:
    return {GROUPS.get(group, group) for group in groups}
