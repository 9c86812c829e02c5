"""Load a real monitord as running VMs would. oned has the VMs on hold, so that nothing tries to find their QEMU."""

from __future__ import annotations

import base64
import random
import shlex
import uuid
import xml.etree.ElementTree as ET
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from itertools import cycle
from pathlib import Path

from tests.support.aged.years import sql
from tests.support.guests.cloud import Site
from tests.support.monitored.records import COUNTERS
from tests.support.zone.api import wait_for

# monitord's defaults: a record of each VM every 30 s, kept for twelve hours.
PERIOD_S, RECORDS = 30, 1440
FORECASTS = (
    "CPU_FORECAST",
    "MEMORY_FORECAST",
    *(f"{name}_BW{kind}" for name in COUNTERS for kind in ("", "_FORECAST")),
)
# Sends standard input with the node's own client, and prints the size of the datagram's payload.
SEND = """
require '/var/tmp/one/im/lib/monitord_client'
client, text = MonitorClient.new(ARGV[0], 4124, ARGV[1]), STDIN.read
client.monitor_vm_udp(true, text)
puts client.send(:pack, text).size
"""
# The newest record of a VM, repeated into the past. In a statement for each VM, so that other writes get their turn.
FILL = """
SELECT last_poll, body INTO @time, @body FROM vm_monitoring WHERE vmid = {0} ORDER BY last_poll LIMIT 1;
INSERT INTO vm_monitoring SELECT {0}, @time - {1} * seq, @body FROM seq_1_to_{2};
"""
# Four records from now on, which all count as recent for four periods.
RECENT = """
SELECT body INTO @body FROM vm_monitoring WHERE vmid = {0} ORDER BY last_poll LIMIT 1;
REPLACE INTO vm_monitoring SELECT {0}, UNIX_TIMESTAMP() + {1} * seq, @body FROM seq_0_to_3;
"""


def probe(site: Site, node: str, count: int) -> tuple[float, float, int, int]:
    """Return the seconds of both runs of probe.sh, and the numbers of renewed forecasts and of reported VMs."""
    script = shlex.quote(Path(__file__).with_name("probe.sh").read_text())
    output = site.shell(node, f"unshare --mount sh -c {script} probe {count}", 900)
    first, expired, renewed, *lines = output.splitlines()
    return float(first), float(expired), int(renewed), sum(line.startswith("VM = ") for line in lines)


def report(site: Site, numbers: Sequence[int], cpu: int) -> int:
    """Send reports on at most 100 VMs each, in turn from two nodes. Return the bytes of the largest."""
    chance, leader, sizes = random.Random(cpu), site.leader().address, []
    for first, host in zip(range(0, len(numbers), 100), cycle(ET.fromstring(site.call("one.hostpool.info"))[:2])):
        lines = ""
        for number in numbers[first : first + 100]:
            values = {"CPU": cpu, **{name: chance.getrandbits(36) for name in ("MEMORY", *COUNTERS)}}
            forecasts = {name: round(chance.uniform(0, 10**6), 2) for name in FORECASTS}
            text = "".join(f'{name}="{value}"\n' for name, value in {**values, **forecasts}.items())
            domain, encoded = uuid.UUID(int=chance.getrandbits(128)), base64.b64encode(text.encode()).decode()
            lines += f'VM = [ ID="{number}", DEPLOY_ID="{domain}", MONITOR="{encoded}"]\n'
        command = f"ruby -e {shlex.quote(SEND)} {leader} {host.findtext('ID')} <<'END'\n{lines}END"
        sizes.append(int(site.shell(host.findtext("NAME", ""), command)))
    return max(sizes)


@contextmanager
def simulate(site: Site, count: int) -> Iterator[list[int]]:
    """Create VMs with twelve hours of records, and yield their IDs. Only the leader stores records."""
    numbers: list[int] = []
    leader = site.leader().name
    try:
        for number in range(count):
            numbers.append(site.call("one.vm.allocate", f"NAME=monitored-{number}\nCPU=1\nMEMORY=4096", True))
        report(site, numbers, 0)
        query = f"SELECT COUNT(*) FROM vm_monitoring WHERE vmid IN ({','.join(map(str, numbers))})"
        assert wait_for(lambda: int(sql(site, leader, query)), count.__eq__, 120, 2) == count
        sql(site, leader, "".join(FILL.format(number, PERIOD_S, RECORDS - 1) for number in numbers))
        yield numbers
    finally:
        sql(site, leader, "".join(f"DELETE FROM vm_monitoring WHERE vmid = {number};" for number in numbers))
        for number in numbers:
            site.call("one.vm.action", "terminate", number)
