# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cloud-wide variables, loaded from the argument spec of roles/one and shared by preflight and the roles."""

from __future__ import annotations

from pathlib import Path
from typing import Any, Mapping

from ansible.module_utils.common.yaml import yaml_load
from ansible_collections.nebula.ha.plugins.module_utils.errors import InvalidValueError
from ansible_collections.nebula.ha.plugins.module_utils.preflight.findings import Finding, InvalidSetting, format_value
from ansible_collections.nebula.ha.plugins.module_utils.variables import Setting

SPECIFICATION = Path(__file__).parents[2] / "roles" / "one" / "meta" / "argument_specs.yml"


def _settings() -> Mapping[str, Setting]:
    specs = yaml_load(SPECIFICATION.read_text(encoding="utf-8"))["argument_specs"]
    return {name: Setting.of(name, option) for name, option in specs["variables"]["options"].items()}


SETTINGS = _settings()


def read(name: str, value: Any) -> Any:
    """Return a setting's normalized value, or an InvalidSetting. Unknown variables are returned as is."""
    if name not in SETTINGS:
        return value
    try:
        return SETTINGS[name].read(value)
    except InvalidValueError as error:
        return InvalidSetting(Finding(name, format_value(name, value), None, error.problem, error.fix))
