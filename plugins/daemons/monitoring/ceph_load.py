# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure the requests of Ceph's clients, from the counters of each host's OSDs.

The manager's Prometheus module has the same counters, but would collect hundreds of others with them, on another port.
"""

from __future__ import annotations

import time
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from ...module_utils._gray.osds import SOCKETS, dump_counters

COUNTERS = {"read": "op_r_latency", "write": "op_w_latency"}


def probe_ceph_load(last: Mapping[str, Any], root: Path = Path("/")) -> dict[str, Any]:
    """Return the requests per second since the last result, and the seconds per second for which they have waited."""
    now, osds = time.monotonic(), {}
    for path in root.glob(SOCKETS):
        with suppress(OSError, ValueError, LookupError):
            pid, found = dump_counters(path, "osd")
            # The counters begin anew with each process.
            osds[f"{path.name} {pid}"] = {
                operation: [found[name]["avgcount"], found[name]["sum"]] for operation, name in COUNTERS.items()
            }
    rates = {}
    for operation in COUNTERS:
        pairs = [(last["osds"][osd][operation], osds[osd][operation]) for osd in osds if osd in last.get("osds", ())]
        # `perf reset` lowers them.
        if steps := [(new[0] - old[0], new[1] - old[1]) for old, new in pairs if new >= old]:
            rates[operation] = [sum(values) / (now - last["time"]) for values in zip(*steps, strict=True)]
    return {"time": now, "osds": osds, "rates": rates}


def add_loads(results: Iterable[Mapping[str, Any]]) -> dict[str, tuple[float, float]]:
    """Return the cluster's requests per second and their mean latency in seconds, by operation."""
    rates = [result["rates"] for result in results if result.get("rates")]
    found: dict[str, tuple[float, float]] = {}
    for operation in COUNTERS:
        if own := [one[operation] for one in rates if operation in one]:
            requests, waited = map(sum, zip(*own, strict=True))
            found[operation] = requests, waited / requests if requests else 0.0
    return found
