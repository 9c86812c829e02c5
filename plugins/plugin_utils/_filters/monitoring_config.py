# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the configuration files of the monitoring services."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Mapping
from typing import Any

from ansible.errors import AnsibleFilterError
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.nebula.ha.plugins.module_utils._api.client import endpoint_url
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import host_address
from ansible_collections.nebula.ha.plugins.module_utils._health.options import spec
from ansible_collections.nebula.ha.plugins.module_utils._inventory.variables import nested
from ansible_collections.nebula.ha.plugins.module_utils._monitoring import config
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import GROUPS
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.proxy_for import read_proxy
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.setting import setting
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.staying import staying
from ansible_collections.nebula.ha.plugins.plugin_utils._health.parts import map_host_parts
from jinja2 import pass_context

CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----\n?", re.DOTALL)


def complete_probes(given: Mapping[str, Any]) -> dict[str, Any]:
    """Apply the types and defaults of machine_info to its options."""
    result = ArgumentSpecValidator(spec()).validate(nested(given))
    if result.error_messages:
        raise AnsibleFilterError(f"monitoring_config: {'; '.join(result.error_messages)}")
    probes = dict(result.validated_parameters)
    if login := (probes["frontend"] or {}).get("login"):
        # The user's certificate file may contain its key, and the exporter's configuration is world-readable.
        login["ca"] = "".join(CERTIFICATE.findall(login["ca"]))
    return probes


@pass_context
def monitoring_config(context: Any, kind: str, probes: Mapping[str, Any] | None = None) -> str:
    """Return one file."""
    name, frontends = context["inventory_hostname"], staying(context, "frontends")
    groups = map_host_parts({group: staying(context, group) for group in GROUPS})
    addresses = {host: host_address(host, context["hostvars"][host]) for host in groups}
    agent_port = setting(context, "one_health_port")

    def configure_alertmanager() -> dict[str, Any]:
        values = {variable: setting(context, variable) for variable in config.ALERT_VARIABLES}
        return config.configure_alertmanager(values, name, addresses.get(name, ""), read_proxy(context))

    builders: dict[str, Callable[[], Any]] = {
        "exporter": lambda: {
            "name": name,
            "hosts": {host: {"address": addresses[host], "groups": groups[host]} for host in groups},
            "probes": complete_probes(probes or {}),
            "servers": [
                {"name": host, "endpoint": endpoint_url(addresses[host], setting(context, "one_rpc_port"))}
                for host in frontends
            ],
            "agent_port": agent_port,
        },
        "targets": lambda: config.list_targets(setting(context, "one_zone_name"), addresses, frontends, agent_port),
        "prometheus": lambda: config.configure_prometheus(name, addresses[name], [addresses[one] for one in frontends]),
        "alertmanager": configure_alertmanager,
        "integrations": lambda: config.list_integrations(configure_alertmanager()["receivers"][0]),
    }
    if kind not in builders:
        raise AnsibleFilterError(f"monitoring_config expects one of {', '.join(builders)}, not {kind}")
    return json.dumps(builders[kind](), indent=1, ensure_ascii=False) + "\n"
