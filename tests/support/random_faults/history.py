"""What happened during a run, and the state of the cloud after it. Times are on the monotonic clock."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from tests.support.client.calls import Outcome
from tests.support.gray.load import Write
from tests.support.guests.client import Answer

# The states of a QEMU that libvirt has no name for. `migrating` is the paused side of a migration.
FROZEN, MIGRATING, ENDED = "frozen", "migrating", "ended"


@dataclass
class Injection:
    at: float
    host: str
    kind: str
    target: str = ""
    # Why the fault missed, as when its host is still shutting down.
    error: str = ""
    ended: float = 0.0


@dataclass
class Operation:
    at: float
    vm: str
    kind: str
    # Whether the cloud was healthy, so that the operation has to succeed.
    calm: bool = False
    outcome: Outcome = "unknown"
    reason: str = ""
    # Whether the owner has seen the effect, and the snapshots or backups that it added.
    succeeded: bool = False
    made: Collection[str] = ()
    # Whether the leader may have failed before it stored an acknowledged termination, which the manual excuses.
    doubtful: bool = False


@dataclass(frozen=True)
class Copy:
    """A QEMU, with its state in libvirt, `migrating` or `frozen`. It is fenced if Ceph's blocklist has its host."""

    vm: int
    host: str
    state: str
    fenced: bool = False

    @property
    def can_write(self) -> bool:
        """Any other pause ends without a check of the disk, and an unknown state excuses nothing."""
        return self.state not in (FROZEN, MIGRATING, ENDED) and not self.fenced


@dataclass(frozen=True)
class Sighting:
    """A moment at which several QEMUs had a disk open for writing."""

    at: float
    disk: str
    copies: Sequence[Copy]


@dataclass
class History:
    faults: list[Injection] = field(default_factory=list)
    operations: list[Operation] = field(default_factory=list)
    sightings: list[Sighting] = field(default_factory=list)
    # By tenant, and by the ID of the guest's VM.
    api_writes: dict[str, list[Write]] = field(default_factory=dict)
    guest_writes: dict[int, list[Answer]] = field(default_factory=dict)


@dataclass(frozen=True)
class Vm:
    id: int
    name: str
    state: str
    node: str
    # Such as "snapshot 0" and "backup 12".
    saved: frozenset[str] = frozenset()


@dataclass(frozen=True)
class HostState:
    units: Collection[str]
    # libvirt's state of each domain by VM ID, unless its QEMU is frozen or unknown to libvirt.
    domains: Mapping[int, str]
    # The output of `nft list ruleset bridge` for the spoofing filter, and of `iptables -S` for the security groups.
    rules: str
    # Whether a part is kept out of service for a time that the manual documents.
    backs_off: bool = False
    # The units that a listening socket starts when they are needed, such as virtlogd.
    on_demand: Collection[str] = ()
    # The output of `ip6tables -S`.
    ipv6_rules: str = ""


@dataclass(frozen=True)
class Snapshot:
    # Health's warnings and fatal problems.
    problems: Sequence[str]
    hosts: Mapping[str, HostState]
    vms: Sequence[Vm]
    # Ceph's images and their snapshots, as IMAGE and IMAGE@SNAPSHOT.
    volumes: Sequence[str]
