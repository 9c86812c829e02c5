"""The graphs, from a real Prometheus and from the archive."""

import contextlib
import sqlite3
import subprocess
import time
import urllib.request

import pytest
from ansible_collections.nebula.ha.plugins.daemons.monitoring import graphs
from ansible_collections.nebula.ha.plugins.daemons.monitoring.graphs import DAY, HOUR, PERIODS, Graphs

from tests.support.pace import TIMEOUT_S
from tests.support.ports import free_port
from tests.support.zone.api import wait_for
from tests.unit.plugins.daemons.monitoring.timeline import ROOT

PROGRAMS = ROOT / ".cache/prometheus/usr/bin"
NOW = int(time.time()) // DAY * DAY - DAY + 1000
BURST = NOW - 1500


def list_samples():
    """An idle host, and a VM that is busy for one minute. The leader changes in between."""
    for at in range(NOW - 2 * HOUR, NOW, 30):
        yield f'node_cpu_seconds_total{{job="nebula-node",mode="idle",instance="one1"}} {at} {at}'
        cores, leader = 4 if BURST <= at < BURST + 60 else 0.1, "one1" if at < NOW - HOUR / 2 else "one2"
        yield f'nebula_vm_cpu_cores{{vm="web (7)",owner="alice",instance="{leader}"}} {cores} {at}'


@pytest.fixture(scope="module")
def prometheus(tmp_path_factory):
    folder, port = tmp_path_factory.mktemp("prometheus"), free_port()
    (folder / "samples").write_text("\n".join([*list_samples(), "# EOF\n"]))
    (folder / "prometheus.yml").write_text("{}")
    command = [PROGRAMS / "promtool", "tsdb", "create-blocks-from", "openmetrics", "samples", "data"]
    subprocess.run(command, cwd=folder, check=True, capture_output=True)

    def is_ready():
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with contextlib.suppress(OSError), opener.open(f"http://127.0.0.1:{port}/-/ready"):
            return True
        return False

    command = [PROGRAMS / "prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data"]
    with subprocess.Popen([*command, f"--web.listen-address=127.0.0.1:{port}"], cwd=folder) as process:
        try:
            assert wait_for(is_ready, bool, TIMEOUT_S)
            yield port
        finally:
            process.kill()


def find_peaks(source, period, now=NOW):
    return {
        (graph["title"], line["label"]): max(value for value in line["data"] if value is not None)
        for graph in source.read(PERIODS[period], now)["graphs"]
        for line in graph["lines"]
    }


@pytest.mark.parametrize("period", PERIODS)
def test_every_period_shows_a_peak_of_one_minute_and_invents_none(prometheus, tmp_path, period):
    source = Graphs(prometheus, tmp_path / "peaks.db")
    source.archive(NOW)
    assert find_peaks(source, period) == {("VMs: CPU", "web (7), alice"): 4, ("Hosts: CPU", "one1"): 0}


def test_year_needs_no_prometheus(prometheus, tmp_path):
    Graphs(prometheus, tmp_path / "peaks.db").archive(NOW)
    later = Graphs(free_port(), tmp_path / "peaks.db")
    with pytest.raises(graphs.FAILURES):
        later.archive(NOW + HOUR)
    assert find_peaks(later, "year", NOW + 360 * DAY)["VMs: CPU", "web (7), alice"] == 4


def test_highest_of_the_other_lines_is_named():
    lines = {f"busy{number}": {1: 5.0, 2: 5.0, 3: 5.0} for number in range(5)} | {"a": {1: 9.0}, "b": {1: 1.0, 2: 2.0}}
    *named, others = graphs.select_lines(lines, range(1, 4))
    assert [line["label"] for line in named] == [f"busy{number}" for number in range(5)]
    assert others == {"label": "others", "data": (9.0, 2.0, None), "sources": ("a", "b", "")}


@pytest.fixture
def churning(monkeypatch, tmp_path):
    """An archive of one graph, for a Prometheus that has other VMs each day."""

    def query(_port, _graph, times):
        return {f"vm{at // DAY}-{number}": {at: number} for at in times if at % DAY == 0 for number in range(20)}

    monkeypatch.setattr(graphs, "GRAPHS", graphs.GRAPHS[:1])
    monkeypatch.setattr(graphs, "query_peaks", query)
    return Graphs(0, tmp_path / "peaks.db")


def test_archive_stops_growing_after_a_year(churning, tmp_path):
    for day in range(0, 400, 30):
        churning.archive(NOW + day * DAY)
    with contextlib.closing(sqlite3.connect(tmp_path / "peaks.db")) as database:
        (count,) = database.execute("SELECT count(*) FROM peaks WHERE step = ?", (DAY,)).fetchone()
    assert count == 366 * graphs.ARCHIVED_LINES


def test_day_keeps_only_the_highest_lines_of_all_its_hours(churning, monkeypatch, tmp_path):
    def query(_port, _graph, times):
        return {
            f"vm{at}-{number}": {at: at % DAY + number} for at in times if at > NOW - 2 * DAY for number in range(9)
        }

    monkeypatch.setattr(graphs, "query_peaks", query)
    churning.archive(NOW)
    with contextlib.closing(sqlite3.connect(tmp_path / "peaks.db")) as database:
        found = database.execute("SELECT value FROM peaks WHERE step = ? AND time = ?", (DAY, NOW // DAY * DAY))
        assert sorted(value for (value,) in found) == [22 * HOUR + 8, *range(23 * HOUR, 23 * HOUR + 9)]


@pytest.mark.parametrize("intact", [0, 4096], ids=["header", "table"])
def test_corrupt_archive_is_set_aside_and_rebuilt(churning, tmp_path, intact):
    churning.archive(NOW)
    before, archive = churning.read(PERIODS["month"], NOW), tmp_path / "peaks.db"
    damaged = archive.read_bytes()[:intact].ljust(archive.stat().st_size, b"x")
    archive.write_bytes(damaged)
    with pytest.raises(graphs.FAILURES):
        churning.archive(NOW)
    churning.archive(NOW)
    assert churning.read(PERIODS["month"], NOW) == before
    assert (tmp_path / "peaks.corrupt").read_bytes() == damaged


def test_full_disk_loses_no_peaks(churning, monkeypatch):
    def connect(path, connect=sqlite3.connect):
        database = connect(path)
        # SQLite raises the limit to the present size.
        database.execute("PRAGMA max_page_count = 1")
        return database

    churning.archive(NOW)
    before = churning.read(PERIODS["year"], NOW - DAY)
    monkeypatch.setattr(sqlite3, "connect", connect)
    with pytest.raises(graphs.FAILURES, match="disk is full"):
        churning.archive(NOW + 30 * DAY)
    assert churning.read(PERIODS["year"], NOW - DAY) == before


def test_clock_that_was_years_ahead_loses_no_peaks(churning):
    churning.archive(NOW)
    before = churning.read(PERIODS["year"], NOW - DAY)
    churning.archive(NOW + 1000 * DAY)
    assert churning.read(PERIODS["year"], NOW - DAY) == before
    churning.archive(NOW + 10 * DAY)
    assert churning.read(PERIODS["year"], NOW + 9 * DAY)["graphs"][0]["lines"][-1]["data"][-1] == 19
