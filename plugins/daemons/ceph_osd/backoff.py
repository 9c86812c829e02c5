# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delay the restart of an OSD that keeps exiting: `backoff ID`, which its unit runs before each start.

An OSD exits when it has been marked down six times in ten minutes, because writes wait each time it comes and goes.
It stays out for a growing time, but only while Ceph does without it.
"""

from __future__ import annotations

import time
from pathlib import Path

from ...module_utils._ceph.backoff import RECORDS, count_restart, find_delay, is_dispensable
from ...module_utils._ceph.client import CephError, query_all, run
from ..lib.journal import WARNING, log

DATA = Path("/var/lib/ceph/osd")
POLL_S = 2.0


def can_wait(waited_s: float) -> bool:
    """Return whether Ceph responds and needs none of this host's stopped OSDs."""
    local = {path.parent.name.partition("-")[2] for path in DATA.glob("ceph-*/block")}
    try:
        dump, status = query_all("osd dump", "status")
    except CephError:
        return False
    return is_dispensable(dump, status, local, waited_s)


def main(arguments: list[str]) -> int:
    """Return when the OSD may start. Removing its record ends the wait."""
    (osd,) = arguments
    unit, record = f"ceph-osd@{osd}.service", RECORDS / osd
    # systemd counts only its own restarts, and starts again from 0 at an operator's. An OSD without its disk harms
    # nobody, and must start as soon as that appears.
    restarted = int(run(["systemctl", "show", "--property=NRestarts", "--value", unit]))
    if not restarted or not (DATA / f"ceph-{osd}" / "block").exists():
        record.unlink(missing_ok=True)
        return 0
    now = time.monotonic()
    count, started = map(float, record.read_text(encoding="ascii").split()) if record.exists() else (0, now)
    restarts = count_restart(int(count), now - started)
    delay = find_delay(restarts)
    RECORDS.mkdir(exist_ok=True)
    record.write_text(f"{restarts} {now}\n", encoding="ascii")
    if delay:
        log(
            f"osd.{osd} has exited {restarts} times. It starts in {delay:.0f} s, or as soon as Ceph needs it. "
            f"To start it now: systemctl restart {unit}",
            WARNING,
        )
    while time.monotonic() < now + delay and record.exists() and can_wait(time.monotonic() - now):
        time.sleep(POLL_S)
    if record.exists():
        record.write_text(f"{restarts} {time.monotonic()}\n", encoding="ascii")
    return 0
