"""The writes during a procedure."""

from collections.abc import Iterator

import pytest

from tests.support.backup.steps import ask
from tests.support.gray.load import ApiWriter
from tests.support.guests import trial
from tests.support.guests.client import Client, pause
from tests.support.guests.cloud import Site
from tests.support.upgrade import measure_closure
from tests.support.zone import database
from tests.support.zone.api import wait_for


@pytest.fixture
def writer(request: pytest.FixtureRequest, site: Site, declared_backups: None, figures: list[str]) -> Iterator[None]:
    """Write to the API and in a guest during a procedure, and require that no acknowledged write is lost."""
    writer = ApiWriter(site)
    writer.interval_s = 2.0
    with Client(site.move(site.kept(), "one3").address, 10, 1) as client:
        trial.served(client)
        with writer.running():
            writer.await_writes(3, 300)
            yield
            writer.await_writes(3, 300)
        ask(site.running("kept"), "record")
        assert client.end() == []
    assert wait_for(writer.list_violations, [].__eq__, 100) == []
    stored = database.documents(site.machines["one3"], writer.prefix)
    assert len(stored) == len(set(stored))
    gap = measure_closure(writer.writes)
    figures.append(f"{request.node.name}: the API paused for {gap:.0f} s, the guest for {pause(client.answers):.0f} s")
