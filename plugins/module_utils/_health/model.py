# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Immutable types for a cloud's hosts and their probe results. No I/O."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

# The collection's inventory groups, from the user-facing tier down, with the display name of their hosts.
# Health's JSON, the metrics and the exporters' configuration call the group one_web_hosts `sunstones`.
PARTS: dict[str, str] = {
    "balancers": "balancer",
    "sunstones": "web",
    "caches": "cache",
    "frontends": "front-end",
    "nodes": "node",
    "ceph_hosts": "Ceph",
}


@dataclass(frozen=True)
class ProbeResult:
    """The result of one probe: its values, or the reason why it failed."""

    values: Mapping[str, Any] = field(default_factory=dict)
    failure: str | None = None


@dataclass(frozen=True)
class Host:
    """An inventory host. `failure` is the reason why it has no results; `asked` is false if the run excluded it."""

    name: str
    address: str
    parts: tuple[str, ...]
    asked: bool = True
    reached: bool = True
    failure: str | None = None
    looks: Mapping[str, ProbeResult] = field(default_factory=dict)
    # How the results were requested.
    via: str = "SSH"
    # The failures of the probes that timed out without a finding, by name. `looks` omits these probes.
    timeouts: Mapping[str, str] = field(default_factory=dict)

    @property
    def answered(self) -> bool:
        """Whether the host returned probe results."""
        return self.asked and self.failure is None

    def get_result(self, name: str) -> ProbeResult | None:
        """Return a probe's result, or None if the probe did not run."""
        return self.looks.get(name)

    def failed(self, look: str) -> str | None:
        """Return a probe's error, or None if it succeeded or did not run."""
        found = self.looks.get(look)
        return None if found is None else found.failure

    def value(self, look: str, name: str, default: Any = None) -> Any:
        """Return one value of a probe's result, or `default` if it is unavailable."""
        found = self.looks.get(look)
        return default if found is None or found.failure is not None else found.values.get(name, default)


@dataclass(frozen=True)
class Cloud:
    """The cloud-wide settings from the inventory."""

    name: str = "OpenNebula"
    floating_address: str = ""
    service_name: str = ""
    web_port: int = 443
    api_port: int = 2633
    api_read_port: int = 2643
    flow_port: int = 2474
    gate_port: int = 5030
    rpc_port: int = 2633
    sunstone_port: int = 9869
    memcached_port: int = 11211
    share: str = ""
    # All given settings, for checks that need more than the fields above.
    settings: Mapping[str, Any] = field(default_factory=dict)


def cloud_from(given: Mapping[str, Any]) -> Cloud:
    """Build a Cloud from a mapping. Ports may be strings."""
    return Cloud(
        name=str(given.get("name") or "OpenNebula"),
        floating_address=str(given.get("floating_address") or ""),
        service_name=str(given.get("service_name") or ""),
        web_port=int(given.get("web_port", 443)),
        api_port=int(given.get("api_port", 2633)),
        api_read_port=int(given.get("api_read_port", 2643)),
        flow_port=int(given.get("flow_port", 2474)),
        gate_port=int(given.get("gate_port", 5030)),
        rpc_port=int(given.get("rpc_port", 2633)),
        sunstone_port=int(given.get("sunstone_port", 9869)),
        memcached_port=int(given.get("memcached_port", 11211)),
        share=str(given.get("share") or ""),
        settings=given,
    )


def build_host(name: str, address: str, groups: Iterable[str], result: Mapping[str, Any] | None) -> Host:
    """Build a Host from its registered machine_info result, which is None if the run excluded the host."""
    parts = tuple(part for part in PARTS if part in set(groups))
    if result is None:
        return Host(name, address, parts, asked=False)
    looks = result.get("looks")
    if result.get("unreachable") or not isinstance(looks, Mapping):
        # The actual cause is at the end of Ansible's long SSH error.
        why = " ".join(str(result.get("msg") or "no error message").split()).rpartition("ssh: ")[2].rstrip(".")
        return Host(name, address, parts, reached=not result.get("unreachable"), failure=why)
    return Host(
        name,
        address,
        parts,
        looks={
            str(key): ProbeResult({k: v for k, v in value.items() if k != "failure"}, value.get("failure"))
            for key, value in looks.items()
        },
    )
