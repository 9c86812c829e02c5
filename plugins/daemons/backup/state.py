# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The progress of backups, which is stored in the zone so that any leader continues. No I/O."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict, dataclass, fields
from urllib.parse import parse_qsl, urlencode

from ...module_utils._backup.schedule import last_start
from ...module_utils._punctuation import ends_in_literal

# Zone attributes: the state, an operator's request for a backup, and the snapshot of an unconfirmed restore.
STATE_ATTRIBUTE, REQUEST_ATTRIBUTE = "NEBULA_HA_BACKUP", "NEBULA_HA_BACKUP_REQUEST"
RESTORED_ATTRIBUTE = "NEBULA_HA_RESTORED"
RETRY_S = 3600
MAX_ERROR_LENGTH = 1500


@dataclass(frozen=True)
class State:
    """The results of the last runs. The integers are Unix times, or 0."""

    # When backups were enabled, or the control plane was restored.
    since: int = 0
    finished: int = 0
    # When the last run began that completed its VMs, and the last that saved a verified control plane.
    vms_run: int = 0
    control_run: int = 0
    # When the last verified control plane was read.
    saved: int = 0
    # The last request that was served, and a digest of the location that has received a backup.
    request: str = ""
    location: str = ""
    vms_error: str = ""
    control_error: str = ""

    @classmethod
    def parse(cls, text: str) -> State:
        """Read the zone attribute. What an operator's edit has made invalid gets its default."""
        given, values = dict(parse_qsl(text)), {}
        for item in fields(cls):
            value = given.get(item.name, "")
            values[item.name] = value if item.default == "" else int(value) if value.isdecimal() else 0
        return cls(**values)  # type: ignore[arg-type]

    def serialize(self) -> str:
        """Format the zone attribute, without characters that oned's parser would change."""
        return urlencode({name: str(value)[:MAX_ERROR_LENGTH] for name, value in asdict(self).items() if value})

    @property
    def error(self) -> str:
        """What has failed in the last runs."""
        errors = dict.fromkeys(filter(None, (self.control_error, self.vms_error)))
        return ". ".join(sorted(errors, key=ends_in_literal))


@dataclass(frozen=True)
class Due:
    """The parts of a run that are due. VMs come first, so that the saved database lists their backups."""

    vms: bool
    control_plane: bool
    requested: bool = False


def find_due(state: State, request: str, schedule: Sequence[str], now: float) -> Due:
    """Decide what to back up now. An interrupted run has recorded nothing, so the next leader repeats it."""
    if request and request != state.request:
        return Due(True, True, requested=True)
    start = last_start(schedule, now)
    if start < state.since or (start <= state.finished <= now < state.finished + RETRY_S):
        return Due(False, False)
    vms = state.vms_run < start
    return Due(vms, vms or state.control_run < start)
