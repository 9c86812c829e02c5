# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cloud-wide variables, loaded from the argument spec of roles/one and shared by preflight and the roles."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._ceph.layout import INPUTS, imply_settings, select_monitors
from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError
from ansible_collections.nebula.ha.plugins.module_utils._inventory.variables import Setting

from .._network.dedicated import STORAGE, address_on
from .._preflight.findings import Finding, InvalidSetting, format_value
from .role_specs import ROLES, load_options

SETTINGS: Mapping[str, Setting] = {
    name: Setting.of(name, option) for name, option in load_options(ROLES / "one").items()
}


def read(name: str, value: Any) -> Any:
    """Return a setting's normalized value, or an InvalidSetting. Unknown variables are returned as is."""
    if name not in SETTINGS:
        return value
    try:
        return SETTINGS[name].read(value)
    except InvalidValueError as error:
        return InvalidSetting(Finding(name, format_value(name, value), None, error.problem, error.fix))


def read_implied(
    hosts: Sequence[str], hostvars: Mapping[str, Mapping[str, Any]], read_given: Callable[[str], Any]
) -> dict[str, Any]:
    """Return the settings that the cloud's own Ceph on `hosts` provides. `read_given` reads the inventory's."""
    monitors = [address_on(STORAGE, name, hostvars[name]) for name in select_monitors(hosts)]
    return imply_settings({name: read_given(name) for name in INPUTS}, monitors) if hosts else {}
