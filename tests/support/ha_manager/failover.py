# SPDX-License-Identifier: Apache-2.0
"""Time the failover of a node with 30 VMs on Ceph, and the node's return (make bench ROUNDS=failover).

The manager runs unchanged in its own process, in real time, with real pings and connections in a network namespace.
This process simulates oned and the agents. Scripts that take the times below replace ssh, ceph, rbd, virsh and the BMC.
"""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from statistics import median

from plugins.daemons.lib.ssh import PID_DIRECTORY
from plugins.daemons.vm_failover.agent.protocol import CEPH, SHARE, Report
from plugins.daemons.vm_failover.decide.state import BLOCKLISTED
from tests.support.doubles.pools import INIT
from tests.support.ha_manager.installation import Leader, serve_agents, write_config, write_credentials
from tests.support.ha_manager.simulated_site import RUNNING, Cloud
from tests.support.pace import wait_until
from tests.support.programs import installed
from tools.bench import aligned, spread

VMS = 30
MAX_BMC_DELAY_S, MAX_ORDERS_S, MAX_CLEAR_S = 5.0, 5.0, 20.0
# oned's time for a read, a write and a migration, and from a forced probe of a dead node until its VMs are UNKNOWN.
READ_S, WRITE_S, MIGRATE_S, PROBE_S = 0.005, 0.02, 0.1, 1.0
ADDRESSES = {"node0": "192.0.2.1", "node1": "192.0.2.2"}
PROGRAMS = {
    "ssh": f"""
        test "$1" = -O && exit
        sleep 0.3
        case ${{!#}} in *reaches* | *virsh*) command=${{!#}} ;; *) exit 255 ;; esac
        eval "${{command//{PID_DIRECTORY.replace("/", "?")}/$DOMAINS}}"
    """,
    "ceph": 'case "$*" in *"blocklist ls"*) sleep 0.5 ;; *) sleep 2.3 ;; esac',
    "rbd": "sleep 0.3; echo {}",
    # libvirt serves 20 calls at once, and sends SIGKILL 10 s after SIGTERM, which a frozen QEMU ignores.
    "virsh": """
        cd "$DOMAINS" || exit
        test "$4" = list && { ls | sed -n 's/.pid$//p'; exit; }
        exec 9>"worker$((${5#one-} % 20))" && flock 9
        read -r pid <"$5.pid"
        read -r _pid _name state _rest <"/proc/$pid/stat"
        test "$state" = T && sleep 10 && kill -s KILL "$pid"
        sleep 1
        rm "$5.pid"
    """,
    "dead-bmc": "exec sleep 600",
}


@dataclass
class TimedCloud(Cloud, Leader):
    """An oned that takes time, makes one write at a time, and notes the times of the fencing and of each move."""

    fenced: float = 0.0
    ordered: list[float] = field(default_factory=list)

    def __post_init__(self) -> None:
        super().__post_init__()
        # oned's MAX_CONN_BACKLOG. With Python's default of 5, parallel calls would lose a second.
        self.fake.server.socket.listen(15)
        self._writing, self._serving = threading.Lock(), threading.Lock()

    def handle(self, body: str) -> tuple[int, str]:
        if ".info" in body or "raftstatus" in body:
            time.sleep(READ_S)
        else:
            with self._writing:
                time.sleep(MIGRATE_S if "vm.migrate" in body else WRITE_S)
        with self._serving:
            response = super().handle(body)
            if not self.fenced and self.marks.get(0, "").startswith(BLOCKLISTED):
                self.fenced = time.monotonic()
            if "vm.migrate" in body:
                self.ordered.append(time.monotonic())
        return response

    def _hostpool_info(self) -> str:
        return super()._hostpool_info().replace("<MAX_CPU>800<", "<MAX_CPU>12800<")

    def _host_status(self, number: int, status: int) -> int:
        def probe() -> None:
            with self._serving:
                Cloud._host_status(self, number, status)

        self.nodes[number].probes = [INIT]
        threading.Timer(PROBE_S, probe).start()
        return number


def list_domains(directory: Path) -> frozenset[int]:
    return frozenset(int(path.stem.removeprefix("one-")) for path in directory.glob("one-*.pid"))


def connect_node0(connected: bool) -> None:
    """Packets to an address that the loopback interface lacks are dropped without an error."""
    address = f"{ADDRESSES['node0']}/32"
    subprocess.run(["ip", "address", "replace" if connected else "delete", address, "dev", "lo"], check=True)


@contextmanager
def running(
    *command: str, env: dict[str, str] | None = None, executable: str | None = None
) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen(command, env=env, executable=executable) as process:
        try:
            yield process
        finally:
            process.kill()


def configure(directory: Path, cloud: Cloud, dead_bmc: bool) -> dict[str, str]:
    """Write the manager's files and the simulated programs, and return its environment."""
    write_config(
        directory,
        cloud.url,
        ADDRESSES,
        boards={"node0": {"agent": "dead-bmc"}} if dead_bmc else {},
        program=f"{sys.executable} {installed('vm_failover', 'cli')}",
        ceph={"conf": str(directory / "ceph.conf"), "user": "one", "pool": "one"},
    )
    for name in ("bin", "domains"):
        (directory / name).mkdir()
    for name, script in PROGRAMS.items():
        (directory / "bin" / name).write_text(f"#!/bin/bash\n{script}\n")
        (directory / "bin" / name).chmod(0o755)
    paths = {"DOMAINS": f"{directory}/domains", "PATH": f"{directory}/bin:{os.environ['PATH']}"}
    return {**os.environ, **write_credentials(directory, ADDRESSES), **paths}


def run_trial(dead_bmc: bool) -> tuple[float, float, float]:
    """Return the seconds from failure and from fencing to the last order, and from return to release."""
    with ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="nebula-bench-")))
        guests = dict.fromkeys(range(VMS), (RUNNING, 0))
        cloud = stack.enter_context(TimedCloud(datastores={0: {"SHARED": "YES"}}, guests=guests, capacity=2**29))
        environment, domains, reports = configure(directory, cloud, dead_bmc), directory / "domains", []
        for number in guests:
            qemu = stack.enter_context(running(f"guest=one-{number},debug-threads=on", "600", executable="sleep"))
            qemu.send_signal(signal.SIGSTOP)
            (domains / f"one-{number}.pid").write_text(f"{qemu.pid}\n")

        def report(name: str) -> Report:
            reports.append(name)
            moved = frozenset(vm for vm, (_state, node) in dict(cloud.guests).items() if node == 1)
            vms = list_domains(domains) if name == "node0" else moved
            return Report(1000.0, vms, storage={SHARE: 1000.0, CEPH: 1000.0})

        connect_node0(True)
        stack.enter_context(serve_agents(ADDRESSES, report))
        stack.enter_context(running(sys.executable, str(installed("vm_failover", "cli")), env=environment))
        wait_until("the manager watches node0", lambda: reports.count("node0") >= 3)
        connect_node0(False)
        failed, cloud.dead = time.monotonic(), {0}
        wait_until("all VMs are ordered to start", lambda: len(cloud.ordered) >= VMS)
        connect_node0(True)
        returned, cloud.dead = time.monotonic(), set()
        wait_until("node0 is released", lambda: not list_domains(domains) and BLOCKLISTED not in cloud.marks[0])
        return cloud.ordered[-1] - failed, cloud.ordered[-1] - cloud.fenced, time.monotonic() - returned


def main() -> int:
    subprocess.run(["ip", "address", "add", f"{ADDRESSES['node1']}/32", "dev", "lo"], check=True)
    subprocess.run(["ip", "route", "add", "192.0.2.0/24", "dev", "lo", "src", "127.0.0.1"], check=True)
    count = int(os.environ.get("FAILOVER_TRIALS", "3"))
    plain, dead = (list(zip(*(run_trial(bmc) for _trial in range(count)), strict=True)) for bmc in (False, True))
    rows = [["BMC", "FAILURE TO LAST ORDER S", "FENCING TO LAST ORDER S", "RETURN TO RELEASE S"]]
    rows += [["none", *map(spread, plain)], ["dead", *map(spread, dead)]]
    print(f"\nA node with {VMS} VMs fails and returns: min/median/max\n" + "\n".join(aligned(rows)))
    results = {
        "Delay by a dead BMC, between the medians": (median(dead[0]) - median(plain[0]), MAX_BMC_DELAY_S),
        "Fencing to the last order, at most": (max(plain[1] + dead[1]), MAX_ORDERS_S),
        "Return to release, at most": (max(plain[2] + dead[2]), MAX_CLEAR_S),
    }
    for name, (seconds, target) in results.items():
        print(f"{name}: {seconds:.1f} s (target: {target:g} s)")
    return 0 if all(seconds <= target for seconds, target in results.values()) else 1


if __name__ == "__main__":
    sys.exit(main())
