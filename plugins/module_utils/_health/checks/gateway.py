# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the gateways of private networks, and the service that connects their tunnels."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

from ..._network import gateway
from .. import probes
from ..cloud_view import Checks, Problem, View
from ..model import Host
from ..problems import ADVICE, RUN, WARNING, YOU, listed, row

KINDS = {
    "gateway_none": row(
        WARNING, RUN, "private networks are cut off", "On each front-end: systemctl restart nebula-gateway"
    ),
    "gateway_split": row(
        WARNING, YOU, "gateways are active on several hosts", "Allow VRRP (IP protocol 112) between the front-ends."
    ),
    "gateway_stopped": row(WARNING, RUN, "cannot take over gateways", "On {name}: systemctl restart nebula-gateway"),
    "gateway_failed": row(
        WARNING, YOU, "a gateway has failed", "Fix the cause on {name}, which tries again every minute."
    ),
    # A tenant's mistake must not stop the operator's maintenance.
    "gateway_rejected": row(ADVICE, YOU, "a network has no gateway", "Correct the network, or remove its UPLINK."),
    "segments_stopped": row(
        WARNING, RUN, "new VXLAN tunnels get no peers", "On {name}: systemctl restart nebula-segments"
    ),
}


def probe_gateway(_options: probes.Options) -> probes.ProbeValues | None:
    """Read the status of nebula-gateway. systemd removes the file when the service stops, and stops one that hangs."""
    if not gateway.ENABLED.is_symlink():
        return None
    try:
        status: probes.ProbeValues = json.loads(gateway.STATUS.read_bytes())
    except FileNotFoundError:
        raise probes.ProbeError("nebula-gateway is stopped") from None
    return status


def probe_segments(_options: probes.Options) -> probes.ProbeValues | None:
    """Check that the last run of nebula-segments has succeeded."""
    if not gateway.SEGMENTS_ENABLED.is_symlink():
        return None
    if not gateway.SEGMENTS_READY.exists():
        raise probes.ProbeError("nebula-segments is stopped or failing")
    return {}


def _list_active(view: View) -> list[Host]:
    return [host for host in view.of("frontends") if host.value("gateway", "state") == "MASTER"]


def election(view: View) -> Iterator[Problem]:
    """Check that exactly one host routes, if there is a gateway."""
    hosts, active = view.of("frontends"), _list_active(view)
    if not any(host.value("gateway", "networks") for host in hosts):
        return
    if len(active) > 1:
        message = f"The gateways are active on {listed([host.name for host in active])}."
        yield view.problem("gateway_split", None, None, message)
    elif not active and all(host.get_result("gateway") for host in hosts):
        yield view.problem("gateway_none", None, None, "No front-end runs the gateways of the private networks.")


def services(view: View) -> Iterator[Problem]:
    """Check each host's services, and report the networks that cannot have a gateway."""
    for host in view.of("frontends"):
        state, failed = host.value("gateway", "state"), host.value("gateway", "failed")
        if failed:
            cause, *_others = failed.values()
            message = (
                f"On {host.name}, the gateways of these network IDs have failed: {listed(list(failed))} ({cause})."
            )
            yield view.problem("gateway_failed", host, "frontends", message)
        elif error := host.value("gateway", "error"):
            message = f"The gateways on {host.name} cannot follow the zone's changes: {error}."
            yield view.problem("gateway_failed", host, "frontends", message)
        elif host.failed("gateway") or state in ("STOP", "FAULT"):
            why = host.failed("gateway") or f"keepalived's state is {state}"
            yield view.problem("gateway_stopped", host, "frontends", f"{host.name} cannot run the gateways: {why}.")
    for message in dict.fromkeys(one for host in view.machines for one in host.value("gateway", "rejected", ())):
        yield view.problem("gateway_rejected", None, None, message)
    for host in view.machines:
        if failure := host.failed("segments"):
            part = "nodes" if "nodes" in host.parts else "frontends"
            yield view.problem("segments_stopped", host, part, f"On {host.name}, {failure}.")


def summary(view: View) -> dict[str, Any] | None:
    """Return the active host and its gateways, or None if there are none."""
    for host in _list_active(view):
        if networks := host.value("gateway", "networks"):
            public = sum(len(one["public"]) for one in networks)
            message = f"Gateways: {len(networks)} on {host.name}. Public addresses: {public}."
            return {"host": host.name, "networks": networks, "sentence": message}
    return None


CHECKS = Checks(
    KINDS,
    problems=(election, services),
    probes=(
        probes.Probe("gateway", probe_gateway, of="frontend", in_process=True),
        probes.Probe("segments", probe_segments, in_process=True),
    ),
)
