# SPDX-License-Identifier: Apache-2.0
"""Measure the HA manager with 50 nodes and 2,000 VMs (make bench ROUNDS=scale).

The manager runs in its own process. This process simulates oned, with recorded documents, and all node agents.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys
import tempfile
import time
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

from plugins.daemons.vm_failover.account import Account
from plugins.daemons.vm_failover.agent.protocol import SHARE, Report
from plugins.daemons.vm_failover.config import Config
from plugins.daemons.vm_failover.decide.rules import decide
from plugins.daemons.vm_failover.observe.monitor import Observation
from plugins.daemons.vm_failover.observe.observer import FULL_POLL_S, Observer
from plugins.daemons.vm_failover.service import BUSY_S
from plugins.module_utils._api.client import Client
from tests.support.doubles.oned import SESSION, Oned
from tests.support.doubles.pools import Pools
from tests.support.ha_manager.installation import run_manager, write_config

NODES, VMS, GROUPS = 50, 2000, 200
MAX_IDLE_SHARE, MAX_MEMORY_MB = 0.05, 200
STARTUP_S = 30.0
ADDRESSES = {f"node{n}": f"127.0.1.{n + 1}" for n in range(NODES)}
FIXTURES = Path(__file__).resolve().parents[2] / "unit/fixtures"
# The recorded VM is minimal. These attributes bring it to the 7.5 kB of a VM with disks, NICs and a context.
PADDING = "".join(f"<ETH{n}_SETTING><![CDATA[192.0.2.{n}]]></ETH{n}_SETTING>" for n in range(85))


def vms_of(node: int) -> range:
    return range(node, VMS, NODES)


def fill(recorded: ElementTree.Element, values: dict[str, object]) -> str:
    """Return a recorded document with other contents in some elements."""
    item = deepcopy(recorded)
    for number, path in enumerate(values):
        element = item.find(path)
        if element is None:
            parent, _slash, tag = path.rpartition("/")
            element = ElementTree.SubElement(item.findall(parent)[0], tag)
        element.clear()
        element.text = f"@{number}@"
    texts = [str(value) for value in values.values()]
    return re.sub(r"@(\d+)@", lambda match: texts[int(match[1])], ElementTree.tostring(item, encoding="unicode"))


def list_ids(numbers: range) -> str:
    return "".join(f"<ID>{number}</ID>" for number in numbers)


@dataclass
class Zone(Oned, Pools):
    """A read-only oned with anti-affine VM pairs. One VM name makes Python use 4 bytes per character for the pool."""

    def __post_init__(self) -> None:
        super().__post_init__()
        hosts = ElementTree.parse(FIXTURES / "pools/ha3.hostpool.info.mixed.payload.xml").findall("HOST")
        host = max(hosts, key=lambda one: len(list(one.iter())))
        vm = ElementTree.parse(FIXTURES / "zone/placement/vmpool.xml").findall("VM")[0]
        capacity = {"STATE": 2, "HOST_SHARE/MAX_MEM": 2**29, "HOST_SHARE/MAX_CPU": 12800}
        self.hosts = [
            fill(host, {"ID": n, "NAME": f"node{n}", "VMS": list_ids(vms_of(n)), **capacity}) for n in range(NODES)
        ]
        common = {
            "STATE": 3,
            "LCM_STATE": 3,
            "HISTORY_RECORDS/HISTORY/DS_ID": 0,
            "TEMPLATE/CONTEXT": PADDING,
            "USER_TEMPLATE/SCHED_REQUIREMENTS": "HYPERVISOR=kvm | HYPERVISOR=qemu",
        }
        self.vms = [
            fill(
                vm,
                {"ID": n, "NAME": f"vm{n}" if n else "\N{ROCKET}", "HISTORY_RECORDS/HISTORY/HID": n % NODES} | common,
            )
            for n in range(VMS)
        ]

    def _hostpool_info(self) -> str:
        return f"<HOST_POOL>{''.join(self.hosts)}</HOST_POOL>"

    def _vmpool_infoextended(self, _owner: int, first: int, last: int, _state: int) -> str:
        return f"<VM_POOL>{''.join(self.vms[max(first, 0) : VMS if last < 0 else last + 1])}</VM_POOL>"

    def _vm_info(self, number: int, _decrypt: bool) -> str:
        return self.vms[number]

    def _vmgrouppool_info(self, *_filter: int) -> str:
        groups = (
            f"<VM_GROUP><ID>{n}</ID><NAME>group{n}</NAME><ROLES><ROLE><ID>0</ID><NAME>web</NAME>"
            f"<POLICY>ANTI_AFFINED</POLICY><VMS>{2 * n},{2 * n + 1}</VMS></ROLE></ROLES><TEMPLATE/></VM_GROUP>"
            for n in range(GROUPS)
        )
        return f"<VM_GROUP_POOL>{''.join(groups)}</VM_GROUP_POOL>"

    def _userpool_info(self) -> str:
        return "<USER_POOL/>"


def report_of(node: int) -> Report:
    return Report(time.monotonic(), frozenset(vms_of(node)), storage={SHARE: time.monotonic()})


def measure_share(manager: subprocess.Popen[bytes], seconds: float) -> float:
    """Return the share of a core that the manager uses in the next seconds."""

    def used() -> float:
        fields = Path(f"/proc/{manager.pid}/stat").read_text().rpartition(")")[2].split()
        return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")

    before, began = used(), time.monotonic()
    with suppress(subprocess.TimeoutExpired):
        sys.exit(f"The manager exited with status {manager.wait(seconds)}.")
    return (used() - before) / (time.monotonic() - began)


def measure_reading(config: Config) -> float:
    """Return the CPU seconds for reading the whole zone."""
    oned = Client(config.endpoint, SESSION, 60.0)
    reports = {f"node{n}": report_of(n) for n in range(NODES)}
    began = time.thread_time()
    state = Observer(config, oned, Account(oned)).read(Observation(reports=reports, last_reports=reports))
    seconds = time.thread_time() - began
    assert not decide(state, config.policy).steps, "the manager would not be idle"
    return seconds


def main() -> int:
    reports = dict.fromkeys(ADDRESSES, 0)

    def report(name: str) -> Report:
        reports[name] += 1
        return report_of(int(name.removeprefix("node")))

    with (
        tempfile.TemporaryDirectory(prefix="nebula-bench-") as directory,
        Zone(state=3, server_id=0, term=1, datastores={0: {"SHARED": "YES"}}) as zone,
    ):
        config = Config.read(write_config(Path(directory), zone.url, ADDRESSES, witnesses=[]))
        print(f"{NODES} nodes, {VMS} VMs ({sum(map(len, zone.vms)) / 1e6:.0f} MB), {GROUPS} VM groups", flush=True)
        reading = measure_reading(config)
        print(f"Reading the whole zone: {reading:.2f} s of CPU", flush=True)
        with run_manager(Path(directory), ADDRESSES, report) as manager:
            measure_share(manager, STARTUP_S)
            print(f"CPU after a change: {measure_share(manager, BUSY_S - STARTUP_S):.1%} of a core", flush=True)
            measure_share(manager, 10.0)
            zone.calls.clear()
            idle = measure_share(manager, FULL_POLL_S)
            memory = int(Path(f"/proc/{manager.pid}/status").read_text().partition("VmHWM:")[2].split()[0]) / 1000
    if "vmpool.infoextended" not in zone.calls:
        # The manager reads all VMs less often on a busy host. Count the worst case.
        idle += reading / FULL_POLL_S
    print(f"CPU when idle: {idle:.1%} of a core (target: {MAX_IDLE_SHARE:.0%}), {len(zone.calls)} calls a minute")
    print(f"Peak memory: {memory:.0f} MB (target: {MAX_MEMORY_MB} MB)")
    print(f"Reports per agent: {min(reports.values())} to {max(reports.values())}")
    return 0 if idle < MAX_IDLE_SHARE and memory < MAX_MEMORY_MB and all(reports.values()) else 1


if __name__ == "__main__":
    sys.exit(main())
