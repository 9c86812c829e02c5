"""One run: start the workload, disturb the cloud, wait without helping, and report every violated check."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import re
import shutil
import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from lab.hosts import machines
from lab.hosts.plan import Host
from plugins.module_utils._ceph.backoff import MAX_DELAY_S, RECORDS
from tests.support.drift.play import ROOT
from tests.support.gray.cloud import forget_relapses
from tests.support.guests import client
from tests.support.guests.cloud import Site
from tests.support.random_faults import checkers, observe, writers
from tests.support.random_faults.checkers import Finding
from tests.support.random_faults.history import History
from tests.support.random_faults.observe import QUERY, ask_hosts
from tests.support.random_faults.workload import PAUSE_S, Owner, repeating, start_guests
from tests.support.status import read_status
from tests.support.zone import database
from tests.support.zone.api import wait_for
from tests.support.zone.database import SKIPPED, TERM_FALLS

RECOVERY_S, RESUME_PAUSE_S = 300, 4
VM_LOGS = "find /var/log/one /var/log/libvirt -regex '.*[/-]{vm}[.]log' -exec cat {{}} +"
TEMPLATES = f"{QUERY} 'SELECT name FROM template_pool'"
DUMP = "mariadb-dump --single-transaction --skip-extended-insert --order-by-primary opennebula"


def attempt(check: Callable[[], Iterable[Finding]]) -> list[Finding]:
    """Return a check's findings. It is one too if the cloud cannot be read, and the other checks still run."""
    try:
        return list(check())
    except observe.ERRORS as error:
        return [Finding("unreadable", f"{type(error).__name__}: {error}")]


class Run:
    """A run on a healthy cloud, which leaves its files in tests/output/random-faults/NAME."""

    def __init__(self, site: Site, name: str) -> None:
        self.site, self.name, self.history = site, name, History()
        self.folder = ROOT / "tests/output/random-faults" / name
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(parents=True)
        self.findings: list[Finding] = []
        self.began, self.recovery_s, self.backoff_s = time.time(), 0.0, 0.0
        # An earlier run's faults would lengthen this one's backoff.
        forget_relapses(site)
        machines.each(lambda host: site.shell(host.name, f"rm -f {RECORDS}/*"), site.lab.hosts)
        self.owners = [Owner(site, vm, self.history, f"{name} {index}") for index, vm in enumerate(start_guests(site))]
        self.before = wait_for(partial(observe.take_snapshot, site), lambda cloud: not cloud.problems, RECOVERY_S, 5)
        assert checkers.check_convergence(self.history, self.before, self.before) == [], "before any fault"

    def resuming(self, everything: bool) -> contextlib.AbstractContextManager[None]:
        return repeating([partial(owner.resume, everything) for owner in self.owners], RESUME_PAUSE_S)

    @contextlib.contextmanager
    def operating(self) -> Iterator[None]:
        with repeating([owner.operate for owner in self.owners], PAUSE_S), self.resuming(everything=True):
            yield

    @contextlib.contextmanager
    def checked(self, recovery_s: float = RECOVERY_S, outages: bool = True) -> Iterator[None]:
        """Write during the block and the recovery from it, and then collect the findings and their evidence.

        Without outages, no guest may restart, and no backoff extends the time for the recovery.
        """
        with contextlib.ExitStack() as stack:
            stack.callback(self.save)
            with contextlib.ExitStack() as load:
                for owner in self.owners:
                    load.enter_context(owner.writing())
                load.enter_context(writers.watching(self.site, self.history.sightings, 2))
                assert wait_for(lambda: list(checkers.check_progress(self.history, 0)), [].__eq__, 60) == []
                yield
                # The cloud has to restart all other VMs by itself.
                load.enter_context(self.resuming(everything=False))
                ended = max((fault.ended for fault in self.history.faults), default=0) or time.monotonic()
                self.findings += self.converge(ended + recovery_s - time.monotonic(), MAX_DELAY_S if outages else 0)
                self.recovery_s = time.monotonic() - ended
                if not self.findings:
                    self.findings += attempt(self.check_operations)
            self.check_writes()
            if not outages:
                self.findings += checkers.check_no_restarts(self.history)

    def converge(self, seconds: float, max_backoff_s: float) -> list[Finding]:
        """Return as soon as all checks hold, or else their findings after this time plus that of any backoff."""
        since, waived = time.monotonic(), 0.0

        def check() -> list[Finding]:
            nonlocal waived
            cloud = observe.take_snapshot(self.site)
            if any(host.backs_off for host in cloud.hosts.values()):
                waived = min(waived + time.monotonic() - polled, max_backoff_s)
            return checkers.check_convergence(self.history, self.before, cloud)

        while True:
            polled = time.monotonic()
            time.sleep(3)
            found = [*attempt(check), *checkers.check_progress(self.history, since)]
            if not found or time.monotonic() > since + seconds + waived:
                self.backoff_s += waived
                return found

    def check_operations(self) -> list[Finding]:
        """What an interrupted operation has left must not obstruct the next, and the cloud must stay healthy."""
        with ThreadPoolExecutor() as pool:
            list(pool.map(Owner.try_every_operation, self.owners))
        return self.converge(60, 0)

    def check_writes(self) -> None:
        def check_database(host: str) -> Iterator[Finding]:
            yield from checkers.check_api_writes(self.history, host, self.site.shell(host, TEMPLATES).split())
            if skipped := self.site.shell(host, f'{QUERY} "{SKIPPED}"').split():
                yield Finding("lost writes", f"{host} has skipped the Raft records {', '.join(skipped)}")
            if falls := self.site.shell(host, f'{QUERY} "{TERM_FALLS}"').split():
                yield Finding("terms", f"the term falls at the Raft records {', '.join(falls)} of {host}")

        def check_disk(owner: Owner) -> Iterable[Finding]:
            disk = wait_for(lambda: client.ask(owner.guest.address, "records", 30), bool, 60)
            assert disk, f"the guest of VM {owner.guest.number} does not return its records"
            return checkers.check_guest_writes(self.history, owner.guest.number, client.parse_disk(disk))

        def await_database(host: str) -> list[Finding]:
            """A follower applies the last write only with the next heartbeat."""
            return wait_for(partial(attempt, partial(check_database, host)), [].__eq__, 10, 2)

        for found in ask_hosts(self.site, await_database).values():
            self.findings += found
        self.findings += attempt(self.compare_databases)
        for owner in self.owners:
            self.findings += attempt(partial(check_disk, owner))
        self.findings += checkers.check_single_writers(self.history.sightings)

    def compare_databases(self) -> list[Finding]:
        """Compare the front-ends' tables, and keep their dumps if they differ."""
        readings = []

        def compare() -> list[Finding]:
            readings.append(ask_hosts(self.site, lambda host: database.contents(self.site.machines[host])))
            return list(checkers.check_databases(readings))

        if found := wait_for(compare, [].__eq__, 30, 2):
            for host, dump in ask_hosts(self.site, lambda host: self.site.shell(host, DUMP)).items():
                (self.folder / f"{host}.sql").write_text(dump)
        return found

    def save(self) -> None:
        """Write the history with the journals' clock, each host's logs, and each finding with the lines about it."""
        events, offset = [], time.time() - time.monotonic()
        for kind, items in dataclasses.asdict(self.history).items():
            for who, some in items.items() if isinstance(items, dict) else [("", items)]:
                events += [(one.get("at") or one["sent"], f"{kind} {who} {json.dumps(one)}") for one in some]
        lines = (f"{time.strftime('%T', time.gmtime(at + offset))} {text}\n" for at, text in sorted(events))
        (self.folder / "history.txt").write_text("".join(lines))
        vms = {one.subject for one in self.findings if isinstance(one.subject, int)}
        scripts = {
            "journal": f"journalctl --utc --no-pager --since=@{self.began:.0f}",
            "oned": "tail --lines=50000 /var/log/one/oned.log",
            **{f"vm-{vm}": VM_LOGS.format(vm=vm) for vm in vms},
        }

        def collect(host: Host) -> None:
            for name, script in scripts.items():
                with contextlib.suppress(*observe.ERRORS):
                    (self.folder / f"{host.name}-{name}.log").write_text(observe.run_inside(host, script, 60))
            with contextlib.suppress(*observe.ERRORS):
                status = read_status(self.site.lab, host.name)
                (self.folder / f"{host.name}-status.json").write_text(json.dumps(status, indent=1))

        machines.each(collect, self.site.lab.hosts)
        journals = [path.read_text().splitlines() for path in sorted(self.folder.glob("*-journal.log"))]
        with (self.folder / "findings.txt").open("w") as report:
            print(self.summarize(), file=report)
            for finding in self.findings:
                print(f"\n{finding}", file=report)
                subject = finding.subject
                about = re.compile(rf"(VM |one-|\(){subject}\b" if isinstance(subject, int) else re.escape(subject))
                for journal in journals if subject != "" else ():
                    report.writelines(f"    {line}\n" for line in list(filter(about.search, journal))[-12:])

    def summarize(self) -> str:
        """Return the counts for docs/figures.md."""
        history = self.history
        faults = Counter(one.kind for one in history.faults if not one.error)
        asked = Counter(one.kind for one in history.operations)
        done = Counter(one.kind for one in history.operations if one.succeeded)
        shares = ", ".join(f"{kind} {done[kind]}/{asked[kind]}" for kind in asked)
        api = sum(not write.error for writes in history.api_writes.values() for write in writes)
        return (
            f"{self.name}: {faults.total()} faults {dict(faults)}, {len(history.faults) - faults.total()} missed; "
            f"{api} API writes and {sum(map(len, history.guest_writes.values()))} guest writes acknowledged; "
            f"{asked.total()} operations, seen to succeed: {shares}; "
            f"recovery {self.recovery_s:.0f} s, backoff {self.backoff_s:.0f} s; {len(self.findings)} findings"
        )

    def require_no_findings(self, figures: list[str]) -> None:
        figures.append(self.summarize())
        assert not self.findings, "\n".join([f"see {self.folder}/findings.txt", *map(str, self.findings)])
