"""The measurements of `make bench ROUNDS=gate`: a tenant's calls through the leader's gate beside direct ones."""

import statistics
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.support.client.rpc import call
from tests.support.guests import bench

DIRECT, GATE = 2633, 2651
DOCUMENT_TYPE = 4201
TEMPLATE = """CPU=1 VCPU=2 MEMORY=2048 DESCRIPTION="A web server" SCHED_REQUIREMENTS="HYPERVISOR=kvm"
DISK=[IMAGE=debian, IMAGE_UNAME=oneadmin, SIZE=20480] NIC=[NETWORK=lan, NETWORK_UNAME=oneadmin, MODEL=virtio]
OS=[ARCH=x86_64, BOOT=disk0] GRAPHICS=[TYPE=VNC, LISTEN=0.0.0.0]
CONTEXT=[NETWORK=YES, SET_HOSTNAME="$NAME", SSH_PUBLIC_KEY="$USER[SSH_PUBLIC_KEY]"]"""
PEAK_KIB = "awk '/VmHWM/ {print $2}' /proc/$(systemctl show --value -p MainPID nebula-api-gate)/status"


@pytest.mark.soak
def test_gate_adds_little_time_and_memory(site, tenant, figures):
    leader = site.leader()

    def send(port, method, *arguments):
        session = tenant.api.session if method.startswith(("one.template.", "one.vmpool.")) else site.session
        answer = call(f"http://{leader.address}:{port}/RPC2", method, (session, *arguments), 120)
        assert answer.outcome == "acknowledged", answer.reason
        return answer.payload

    def time_calls(port, arguments, clients, count):
        with ThreadPoolExecutor(clients) as pool:
            started = time.monotonic()
            list(pool.map(lambda _: send(port, *arguments), range(count)))
            return time.monotonic() - started

    def compare(*arguments):
        single = [[time_calls(port, arguments, 1, 1) for port in (DIRECT, GATE)] for _ in range(200)]
        busy = [[time_calls(port, arguments, 20, 200) for port in (DIRECT, GATE)] for _ in range(7)]
        return {
            "extra_ms": round(1000 * statistics.median(gate - direct for direct, gate in single), 1),
            "throughput": round(statistics.median(direct / gate for direct, gate in busy), 2),
        }

    template, documents = send(GATE, "one.template.allocate", "NAME=measured"), []
    try:
        record = {
            "read": compare("one.vmpool.info", -2, -1, -1, -1),
            "write": compare("one.template.update", template, TEMPLATE, 0),
        }
        documents += (send(DIRECT, "one.document.allocate", f"A={'x' * 500_000}", DOCUMENT_TYPE) for _ in range(100))
        assert len(send(GATE, "one.documentpool.info", -2, -1, -1, DOCUMENT_TYPE)) > 50_000_000
    finally:
        for number in documents:
            site.call("one.document.delete", number)
    record["peak_mib"] = int(site.shell(leader.name, PEAK_KIB)) // 1024
    bench.store("gate", record)
    figures.append(f"API gate: {record}")
    assert record["read"]["extra_ms"] < 50
    assert record["peak_mib"] < 90
