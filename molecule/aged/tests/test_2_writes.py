"""One write a second, in the new cloud and after three years. `make bench ROUNDS=aged` compares the two."""

from __future__ import annotations

from tests.support.aged import years
from tests.support.aged.writer import write_for
from tests.support.guests import bench
from tests.support.guests.cloud import Site


def assert_steady_writes(site: Site, cloud: str, seconds: int) -> None:
    writes = write_for(site, seconds)
    bench.store("aged", {"cloud": cloud, **writes._asdict()})
    assert (writes.failures, writes.elections) == ([], 0)
    assert writes.slowest < 5


def test_new_cloud_takes_every_write(site: Site) -> None:
    assert_steady_writes(site, "new", 120)


def test_zone_starts_with_the_data_of_three_years(site: Site) -> None:
    years.age(site)
    years.add_stopped_vms(site)
    assert len(site.guests()) > years.POWERED_OFF + years.ON_HOLD
    assert site.guests()["held-0"].number > years.TERMINATED


def test_aged_cloud_takes_every_write_without_an_election(site: Site) -> None:
    assert_steady_writes(site, "aged", 600)
