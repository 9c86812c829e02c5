# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The progress of backups, which is stored in the zone so that any leader continues. No I/O."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict, dataclass, fields
from urllib.parse import parse_qsl, urlencode

from ...module_utils._backup.advice import FULL, find_lack_of_space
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
    # When the last run ended, if it has left something to be tried again.
    finished: int = 0
    # When the last round began that completed its VMs, the last save of a verified control plane, and the last cleanup.
    vms_run: int = 0
    control_run: int = 0
    cleaned: int = 0
    # When the last verified control plane was read.
    saved: int = 0
    # When a save of the control plane left out large images, if they still wait.
    images_deferred: int = 0
    # The last request that was served, and a digest of the location that has received a backup.
    request: str = ""
    location: str = ""
    # The last request for which a round has begun, and when.
    accepted: str = ""
    asked: int = 0
    # The mode of VMs that ask for none, and how long each VM's backups take, as pace.py formats it.
    mode: str = ""
    timings: str = ""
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
        errors = {
            "vms_error": self.vms_error[:MAX_ERROR_LENGTH],
            "control_error": self.control_error[:MAX_ERROR_LENGTH],
        }
        return urlencode({name: value for name, value in {**asdict(self), **errors}.items() if value})

    def find_request(self, attribute: str) -> str:
        """Return the request in the zone's attribute, unless it has been served."""
        return "" if attribute == self.request else attribute

    @property
    def error(self) -> str:
        """What has failed in the last runs."""
        both = self.control_error, self.vms_error
        advice = FULL if any(map(find_lack_of_space, both)) and FULL not in "".join(both) else ""
        errors = dict.fromkeys(filter(None, (*both, advice)))
        return ". ".join(sorted(errors, key=ends_in_literal))


def is_due(state: State, request: str, schedule: Sequence[str], now: float) -> bool:
    """Decide whether to run now. An interrupted run has not recorded its end, so the next leader continues it."""
    if state.find_request(request):
        return True
    start = last_start(schedule, now)
    if start < state.since or (start <= state.finished <= now < state.finished + RETRY_S):
        return False
    return min(state.vms_run, state.control_run) < start
