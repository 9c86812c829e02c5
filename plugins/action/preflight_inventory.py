# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the inventory. Documented in modules/preflight_inventory.py."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Mapping
from typing import Any

from ansible.errors import AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.action import ActionBase
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import host_address
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import map_host_groups
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight import acme, bmc_settings, watchdog
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.certificate import warn_about_certificate
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.findings import (
    OLD_PASSWORDS,
    SECRETS,
    Unrenderable,
    report,
)
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.gateways import check_vrrp_ids
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.inventory import (
    build_cloud,
    check_inventory,
    collect_inventory_warnings,
)
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.isolation import warn_about_isolation
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.limit import check_limit
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.spelling import (
    warn_about_groups,
    warn_about_variables,
)
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.timers import check_host_timers
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.typed_text import TypedText
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import SETTINGS, read
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_options import (
    check_role_variables,
    options,
    role_numbers,
)

try:
    # Ansible has no public way to ask where a value was read. A release that moves this one must not stop a run.
    from ansible._internal._datatag._tags import Origin
except ImportError:
    Origin = None


def open_typed_text(loader: Any) -> TypedText:
    """Return the check of typed text for the files that Ansible has loaded, including encrypted ones."""
    return TypedText(Origin.get_tag if Origin else lambda _value: None, loader.get_text_file_contents, AnsibleError)


class ActionModule(ActionBase):
    """Report all inventory errors at once."""

    _requires_connection = False
    _VALID_ARGS: frozenset[str] = frozenset()

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        variables = task_vars or {}
        result = super().run(tmp, variables)
        groups = {
            str(name): [str(host) for host in hosts]
            for name, hosts in variables["groups"].items()
            if name not in {"all", "ungrouped"}
        }
        # Each access to hostvars collects all variables of a host.
        variables = {**variables, "hostvars": {name: variables["hostvars"][name] for name in map_host_groups(groups)}}
        hosts = {name: self._values(name, variables) for name in variables["hostvars"]}
        files = self._files(hosts)
        findings = check_inventory(groups, hosts, files)
        text = open_typed_text(self._loader)
        for name in hosts:
            text.check(variables["hostvars"][name])
            findings += [
                one
                for one in check_role_variables(name, variables["hostvars"][name])
                if one.variable != bmc_settings.VARIABLE
            ]
        findings += text.errors
        numbers = {name: role_numbers(name, variables["hostvars"][name]) for name in groups.get("frontends", ())}
        cloud = build_cloud(groups, hosts)[0]
        findings += check_host_timers(cloud, numbers)
        findings += check_vrrp_ids(cloud, numbers, options())
        nodes = [name for name in groups.get("nodes", ()) if name in hosts]
        staying = [name for name in nodes if name not in groups.get("leaving", ())]
        findings += bmc_settings.check_bmcs({name: self._read_bmc(name, variables) for name in staying})
        members = dict.fromkeys((*groups.get("frontends", ()), *nodes))
        shared = cloud.has_shared_storage
        watchdogs = {
            name: self._read_watchdog(variables["hostvars"][name], shared)
            for name in members
            if name in hosts and name not in groups.get("leaving", ())
        }
        findings += watchdog.check_watchdog(watchdogs, groups.get("frontends", ()))
        if variables.get("ansible_limit"):
            # remove.yml runs this check only on the remaining hosts.
            run = {*variables["ansible_play_hosts_all"], *groups.get("leaving", ())}
            findings += check_limit(map_host_groups(groups), run)
        secrets = [values.get(variable) for values in hosts.values() for variable in SECRETS]
        findings = [finding.redacted(secrets) for finding in findings]
        unknown_names = [
            *warn_about_groups(groups),
            *warn_about_variables(self._names(hosts, variables), (*SETTINGS, *OLD_PASSWORDS)),
        ]
        if unknown_names:
            result["warnings"] = unknown_names
        advice = [] if findings else [*collect_inventory_warnings(groups, hosts), *watchdog.warn(watchdogs)]
        advice += [] if findings else [*warn_about_isolation(cloud), *warn_about_certificate(cloud, files)]
        if "secrets_rotation_began" in variables:
            advice.append("A rotation of all secrets is unfinished: run nebula.ha.passwords -e passwords_all=true")
        advice += [warning.sentence for warning in text.warnings]
        result.update(
            changed=False,
            faults=[finding.as_dict() for finding in findings],
            advice=advice,
        )
        if findings:
            result.update(failed=True, msg=report(findings, "in the inventory"))
        return result

    def _read_bmc(self, node: str, variables: dict[str, Any]) -> object:
        """Render a node's BMC settings completely. Ansible's error is dropped because it may quote the password."""
        try:
            return self._templar.template(variables["hostvars"][node].get(bmc_settings.VARIABLE))
        except AnsibleError:
            return Unrenderable("")

    def _read_watchdog(self, own: Mapping[str, Any], has_storage: bool) -> watchdog.Settings:
        """Read a host's settings for watchdog fencing. Other checks and the role report invalid values."""
        try:
            shared = own.get("vm_failover_shared_storage", has_storage)
            return watchdog.Settings(
                boolean(own.get(watchdog.VARIABLE, False), strict=False),
                boolean(shared, strict=False),
                str(own.get("vm_failover_mode", "report")),
            )
        except (AnsibleError, TypeError):
            return watchdog.Settings()

    def _names(self, hosts: Iterable[str], variables: dict[str, Any]) -> list[str]:
        """List the variables that are set for the hosts, excluding facts that Ansible injects as variables."""
        host_variables = [variables["hostvars"][name] for name in hosts]
        return sorted(
            {str(variable) for own in host_variables for variable in set(own) - set(own.get("ansible_facts", ()))}
        )

    def _files(self, hosts: dict[str, dict[str, Any]]) -> dict[str, bytes | str]:
        """Read the certificate and key files. Return each one's contents, or an error message, by path."""
        variables = ("one_certificate", "one_certificate_key", "one_acme_ca")
        given = (values.get(name) for values in hosts.values() for name in variables)
        return {path: self._content(path) for path in given if isinstance(path, str) and path}

    def _content(self, path: str) -> bytes | str:
        try:
            # get_real_file decrypts files that were encrypted with ansible-vault.
            real = self._loader.get_real_file(self._loader.path_dwim(path))
            with open(real, "rb") as handle:
                return handle.read()
        except (AnsibleError, OSError) as error:
            return " ".join(str(error).split())
        finally:
            self._loader.cleanup_all_tmp_files()

    def _values(self, name: str, variables: dict[str, Any]) -> dict[str, Any]:
        """Return a host's normalized settings, falling back to the defaults of the role `one`."""
        own = variables["hostvars"][name]
        values: dict[str, Any] = {}
        for variable in (*SETTINGS, *OLD_PASSWORDS):
            try:
                if variable == "one_address":
                    # The default address depends on the host's own variables.
                    values[variable] = host_address(name, own)
                elif variable in own:
                    values[variable] = read(variable, own[variable])
                elif variable in variables:
                    values[variable] = read(variable, self._templar.template(variables[variable]))
            except AnsibleError as error:
                values[variable] = Unrenderable(" ".join(str(error).split()))
        for variable in acme.BALANCER_VARIABLES:
            # The role reports a value that cannot be rendered.
            with contextlib.suppress(AnsibleError):
                values[variable] = self._templar.template(own.get(variable))
        return values
