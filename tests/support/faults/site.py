"""The cloud that a scenario injects faults into, and queries of its state."""

from __future__ import annotations

import dataclasses
import ipaddress
from collections.abc import Mapping
from typing import Any

from testinfra.host import Host as Machine

from lab.hosts.arp import holders
from lab.hosts.plan import Lab
from tests.support.client import rpc
from tests.support.zone import api
from tests.support.zone.raft import Server


@dataclasses.dataclass
class Site:
    """The lab, cloud and credentials that a trial uses."""

    lab: Lab
    cloud: Any
    machines: Mapping[str, Machine]
    endpoints: Mapping[str, str]
    session: str

    def servers(self, but: str = "") -> dict[str, Server | None]:
        """Return each server's own status by name, except for the server `but`."""
        asked = {name: endpoint for name, endpoint in self.endpoints.items() if name != but}
        answers = api.servers(list(asked.values()), self.session)
        return {name: answers[endpoint] for name, endpoint in asked.items()}

    def wrong(self, seconds: float) -> list[str]:
        """Wait for the zone to be healthy, and return the remaining problems."""
        return api.wait_until_healthy(list(self.endpoints.values()), self.session, seconds)

    def active(self) -> str:
        """Return the name of the balancer that responds at the virtual IP."""
        return rpc.request("GET", self.cloud.web, 3, ca=self.cloud.ca).headers[rpc.BALANCED_BY]

    def holders(self, seconds: float = 2.0) -> list[str]:
        """Return all hosts that claim the virtual IP."""
        return sorted(holders(self.lab, ipaddress.IPv4Address(self.cloud.address), seconds).values())


def term(servers: Mapping[str, Server | None]) -> int:
    """Return the highest term that any server reports."""
    return max(server.term for server in servers.values() if server)
