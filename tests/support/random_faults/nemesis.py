"""Inject a schedule's faults. The nemesis ends what it has begun, and repairs nothing else."""

from __future__ import annotations

import contextlib
import re
import time
from collections.abc import Callable, Collection, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor

from lab.hosts import machines, network
from lab.hosts.cgroups import groups
from lab.hosts.plan import Host
from tests.support.gray.congestion import congest
from tests.support.gray.faults import drop
from tests.support.guests import trial
from tests.support.guests.cloud import Site
from tests.support.random_faults.generator import UNIT_FAULTS, Fault
from tests.support.random_faults.history import History, Injection
from tests.support.random_faults.observe import ERRORS, QUERY, ask_hosts, list_packages, run_inside
from tests.support.random_faults.workload import OPERATIONS, Owner
from tests.support.units import list_units
from tests.support.zone import raft
from tests.support.zone.api import wait_for

SIGNAL = "systemctl kill --kill-whom=main --signal="
COMMANDS = {
    "kill-unit": f"{SIGNAL}KILL",
    "terminate-unit": f"{SIGNAL}TERM",
    "freeze-unit": "systemctl kill --signal=STOP",
    "restart-unit": "systemctl restart --no-block",
}
LOSSES = [f"{share} % {way}" for share in (20, 50, 100) for way in ("sent", "received")]
# A shutdown waits five minutes for a guest that ignores the power button.
REBOOT_S, REINSTALL_S = 480, 2400
LIBVIRT = "libvirtd.service libvirtd.socket libvirtd-ro.socket libvirtd-admin.socket"
HOLD = "DO SLEEP(30)"
# A full table's error. It is bound to one host and ends by itself, as a copy of the database may include the trigger.
REFUSED = "lab_refusal"
REFUSAL = f"""mariadb opennebula <<SQL
DELIMITER //
CREATE OR REPLACE TRIGGER {REFUSED} BEFORE INSERT ON template_pool FOR EACH ROW
IF @@hostname = '$(uname -n)' AND UNIX_TIMESTAMP() < $(($(date +%s) + {{seconds}})) THEN
    SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 1114, MESSAGE_TEXT = '{REFUSED}';
END IF//
SQL
"""


def reinstall(site: Site, host: str, packages: Collection[str]) -> None:
    """Reinstall packages, which runs the scripts of an upgrade."""
    command = "DEBIAN_FRONTEND=noninteractive apt-get install --reinstall --yes --option=DPkg::Lock::Timeout=120"
    output = site.shell(host, f"{command} {' '.join(packages)} </dev/null", REINSTALL_S)
    skipped = set(packages).difference(re.findall(r"^Setting up ([^ :]+)", output, re.MULTILINE))
    assert not skipped, f"apt has not reinstalled {sorted(skipped)}"


def list_service_packages(site: Site, host: str) -> set[str]:
    """Return Debian's packages that have a systemd service. The others' scripts restart nothing."""
    owners = site.shell(host, "dpkg-query --search '*/systemd/system/*.service'")
    return set(re.findall(r"^([^ :]+)", owners, re.MULTILINE)) & list_packages(site, host).keys()


def await_units(site: Site, host: str) -> list[str]:
    """sshd drops connections for a moment after a freeze, and while the host boots."""

    def read() -> list[str]:
        with contextlib.suppress(*ERRORS):
            return list_units(site, host)
        return []

    units = wait_for(read, bool, 20, 2)
    assert units, f"{host} does not respond"
    return units


def read_boot(site: Site, host: Host) -> str:
    with contextlib.suppress(*ERRORS):
        return site.shell(host.name, "cat /proc/sys/kernel/random/boot_id", 20)
    return ""


@contextlib.contextmanager
def stopped_libvirt(host: Host) -> Iterator[None]:
    """Stop libvirtd so that no socket starts it."""
    try:
        run_inside(host, f"systemctl mask --runtime {LIBVIRT}; systemctl stop {LIBVIRT}", 120)
        yield
    finally:
        run_inside(host, f"systemctl unmask --runtime {LIBVIRT}; systemctl start {LIBVIRT}", 120)


@contextlib.contextmanager
def locked_hosts(leader: Host) -> Iterator[None]:
    """Lock the hosts' table. oned then stores a migration's target, and waits before it starts the migration."""
    find = f"{QUERY} \"SELECT id FROM information_schema.processlist WHERE info = '{HOLD}'\""
    with ThreadPoolExecutor() as pool:
        pool.submit(run_inside, leader, f"{QUERY} 'LOCK TABLES host_pool READ; {HOLD}'", 60)
        session = wait_for(lambda: run_inside(leader, find).strip(), bool, 15, 0.1)
        assert session, "the table was not locked"
        try:
            yield
        finally:
            run_inside(leader, f"{QUERY} 'KILL {session}'")


def kill_during(leader: Host, request: Callable[[], object], delay_s: float) -> None:
    """Kill oned this long after the start of a request, which may still be waiting for its response."""
    with ThreadPoolExecutor() as pool:
        sent = pool.submit(request)
        time.sleep(delay_s)
        run_inside(leader, f"{SIGNAL}KILL opennebula")
    sent.result()


def interrupt(site: Site, fault: Fault, record: Injection, owner: Owner) -> None:
    name = wait_for(lambda: raft.leader(site.servers()), bool, 30, 1)
    assert name, "the zone has no leader"
    leader, is_held = site.lab.host(name), fault.kind == "interrupt-migration"
    kind = "migrate" if is_held else fault.choose(OPERATIONS)
    request = owner.prepare(kind, fault.pick) or owner.prepare(kind := "create", fault.pick)
    assert request
    record.target = f"{kind} on {name}"
    with locked_hosts(leader) if is_held else contextlib.nullcontext():
        kill_during(leader, request, 3 if is_held else float(fault.choose(("0.2", "0.5", "1", "2", "4"))))


def refuse_writes(host: Host, seconds: int) -> None:
    """Let a database refuse new templates, and require that one has come meanwhile."""

    def count() -> int:
        return int(run_inside(host, f"cat /var/log/one/oned.log* | grep --text {REFUSED} | wc -l"))

    before = count()
    run_inside(host, REFUSAL.format(seconds=seconds))
    time.sleep(seconds)
    assert count() > before, "no write came"


def remove_refusals(site: Site) -> None:
    def remove(name: str) -> None:
        with contextlib.suppress(*ERRORS):  # a trigger that stays has expired
            run_inside(site.lab.host(name), f"{QUERY} 'DROP TRIGGER IF EXISTS {REFUSED}'", 5)

    ask_hosts(site, remove)


def inject(site: Site, fault: Fault, record: Injection, undo: contextlib.ExitStack, owners: Sequence[Owner]) -> None:
    host = site.lab.host(fault.host)
    if fault.kind in UNIT_FAULTS:
        record.target = unit = fault.choose(await_units(site, host.name))
        run_inside(host, f"{COMMANDS[fault.kind]} {unit}")
        if fault.kind == "freeze-unit":  # a watchdog may have ended the unit meanwhile
            has_ended = f"[ $(systemctl show --value --property=MainPID {unit}) = 0 ]"
            undo.callback(run_inside, host, f"{has_ended} || systemctl kill --signal=CONT {unit}")
    elif fault.kind == "libvirt":
        undo.enter_context(stopped_libvirt(host))
        with contextlib.suppress(*ERRORS):  # the fault stands without the API
            if request := next(filter(None, (one.prepare("undeploy", fault.pick, host.name) for one in owners)), None):
                record.target = f"with the undeployment of {request().vm}"
    elif fault.kind == "refusal":
        undo.callback(remove_refusals, site)
        refuse_writes(host, fault.seconds)
    elif fault.kind.startswith("interrupt"):
        interrupt(site, fault, record, owners[fault.pick % len(owners)])
    elif fault.kind == "reinstall":
        record.target = fault.choose(list_service_packages(site, host.name))
        reinstall(site, host.name, [record.target])
    elif fault.kind == "loss":
        record.target = fault.choose(LOSSES)
        match = f"numgen random mod 100 <= {int(record.target.split()[0]) - 1}"
        undo.enter_context(drop(site, host.link, *((match, "") if "sent" in record.target else ("", match))))
    elif fault.kind == "congestion":
        undo.enter_context(congest(site.lab, host))
    elif fault.kind == "link":
        network.switch(host, "down")
        undo.callback(network.switch, host, "up")
    elif fault.kind == "freeze":
        undo.callback(groups().freeze, host, thaw=True)
        groups().freeze(host)
    elif fault.kind == "power":
        undo.callback(machines.power_on, site.lab, host)
        trial.off(host)
    else:
        record.target = read_boot(site, host).strip()
        run_inside(host, "systemctl reboot --no-block")


def carry_out(site: Site, schedule: Sequence[Fault], history: History, owners: Sequence[Owner]) -> None:
    """Inject each host's faults in a thread of its own, and return when the last has ended."""
    began = time.monotonic()

    def disturb(host: Host) -> None:
        for fault in (fault for fault in schedule if fault.host == host.name):
            time.sleep(max(0.0, began + fault.at - time.monotonic()))
            history.faults.append(record := Injection(time.monotonic(), host.name, fault.kind))
            try:
                with contextlib.ExitStack() as undo:
                    inject(site, fault, record, undo, owners)
                    if fault.kind in ("power", "freeze", "link", "loss", "congestion", "freeze-unit", "libvirt"):
                        time.sleep(fault.seconds)
            except ERRORS as error:
                record.error = f"{type(error).__name__}: {error}"
            record.ended = time.monotonic()
            print(f"{record.at - began:4.0f} s: {host.name} {fault.kind} {record.target} {record.error}", flush=True)
        # Only the last reboot is awaited, because later faults may hit a host that is still shutting down.
        left = {"", *(one.target for one in history.faults if (one.host, one.kind) == (host.name, "reboot"))}
        if len(left) > 1:
            wait_for(lambda: read_boot(site, host).strip(), lambda boot: boot not in left, REBOOT_S, 3)
            record.ended = time.monotonic()

    machines.each(disturb, site.lab.hosts)
