# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables that enable monitoring, and its ports and sizes. No I/O."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

# Any of these starts Prometheus and Alertmanager on the front-ends.
SERVER_SWITCHES = ("one_monitoring", "one_alert_email", "one_alert_webhook", "one_heartbeat_url")
SCRAPERS = "one_prometheus_servers"
# Any of these starts the exporters on all hosts.
EXPORTER_SWITCHES = (*SERVER_SWITCHES, SCRAPERS)

# The programs' usual ports are in the range of the VM consoles, and a site's own instances may use them.
EXPORTER_PORT, NODE_EXPORTER_PORT, PROMETHEUS_PORT, ALERTMANAGER_PORT, GOSSIP_PORT = 2642, 2644, 2645, 2646, 2647

# What Prometheus, Alertmanager and the exporters may use on a front-end, in MiB. The disk includes the write-ahead log,
# and the archive of the graphs, which has at most 107,000 short rows.
MEMORY_MB, DISK_MB = 512, 1500


def runs_servers(values: Mapping[str, Any]) -> bool:
    """Return whether the cloud runs its own Prometheus and Alertmanager."""
    return any(values.get(name) for name in SERVER_SWITCHES)
