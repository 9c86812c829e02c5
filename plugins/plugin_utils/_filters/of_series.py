# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Look up a property of the cloud's OpenNebula release series."""

from __future__ import annotations

from dataclasses import asdict, is_dataclass
from typing import Any

from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import NEWEST, SERIES, of_every
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.setting import find_series
from jinja2 import pass_context


@pass_context
def of_series(context: Any, field: str, every: bool = False, unknown: Any = None) -> Any:
    """Return a field of the series table."""
    if not hasattr(NEWEST, field):
        raise AnsibleFilterError(f"of_series: unknown field {field}.")
    if every:
        return _to_plain(of_every(field))
    series = find_series(context)
    if series is None:
        if len({getattr(known, field) for known in SERIES.values()}) > 1:
            if unknown is not None:
                return unknown
            raise AnsibleFilterError(
                f"The OpenNebula release series of this host is unknown (supported: {', '.join(SERIES)}). Run "
                "nebula.ha.preflight in the same run, or set one_version."
            )
        series = NEWEST
    return _to_plain(getattr(series, field))


def _to_plain(value: Any) -> Any:
    """Convert dataclasses and tuples to dicts and lists for use in templates."""
    if is_dataclass(value) and not isinstance(value, type):
        return asdict(value)
    return [_to_plain(item) for item in value] if isinstance(value, tuple) else value
