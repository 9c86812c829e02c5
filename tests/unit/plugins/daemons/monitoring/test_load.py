"""The load of the VMs and of Ceph, from the probes to the metrics and the status page."""

from dataclasses import replace
from unittest.mock import Mock
from xml.etree import ElementTree

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib.health.usage import compute_usage
from ansible_collections.nebula.ha.plugins.daemons.monitoring import ceph_load, metrics, prober
from ansible_collections.nebula.ha.plugins.daemons.monitoring.incidents import Tracker
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.monitoring_config import complete_probes

from tests.support.monitored.records import format_pool, format_record, format_vm
from tests.unit.plugins.daemons.monitoring.test_alert_rules import promtool
from tests.unit.plugins.daemons.monitoring.timeline import Timeline, configure
from tests.unit.plugins.module_utils._health.clouds import probe_fails, probe_returns

NAME = '<img src=x>"\\\u202e'


def measured(host, at, count=1, name="web"):
    pool = format_pool(*(format_vm(number, name, name) for number in range(count)))
    records = format_pool(*(format_record(number, 0, CPU=number) for number in range(count)))
    return probe_returns(host, "usage", time=at, vms=compute_usage(ElementTree.fromstring(pool), records, 30))


def test_only_the_busiest_vms_have_series(tmp_path):
    series = Timeline(tmp_path).run(10, measured("fe1", 0, 500)).series("nebula_vm_cpu_cores")
    assert (len(series), series[0]) == (metrics.BUSIEST, 'nebula_vm_cpu_cores{vm="web (499)",owner="web"} 4.99')


def test_former_leader_shows_the_new_leaders_values_but_exports_none(tmp_path):
    cloud = Timeline(tmp_path).run(10, measured("fe1", 0, name="old"), measured("fe2", 30, name="new"))
    assert cloud.series("nebula_vm_cpu_cores") == []
    assert (">new<" in cloud.evaluator.page, ">old<" in cloud.evaluator.page) == (True, False)


def test_tenants_names_are_escaped(tmp_path):
    cloud = Timeline(tmp_path).run(10, measured("fe1", 0, name=NAME))
    promtool("check", "metrics", text=cloud.history[-1])
    assert cloud.series("nebula_vm_cpu_cores")
    assert "&lt;img src=x&gt;&quot;\\?</bdi>(0)" in cloud.evaluator.page
    assert "<img" not in cloud.evaluator.page


def test_failure_to_measure_is_no_problem_of_the_cloud(tmp_path):
    faults = (probe_fails("fe1", name, "no response within 10 s") for name in prober.LOAD_S)
    assert Timeline(tmp_path).run(10, *faults).snapshot.health["healthy"]


def test_room_is_exported_by_cluster(tmp_path):
    cloud = Timeline(tmp_path).run(10)
    room = {"clusters": [{"name": "default", "memory": 4096, "cpu": 1.5, "largest_vm": 1024}]}
    snapshot = replace(cloud.snapshot, health={**cloud.snapshot.health, "room": room})
    lines = metrics.format_metrics("fe1", snapshot, Tracker(), 0).splitlines()
    assert [line for line in lines if line.startswith("nebula_room")] == [
        'nebula_room_memory_bytes{cluster="default"} 4096.0',
        'nebula_room_cpu{cluster="default"} 1.5',
        'nebula_room_largest_vm_bytes{cluster="default"} 1024.0',
    ]


def test_page_begins_with_the_verdict_and_the_busiest_vms(tmp_path):
    page = Timeline(tmp_path).run(10, measured("fe1", 0, 200)).evaluator.page.partition("<main>")[2]
    places = [page.index(text) for text in (" is healthy", "(199)", "1.99 cores", 'id="graphs"', "Topology")]
    assert places == sorted(places)


def test_probe_of_the_load_does_not_run_in_every_round(monkeypatch, tmp_path):
    monkeypatch.setattr(prober.checks, "probes", lambda _options: {"ceph_cluster": (dict, 60)})
    monkeypatch.setattr(prober, "preload_rados", Mock())
    monkeypatch.setattr(prober, "run_probes", run := Mock(return_value={"ceph_load": {"failure": "timed out"}}))
    probing = prober.Prober(replace(configure(tmp_path), probes=complete_probes({})))
    probing.run_once()
    probing.run_once()
    assert ["ceph_load" in call.args[0] for call in run.call_args_list] == [True, False]


def test_ceph_load_omits_an_osd_that_has_restarted_or_is_silent(monkeypatch, tmp_path):
    (tmp_path / "run/ceph").mkdir(parents=True)

    def probe(last, now, *osds):
        def dump(path, _logger):
            pid, writes, seconds = osds[int(path.name.split(".")[1])]
            if not pid:
                raise TimeoutError
            return pid, {
                "op_r_latency": {"avgcount": 0, "sum": 0},
                "op_w_latency": {"avgcount": writes, "sum": seconds},
            }

        monkeypatch.setattr(ceph_load, "dump_counters", dump)
        monkeypatch.setattr(ceph_load, "time", Mock(monotonic=lambda: now))
        return ceph_load.probe_ceph_load(last, tmp_path)

    for number in range(3):
        (tmp_path / f"run/ceph/ceph-osd.{number}.asok").touch()
    first = probe({}, 0, (10, 100, 1), (11, 100, 1), (12, 100, 1))
    second = probe(first, 60, (10, 700, 4), (99, 9000, 900), (0, 0, 0))
    assert ceph_load.add_loads([first]) == {}
    loads = ceph_load.add_loads([second, second, {"failure": "timed out"}])
    assert loads == {"read": (0, 0), "write": (20, pytest.approx(0.005))}
    assert 'nebula_ceph_requests_per_second{op="write"} 20.0\n' in metrics.format_load([], loads)
