"""Load alone kills nothing that is merely slow, while two tenants write through the API and inside their guests."""

import contextlib
import json
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from lab.hosts.cgroups import groups
from tests.support.client.rpc import call
from tests.support.everyday.settings import GROUPS
from tests.support.guests.cloud import IMAGE, Site
from tests.support.random_faults import checkers, writers
from tests.support.random_faults.checkers import RUNNING, Finding
from tests.support.random_faults.observe import ERRORS, list_vms, run_inside
from tests.support.random_faults.run import RECOVERY_S, Run
from tests.support.random_faults.workload import IDLE, TERMINATING
from tests.support.tenants.users import list_ids
from tests.support.zone.api import wait_for

pytestmark = pytest.mark.usefixtures("real_opennebula", "backup_server", "no_quotas")

# The storm's VMs are terminated once BOOTED of them run, or one after STORM_S.
VMS, BOOTED, STORM_S = 30, 8, 120
NO_QUOTA = -2
# All hosts together get this share of a core.
CORES, STARVED_S = 1 / 3, 100
# The files that limit a cgroup's microseconds of CPU time in each 100 ms, and their values for no limit.
UNLIMITED = {"cpu.cfs_quota_us": "-1", "cpu.max": "max"}
# From systemd's message catalog. systemd schedules a restart after each death of oned.
STARTED, RESTART_SCHEDULED = "39f53479d3a045ac8e11786248231fbf", "5eb03494b6584870a536b337290809b3"
KILL = "Killing oned, because"
LOST_QUORUM = re.compile(f"{KILL} (it leads without a quorum|the other servers have replaced it as the leader)")
HARM = re.compile(
    r": (fencing it|blocklisting it|revoking its watchdog lease|freezing one-)|^Because of the fault of"
    r"|^(nebula-|opennebula)\S*: (Watchdog timeout|start\S* operation timed out)"
)


@pytest.fixture
def no_quotas(site):
    """Lift the groups' limit on VMs, which the cloud of the scenario takeover has."""
    groups_by_name = list_ids(site, "group")
    with contextlib.ExitStack() as stack:
        for group in (groups_by_name[name] for name in GROUPS):
            if (limit := int(site.read("group", group).findtext("VM_QUOTA/VM/VMS", -1))) >= 0:
                site.call("one.group.quota", group, f"VM=[VMS={NO_QUOTA}]")
                stack.callback(site.call, "one.group.quota", group, f"VM=[VMS={limit}]")
        yield


def storm(run):
    """One tenant creates all VMs at once, and later terminates them all at once."""
    tenant = run.owners[0].writer.owner
    api, template = tenant.api, IDLE.format(tenant.find("image", IMAGE), tenant.find("vn", "lan"))

    def send(method, calls):
        with ThreadPoolExecutor(VMS) as pool:
            return list(pool.map(lambda words: call(api.api, method, (api.session, *words), STORM_S, api.ca), calls))

    def list_storm():
        with contextlib.suppress(*ERRORS):
            return [vm for vm in list_vms(api) if vm.name.startswith("storm-")]

    def count_running():
        return sum(vm.state == RUNNING for vm in list_storm() or ())

    def terminate():
        """oned refuses this while a VM is starting, so it is repeated."""
        vms = list_storm()
        send("one.vm.action", [("terminate-hard", vm.id) for vm in vms or () if vm.state not in TERMINATING])
        return vms

    ends = time.monotonic() + STORM_S
    try:
        answers = send("one.vm.allocate", [(template.replace("idle", f"storm-{n}"), False) for n in range(VMS)])
        refusals = [answer.reason for answer in answers if answer.outcome != "acknowledged"]
        assert 3 * len(refusals) < VMS, refusals
        wait_for(count_running, BOOTED.__le__, ends - time.monotonic(), 5)
        assert wait_for(count_running, bool, RECOVERY_S, 5), "no VM of the storm has started"
    finally:
        left = wait_for(terminate, lambda vms: vms == [], RECOVERY_S, 10)
    assert left == [], "the storm's VMs were not terminated"


def starve(run):
    """Throttle the lab's hosts from outside, where no priority of theirs helps. The limit also ends if pytest dies."""
    hosts = run.site.lab.hosts
    candidates = (folder / name for host in hosts for folder in groups().folders(host) for name in UNLIMITED)
    files = [path for path in candidates if path.exists()]
    assert len(files) == len(hosts), "each host needs a cgroup with the CPU controller"

    def count_throttles():
        return [int(re.search(r"nr_throttled (\d+)", path.with_name("cpu.stat").read_text())[1]) for path in files]

    before, quota = count_throttles(), round(100_000 * CORES / len(hosts))
    script = f"""
        trap 'for file; do echo {UNLIMITED[files[0].name]} >"$file"; done' EXIT
        for file; do echo {quota} >"$file"; done
        sleep {STARVED_S}
    """
    with subprocess.Popen(["sh", "-ec", script, "sh", *files], start_new_session=True) as limit:
        assert limit.wait() == 0
    assert all(now > earlier for now, earlier in zip(count_throttles(), before, strict=True))


def check_journal(host, entries):
    kills, deaths, is_starting = 0, 0, False
    for entry in entries:
        message = str(entry.get("MESSAGE"))
        if entry.get("UNIT") == "opennebula.service" and entry.get("MESSAGE_ID") in (STARTED, RESTART_SCHEDULED):
            is_starting = entry["MESSAGE_ID"] == RESTART_SCHEDULED
            deaths += is_starting
        kills += KILL in message
        # A starting oned is no leader, whatever the reason says.
        if HARM.search(message) or (KILL in message and (is_starting or not LOST_QUORUM.search(message))):
            yield Finding("load", f"{host}: {message}")
    if deaths > kills:
        yield Finding("load", f"oned on {host} died {deaths} times, but only {kills} reasons are logged")


def test_load_kills_only_a_leader_that_has_lost_its_quorum(site: Site, figures: list[str]) -> None:
    run = Run(site, "load")
    with contextlib.ExitStack() as stack:
        stack.callback(run.save)
        with contextlib.ExitStack() as workload:
            for owner in run.owners:
                workload.enter_context(owner.writing())
            workload.enter_context(writers.watching(site, run.history.sightings, 2))
            assert wait_for(lambda: list(checkers.check_progress(run.history, 0)), [].__eq__, 60) == []
            since = time.time()
            for load in (storm, starve):
                began = time.monotonic()
                # A load that fails must not hide the other's result, or the journals' evidence.
                try:
                    load(run)
                except ERRORS as error:
                    run.findings.append(Finding("load", f"{load.__name__}: {error}"))
                ended = time.monotonic()
                run.findings += run.converge(RECOVERY_S, 0)
                figures.append(
                    f"{load.__name__}: {ended - began:.0f} s, healthy {time.monotonic() - ended:.0f} s later"
                )
        for host in site.lab.hosts:
            query = f"journalctl --since=@{since:.0f} --all --output=json --output-fields=MESSAGE,MESSAGE_ID,UNIT"
            entries = [json.loads(line) for line in run_inside(host, query, 60).split("\n") if line]
            assert entries, host.name
            run.findings += check_journal(host.name, entries)
        run.findings += checkers.check_no_restarts(run.history)
        run.check_writes()
    run.require_no_findings(figures)
