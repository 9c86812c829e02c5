# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The input and output types of the cloud health checks. No I/O."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from .model import Cloud, Host
from .probes import Probe
from .problems import Kind


@dataclass(frozen=True)
class Problem:
    """A detected problem: its catalog entry, the affected host and component, a message and the next step."""

    code: str
    kind: Kind
    machine: str | None
    part: str | None
    sentence: str
    next_step: str
    # The name and ID of the VM, if the problem is that of one VM.
    vm: str = ""
    # What the HA manager does about the problem, as one sentence each.
    measures: tuple[str, ...] = ()
    # The key of the fault that the problem names, such as a link or a disk, or of which it is an effect.
    fault: str = ""
    effect_of: str = ""
    # The next step that an effect would have without that fault.
    own_step: str = ""
    # The planned work that explains the problem: the name of the host in maintenance, or "pause".
    planned: str = ""

    def as_dict(self) -> dict[str, Any]:
        """Return the problem as a JSON-serializable dict."""
        return {
            "code": self.code,
            "severity": self.kind.severity.value,
            "machine": self.machine,
            "part": self.part,
            "sentence": self.sentence,
            **({"measures": list(self.measures)} if self.measures else {}),
            "next_step": self.next_step,
            **{
                key: text for key in ("vm", "fault", "effect_of", "own_step", "planned") if (text := getattr(self, key))
            },
        }


class View:
    """The observed state of a cloud: its settings, the hosts' probe results and the zone's health."""

    def __init__(
        self,
        cloud: Cloud,
        hosts: Sequence[Host],
        zone: Mapping[str, Any] | None,
        now: float,
        zone_failure: str,
        kinds: Mapping[str, Kind],
    ) -> None:
        self.cloud = cloud
        self.machines = hosts
        self.zone = zone
        self.zone_failure = zone_failure.rstrip(".")
        self.now = now
        self.kinds = kinds
        self.by_name = {host.name: host for host in hosts}
        leader = None if zone is None else zone.get("leader")
        self.leader: str | None = None if leader is None else str(leader["name"])
        balancers = self.of("balancers")
        self.address = cloud.floating_address or (balancers[0].address if len(balancers) == 1 else None)
        # The name or address that users connect to.
        self.host = (cloud.service_name or self.address) if balancers else None
        self.holders = self._holders(balancers)

    def of(self, group: str) -> list[Host]:
        """Return the hosts of an inventory group."""
        return [host for host in self.machines if group in host.parts]

    def _holders(self, balancers: Sequence[Host]) -> list[Host]:
        """Return the hosts that hold the virtual IP or, if there is none, the single load balancer."""
        if not self.cloud.floating_address:
            return [host for host in balancers[:1] if host.answered]
        return [
            host for host in self.machines if self.cloud.floating_address in host.value("addresses", "addresses", ())
        ]

    @property
    def web(self) -> str | None:
        """The URL of the web interface."""
        sunstones = self.of("sunstones")
        if not sunstones:
            return None
        if self.host is None:
            return url("http", sunstones[0].address, self.cloud.sunstone_port)
        return url("https", self.host, self.cloud.web_port)

    def problem(
        self, code: str, machine: Host | None, part: str | None, sentence: str, step: int = 0, **values: object
    ) -> Problem:
        """Build a problem, filling `values` into the catalog's next step number `step`.

        `name` defaults to the host's name.
        """
        kind = self.kinds[code]
        name = None if machine is None else machine.name
        return Problem(code, kind, name, part, sentence, kind.steps[step].format(**{"name": name, **values}))


@dataclass(frozen=True)
class Checks:
    """The problem catalog, checks and probes of one file in checks/.

    `does` maps an inventory group to a function that summarizes the activity of a healthy host.
    """

    kinds: Mapping[str, Kind]
    problems: Sequence[Callable[[View], Iterable[Problem]]]
    probes: Sequence[Probe] = ()
    does: Mapping[str, Callable[[View, Host], str]] = field(default_factory=dict)


def url(scheme: str, host: str, port: int) -> str:
    """Build a base URL, omitting the scheme's default port."""
    name = f"[{host}]" if ":" in host else host
    usual = {"http": 80, "https": 443}[scheme]
    return f"{scheme}://{name}/" if port == usual else f"{scheme}://{name}:{port}/"
