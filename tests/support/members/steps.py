"""Run a playbook while clients write, then check that no acknowledged write is lost and all databases agree."""

from __future__ import annotations

import contextlib
import dataclasses
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, ClassVar

from tests.support.client import trial
from tests.support.client.calls import Call
from tests.support.client.evaluation import Fault, Ledger, compare_writes, find_avoidable_failures, measure_service
from tests.support.client.run import LONGEST_S, Plan
from tests.support.drift.play import Run
from tests.support.members.by_hand import Frontend
from tests.support.zone import api, database
from tests.support.zone.raft import leader

# The longest allowed gap in writes during a playbook, in seconds: one election, plus a call that hangs during it.
LONGEST_PAUSE = 15.0
# The request timeout of a client at the VIP.
REQUEST_TIMEOUT_S = 15.0


@dataclasses.dataclass
class Zone:
    frontends: Mapping[str, Frontend]
    session: str
    folder: Path
    cloud: Any
    # The writers' credentials, unless they use `session`.
    login: str = dataclasses.field(default="", kw_only=True)

    # Seconds between two writes to the virtual IP. While a playbook runs on two cores, the test doubles commit seven to
    # nine a second. At a higher rate the client's queue grows until every call times out, which looks like an outage.
    write_interval: ClassVar[float] = 0.2

    def endpoints(self, names: Sequence[str]) -> list[str]:
        return [self.frontends[name].endpoint for name in names]

    def leads(self, names: Sequence[str]) -> Frontend:
        found = leader(api.servers(self.endpoints(names), self.session))
        assert found
        return next(frontend for frontend in self.frontends.values() if frontend.endpoint == found)

    def follower(self, names: Sequence[str]) -> Frontend:
        leading = self.leads(names)
        return next(self.frontends[name] for name in names if self.frontends[name] != leading)


@dataclasses.dataclass
class Step:
    play: Run
    calls: list[Call]
    ledger: Ledger
    failed: list[Call]
    pause: float
    wrong: list[str]
    differing: list[str]
    unapplied: Mapping[str, list[str]]


def settled(zone: Zone, names: Sequence[str]) -> tuple[list[str], list[str]]:
    """Write once so that an idle zone catches up. Return the zone's problems and the tables that differ."""
    api.ask(zone.leads(names).endpoint, zone.session, "one.document.allocate", f'NAME = "{time.time_ns()}"', 4200)
    wrong = api.wait_until_healthy(zone.endpoints(names), zone.session, 60)
    return wrong, database.wait_until_equal({name: zone.frontends[name].machine for name in names})


@contextlib.contextmanager
def writing(zone: Zone, prefix: str, servers: Sequence[str]) -> Iterator[list[list[Call]]]:
    """Run a client against each server. The yielded list holds their calls once the block has ended."""
    calls: list[list[Call]] = []
    with contextlib.ExitStack() as stack:
        clients = []
        for number, server in enumerate(servers):
            folder = zone.folder / f"{prefix}{number}"
            folder.mkdir()
            plan = Plan(server, zone.login or zone.session, f"{prefix}{number}-", seconds=LONGEST_S)
            if server.startswith("https"):
                plan = dataclasses.replace(
                    plan, ca=zone.cloud.ca, interval=zone.write_interval, read_interval=1.0, timeout=REQUEST_TIMEOUT_S
                )
            clients.append(stack.enter_context(trial.client(folder, plan)))
        yield calls
        assert all(client.is_running() for client in clients), "a client ended early, and would miss a later outage"
        for client in clients:
            client.stop_at(time.time() + 2)
        calls += [client.ended(30) for client in clients]


def under_writes(
    zone: Zone, prefix: str, names: Sequence[str], play: Callable[[], Run], servers: Sequence[str] = ()
) -> Step:
    """Run a playbook while clients write, by default one at the VIP, and inspect the zone afterwards."""
    ordered = time.time()
    # An earlier attempt on the same lab has left its writes behind.
    prefix += f"{ordered:.0f}-"
    with writing(zone, prefix, servers or [zone.cloud.api]) as calls:
        done = play().must_succeed()
    every = [call for one in calls for call in one]
    wrong, differing = settled(zone, names)
    held = {name: database.documents(zone.frontends[name].machine, prefix) for name in names}
    return Step(
        play=done,
        calls=every,
        ledger=compare_writes(every, held, prefix),
        failed=find_avoidable_failures(every),
        pause=measure_service(every, "write", Fault(ordered + trial.WARM, ordered + trial.WARM)).longest_gap,
        wrong=wrong,
        differing=differing,
        unapplied={name: database.unapplied(zone.frontends[name].machine) for name in names},
    )


def check(step: Step, what: str, figures: list[str]) -> None:
    """Check that no acknowledged write is lost or duplicated, all databases are equal, and the zone kept serving."""
    figures.append(
        f"{what}: {len(step.ledger.acknowledged)} writes, longest pause {step.pause:.1f} s, {len(step.failed)} failed"
    )
    assert step.ledger.sound, step.ledger
    assert len(step.ledger.acknowledged) > 50
    assert step.wrong == []
    assert step.differing == []
    assert not any(step.unapplied.values()), step.unapplied
    assert step.pause <= LONGEST_PAUSE
