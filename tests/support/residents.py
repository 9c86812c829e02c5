# SPDX-License-Identifier: Apache-2.0
"""Find the resident programs of a lab cloud, and freeze each in turn."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from contextlib import contextmanager

from tests.support.guests.cloud import Guest, Site
from tests.support.status import TIMEOUT_S
from tests.support.zone.api import wait_for

# A service that systemd keeps running, and whose main process has the runtime's tree open. Not by its heartbeat, which
# a new program may lack.
LIST = """
for unit in $(systemctl list-units --type=service --state=running --plain --no-legend | cut -d' ' -f1); do
    if [ "$(systemctl show --value --property=Restart "$unit")" = always ] &&
        ls -l "/proc/$(systemctl show --value --property=MainPID "$unit")/fd" | grep -q 'nebula-ha/runtime/.*/entries$'
    then echo "${unit%.service}"; fi
done
"""
HEARTBEATS = "ls /run/nebula-alive"
# The longest limit of a heartbeat while its process is frozen, and the time until a status has the result.
NOTICED_S = 120 + 90
RECOVERED_S = 90
HUNG = ("program_hung", "process_hung")
VM = "beside-frozen-programs"


def find_residents(site: Site, hosts: list[str]) -> dict[str, str]:
    """Return each resident program's unit, with the first of the hosts that runs it."""
    found: dict[str, str] = {}
    for host in hosts:
        units = site.shell(host, LIST, 120).split()
        assert sorted(units) == sorted(site.shell(host, HEARTBEATS).split()), host
        found = {**dict.fromkeys(units, host), **found}
    return found


def list_hangs(site: Site, host: str, options: str = "") -> str:
    """Return the hangs in a host's status. Without options, that has the results that monitoring has too."""
    status = json.loads(site.shell(host, f"nebula-ha status --json {options} || [ $? -le 3 ]", 180))
    return " ".join(one["sentence"] for one in status["problems"] if one["code"] in HUNG)


def freeze(site: Site, host: str, unit: str) -> tuple[str, int]:
    """Stop a unit's main process until it is `restarted` or `named` by health. Return which, and the seconds."""
    show = f"systemctl show --value --property=MainPID {unit}"
    pid = int(site.shell(host, show))

    def observe() -> str:
        if int(site.shell(host, show)) not in (0, pid):
            return "restarted"
        return "named" if f" {unit} on {host} " in list_hangs(site, host) else ""

    def works() -> bool:
        state = site.shell(host, f"systemctl show --value --property=ActiveState {unit}").strip()
        return state == "active" and not list_hangs(site, host, f"--timeout={TIMEOUT_S}")

    # To kill, 0 is the shell's own process group.
    assert pid, f"{unit} does not run on {host}"
    site.shell(host, f"kill -s STOP {pid}")
    began = time.monotonic()
    try:
        outcome = wait_for(observe, bool, NOTICED_S, every=3), round(time.monotonic() - began)
    finally:
        site.shell(host, f'[ "$({show})" != {pid} ] || kill -s CONT {pid}')
    assert wait_for(works, bool, RECOVERED_S, every=3), f"{unit} does not recover on {host}"
    return outcome


@contextmanager
def temporary_vm(site: Site, node: str) -> Iterator[Guest]:
    try:
        yield site.instantiate(VM, node=node)
    finally:
        if guest := site.guests().get(VM):
            site.call("one.vm.action", "terminate-hard", guest.number)
            assert VM not in wait_for(site.guests, lambda guests: VM not in guests, 120)


def check_frozen_programs(site: Site, figures: list[str]) -> None:
    """Require that each frozen program is noticed, and that this costs no VM, mount or leader.

    The leader is used only for programs that no other host runs, because its peers fence it if its health agent hangs.
    """
    leader = site.leader().name
    hosts = sorted(site.hosts(), key=lambda name: name == leader)
    residents = find_residents(site, hosts)
    assert not list_hangs(site, hosts[0])
    with temporary_vm(site, hosts[0]) as guest:
        # A frozen QEMU has the state T.
        script = f"pidof ceph-fuse; pgrep --runstates R,S,D --full '[g]uest=one-{guest.number},' || [ $? = 1 ]"
        before = site.shell(hosts[0], script).splitlines()
        assert len(before) == 2, before
        outcomes = {unit: freeze(site, host, unit) for unit, host in residents.items()}
        figures += [
            f"Frozen {unit}: {how or 'unnoticed'} after {seconds} s" for unit, (how, seconds) in outcomes.items()
        ]
        assert all(how for how, _seconds in outcomes.values()), outcomes
        assert outcomes["nebula-cephfs"][0] == "named"
        assert outcomes["nebula-vm-guard"][0] == "restarted"
        # The VM guard freezes the VMs for a moment after its own stall.
        assert wait_for(lambda: site.shell(hosts[0], script).splitlines(), before.__eq__, RECOVERED_S) == before
        assert site.guests()[VM] == guest
    site.wait_until_healthy()
    assert site.leader().name == leader
