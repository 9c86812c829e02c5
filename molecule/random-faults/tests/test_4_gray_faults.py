"""A link or a disk half works or is busy, while the API and two guests are written to. One runs on that host."""

import contextlib
import json
import math
import os
import re
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from lab.hosts import network
from plugins.module_utils._gray.published import RELIEF
from tests.support.gray import congestion, faults, load
from tests.support.gray.cloud import HEALTHY_WITHIN_S, choose_hosts, forget_relapses, list_faults, wait_until_healthy
from tests.support.guests import bench
from tests.support.guests.cloud import RUNNING
from tests.support.status import read_status
from tests.support.units import read_units
from tests.support.zone.api import wait_for

# Writes are judged from RELIEF_S after the fault until its end.
RELIEF_S, FAULT_S = 60, 110
SLOWDOWN, PAUSE_S = 2, 10
# The fault of a host and its peer, and the words with which health names it.
FAULTS = {
    "path": (faults.break_path, "passes no packets"),
    "mtu": (
        lambda site, host, _peer, nic: faults.drop_large_packets(site, host, nic),
        "the largest that passes has 1400 bytes",
    ),
    "flap": (lambda _site, host, _peer, _nic: faults.flap(host), "fails again and again"),
    "disk": (lambda _site, host, _peer, _nic: faults.slow_disk(host), "is slow"),
}
LOAD_S = int(os.environ.get("GRAY_LOAD_SECONDS", "600"))
SERVICES = re.compile(r"ceph-(mon|mgr|mds|osd)@|(opennebula(-fireedge)?|keepalived|nebula-gateway-vrrp)\.")
ALERTS = "curl --silent --show-error --fail http://{}:2642/metrics | sed -n '/^nebula_problem{{/p'"
MEASURES = f"""cat {RELIEF} 2>/dev/null || echo '{{"done": {{}}}}'"""
# The leader also holds the virtual IP.
CASES = [
    *((fault, role, faults.NIC) for fault in FAULTS for role in ("follower", "leader")),
    *((fault, "follower", faults.STORAGE_NIC) for fault in ("path", "mtu")),
]


def summarize(writer, began, judged_from, ended):
    """Return a writer's figures. Times are in seconds, and moments count from the fault."""
    usual, judged = load.median(writer.between(-math.inf, began)), writer.between(judged_from, ended)
    failures = [write for write in writer.between(began, ended) if write.error]
    return {
        "usual_s": round(usual, 2),
        "slowdown": round(load.median(judged) / usual, 1),
        "slowest_s": round(max(write.seconds for write in judged), 1),
        "pause_s": round(load.longest_pause(judged, judged_from, ended), 1),
        "longest_pause_s": round(load.longest_pause(writer.writes, began, ended), 1),
        "last_failure_s": round(max((write.done for write in failures), default=began) - began),
        "errors": [write.error for write in judged if write.error],
    }


class Trial:
    """The writers of a healthy cloud, and the record of their figures."""

    def __init__(self, site, figures, role):
        wait_until_healthy(site)
        forget_relapses(site)
        self.site, self.figures, self.role, self.writers = site, figures, role, []
        self.host, self.peer, self.third = choose_hosts(site, role)
        # The figures are for one guest. On a cloud that other tests have used, more would queue before its migration.
        for name, guest in site.guests().items():
            if (guest.node, guest.state) == (self.host.name, RUNNING) and not name.startswith("gray-"):
                site.move(guest, self.peer.name)

    @contextlib.contextmanager
    def writing(self, seconds=0):
        with load.writing(self.site, [self.host.name, self.third.name]) as self.writers:
            for writer in self.writers:  # a guest has a limited number of blocks
                writer.interval_s = max(load.INTERVAL_S, seconds / load.BLOCKS)
            yield
        assert [violation for writer in self.writers for violation in writer.list_violations()] == []
        assert [len(guest.boots) for guest in self.writers[1:]] == [1, 1]

    def watch(self):
        """Let a fault take its course. Return the period, monitoring's problems at RELIEF_S, and the status after it.

        The status has to wait, because it runs all probes of all hosts at once, on the cores of the emulated guests.
        """
        began = time.monotonic()
        time.sleep(RELIEF_S)
        alerts = self.site.shell(self.third.name, ALERTS.format(self.third.address))
        time.sleep(max(0.0, began + FAULT_S - time.monotonic()))
        ended, status = time.monotonic(), read_status(self.site.lab, self.third.name)
        for one in status["problems"]:
            print(f"{one['code']}: {one['sentence']}", *one.get("measures", ()), one["next_step"], sep="\n  ")
        return began, ended, alerts, status

    def record(self, fault, began, judged_from, ended, repaired=None, **more):
        """Wait until the cloud is healthy, and save the figures of a period. Return those of the API and each guest."""
        wait_until_healthy(self.site)
        healed_s = round(time.monotonic() - (repaired or ended))
        wait_for(lambda: all(writer.writes[-1].done > ended for writer in self.writers), bool, load.TIMEOUT_S)
        results = {writer.name: summarize(writer, began, judged_from, ended) for writer in self.writers}
        record = {"fault": fault, "role": self.role, **more, "healed_s": healed_s, "writers": results}
        bench.store("gray", record)
        self.figures.append(f"Gray failure: {record}")
        return list(results.values())


def assert_relieved(api, *guests):
    assert api["errors"] == []
    assert [guest for guest in guests if guest["slowdown"] > SLOWDOWN or guest["pause_s"] >= PAUSE_S] == []


def read_services(site, host):
    """Return the running units that a take-out stops. Each start gives a unit another ID."""
    return {name: unit["InvocationID"] for name, unit in read_units(site, host.name).items() if SERVICES.match(name)}


@pytest.mark.parametrize(("fault", "role", "nic"), CASES)
def test_cloud_names_the_fault_and_works_again_within_a_minute(prepared, figures, fault, role, nic):
    site, (inject, words) = prepared, FAULTS[fault]
    if not network.has_link(faults.get_port(site.lab.hosts[0], nic)):
        pytest.skip("needs LAB_STORAGE_NETWORK")
    trial = Trial(site, figures, role)
    with trial.writing():
        with inject(site, trial.host, trial.peer, nic):
            began, ended, alerts, status = trial.watch()
        results = trial.record(fault, began, began + RELIEF_S, ended, time.monotonic(), nic=nic)
    assert words in alerts
    cause = list_faults(status)[0]
    assert words in cause["sentence"]
    assert all(end.name in cause["sentence"] for end in (trial.host, trial.peer)[: 2 if fault == "path" else 1])
    assert_relieved(*results)


@pytest.mark.parametrize("role", ["follower", "leader"])
def test_operator_takes_a_lossy_host_out_and_returns_it(prepared, operator, figures, role):
    site, trial = prepared, Trial(prepared, figures, role)
    host, named = trial.host, f"--extra-vars=maintain_host={trial.host.name}"
    with trial.writing(3600):
        try:
            with faults.lose_packets(site, host, 20):
                began, watched, alerts, status = trial.watch()
                print({writer.name: summarize(writer, began, began + RELIEF_S, watched) for writer in trial.writers})
                asked = time.monotonic()
                run = operator.run("maintain", named, "--extra-vars=maintain_bad_link=true")
                done = time.monotonic()
                time.sleep(FAULT_S - RELIEF_S)
            ended = time.monotonic()
            # The end of the agent's measures must start nothing.
            measures = wait_for(lambda: json.loads(site.shell(host.name, MEASURES))["done"], {}.__eq__, 300, 5)
            left = [*read_services(site, host), *(one.name for one in site.guests().values() if one.node == host.name)]
        finally:
            repaired = time.monotonic()
            operator.run("maintain", named, "--extra-vars=maintain_done=true").must_succeed()
        trial.record("20 % loss", began, began + RELIEF_S, watched, repaired)
        results = trial.record("20 % loss, maintain", began, done, ended, repaired, command_s=round(done - asked))
    run.must_succeed()
    assert (measures, left) == ({}, [])
    advice = f"maintain_host={host.name} -e maintain_bad_link=true"
    assert advice in alerts
    assert advice in list_faults(status)[0]["next_step"]
    assert_relieved(*results)


@contextlib.contextmanager
def commuting(site, *ends):
    """Migrate three VMs back and forth between two hosts with slow ports, which they must keep busy."""
    guests = [site.instantiate(f"gray-mover-{number}", node=ends[0].name) for number in range(3)]
    began = time.monotonic()

    def commute(guest):
        while time.monotonic() < began + LOAD_S:
            guest = site.move(guest, next(end.name for end in ends if end.name != guest.node))
        site.call("one.vm.action", "terminate-hard", guest.number)

    with congestion.throttle(ends[0].link), congestion.throttle(ends[1].link), ThreadPoolExecutor() as pool:
        moves = pool.map(commute, guests)
        yield
        list(moves)
        assert sum(congestion.read_queue(end.link)["bytes"] for end in ends) * 8e-6 > congestion.MBIT * LOAD_S / 2


# Each load fails its test if no packet was dropped.
LOADS = {
    "congestion": lambda site, host, _peer: congestion.congest(site.lab, host),
    "one_percent": lambda site, host, _peer: faults.lose_packets(site, host, 1),
    "migrations": commuting,
}


@pytest.mark.parametrize("kind", LOADS)
def test_load_stops_and_migrates_nothing(prepared, figures, kind):
    site, trial = prepared, Trial(prepared, figures, "follower")

    def read_state():
        guests = {name: guest for name, guest in site.guests().items() if not name.startswith("gray-mover")}
        return [read_services(site, host) for host in site.lab.hosts], guests

    with trial.writing(LOAD_S + HEALTHY_WITHIN_S):
        before = read_state()
        with LOADS[kind](site, trial.host, trial.peer):
            began = time.monotonic()
            time.sleep(LOAD_S)
            print(congestion.read_queue(trial.host.link))
            assert read_state() == before
        results = trial.record(kind, began, began, time.monotonic())
    assert all(before[0])
    assert read_state() == before
    assert [result for result in results if result["pause_s"] >= RELIEF_S] == []
