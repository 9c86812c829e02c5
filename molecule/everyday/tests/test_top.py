"""nebula-ha top and the status page name the guests that cause load."""

import base64
import json
import re
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.support.client.rpc import request
from tests.support.everyday.tenant import Tenant
from tests.support.guests.cloud import RUNNING, Site
from tests.support.zone.api import wait_for

MIB = 2**20
BURN = "timeout 20 sh -c 'while :; do :; done'"
# 4 MiB in each second. dd prints a line for each.
WRITE = "for n in $(seq 10); do dd if=/dev/zero of=/dev/vdb bs=1M count=4 oflag=direct & sleep 1; wait; done"


def read_page(site: Site, path: str = "") -> str:
    login = {"Authorization": f"Basic {base64.b64encode(site.session.encode()).decode()}"}
    return request("GET", f"{site.web}/status/{path}", 60, headers=login, ca=site.ca).body.decode()


@pytest.fixture(scope="module")
def guests(tenant: Tenant):
    """A guest that burns CPU, and one that writes."""
    burner, writer = tenant.create("burner"), tenant.start("writer")
    tenant.api.call("one.vm.attach", writer.id, "DISK=[TYPE=fs,FORMAT=raw,TARGET=vdb,SIZE=2048]")
    writer.expect("test -b /dev/vdb && echo found", "found")
    burner.wait_for_state(RUNNING)
    ended = threading.Event()

    def repeat(vm, script):
        while not ended.is_set():
            vm.run(script)

    with ThreadPoolExecutor() as pool:
        loads = [pool.submit(repeat, burner, BURN), pool.submit(repeat, writer, WRITE)]
        yield burner, writer
        ended.set()
    for load in loads:
        load.result()


def test_top_ranks_the_burner_and_the_writer_first(site: Site, tenant: Tenant, guests) -> None:
    burner, writer = guests
    follower = next(host.name for host in site.lab.of("frontends") if host != site.leader())

    def read_first():
        printed = (site.shell(follower, f"nebula-ha top --json --sort {key}") for key in ("cpu", "disk"))
        return [json.loads(text)["vms"][0] for text in printed]

    def is_ranked(first):
        return [vm["id"] for vm in first] == [burner.id, writer.id] and (first[1]["written_bytes_per_s"] or 0) > MIB / 2

    cpu, disk = first = wait_for(read_first, is_ranked, 240, 10)
    assert is_ranked(first), first
    assert (cpu["name"], cpu["owner"]) == (f"{tenant.name}-burner", tenant.name)
    # The lab's guests share two cores with everything else. A wrong unit would be off by 100 or 1024.
    assert 0.05 < cpu["cpu_cores"] < 1.5
    assert disk["written_bytes_per_s"] < 5 * MIB
    assert 32 * MIB < disk["memory_bytes"] < 1024 * MIB
    assert disk["space_bytes"] == MIB * sum(int(size.text) for size in writer.read().iterfind("TEMPLATE/DISK/SIZE"))
    assert re.search(r"-writer .* [KM]iB/s", site.shell(follower, "nebula-ha top --sort disk").splitlines()[1])


def test_status_page_ranks_and_draws_them(site: Site, guests) -> None:
    burner, writer = guests

    def read_first():
        return dict(re.findall(r"<h3>(CPU|Disk I/O)</h3><p class=\"rank\".*?</bdi>\((\d+)\)", read_page(site)))

    expected = {"CPU": str(burner.id), "Disk I/O": str(writer.id)}
    assert wait_for(read_first, expected.__eq__, 180, 5) == expected

    def find_peak(title, label):
        graphs = json.loads(read_page(site, "graphs/hour"))["graphs"]
        lines = (line for graph in graphs if graph["title"] == title for line in graph["lines"])
        return max((value or 0 for line in lines if label in line["label"] for value in line["data"]), default=0)

    assert MIB / 2 < wait_for(lambda: find_peak("VMs: Disk I/O", f"({writer.id})"), (MIB / 2).__lt__, 120, 5) < 5 * MIB
    assert wait_for(lambda: find_peak("Ceph: Requests", "write"), bool, 120, 5) > 0
    assert 0.1 < find_peak("Ceph: Latency", "write") < 60_000
