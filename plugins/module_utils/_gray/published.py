# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files in which a host publishes its survey, and what is done about a suspect. Keep the imports light."""

from __future__ import annotations

import json
import time
from contextlib import suppress
from typing import Any

PROBE = "gray"
# The node agent measures. On a host without one, monitoring's prober does.
AGENT_SURVEY = "/run/nebula-vm-agent/survey.json"
PROBER_SURVEY = "/run/nebula-probes/survey.json"
RELIEF = "/run/nebula-vm-agent/relief.json"
MAX_AGE_S = 10.0


def _read(path: str) -> dict[str, Any]:
    with suppress(OSError, ValueError, TypeError), open(path, "rb") as file:
        return dict(json.load(file))
    return {}


def read_published() -> dict[str, Any] | None:
    """Return the host's current survey and its measures against suspects, or None if it has neither."""
    surveys = (
        one for one in map(_read, (AGENT_SURVEY, PROBER_SURVEY)) if time.time() - one.get("time", 0) <= MAX_AGE_S
    )
    relief = _read(RELIEF)
    found = {"survey": next(surveys, {}), "done": relief.get("done", {}), "suspects": relief.get("suspects", [])}
    return found if any(found.values()) else None


def read_result() -> dict[str, Any] | None:
    """Return the probe's present result, to replace a stored one: surveys are compared with each other."""
    values = read_published()
    return values and {**values, "failure": None}
