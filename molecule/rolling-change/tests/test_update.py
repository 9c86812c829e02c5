"""An update of the collection is killed between two hosts. It leaves the cloud with other code, so it runs last."""

from pathlib import Path

from tests.support.drift.play import run
from tests.support.interrupt.kill_points import KillPoint
from tests.support.interrupt.run import kill
from tests.support.members.steps import check, under_writes
from tests.support.status import read_status
from tests.support.zone.api import wait_for

# Every resident program imports this file.
FRAME = "ansible_collections/nebula/ha/plugins/daemons/lib/resident.py"
FIRST_RESTART = KillPoint("rolling_restart : Restart the units whose files changed", results=1)
PROCESSES = "for unit in $(ls /run/nebula-alive); do echo $unit $(systemctl show --value -p MainPID $unit); done"


def list_processes(machines, names):
    """Return the host, unit and process ID of each resident program."""
    return {(name, *line.split()) for name in names for line in machines[name].check_output(PROCESSES).splitlines()}


def test_update_that_is_killed_between_two_hosts_is_finished_by_the_next_run(
    lab, zone, machines, inventory, from_tarball: Path, monkeypatch, tmp_path, figures
):
    names = [host.name for host in lab.of("frontends")]
    with (from_tarball / FRAME).open("a") as frame:
        frame.write("\nLATER_VERSION = True\n")
    monkeypatch.setenv("ANSIBLE_COLLECTIONS_PATH", str(from_tarball))
    before = list_processes(machines, names)

    def await_status(versions_differ):
        def agrees(status):
            codes = {problem["code"] for problem in status["problems"]}
            return status["healthy"] and ("versions_differ" in codes) == versions_differ

        status = wait_for(lambda: read_status(lab, names[0]), agrees, 120)
        assert agrees(status), status["problems"]

    def update():
        kill("nebula.ha.site", inventory, FIRST_RESTART, tmp_path)
        await_status(versions_differ=True)
        kept = before & list_processes(machines, names)
        assert {unit for _, unit, _ in kept} & {unit for _, unit, _ in before - kept}, "no program has two versions"
        return run("nebula.ha.site", inventory)

    check(under_writes(zone, "update-", names, update), "A killed update", figures)
    await_status(versions_differ=False)
    assert not before & list_processes(machines, names)
    assert not run("nebula.ha.site", inventory).must_succeed().changes
