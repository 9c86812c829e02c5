# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that chrony has a time source."""

from __future__ import annotations

import csv
import shutil
from collections.abc import Iterator
from pathlib import Path

from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, YOU, row

# The role common writes this file on the hosts whose clock it manages.
SOURCES_FILE = Path("/etc/chrony/sources.d/nebula-ha.sources")

KINDS = {
    # Advice, because a clock drifts slowly, and the time server may be a VM of this cloud.
    "clock_unsynchronized": row(
        ADVICE,
        YOU,
        "clock without a source",
        "Set one_ntp_servers to servers that {name} reaches on UDP port 123, and run nebula.ha.site. On {name}: "
        "chronyc sources",
        "Run nebula.ha.site, which starts chrony. If that does not help, on {name}: journalctl -u chrony",
    ),
}


def probe_clock(_options: probes.Options) -> probes.ProbeValues | None:
    """Ask chrony for its sources."""
    if probes.is_container() or probes.has_just_booted() or not (SOURCES_FILE.exists() and shutil.which("chronyc")):
        return None
    return {"synchronized": has_source(probes.output("chronyc", "-c", "-n", "sources"))}


def has_source(text: str) -> bool:
    """Return whether `chronyc -c sources` of chrony 4 lists a selected (*) source, and one that still responds."""
    sources = [(fields[1], fields[5]) for fields in csv.reader(text.splitlines()) if len(fields) > 5]
    return any(state == "*" for state, _reach in sources) and any(reach != "0" for _state, reach in sources)


def clocks(view: View) -> Iterator[Problem]:
    """Report each host whose clock runs free."""
    for host in view.machines:
        if why := host.failed("clock"):
            yield view.problem("clock_unsynchronized", host, None, f"chrony on {host.name} does not respond: {why}.", 1)
        elif not host.value("clock", "synchronized", True):
            message = f"{host.name} has no usable time source, so its clock drifts."
            yield view.problem("clock_unsynchronized", host, None, message)


CHECKS = Checks(KINDS, problems=(clocks,), probes=(probes.Probe("clock", probe_clock),))
