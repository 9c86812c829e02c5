"""The writes during a procedure."""

from collections.abc import Iterator
from itertools import pairwise

import pytest

from tests.support.backup.steps import ask
from tests.support.everyday.rotation import Writer
from tests.support.guests import trial
from tests.support.guests.client import Client, pause
from tests.support.guests.cloud import Site
from tests.support.zone import database
from tests.support.zone.api import wait_for


def wait_for_writes(writer: Writer) -> None:
    count = len(writer.acknowledged) + 3
    assert wait_for(lambda: len(writer.acknowledged) >= count, bool, 300), "the API accepts no writes"


@pytest.fixture
def writer(request: pytest.FixtureRequest, site: Site, declared_backups: None, figures: list[str]) -> Iterator[Writer]:
    """Write to the API and in a guest during a procedure, and require that no acknowledged write is lost."""
    with Client(site.move(site.kept(), "one3").address, 10, 1) as client:
        trial.served(client)
        with Writer(site, site.session) as writer:
            wait_for_writes(writer)
            yield writer
            wait_for_writes(writer)
        ask(site.running("kept"), "record")
        assert client.end() == []

    def find_missing() -> set[str]:
        stored = (set(database.documents(machine, writer.prefix)) for machine in site.machines.values())
        return writer.acknowledged.keys() - set.intersection(*stored)

    assert wait_for(find_missing, set().__eq__, 120) == set()
    stored = database.documents(site.machines["one3"], writer.prefix)
    assert len(stored) == len(set(stored))
    gap = max(later - earlier for earlier, later in pairwise(writer.acknowledged.values()))
    figures.append(f"{request.node.name}: the API paused for {gap:.0f} s, the guest for {pause(client.answers):.0f} s")
