"""A link or a disk half works, while the API and two guests are written to. One guest runs on the faulty host."""

from __future__ import annotations

import json
import math
import time

import pytest

from lab.hosts import network
from tests.support.drift.play import ROOT
from tests.support.gray import faults, load
from tests.support.gray.cloud import choose_hosts, forget_relapses, list_faults, wait_until_healthy
from tests.support.status import read_status
from tests.support.zone.api import wait_for

RECORDS = ROOT / "tests/output/gray.jsonl"
# Writes are judged from RELIEF_S after the fault until its end.
RELIEF_S, FAULT_S = 60, 110
# The status is taken before that, because its probes take the CPU from the emulated guests.
STATUS_S = 47
SLOWDOWN, PAUSE_S = 2, 10
# The fault of a host and its peer, and the words with which health names it.
FAULTS = {
    "path": (faults.break_path, "passes no packets"),
    "mtu": (
        lambda site, host, _peer, nic: faults.drop_large_packets(site, host, nic),
        "the largest that passes has 1400 bytes",
    ),
    "loss": (lambda site, host, _peer, _nic: faults.lose_packets(site, host), "loses packets"),
    "flap": (lambda _site, host, _peer, _nic: faults.flap(host), "fails again and again"),
    "disk": (lambda _site, host, _peer, _nic: faults.slow_disk(host), "is slow"),
}
# The leader also holds the virtual IP.
CASES = [
    *((fault, role, faults.NIC) for fault in FAULTS for role in ("follower", "leader")),
    *((fault, "follower", faults.STORAGE_NIC) for fault in ("path", "mtu")),
]


def summarize(writer, began, ended):
    """Return a writer's figures. Times are in seconds, and moments count from the fault."""
    usual, judged = load.median(writer.between(-math.inf, began)), writer.between(began + RELIEF_S, ended)
    failures = [write for write in writer.between(began, ended) if write.error]
    return {
        "usual_s": round(usual, 2),
        "slowdown": round(load.median(judged) / usual, 1),
        "slowest_s": round(max(write.seconds for write in judged), 1),
        "pause_s": round(load.longest_pause(judged, began + RELIEF_S, ended), 1),
        "longest_pause_s": round(load.longest_pause(writer.writes, began, ended), 1),
        "last_failure_s": round(max((write.done for write in failures), default=began) - began),
        "errors": [write.error for write in judged if write.error],
    }


@pytest.mark.parametrize(("fault", "role", "nic"), CASES)
def test_cloud_names_the_fault_and_works_again_within_a_minute(prepared, figures, fault, role, nic):
    site, (inject, words) = prepared, FAULTS[fault]
    if not network.has_link(faults.get_port(site.lab.hosts[0], nic)):
        pytest.skip("needs LAB_STORAGE_NETWORK")
    wait_until_healthy(site)
    forget_relapses(site)
    host, peer, third = choose_hosts(site, role)
    with load.writing(site, [host.name, third.name]) as writers:
        with inject(site, host, peer, nic):
            began = time.monotonic()
            time.sleep(STATUS_S)
            status = read_status(site.lab, third.name)
            time.sleep(max(0.0, began + FAULT_S - time.monotonic()))
            ended = time.monotonic()
        print(*(f"{one['code']}: {one['sentence']} {one['next_step']}" for one in status["problems"]), sep="\n")
        wait_for(lambda: all(writer.writes[-1].done > ended for writer in writers), bool, load.TIMEOUT_S)
        results = {writer.name: summarize(writer, began, ended) for writer in writers}
        print(results, flush=True)
        wait_until_healthy(site)
        healed_s = round(time.monotonic() - ended)
    api, *guests = writers
    record = {"fault": fault, "role": role, "nic": nic, "healed_s": healed_s, "writers": results}
    RECORDS.parent.mkdir(exist_ok=True)
    with RECORDS.open("a") as file:
        file.write(f"{json.dumps(record)}\n")
    figures.append(f"Gray failure: {record}")

    assert [violation for writer in writers for violation in writer.list_violations()] == []
    assert [len(guest.boots) for guest in guests] == [1, 1]
    cause = list_faults(status)[0]
    assert words in cause["sentence"]
    assert all(end.name in cause["sentence"] for end in ((host, peer) if fault == "path" else (host,)))
    assert results[api.name]["errors"] == []
    for guest in guests:
        assert results[guest.name]["slowdown"] <= SLOWDOWN
        assert results[guest.name]["pause_s"] < PAUSE_S
