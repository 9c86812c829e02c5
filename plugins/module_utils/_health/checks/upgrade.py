# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report an unfinished upgrade of Debian, or to another series of OpenNebula."""

from __future__ import annotations

from collections.abc import Iterator

from ..._opennebula.upgrade_record import read_record
from ..._system.debian_record import read_debian_record
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import WARNING, YOU, row

PROBE = "upgrade"

KINDS = {"upgrade_unfinished": row(WARNING, YOU, "upgrade unfinished", "Unless it still runs, run nebula.ha.upgrade.")}


def probe_upgrade(_options: probes.Options) -> probes.ProbeValues | None:
    """Read the front-end's record."""
    if record := read_debian_record():
        return {"source": record["source"], "target": record["target"], "of_debian": True}
    record = read_record()
    return {key: record[key] for key in ("source", "target")} if record else None


def unfinished(view: View) -> Iterator[Problem]:
    """Report the upgrade once for the cloud."""
    if host := next((host for host in view.machines if host.value(PROBE, "target")), None):
        source, target = host.value(PROBE, "source"), host.value(PROBE, "target")
        message = f"An upgrade from OpenNebula {source} to {target} is in progress, or was interrupted."
        if host.value(PROBE, "of_debian"):
            message = (
                f"An upgrade from Debian {source} to {target} is in progress, or was interrupted. "
                f"It needs `-e upgrade_debian={target}`."
            )
        yield view.problem("upgrade_unfinished", None, "frontends", message)


CHECKS = Checks(
    KINDS, problems=(unfinished,), probes=(probes.Probe(PROBE, probe_upgrade, of="frontend", in_process=True),)
)
