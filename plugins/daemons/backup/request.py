# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask the leader's service for a backup, and wait for it across changes of leader."""

from __future__ import annotations

import contextlib
import time
import uuid
from collections.abc import Iterator

from ...module_utils._api.client import CallError
from ...module_utils._backup.schedule import COMPLETED
from ..lib.cloud.system import CloudError
from ..lib.cloud.zone import Zone
from . import run_progress
from .config import Config
from .run_progress import PROGRESS_ATTRIBUTE
from .state import REQUEST_ATTRIBUTE, STATE_ATTRIBUTE, State

POLL_S, REPORT_S = 2.0, 60.0
# The service renews its progress every minute, whatever it does.
UNRESPONSIVE_S = 480.0
JOURNAL = "on the leader: journalctl -u nebula-backup"


def back_up(config: Config, timeout: float, request: str = "") -> Iterator[str]:
    """Yield the progress and the result. A `timeout` of 0 is none.

    A caller that names its request may come back for the result, so the timeout is no error for it.
    """
    own, attributes = request or uuid.uuid4().hex[:12], Zone.of_leader(config).attributes()
    began = reported = alive = time.monotonic()
    heartbeat = ""
    while (state := State.parse(attributes.get(STATE_ATTRIBUTE, ""))).request != own:
        now, text = time.monotonic(), attributes.get(PROGRESS_ATTRIBUTE, "")
        if text != heartbeat:
            heartbeat, alive = text, now
        if now - alive >= UNRESPONSIVE_S:
            raise CloudError(f"The backup service has not responded for {UNRESPONSIVE_S:g} s ({JOURNAL})")
        is_late = 0 < timeout <= now - began
        if is_late or now - reported >= REPORT_S:
            reported = now
            yield run_progress.describe(run_progress.parse(text))
        if is_late and request:
            return
        if is_late:
            raise CloudError(f"Timed out after {timeout:g} s waiting for the backup, which continues ({JOURNAL})")
        with contextlib.suppress(CloudError, CallError):
            attributes = _poll(config, own)
        time.sleep(POLL_S)
    if state.error:
        raise CloudError(state.error)
    yield f"{COMPLETED} in {time.time() - state.asked:.0f} s."


def _poll(config: Config, request: str) -> dict[str, str]:
    """Read the zone's attributes, and make the request unless one is pending, whose sender would be left waiting."""
    zone = Zone.of_leader(config)
    attributes = zone.attributes()
    state = State.parse(attributes.get(STATE_ATTRIBUTE, ""))
    if state.request != request and not state.find_request(attributes.get(REQUEST_ATTRIBUTE, "")):
        zone.set_attributes({REQUEST_ATTRIBUTE: request})
    return attributes
