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
import xmlrpc.client
from contextlib import ExitStack
from pathlib import Path
from random import Random
from statistics import median

from plugins.daemons.lib.ssh import PID_DIRECTORY
from plugins.daemons.vm_failover.agent.protocol import CEPH, SHARE, Report
from plugins.daemons.vm_failover.decide.state import BLOCKLISTED
from tests.support.doubles.oned import Oned
from tests.support.doubles.servers import success
from tests.support.ha_manager.installation import run_manager, write_config
from tests.support.ha_manager.model.api import Api
from tests.support.ha_manager.model.cloud import Cloud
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


class TimedOned(Oned):
    """The simulator's oned in real time. It makes one write at a time, and notes when node0 is fenced and VMs move."""

    def __init__(self) -> None:
        super().__init__(state=3, server_id=0, term=1)
        # oned's MAX_CONN_BACKLOG. With Python's default of 5, parallel calls would lose a second.
        self.fake.server.socket.listen(15)
        self.cloud = Cloud(Random(0), 2, VMS, ["ceph"])
        self.cloud.slots, self.node0 = VMS, self.cloud.hosts[0]
        for vm in self.cloud.vms:
            vm.template = {}
            vm.record(node=0)
        self.fenced, self.ordered = 0.0, list[float]()
        self._api, self._writing, self._serving = Api(self.cloud), threading.Lock(), threading.Lock()

    def handle(self, body: str) -> tuple[int, str]:
        (session, *arguments), method = xmlrpc.client.loads(body)
        if ".info" in body or "raftstatus" in body:
            time.sleep(READ_S)
        else:
            with self._writing:
                time.sleep(MIGRATE_S if "vm.migrate" in body else WRITE_S)
        with self._serving:
            self.cloud.now = int(time.time())
            result = self._zone_raftstatus() if "raftstatus" in body else self._api.call(session, method, arguments)
            if not self.fenced and self.node0.mark == BLOCKLISTED:
                self.fenced = time.monotonic()
            if method == "one.vm.migrate":
                self.ordered.append(time.monotonic())
                # The prolog and the boot take no time.
                for _driver in range(2):
                    self.cloud.succeed(self.cloud.vms[arguments[0]])
            elif method == "one.host.status" and self.node0.probe_due:
                threading.Timer(PROBE_S, self._probe).start()
        return 200, success(result)

    def _probe(self) -> None:
        with self._serving:
            self.cloud.probe(self.node0)


def list_domains(directory: Path) -> frozenset[int]:
    return frozenset(int(path.stem.removeprefix("one-")) for path in directory.glob("one-*.pid"))


def connect_node0(connected: bool) -> None:
    """Packets to an address that the loopback interface lacks are dropped without an error."""
    address = f"{ADDRESSES['node0']}/32"
    subprocess.run(["ip", "address", "replace" if connected else "delete", address, "dev", "lo"], check=True)


def configure(directory: Path, endpoint: str, dead_bmc: bool) -> dict[str, str]:
    """Write the manager's files and the simulated programs, and return the variables that these need."""
    write_config(
        directory,
        endpoint,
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
    return {"DOMAINS": f"{directory}/domains", "PATH": f"{directory}/bin:{os.environ['PATH']}"}


def run_trial(dead_bmc: bool) -> tuple[float, float, float]:
    """Return the seconds from failure and from fencing to the last order, and from return to release."""
    with ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="nebula-bench-")))
        oned = stack.enter_context(TimedOned())
        variables, domains, reports = configure(directory, oned.url, dead_bmc), directory / "domains", []
        for number in range(VMS):
            command = f"guest=one-{number},debug-threads=on", "600"
            qemu = stack.enter_context(subprocess.Popen(command, executable="sleep"))
            stack.callback(qemu.kill)
            qemu.send_signal(signal.SIGSTOP)
            (domains / f"one-{number}.pid").write_text(f"{qemu.pid}\n")

        def report(name: str) -> Report:
            reports.append(name)
            moved = frozenset(vm.id for vm in oned.cloud.vms if vm.last.node == 1)
            vms = list_domains(domains) if name == "node0" else moved
            return Report(1000.0, vms, storage={SHARE: 1000.0, CEPH: 1000.0})

        connect_node0(True)
        stack.enter_context(run_manager(directory, ADDRESSES, report, **variables))
        wait_until("the manager watches node0", lambda: reports.count("node0") >= 3)
        connect_node0(False)
        failed, oned.node0.reachable = time.monotonic(), False
        wait_until("all VMs are ordered to start", lambda: len(oned.ordered) >= VMS)
        connect_node0(True)
        returned, oned.node0.reachable = time.monotonic(), True
        wait_until("node0 is released", lambda: not list_domains(domains) and oned.node0.mark != BLOCKLISTED)
        return oned.ordered[-1] - failed, oned.ordered[-1] - oned.fenced, time.monotonic() - returned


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
