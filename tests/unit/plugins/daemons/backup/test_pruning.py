"""A year of nightly clean-ups, against a model of how restic 0.14 to 0.18 select the packs to rewrite."""

from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import retention, upkeep
from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config

from .samples import DAY, START

CHANGE, KEEP_DAYS = 0.02, 14


class Site:
    """A zone, a clock and a repository. `packs` has the size, the used bytes and the first expiry of similar packs."""

    def __init__(self, size, link):
        self.size, self.link, self.now, self.stored = size, link, START, {}
        self.packs = [[size, size, KEEP_DAYS]]
        self.attributes, self.set_attributes = self.stored.copy, self.stored.update
        self.images = self.vms = self.vm_records = self.snapshots = list
        self.datastores, self.pool, self.command = dict, lambda _kind: [], lambda *words: words

    def total(self, column):
        return sum(one[column] for one in self.packs)

    def back_up(self, day):
        self.now = START + day * DAY + CHANGE * self.size / self.link
        for one in self.packs:
            one[1] *= 1 - CHANGE * (day >= one[2])
        self.packs.append([CHANGE * self.size, CHANGE * self.size, day + KEEP_DAYS + 1])

    def prune(self, words, **_options):
        options = dict(word.rstrip("%").split("=") for word in words if "=" in word)
        left, used, moved = int(options["--max-repack-size"]), self.total(1), 0
        excess = self.total(0) - used / (1 - int(options["--max-unused"]) / 100)
        for one in sorted(self.packs, key=lambda one: one[1] / one[0]):
            if min(left, excess) < 1:
                break
            share = one[1] / one[0]
            taken = min(one[0], left, excess / (1 - share))
            one[:2] = one[0] - taken, one[1] - taken * share
            left, excess, moved = left - taken, excess - taken * (1 - share), moved + taken * share
            self.now += taken * (1 + share) / self.link
        self.packs = [one for one in (*self.packs, [moved, moved, 0]) if one[0] >= 1]
        # Each pass reads the snapshots' lists of files.
        self.now += self.size / 1000 / self.link
        return f"unused size after prune: 1 B ({abs(100 - 100 * used / self.total(0)):.2f}% of remaining size)".encode()


@pytest.mark.parametrize(("tb", "mbit", "keeps_up"), [(1, 100, True), (10, 1000, True), (10, 100, False)])
def test_repository_stays_near_what_its_retention_needs_or_is_reported(monkeypatch, tb, mbit, keeps_up):
    site, peak, reported = Site(tb * 10**12, mbit * 10**6 / 8), 0, False
    monkeypatch.setattr(retention, "time", SimpleNamespace(time=lambda: site.now, monotonic=lambda: site.now))
    monkeypatch.setattr(retention, "transfer", site.prune)
    monkeypatch.setattr(retention.Repository, "of", lambda *_: site)
    monkeypatch.setattr(retention.locks, "is_in_use", lambda _: False)
    for day in range(365):
        site.back_up(day)
        peak, end = max(peak, site.total(0) / site.total(1)), START + (day + 1) * DAY
        assert retention.clean_up(Config("one1", {}), site, site, "id", has_time=lambda end=end: site.now < end) == []
        reported |= bool(upkeep.list_unpruned(site.stored, site.now))
    assert (peak <= 1.3, reported) == (keeps_up, not keeps_up), peak
