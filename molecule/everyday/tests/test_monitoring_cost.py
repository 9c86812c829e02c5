"""The monitoring of simulated VMs on the two survivors of a failover. `make bench ROUNDS=monitoring` prints it."""

import statistics
import timeit
import xml.etree.ElementTree as ET

import pytest

from tests.support.aged.writer import write_for
from tests.support.guests import bench
from tests.support.guests.cloud import ALL_OWNERS
from tests.support.monitored import vms
from tests.support.zone.api import wait_for

pytestmark = pytest.mark.soak
VMS, ROUNDS = 200, 2
TOP_VMS, TOP_S = 500, 1.0
TIME_TOP = "bash -c 'TIMEFORMAT=%R; for _ in {1..11}; do time nebula-ha top &>/dev/null || exit; done' 2>&1"


def record(figures, values):
    bench.store("monitoring", values)
    figures.append(f"Monitoring: {values}")


def test_node_reports_on_100_vms_without_waiting_for_all_forecasts(site, figures):
    first, expired, renewed, reported = vms.probe(site, site.lab.of("nodes")[-1].name, VMS // 2)
    record(figures, {"probe_s": round(first, 1), "probe_with_expired_forecasts_s": round(expired, 1)})
    assert (renewed, reported) == (10, VMS // 2)


def test_twelve_hours_of_records_cost_no_write_or_report(site, figures):
    def time_ms(method, *arguments):
        return round(1000 * statistics.median(timeit.repeat(lambda: site.call(method, *arguments), number=1, repeat=5)))

    def count_latest(cpu):
        pool = ET.fromstring(site.call("one.vmpool.monitoring", ALL_OWNERS, 0))
        return sum(int(one.findtext("ID")) in numbers and float(one.findtext("CPU")) == cpu for one in pool)

    before = write_for(site, vms.PERIOD_S)
    with vms.simulate(site, VMS) as numbers:
        writes = []
        for cpu in range(1, ROUNDS + 1):
            size = vms.report(site, numbers, cpu)
            writes.append(write_for(site, vms.PERIOD_S))
            assert wait_for(lambda cpu=cpu: count_latest(cpu), VMS.__eq__, 120, 2) == VMS
        values = {
            "report_kib": round(size / 1024),
            "slowest_write_before_s": round(before.slowest, 2),
            "slowest_write_s": round(max(one.slowest for one in writes), 2),
            "latest_records_ms": time_ms("one.vmpool.monitoring", ALL_OWNERS, 0),
            "one_history_ms": time_ms("one.vm.monitoring", numbers[0]),
            "one_vm_ms": time_ms("one.vm.info", numbers[0]),
        }
    record(figures, values)
    assert [(one.failures, one.elections) for one in writes] == [([], 0)] * ROUNDS


def test_top_ranks_500_vms_in_about_a_second(site, figures):
    """The VMs are on hold, so top reads all their records, but ranks them only by space."""
    follower = next(host.name for host in site.lab.of("frontends") if host != site.leader())
    with vms.simulate(site, TOP_VMS) as numbers:
        # Writing the history took minutes. Each call must find as many recent records as with running VMs.
        vms.sql(site, site.leader().name, "".join(vms.RECENT.format(number, vms.PERIOD_S) for number in numbers))
        seconds = statistics.median(map(float, site.shell(follower, TIME_TOP, 300).split()))
        assert len(ET.fromstring(site.call("one.vmpool.monitoring", ALL_OWNERS, 4 * vms.PERIOD_S))) >= 4 * TOP_VMS
    record(figures, {f"top_of_{TOP_VMS}_vms_s": seconds})
    assert seconds < 3 * TOP_S
