# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a cloud-wide variable and convert it to its declared type."""

from __future__ import annotations

from typing import Any

from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import host_address
from ansible_collections.nebula.ha.plugins.module_utils._ceph.layout import IMPLIED
from ansible_collections.nebula.ha.plugins.module_utils._monitoring.settings import SERVER_SWITCHES
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import CEPH_HOSTS
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import NEWEST, Series, accepted_series
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.findings import InvalidSetting
from ansible_collections.nebula.ha.plugins.plugin_utils._settings import former_names
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import SETTINGS, read, read_implied
from jinja2 import is_undefined, pass_context


@pass_context
def setting(context: Any, name: str, as_given: bool = False) -> Any:
    """Return the normalized value of the named variable."""
    # A user's own playbook can call a role without the check in the filter `hosts`.
    former_names.refuse(former_names.find_former_variables([context]))
    if as_given:
        return _read_given(context, name)
    if name == "one_monitoring":
        return any(_read_given(context, switch) for switch in SERVER_SWITCHES)
    if name == "one_allow_list" and _read_given(context, name) == "auto":
        is_postponed = context.get("ansible_facts", {}).get("one_allow_list_postponed")
        return "record" if is_postponed else (find_series(context) or NEWEST).allow_list
    hosts = context.get("groups", {}).get(CEPH_HOSTS) if name in IMPLIED else None
    if hosts:
        leaving = _read_given(context, "one_leaving")
        staying = [host for host in hosts if host not in leaving]
        # Each access to hostvars collects all variables of a host, and only the monitors' addresses need them.
        hostvars = context["hostvars"] if name == "one_ceph_monitors" else {host: {} for host in staying}
        implied = read_implied(staying, hostvars, lambda other: _read_given(context, other))
        if name in implied:
            return implied[name]
    return _read_given(context, name)


def find_series(context: Any) -> Series | None:
    """Return the series of the release that preflight has found, or else of one_version."""
    facts, version = context.resolve("ansible_facts"), _read_given(context, "one_version")
    release = "" if is_undefined(facts) else facts.get("one_release", "")
    consent = str(_read_given(context, "one_untested_series"))
    return accepted_series(str(release), consent) or accepted_series(
        "" if is_undefined(version) else str(version), consent
    )


def _read_given(context: Any, name: str) -> Any:
    if name not in SETTINGS:
        raise AnsibleFilterError(f"The role one has no variable {name}.")
    value = context.resolve(name)
    if is_undefined(value):
        return value
    found = read(name, value)
    if isinstance(found, InvalidSetting):
        raise AnsibleFilterError(found.fault.sentence)
    if name == "one_address":
        own = {"one_address": found, "ansible_host": context.get("ansible_host")}
        return host_address(context["inventory_hostname"], own)
    return found
