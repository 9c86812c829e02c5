# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that every front-end can read each node's power status, because any of them may have to fence it."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from ..._fencing.bmc import Bmc, BmcError
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..problems import ADVICE, YOU, listed, row

# From the role vm_failover. The directory exists while its service runs; the file outlives the mode `ignore`.
CONFIG = "/etc/nebula-ha/vm-failover.json"
RUNTIME_DIRECTORY = "/run/nebula-vm-failover"
SERVICE_USER = "oneadmin"
# BMCs are slow: together they get this many times the timeout of other probes.
TIMEOUTS = 3
PARALLEL = 16
# Fence agents are costly to start, and must not make the other probes of a small front-end time out.
NICENESS = 10

# Advice, so that a BMC that is down fails no run.
KINDS = {
    "bmc_failed": row(
        ADVICE,
        YOU,
        "BMC status unavailable",
        "Check the BMC and the node's vm_failover_bmc. After changing the variable, run nebula.ha.site.",
    ),
    "bmc_mismatch": row(
        ADVICE,
        YOU,
        "BMC reports a running node as off",
        "Correct vm_failover_bmc of {name}, which probably names another host's BMC, and run nebula.ha.site.",
    ),
}


def probe_bmcs(options: probes.Options) -> probes.ProbeValues | None:
    """Read each BMC's power status with the settings and the user of the failover service."""
    if not os.path.isdir(RUNTIME_DIRECTORY):
        return None
    with open(CONFIG, encoding="utf-8") as handle:
        boards = json.load(handle)["boards"]
    deadline = time.monotonic() + options["timeout"] * (TIMEOUTS - 0.5)

    def read_status(node: str) -> dict[str, object]:
        remaining = deadline - time.monotonic()
        if remaining <= 0:
            return {"error": "not queried, because other BMCs used up the time (raise health_timeout_s)"}
        try:
            return {"on": Bmc(boards[node], remaining, SERVICE_USER).is_on()}
        except BmcError as error:
            return {"error": str(error)}

    # On Linux, nice applies to the calling thread and the processes that it starts.
    with ThreadPoolExecutor(PARALLEL, initializer=os.nice, initargs=(NICENESS,)) as pool:
        return {"nodes": dict(pool.map(lambda node: (node, read_status(node)), boards))}


def bmcs(view: View) -> Iterator[Problem]:
    """Report each node whose BMC fails or contradicts the node, once for all front-ends."""
    frontends = view.of("frontends")
    for frontend in frontends:
        if why := frontend.failed("bmcs"):
            yield view.problem("bmc_failed", frontend, "frontends", f"{frontend.name} cannot query the BMCs: {why}.")
    for node in view.of("nodes"):
        results = {frontend.name: frontend.value("bmcs", "nodes", {}).get(node.name, {}) for frontend in frontends}
        failing = [name for name, result in results.items() if "error" in result]
        if failing:
            cause = results[failing[0]]["error"].rstrip(".")
            message = f"{listed(failing)} cannot fence {node.name} through its BMC: {cause}."
            yield view.problem("bmc_failed", node, "nodes", message)
        if node.answered and any(result.get("on") is False for result in results.values()):
            message = f"{node.name} is running, but its BMC reports it as off: a failover could run its VMs twice."
            yield view.problem("bmc_mismatch", node, "nodes", message)


CHECKS = Checks(KINDS, problems=(bmcs,), probes=(probes.Probe("bmcs", probe_bmcs, of="frontend", times=TIMEOUTS),))
