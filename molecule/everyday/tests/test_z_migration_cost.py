"""The measurement of `make bench ROUNDS=migration`: a guest of 6 GiB keeps rewriting its memory through `maintain`.

MIGRATION_MIB selects another size.
"""

import http.client
import os
import time
from bisect import bisect
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise

import pytest

from lab.guest.image import HERE
from plugins.module_utils._migration.progress import Job, parse_job
from tests.support.client.rpc import request
from tests.support.guests import bench
from tests.support.guests.cloud import RUNNING
from tests.support.status import read_status
from tests.support.zone.api import wait_for

MEMORY_MIB = int(os.environ.get("MIGRATION_MIB", "6144"))
CHUNK_MIB = 8
# The rest is for the guest's kernel and the script's seeds.
CHUNKS = (MEMORY_MIB * 95 // 100 - 160) // CHUNK_MIB
GIGABIT_MIB = 119
WINDOW_S = 10
TIMEOUT_S = 1200
VIRSH = "virsh --connect qemu:///system"
# The range is libvirt's for incoming migrations.
LOSE = """nft -f - <<'END'
table inet lab_migration {
    chain incoming {
        type filter hook input priority -10
        ct direction original tcp dport 49152-49215 numgen random mod 10 < 5 drop
    }
}
END"""
RESTORE = "nft add table inet lab_migration; nft delete table inet lab_migration"


def rewrite(address, steps):
    """Run the guest's script, append the time of each step, and return how many chunks are intact and damaged."""
    connection = http.client.HTTPConnection(address, timeout=TIMEOUT_S)
    connection.request("POST", "/cgi-bin/shell", f"set -- {CHUNKS}\n{(HERE / 'rewrite').read_text()}")
    others = Counter()
    with connection.getresponse() as response:
        for line in response:
            if line == b"step\n":
                steps.append(time.monotonic())
            else:
                others[line.decode().strip()] += 1
    return others


def rate(steps, start, end):
    """Return the MiB per second that the guest has rewritten in a period."""
    return round((bisect(steps, end) - bisect(steps, start)) * CHUNK_MIB / (end - start), 1)


def read_job(site, guest):
    """Return the VM's job on its first node, or None once the VM has left."""
    try:
        return parse_job(site.shell(guest.node, f"{VIRSH} domjobinfo one-{guest.number}"))
    except AssertionError:
        return None


@pytest.mark.soak
def test_busy_guest_comes_through_maintain_with_its_memory(site, operator, tenant, figures):
    vm = tenant.start("busy", MEMORY=MEMORY_MIB)
    source, boot, steps, jobs = vm.guest, vm.boot_id(), [], []
    site.shell(source.node, f"{VIRSH} migrate-setspeed one-{vm.id} {GIGABIT_MIB}")
    host = f"--extra-vars=maintain_host={source.node}"

    def has_left(maintenance):
        if (job := read_job(site, source)) and job.total:
            jobs.append((time.monotonic(), job))
        return maintenance.done() or (vm.guest.state == RUNNING and vm.guest.node != source.node)

    # The playbooks run one after the other. The host returns to service while the guest checks its memory.
    with ThreadPoolExecutor(1) as guest, ThreadPoolExecutor(1) as playbooks:
        rewriting = guest.submit(rewrite, source.address, steps)
        try:
            assert wait_for(lambda: len(steps) > CHUNKS or rewriting.done(), bool, TIMEOUT_S, 1), len(steps)
            assert not rewriting.done(), rewriting.result()
            maintenance = playbooks.submit(operator.run, "maintain", host)
            returning = playbooks.submit(operator.run, "maintain", host, "--extra-vars=maintain_done=true")
            assert wait_for(lambda: has_left(maintenance), bool, TIMEOUT_S, 3), jobs[-1:]
            arrived = len(steps)
            assert wait_for(lambda: len(steps) > arrived, bool, 120, 0.1), "The guest has stopped."
        finally:
            # Not through `vm`, which calls the API while its leader may be changing.
            request("POST", f"http://{source.address}/cgi-bin/shell", 300, b"touch /run/stop")
    failures = maintenance.result().failures
    assert "'done' was not entered" in " ".join(failures), (failures, jobs[-1:])
    returning.result().must_succeed()
    assert (vm.guest.node != source.node, vm.boot_id(), rewriting.result()) == (True, boot, {"intact": CHUNKS})

    (began, _first), (ended, last) = jobs[0], jobs[-1]
    during = steps[bisect(steps, began) - 1 :]
    record = {
        "mib": MEMORY_MIB,
        "seconds": round(ended - began),
        "sent_mib": last.sent >> 20,
        "throttle": max(job.throttle for _time, job in jobs),
        "before_mib_s": rate(steps, steps[CHUNKS], began),
        "during_mib_s": rate(steps, began, max(ended, began + 1)),
        "slowest_mib_s": min(rate(steps, start - WINDOW_S, start) for start in during),
        "longest_step_s": round(max(later - earlier for earlier, later in pairwise(during)), 1),
    }
    bench.store("migration", record)
    figures.append(f"Migration: {record}")
    assert record["longest_step_s"] < 60, record
    site.call("one.vm.action", "terminate-hard", vm.id)


@pytest.mark.soak
def test_migration_over_a_lossy_link_is_aborted_and_reported(site, tenant):
    vm = tenant.start("lossy")
    source, boot = vm.guest, vm.boot_id()
    target = next(name for name in site.hosts() if name != source.node)
    site.shell(source.node, f"{VIRSH} migrate-setspeed one-{vm.id} 1")
    site.call("one.vm.migrate", vm.id, site.hosts()[target][0], True, False, -1, 0)
    assert wait_for(lambda: (read_job(site, source) or Job()).sent, bool, 120, 1)
    try:
        site.shell(target, LOSE)
        site.reaches(source, RUNNING, source.node, 600)
    finally:
        site.shell(target, RESTORE)
    assert vm.boot_id() == boot

    def find_reports():
        problems = read_status(site.lab, source.node)["problems"]
        return [one for one in problems if f"VM {vm.id} from" in one["sentence"]]

    (problem,) = wait_for(find_reports, bool, 180, 5)
    assert (problem["code"], "no progress for 300 s" in problem["sentence"]) == ("migration_aborted", True)
