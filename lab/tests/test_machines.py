"""The lifecycle of real lab hosts, from create to destroy. Needs root, and about a minute on two idle cores."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.hosts import snapshots
from lab.hosts.access import ssh_options
from lab.hosts.inventory import read_lab
from lab.hosts.plan import SNAPSHOTS, LabError
from lab.hosts.state import CHECKOUT
from lab.tests.verbs import (
    FOLDER,
    MARKS,
    NAME,
    PREFIX,
    Footprint,
    clear,
    footprint,
    has_ssh_banner,
    host_processes,
    lab,
    leftovers,
    on,
    output,
    run_failing,
    run_ok,
    wait,
    write_inventory,
)

ONE, TWO = f"{PREFIX}.11", f"{PREFIX}.12"

pytestmark = MARKS


@pytest.fixture(scope="module")
def inventory(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return write_inventory(tmp_path_factory.mktemp("inventory"), {"frontends": {"one1": 11, "one2": 12}})


@pytest.fixture(scope="module")
def hosts(inventory: Path, packages: Path, before: Footprint) -> Iterator[Path]:
    """Start two hosts, and destroy them even if a test fails."""
    assert not (FOLDER / "lab.json").exists()
    try:
        run_ok("create", inventory, source=packages)
        yield inventory
    finally:
        clear(inventory)


def ssh(inventory: Path) -> list[str]:
    """Return the lab's SSH command without a destination."""
    made = read_lab(inventory)
    return ["ssh", "-F", "none", "-i", str(made.key), *ssh_options(made), "-o", "BatchMode=yes"]


def test_ssh_login_works_for_operator_with_sudo_but_not_for_root(hosts: Path) -> None:
    assert on(hosts, "one1", "id -un; hostname; sudo -n id -un").split() == ["operator", "one1", "root"]
    root = subprocess.run([*ssh(hosts), f"root@{ONE}", "true"], capture_output=True, text=True, check=False)
    assert root.returncode == 255
    assert "Permission denied" in root.stderr


def test_hosts_boot_systemd_with_unique_machine_ids(hosts: Path) -> None:
    assert on(hosts, "one1", "systemctl is-system-running --wait") == "running"
    assert on(hosts, "one1", "ps -p 1 -o comm=") == "systemd"
    assert on(hosts, "one1", "cat /etc/machine-id") != on(hosts, "one2", "cat /etc/machine-id")


def test_hosts_support_fuse_tun_nonlocal_bind_and_cgroups_but_not_kvm(hosts: Path) -> None:
    assert on(hosts, "one1", "stat -c %F /dev/fuse /dev/net/tun; ls /dev/kvm 2>&1 || exit 0").split("\n") == [
        "character special file",
        "character special file",
        "ls: cannot access '/dev/kvm': No such file or directory",
    ]
    on(hosts, "one1", "sudo sysctl -qw net.ipv4.ip_nonlocal_bind=1")
    on(hosts, "one1", "cd /sys/fs/cgroup; [ ! -d cpu ] || cd cpu; sudo mkdir probe && sudo rmdir probe")


def test_packages_come_from_the_mirror_and_from_the_published_repository(hosts: Path) -> None:
    source = "deb [signed-by=/srv/one-repo/key.asc] file:///srv/one-repo ./"
    on(hosts, "one1", f"echo '{source}' | sudo tee /etc/apt/sources.list.d/probe.list")
    on(hosts, "one1", "sudo apt-get -qq update && sudo apt-get -qq install -y lab-probe netcat-openbsd")
    assert on(hosts, "one1", "dpkg-query -W -f '${Version}' lab-probe; command -v nc") == "1.0/usr/bin/nc"
    assert "Read-only" in lab("shell", hosts, "one1", "--", "sudo touch /srv/one-repo/x").stderr


def test_new_hosts_apt_lists_are_older_than_a_day(hosts: Path) -> None:
    age = int(on(hosts, "one2", "echo $(( $(date +%s) - $(stat -c %Y /var/lib/apt/lists) ))"))
    assert age > 86400


def test_repeated_lab_create_does_not_restart_hosts(hosts: Path) -> None:
    boots = [on(hosts, host, "stat -c %Y /proc/1") for host in ("one1", "one2")]
    run_ok("create", hosts)
    assert boots == [on(hosts, host, "stat -c %Y /proc/1") for host in ("one1", "one2")]


def test_changing_the_package_source_requires_destroying_the_lab(hosts: Path) -> None:
    environment = {**os.environ, "ONE_SOURCE": "standin"}
    command = [sys.executable, "-m", "lab.hosts", "create", "--inventory", str(hosts)]
    result = subprocess.run(command, cwd=CHECKOUT, env=environment, capture_output=True, text=True, check=False)
    assert result.returncode == 1
    assert "destroy the lab first" in result.stderr


@pytest.mark.parametrize(("fault", "undo", "state"), [("freeze", "thaw", "frozen"), ("cut", "heal", "cut")])
def test_freeze_or_link_cut_affects_one_host_and_can_be_undone(hosts: Path, fault: str, undo: str, state: str) -> None:
    assert has_ssh_banner(ONE)
    run_ok(fault, hosts, "one1")
    assert not has_ssh_banner(ONE)
    assert has_ssh_banner(TWO)
    assert state in run_ok("status", hosts).splitlines()[1]
    run_ok(undo, hosts, "one1")
    assert wait(lambda: has_ssh_banner(ONE))


def test_killed_host_stops_at_once_and_restarts_with_its_disk(hosts: Path) -> None:
    on(hosts, "one1", "echo kept | sudo tee /var/tmp/mark; sudo systemd-run --quiet --unit=busy sleep infinity")
    assert host_processes("one1")
    run_ok("kill", hosts, "one1")
    assert not host_processes("one1")
    assert not has_ssh_banner(ONE)
    assert has_ssh_banner(TWO)
    assert "is not running" in run_failing("freeze", hosts, "one1")
    run_ok("start", hosts, "one1")
    assert on(hosts, "one1", "cat /var/tmp/mark; systemctl is-active busy || exit 0").split() == ["kept", "inactive"]


def test_frozen_host_can_be_killed(hosts: Path) -> None:
    run_ok("freeze", hosts, "one2")
    run_ok("kill", hosts, "one2")
    assert not host_processes("one2")
    run_ok("start", hosts, "one2")
    assert has_ssh_banner(TWO)


def test_lab_subnet_is_unreachable_without_the_bridge(hosts: Path) -> None:
    def get_route(address: str) -> str:
        result = subprocess.run(["ip", "route", "get", address], capture_output=True, text=True, check=False)
        return result.stdout + result.stderr

    assert f"dev br-{NAME}" in get_route(f"{PREFIX}.200")
    output("ip", "link", "delete", f"br-{NAME}")
    assert "No route to host" in get_route(f"{PREFIX}.200")
    assert "No route to host" in get_route(ONE)
    run_ok("create", hosts)
    assert has_ssh_banner(ONE)
    assert has_ssh_banner(TWO)


def test_hosts_boot_from_a_snapshot(hosts: Path, packages: Path) -> None:
    (hosts / ".vault-password").write_text("a throwaway\n")
    on(hosts, "one1", "echo converged | sudo tee /etc/mark; sudo rm /etc/apt/sources.list.d/probe.list")
    identity = on(hosts, "one1", "cat /etc/machine-id")
    run_ok("snapshot", hosts, "first")
    assert on(hosts, "one1", "cat /etc/mark") == "converged"
    assert "first" in run_ok("snapshots", hosts).split()
    assert "still uses the snapshot first" in run_failing("forget", hosts, "first")
    on(hosts, "one1", "echo spoilt | sudo tee /etc/mark")
    run_ok("destroy", hosts)
    (hosts / ".vault-password").unlink()

    run_ok("create", hosts, "--from-snapshot", "first")
    assert on(hosts, "one1", "cat /etc/mark /etc/machine-id; ls /etc/apt/sources.list.d").split() == [
        "converged",
        identity,
    ]
    assert (hosts / ".vault-password").read_text() == "a throwaway\n"
    assert json.loads((FOLDER / "source").read_text())["origin"] == str(packages)
    assert (FOLDER / "one-repo/Packages").exists()

    run_ok("destroy", hosts)
    (hosts / ".vault-password").write_text("another\n")
    assert "differs from the secrets" in run_failing("create", hosts, "--from-snapshot", "first")
    (hosts / ".vault-password").unlink()
    assert "There is no snapshot second" in run_failing("create", hosts, "--from-snapshot", "second")
    run_ok("create", hosts, "--from-snapshot", "first")


def test_resetting_one_host_to_a_snapshot_leaves_the_other_unchanged(hosts: Path) -> None:
    for host in ("one1", "one2"):
        on(hosts, host, "echo since | sudo tee /etc/mark")
    made = read_lab(hosts)
    snapshots.rewind(made, made.host("one1"), "first")
    assert host_processes("one1") == set()
    run_ok("start", hosts, "one1")
    assert on(hosts, "one1", "cat /etc/mark") == "converged"
    assert on(hosts, "one2", "cat /etc/mark") == "since"
    with pytest.raises(LabError, match="There is no snapshot second"):
        snapshots.rewind(made, made.host("one1"), "second")


def test_destroy_removes_all_lab_resources_from_the_server(hosts: Path, before: Footprint) -> None:
    shared = ["-o", "ControlMaster=auto", "-o", "ControlPersist=600", "-o", f"ControlPath={FOLDER}/ssh/%C"]
    subprocess.run(
        [*ssh(hosts), *shared, f"operator@{TWO}", "true"],
        check=True,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )
    run_ok("freeze", hosts, "one1")
    run_ok("cut", hosts, "one2")  # with the link down, the host cannot close the SSH master connection
    here = leftovers(before, footprint())
    assert here.keys() == before.keys(), f"the comparison does not detect {before.keys() - here.keys()}"
    run_ok("destroy", hosts)
    assert leftovers(before, footprint()) == {}
    run_ok("destroy", hosts)  # destroying a missing lab is not an error
    assert SNAPSHOTS.exists()
