"""Settings, passwords and code change while clients write. Each test continues from the one before."""

from __future__ import annotations

import dataclasses
import ssl
from collections.abc import Iterator, Mapping
from pathlib import Path

import pytest
from testinfra.host import Host

from lab.hosts.plan import Lab
from lab.molecule import releases
from lab.source import replace_packages
from tests.support.client.open_connections import held
from tests.support.client.rpc import call
from tests.support.client.web import find_start_page
from tests.support.drift.play import Run, run
from tests.support.interrupt.kill_points import KillPoint
from tests.support.interrupt.run import kill
from tests.support.members.steps import Zone, check, under_writes
from tests.support.status import read_status
from tests.support.zone import api, raft
from tests.support.zone.raft import problems

NAMES = ("fe1", "fe2", "fe3")
NEXT_RELEASE = "7.4.1"
# Options that force one certificate renewal.
LONGER = ("--extra-vars", '{"balancer_certificate_days": 800}')
KEY = "/etc/haproxy/one.pem.key"
# Every resident program imports this file.
FRAME = "ansible_collections/nebula/ha/plugins/daemons/lib/resident.py"
FIRST_RESTART = KillPoint("rolling_restart : Restart the units whose files changed", results=1)
PROCESSES = "for unit in $(ls /run/nebula-alive); do echo $unit $(systemctl show --value -p MainPID $unit); done"


def term(zone: Zone) -> int:
    return raft.term(api.servers(zone.endpoints(NAMES), zone.session))


@pytest.mark.soak
def test_certificate_renewal_drops_no_client_connection(zone: Zone, inventory: Path, figures: list[str]) -> None:
    """No page or call fails, even one in progress: each balancer's old process finishes its requests."""
    assert api.wait_until_healthy(zone.endpoints(NAMES), zone.session, 60) == []
    address = (zone.cloud.address, 443)
    certificate, before = ssl.get_server_certificate(address), term(zone)
    with held(find_start_page(zone.cloud.web, zone.cloud.ca), zone.cloud.api, zone.cloud.ca) as responses:
        step = under_writes(zone, "certified-", NAMES, lambda: run("playbooks/site.yml", inventory, *LONGER))
    check(step, "certificates", figures)
    assert step.failed == []
    assert ssl.get_server_certificate(address) != certificate
    assert set(responses) == {"page: 200", "call: 200"}, responses
    assert min(responses.values()) >= 10
    # The VIP did not move, and no oned was restarted.
    assert len({call.balanced_by for call in step.calls if call.balanced_by}) == 1
    assert term(zone) == before
    run("playbooks/site.yml", inventory, *LONGER).must_change_nothing()


@pytest.mark.soak
def test_hosts_enter_and_leave_maintenance(zone: Zone, inventory: Path, figures: list[str]) -> None:
    """Maintain the leader, then a balancer. There is no terminal to prompt on, so a second run ends the maintenance."""
    led = zone.leads(NAMES).name

    def maintain(name: str, *more: str) -> Run:
        return run("playbooks/maintain.yml", inventory, "--extra-vars", " ".join((f"maintain_host={name}", *more)))

    def play() -> Run:
        assert f"{led} stays out of service" in " ".join(maintain(led).failures)
        assert zone.leads([name for name in NAMES if name != led]).name != led
        maintain(led, "maintain_done=true").must_succeed()
        assert "lb1 stays out of service" in " ".join(maintain("lb1").failures)
        return maintain("lb1", "maintain_done=true")

    step = under_writes(zone, "maintained-", NAMES, play)
    check(step, "machines maintained", figures)
    assert step.failed == []


@pytest.mark.soak
def test_certificate_that_does_not_match_its_key_is_replaced(machines: Mapping[str, Host], inventory: Path) -> None:
    """A run killed after creating a key leaves it with the old certificate, which HAProxy would reject at its start."""
    balancer = machines["lb2"]
    balancer.check_output("rm %s", KEY)
    balancer.check_output("openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out %s", KEY)
    repaired = run("playbooks/site.yml", inventory, *LONGER, "--limit", "balancers").must_succeed()
    assert {change.host for change in repaired.changes} == {"lb2"}, repaired.changes
    balancer.check_output("haproxy -c -f /etc/haproxy/haproxy.cfg")


@pytest.fixture(scope="module")
def declared() -> list[str]:
    """The playbook options of the last change, which later runs must repeat so that they do not undo it."""
    return []


def roll_out(zone: Zone, inventory: Path, options: list[str], what: str, figures: list[str]) -> None:
    """Apply a change that restarts every oned. It needs only one election, because the leader restarts last."""
    assert api.wait_until_healthy(zone.endpoints(NAMES), zone.session, 60) == []
    before = term(zone)
    step = under_writes(zone, "rolled-", NAMES, lambda: run("playbooks/site.yml", inventory, *options))
    check(step, what, figures)
    assert step.failed == []
    assert term(zone) == before + 1
    run("playbooks/site.yml", inventory, *options).must_change_nothing()


def test_rolling_change_of_settings_causes_one_election(
    zone: Zone, inventory: Path, declared: list[str], figures: list[str]
) -> None:
    declared[:] = ["--extra-vars", '{"one_db_connections": 24, "database_max_connections": 210}']
    roll_out(zone, inventory, declared, "settings of oned and MariaDB", figures)


def publish_faulty(release: str, files: Mapping[str, str], lab: Lab, directory: Path) -> str:
    """Publish a release with these files in place of the cloud's own, and return the option that declares it."""
    packages = releases.build(release, directory)
    releases.replace_files(packages, files)
    replace_packages(packages, lab.repository)
    return f"--extra-vars=one_version={release}"


def observe(machines: Mapping[str, Host]) -> tuple[dict[str, str], list[str]]:
    """Return the process IDs of oned, and the hosts' packages and configuration."""
    pids = {name: machines[name].check_output("systemctl show --property=MainPID opennebula") for name in NAMES}
    packages = [machines[name].check_output("dpkg-query --list 'opennebula*'") for name in (*NAMES, "node1")]
    return pids, packages + [machines[name].file("/etc/one/oned.conf").sha256sum for name in NAMES]


def wait_until_caught_up(zone: Zone, seconds: float) -> list[str]:
    """Wait for a healthy zone in which all have the commits so far. Under writes, the latest indexes rarely agree."""
    goal = max(one.commit for one in api.servers(zone.endpoints(NAMES), zone.session).values() if one)

    def find_problems() -> list[str]:
        servers = api.servers(zone.endpoints(NAMES), zone.session)
        for endpoint, one in servers.items():
            if one and one.commit >= goal:
                servers[endpoint] = dataclasses.replace(one, index=goal, commit=goal)
        return problems(servers)

    return api.wait_for(find_problems, lambda found: not found, seconds)


@pytest.mark.parametrize("mode", [["--check"], []], ids=["check", "run"])
def test_release_that_a_guard_does_not_fit_is_refused_while_all_oned_run(
    mode: list[str], machines: Mapping[str, Host], lab: Lab, inventory: Path, tmp_path: Path
) -> None:
    """The guard's line would find its place, but the method that it overrides has another name."""
    driver = "class TransferManagerDriver\n  def transfer(id, file)\n  end\nend\nif __FILE__ == $0\nend\n"
    files = {"var/lib/one/remotes/VERSION": "7.4.8\n", "usr/lib/one/mads/one_tm.rb": driver}
    before = observe(machines)
    done = run("playbooks/site.yml", inventory, publish_faulty("7.4.8", files, lab, tmp_path), *mode)
    assert "disk_guard does not apply: /usr/lib/one/mads/one_tm.rb does not define" in " ".join(done.failures)
    assert not any(done.changed.values()), done.changes
    assert observe(machines) == before


def test_release_whose_oned_does_not_start_is_rolled_back(
    zone: Zone,
    machines: Mapping[str, Host],
    lab: Lab,
    inventory: Path,
    declared: list[str],
    tmp_path: Path,
    figures: list[str],
) -> None:
    """Only one follower restarts. The repository no longer has the release to which it returns."""
    option = publish_faulty("7.4.9", {"usr/bin/oned": "#!/bin/sh\nexit 1\n"}, lab, tmp_path)
    (pids, installed), first_term = observe(machines), term(zone)

    def play() -> Run:
        failed = run("playbooks/site.yml", inventory, *declared, option)
        assert "was rolled back, and it runs OpenNebula 7.4.0" in " ".join(failed.failures)
        assert wait_until_caught_up(zone, 60) == []
        new_pids, restored = observe(machines)
        assert (restored, sum(new_pids[name] != pids[name] for name in NAMES)) == (installed, 1)
        return run("playbooks/site.yml", inventory, *declared)

    step = under_writes(zone, "rolled-back-", NAMES, play)
    check(step, "a release that is rolled back", figures)
    assert (step.failed, term(zone)) == ([], first_term)


@pytest.mark.soak
def test_rolling_opennebula_upgrade_causes_one_election_and_no_failed_write(
    machines, zone, lab, inventory, declared, tmp_path, figures
) -> None:
    replace_packages(releases.build(NEXT_RELEASE, tmp_path), lab.repository)
    declared[:] = ["--extra-vars", f"one_version={NEXT_RELEASE}"]
    roll_out(zone, inventory, declared, "a later release", figures)
    for name in (*NAMES, "node1"):
        versions = machines[name].check_output("dpkg-query --show --showformat '${Version}\\n' 'opennebula*'")
        assert {version.split("-")[0] for version in versions.split()} == {NEXT_RELEASE}, name
    for endpoint in zone.endpoints(NAMES):
        assert api.ask(endpoint, zone.session, "one.system.version") == NEXT_RELEASE


@pytest.fixture(scope="module")
def restored_vault(inventory: Path) -> Iterator[None]:
    """Restore the vault after the last test, because the shared snapshot has the old passwords."""
    vault = inventory / "group_vars/all/vault.yml"
    kept = vault.read_bytes()
    yield
    vault.write_bytes(kept)


@pytest.mark.usefixtures("restored_vault")
def test_password_change_fails_no_write_and_ends_the_old_password(
    zone: Zone, user: Zone, inventory: Path, declared: list[str], figures: list[str]
) -> None:
    """No call is refused during the change, in particular none between servers."""
    one_auth, old = zone.frontends["fe1"].machine.file("/var/lib/one/.one/one_auth"), zone.session

    def play() -> Run:
        done = run("playbooks/passwords.yml", inventory, *declared)
        # All further checks of the zone need the new password.
        zone.session = user.session = str(one_auth.content_string).strip()
        return done

    step = under_writes(user, "renewed-", NAMES, play)
    check(step, "passwords", figures)
    assert step.failed == []
    assert zone.session != old
    for endpoint in zone.endpoints(NAMES):
        assert "couldn't be authenticated" in call(endpoint, "one.zone.raftstatus", (old,), 2.0).reason
        api.ask(endpoint, zone.session, "one.zone.raftstatus")
    # The vault has the passwords that the cloud uses.
    assert run("playbooks/preflight.yml", inventory, *declared).failures == ()
    run("playbooks/site.yml", inventory, *declared).must_change_nothing()


def list_processes(machines):
    """Return the host, unit and process ID of each resident program on the front-ends."""
    return {(name, *line.split()) for name in NAMES for line in machines[name].check_output(PROCESSES).splitlines()}


def test_update_that_is_killed_between_two_hosts_is_finished_by_the_next_run(
    lab, zone, machines, inventory, declared, from_tarball: Path, monkeypatch, tmp_path, figures
):
    """This test leaves other code on the hosts, so it runs last."""
    with (from_tarball / FRAME).open("a") as frame:
        frame.write("\nLATER_VERSION = True\n")
    monkeypatch.setenv("ANSIBLE_COLLECTIONS_PATH", str(from_tarball))
    before = list_processes(machines)

    def await_status(versions_differ):
        def agrees(status):
            codes = {problem["code"] for problem in status["problems"]}
            return status["healthy"] and ("versions_differ" in codes) == versions_differ

        status = api.wait_for(lambda: read_status(lab, NAMES[0]), agrees, 120)
        assert agrees(status), status["problems"]

    def update():
        kill("nebula.ha.site", inventory, FIRST_RESTART, tmp_path, *declared)
        await_status(versions_differ=True)
        kept = before & list_processes(machines)
        assert {unit for _, unit, _ in kept} & {unit for _, unit, _ in before - kept}, "no program has two versions"
        return run("nebula.ha.site", inventory, *declared)

    check(under_writes(zone, "update-", NAMES, update), "A killed update", figures)
    await_status(versions_differ=False)
    assert not before & list_processes(machines)
    assert not run("nebula.ha.site", inventory, *declared).must_succeed().changes
