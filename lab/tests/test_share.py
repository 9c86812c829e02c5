"""The lab's shared storage: parsing GlusterFS output, and a volume on real lab hosts (which needs root)."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab import share
from lab.hosts import arp, machines
from lab.hosts.inventory import read_lab
from lab.hosts.plan import SHARE, LabError, make_lab
from lab.tests.verbs import (
    MARKS,
    PREFIX,
    Footprint,
    clear,
    footprint,
    host_processes,
    lab,
    leftovers,
    on,
    run_ok,
    wait,
    write_inventory,
)

SERVERS = {f"share{number}": 50 + number for number in (1, 2, 3)}
MOUNTED = "/mnt/share"
MOUNT = (
    f"sudo mkdir -p {MOUNTED}; sudo mount -t glusterfs "
    f"-o backup-volfile-servers={PREFIX}.52:{PREFIX}.53 {PREFIX}.51:/one {MOUNTED}"
)


def status(*bricks: tuple[str, str, str]) -> str:
    """Build `gluster volume status one --xml` output from (server, path, status) tuples. Status 1 is online."""
    return f"<cliOutput><volStatus><volume>{''.join(map(node, bricks))}</volume></volStatus></cliOutput>"


def node(brick: tuple[str, str, str]) -> str:
    return "<node><hostname>{}</hostname><path>{}</path><status>{}</status></node>".format(*brick)


def test_glusterfs_server_is_offline_unless_its_brick_is_online() -> None:
    made = make_lab("labdev", f"{PREFIX}.0/24", {name: f"{PREFIX}.{number}" for name, number in SERVERS.items()})
    healer = ("Self-heal Daemon", f"{PREFIX}.53", "1")
    up, down = (f"{PREFIX}.51", share.BRICK, "1"), (f"{PREFIX}.52", share.BRICK, "0")
    assert share.offline(status(up, down, healer), made.hosts) == ["share2", "share3"]


def test_glusterfs_peer_counts_only_if_connected_and_in_the_cluster() -> None:
    xml = "".join(
        f"<peer><hostname>{name}</hostname><connected>{connected}</connected><state>{state}</state></peer>"
        for name, connected, state in (("a", 1, 3), ("b", 0, 3), ("c", 1, 4))
    )
    assert share.peers(f"<cliOutput><peerStatus>{xml}</peerStatus></cliOutput>") == {"a"}


def test_only_glusterfs_volume_options_that_differ_are_set() -> None:
    xml = "<option><name>a</name><value>1</value></option><option><name>b</name><value>2</value></option>"
    info = f"<cliOutput><volume><statusStr>Created</statusStr><options>{xml}</options></volume></cliOutput>"
    assert share.missing(info, {"a": "1", "b": "3", "c": "4"}) == {"b": "3", "c": "4"}
    assert not share.started(info)
    assert share.started(info.replace("Created", "Started"))


def test_glusterfs_volume_with_two_replicas_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    def never(*_: object) -> None:
        raise AssertionError("no host may be created")

    monkeypatch.setattr(machines, "create", never)
    two = {f"share{number}": f"{PREFIX}.5{number}" for number in (1, 2)}
    made = make_lab("labdev", f"{PREFIX}.0/24", two, groups={name: [SHARE] for name in two})
    with pytest.raises(LabError, match="share_servers has 2 hosts: use one or three"):
        share.provide(made, Path())


@pytest.fixture(scope="module")
def inventory(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return write_inventory(tmp_path_factory.mktemp("inventory"), {"frontends": {"one1": 11}, SHARE: SERVERS})


@pytest.fixture(scope="module")
def hosts(inventory: Path, packages: Path, before: Footprint) -> Iterator[Path]:
    """Start the shared storage and a front-end that mounts it, and destroy them even if a test fails."""
    try:
        run_ok("create", inventory, source=packages)
        on(inventory, "one1", "sudo apt-get -qq update && sudo apt-get -qq install -y glusterfs-client")
        on(inventory, "one1", MOUNT)
        yield inventory
    finally:
        clear(inventory)


def write(hosts: Path, text: str) -> None:
    on(hosts, "one1", f"sudo setpriv --reuid 9869 --regid 9869 --clear-groups sh -c 'echo {text} > {MOUNTED}/mark'")


def copies(hosts: Path) -> list[str]:
    """Return the file's content on each brick, with its number of hard links. GlusterFS keeps two."""
    command = f"sudo sh -c 'cd {share.BRICK}; cat mark; find . -samefile mark | wc -l'"
    return [" ".join(on(hosts, server, command).split()) for server in SERVERS]


class TestMachines:
    pytestmark = MARKS

    def test_write_by_oneadmin_reaches_every_replica(self, hosts: Path) -> None:
        assert on(hosts, "one1", f"stat -c '%u %g' {MOUNTED}") == "9869 9869"
        write(hosts, "first")
        assert copies(hosts) == ["first 2"] * 3

    def test_repeated_lab_create_does_not_change_the_glusterfs_volume(self, hosts: Path) -> None:
        def found() -> str:
            return on(hosts, "share1", "sudo gluster volume info one; pgrep gluster")

        first = found()
        run_ok("create", hosts)
        assert found() == first

    def test_only_storage_servers_have_the_glusterfs_server(self, hosts: Path) -> None:
        run_ok("create", hosts)
        listed = on(hosts, "one1", "ls /var/lib/dpkg/info")
        assert "glusterfs-client.list" in listed
        assert "glusterfs-server.list" not in listed

    def test_glusterfs_volume_survives_the_loss_of_a_server(self, hosts: Path) -> None:
        run_ok("kill", hosts, "share1")
        assert not host_processes("share1")
        write(hosts, "without")
        run_ok("start", hosts, "share1")
        run_ok("create", hosts)  # create waits until the volume is online
        assert wait(lambda: copies(hosts) == ["without 2"] * 3, 60)

    def test_host_writing_to_the_volume_can_be_frozen_and_killed(self, hosts: Path) -> None:
        """Processes that write to a mount block once its FUSE process is frozen, and cannot be frozen themselves."""
        loop = f"while dd if=/dev/zero of={MOUNTED}/load bs=4k count=50 status=none; do :; done"
        on(hosts, "one1", f'sudo systemd-run --quiet --unit=load --property=RuntimeMaxSec=60 sh -c "{loop}"')
        for _ in range(3):
            run_ok("freeze", hosts, "one1")
            assert "frozen" in run_ok("status", hosts).splitlines()[1]
            run_ok("thaw", hosts, "one1")
        run_ok("freeze", hosts, "one1")
        run_ok("kill", hosts, "one1")
        assert not host_processes("one1")
        run_ok("start", hosts, "one1")
        on(hosts, "one1", MOUNT)

    def test_arp_finds_every_holder_of_an_address(self, hosts: Path) -> None:
        known, shared = read_lab(hosts), f"{PREFIX}.10"
        assert list(arp.holders(known, known.host("one1").address, 1).values()) == ["one1"]
        assert arp.holders(known, ipaddress.IPv4Address(shared), 1) == {}
        for host in ("one1", "share2"):
            on(hosts, host, f"sudo ip address add {shared}/32 dev host0")
        assert sorted(arp.holders(known, ipaddress.IPv4Address(shared), 1).values()) == ["one1", "share2"]
        run_ok("freeze", hosts, "share2")  # a frozen container's kernel still replies to ARP
        assert sorted(arp.holders(known, ipaddress.IPv4Address(shared), 1).values()) == ["one1", "share2"]
        run_ok("thaw", hosts, "share2")

    def test_lab_snapshot_includes_the_glusterfs_volume(self, hosts: Path) -> None:
        """The hard links must survive, or GlusterFS would write to one copy of a file and read the other."""
        write(hosts, "kept")
        run_ok("snapshot", hosts, "shared", "--stay-down")
        run_ok("destroy", hosts)
        run_ok("create", hosts, "--from-snapshot", "shared")
        on(hosts, "one1", MOUNT)
        assert on(hosts, "one1", f"cat {MOUNTED}/mark") == "kept"
        assert copies(hosts) == ["kept 2"] * 3
        write(hosts, "renewed")
        assert copies(hosts) == ["renewed 2"] * 3

    def test_destroy_removes_all_resources_while_the_volume_is_mounted(self, hosts: Path, before: Footprint) -> None:
        run_ok("freeze", hosts, "share3")
        assert "frozen" in lab("status", hosts).stdout
        run_ok("destroy", hosts)
        assert leftovers(before, footprint()) == {}
