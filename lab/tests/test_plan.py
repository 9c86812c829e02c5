"""The lab's model and helper functions, without creating any host."""

from __future__ import annotations

import ipaddress
import os
import subprocess
from pathlib import Path
from unittest import mock

import pytest

from lab.hosts import access, arp, cgroups, image, kernel, layers, machines, network, snapshots, state
from lab.hosts.plan import CEPH, LINK_MAX, SHARE, Host, Lab, LabError, make_lab, short

TWO = {"one1": "10.213.92.11", "one2": "10.213.92.12"}


@pytest.fixture
def lab() -> Lab:
    return make_lab("labdev", "10.213.92.0/24", TWO)


def test_lab_keeps_the_host_order_and_derives_interface_names_from_its_own_name(lab: Lab) -> None:
    assert [host.name for host in lab.hosts] == ["one1", "one2"]
    assert lab.bridge == "br-labdev"
    assert lab.hosts[0].link == "vb-labdev-one1"
    assert lab.host("one2").address == ipaddress.IPv4Address("10.213.92.12")


@pytest.mark.parametrize(
    ("name", "subnet", "addresses", "message"),
    [
        ("Lab", "10.213.92.0/24", TWO, "lab_name is 'Lab'"),
        ("lab", "10.213.92.1/24", TWO, "lab_subnet is '10.213.92.1/24', which is not an IPv4 network"),
        ("lab", "198.41.0.0/24", TWO, "choose a private network"),
        ("lab", "10.0.0.0/8", TWO, "between /16 and /28"),
        ("lab", "10.213.92.0/24", {"one1": "10.213.93.11"}, "ansible_host of one1 is 10.213.93.11, outside lab_subnet"),
        ("lab", "10.213.92.0/24", {"one1": "one1.example"}, "which is not an IPv4 address"),
        ("lab", "10.213.92.0/24", {"one1": "10.213.92.11", "one2": "10.213.92.11"}, "already taken by one1"),
        ("lab", "10.213.92.0/24", {"one1": "10.213.92.1"}, "already taken by the bridge"),
        ("lab", "10.213.92.0/24", {"one_1": "10.213.92.11"}, "'one_1' is not a valid host name"),
        ("lab", "10.213.92.0/24", {}, "names no host"),
    ],
)
def test_invalid_inventory_gives_a_one_line_error(
    name: str, subnet: str, addresses: dict[str, str], message: str
) -> None:
    with pytest.raises(LabError) as caught:
        make_lab(name, subnet, addresses)
    assert message in str(caught.value)
    assert "\n" not in str(caught.value)


def test_lab_hosts_are_selected_by_inventory_group() -> None:
    lab = make_lab("labdev", "10.213.92.0/24", TWO, groups={"one2": ["all", "caches"]})
    assert [host.name for host in lab.of("caches")] == ["one2"]
    assert lab.of("nodes") == ()


@pytest.mark.parametrize(
    ("floating", "message"),
    [
        ("10.213.92.11", "ansible_host of one1 is 10.213.92.11, already taken by one_virtual_ip"),
        ("10.213.92.1", "one_virtual_ip is 10.213.92.1, already taken by the bridge"),
        ("10.213.93.10", "one_virtual_ip is 10.213.93.10, outside lab_subnet"),
        ("cloud", "one_virtual_ip is 'cloud', which is not an IPv4 address"),
    ],
)
def test_virtual_ip_must_be_a_free_address_in_the_subnet(floating: str, message: str) -> None:
    with pytest.raises(LabError) as caught:
        make_lab("lab", "10.213.92.0/24", TWO, floating=floating)
    assert message in str(caught.value)


def test_arp_reply_yields_the_holders_mac_address() -> None:
    """The lab's own ARP request, a reply for another address and a truncated frame are ignored."""
    wanted, other = ipaddress.IPv4Address("10.213.92.10"), ipaddress.IPv4Address("10.213.92.11")
    packet = arp.build_request(bytes(6), other, wanted)
    body = arp.ARP.pack(1, arp.ETH_P_IP, 6, 4, arp.REPLY, bytes(range(6)), wanted.packed, bytes(6), other.packed)
    reply = arp.ETHERNET.pack(bytes(6), bytes(6), arp.ETH_P_ARP) + body
    assert arp.parse_reply(reply, wanted) == "00:01:02:03:04:05"
    assert arp.parse_reply(packet, wanted) is None
    assert arp.parse_reply(reply, other) is None
    assert arp.parse_reply(reply[:20], wanted) is None


def test_sysctls_are_restored_when_the_last_lab_is_destroyed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    low, high = tmp_path / "low", tmp_path / "high"
    low.write_text("128\n")
    high.write_text("9000\n")
    monkeypatch.setattr(kernel, "SETTINGS", {low: 500, high: 500})
    monkeypatch.setattr(kernel, "STATE", tmp_path)
    monkeypatch.setattr(kernel, "LOCKS", tmp_path)
    kernel.raise_settings()
    kernel.raise_settings()  # a second lab must not save the raised values as the originals
    assert (low.read_text(), high.read_text()) == ("500\n", "9000\n")
    kernel.restore(labs_left=True)
    assert low.read_text() == "500\n"
    kernel.restore(labs_left=False)
    assert (low.read_text(), high.read_text()) == ("128\n", "9000\n")


def test_only_storage_servers_get_preinstalled_packages_and_a_disk(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """All but the storage servers start without packages, because the scenarios test how the roles install them."""
    monkeypatch.setattr("lab.hosts.plan.STATE", tmp_path)
    monkeypatch.setattr(image, "machine_apt", lambda suite: image.Apt(suite, (), (), ()))
    monkeypatch.setattr(image, "base", lambda apt: Path(f"/{apt.suite}"))
    monkeypatch.setattr(image, "extend", lambda lower, kind, *_recipe: (Path(f"/{kind}"), *lower))
    monkeypatch.setattr(layers, "mount", lambda host, stack: None)
    monkeypatch.setattr(machines, "customize_root", lambda lab, host, mirrors: None)
    monkeypatch.setattr(access, "save_host_key", lambda host: None)
    addresses = {**TWO, "new1": "10.213.92.13", "ceph1": "10.213.92.14"}
    groups = {"one1": ["nodes"], "one2": [SHARE], "new1": ["nodes"], "ceph1": [CEPH]}
    lab = make_lab("labdev", "10.213.92.0/24", addresses, groups=groups, debian={"new1": "13"})
    machines.build_hosts(lab, list(lab.hosts))
    stacks = {host.name: made.layers for host in lab.hosts if (made := state.record(host)) is not None}
    assert stacks == {
        "one1": (Path("/bookworm"),),
        "one2": (Path("/share-bookworm"), Path("/bookworm")),
        "new1": (Path("/trixie"),),
        "ceph1": (Path("/ceph-bookworm"), Path("/bookworm")),
    }
    assert [host.name for host in lab.hosts if host.disk.is_dir()] == ["one2", "ceph1"]
    bound = ["/srv/disk" in " ".join(cgroups.nspawn(host, lab.repository)) for host in lab.hosts]
    assert bound == [False, True, False, True]


def test_shutdown_order_is_nodes_then_frontends_reversed_then_storage(monkeypatch: pytest.MonkeyPatch) -> None:
    addresses = {name: f"10.213.92.{number}" for number, name in enumerate(("s1", "f1", "f2", "f3", "n1"), 11)}
    groups = {"s1": [SHARE], "n1": ["nodes"], **{name: ["frontends"] for name in ("f1", "f2", "f3")}}
    halted: list[str] = []

    class Halted(cgroups.DirectCgroups):
        def halt(self, host: Host, seconds: float = 90) -> None:
            halted.append(host.name)

    machines.shut_down(make_lab("labdev", "10.213.92.0/24", addresses, groups=groups), Halted())
    assert halted == ["n1", "f3", "f2", "f1", "s1"]


@pytest.mark.parametrize("error", [FileNotFoundError, FileExistsError])
def test_cgroup_creation_can_be_retried_after_another_host_removed_the_parent(tmp_path, error):
    group = tmp_path / "lab/host"
    with mock.patch("os.mkdir", side_effect=[FileNotFoundError, error, None, error]):
        assert not cgroups._try_create(group)
    assert cgroups._try_create(group)
    assert group.is_dir()


def test_unknown_host_error_lists_the_known_hosts(lab: Lab) -> None:
    with pytest.raises(LabError, match="has no host one9: it has one1, one2"):
        lab.host("one9")


def test_long_host_names_give_unique_interface_names_within_the_kernel_limit() -> None:
    names = {f"front-end-number-{number}": f"10.213.92.{10 + number}" for number in range(1, 10)}
    made = make_lab("a-lab-with-a-long-name", "10.213.92.0/24", names)
    links = {host.link for host in made.hosts}
    assert len(links) == 9
    assert all(len(link) <= LINK_MAX for link in {*links, made.bridge})
    assert short("just-fits", 9) == "just-fits"


def test_overlayfs_lower_layers_are_listed_newest_first() -> None:
    options = layers.overlay_options([Path("/s2"), Path("/s1"), Path("/base")], Path("/h/upper"), Path("/h/work"))
    assert options == "lowerdir=/s2:/s1:/base,upperdir=/h/upper,workdir=/h/work"


@pytest.mark.parametrize("name", ["/a:b", "/a,b", "/a\\b"])
def test_path_with_overlayfs_separator_is_refused(name: str) -> None:
    with pytest.raises(LabError, match="the path contains"):
        layers.overlay_options([Path(name)], Path("/u"), Path("/w"))


def test_too_many_overlayfs_layers_for_one_mount_are_refused() -> None:
    with pytest.raises(LabError, match="exceed the size limit of mount options"):
        layers.overlay_options(
            [Path(f"/var/cache/nebula-lab/{number:090}") for number in range(60)], Path("/u"), Path("/w")
        )


ROUTES = [
    {"dst": "default", "gateway": "192.0.2.1", "dev": "eth0"},
    {"dst": "192.0.2.0/24", "dev": "eth0"},
]
ADDRESSES = [
    {"ifname": "eth0", "addr_info": [{"local": "192.0.2.2", "prefixlen": 24}]},
    {"ifname": "lo", "addr_info": [{"local": "127.0.0.1", "prefixlen": 8}]},
]


def test_unused_subnet_has_no_conflict(lab: Lab) -> None:
    assert network.subnet_conflict(lab.subnet, network.list_local_networks(ROUTES, ADDRESSES, lab)) is None


@pytest.mark.parametrize(
    ("route", "message"),
    [
        ({"dst": "10.213.0.0/16", "dev": "wg0"}, "overlaps 10.213.0.0/16 (a local route via wg0)"),
        ({"dst": "10.213.92.77", "dev": "tun0"}, "overlaps 10.213.92.77/32"),
        ({"dst": "10.213.92.0/25", "type": "blackhole"}, "via blackhole"),
    ],
)
def test_subnet_overlapping_a_local_route_is_refused(lab: Lab, route: dict[str, str], message: str) -> None:
    error = network.subnet_conflict(lab.subnet, network.list_local_networks([*ROUTES, route], ADDRESSES, lab))
    assert error is not None
    assert message in error
    assert "LAB_SUBNET" in error


def test_subnet_overlapping_a_local_address_is_refused(lab: Lab) -> None:
    address = {"ifname": "docker0", "addr_info": [{"local": "10.213.92.1", "prefixlen": 16}]}
    error = network.subnet_conflict(lab.subnet, network.list_local_networks(ROUTES, [*ADDRESSES, address], lab))
    assert error is not None
    assert "the address 10.213.92.1 on docker0" in error


def test_labs_own_routes_and_bridge_are_not_a_subnet_conflict(lab: Lab) -> None:
    own = [{"dst": "10.213.92.0/24", "dev": "br-labdev"}, {"dst": "10.213.92.0/24", "type": "unreachable"}]
    bridge = {"ifname": "br-labdev", "addr_info": [{"local": "10.213.92.1", "prefixlen": 24}]}
    assert (
        network.subnet_conflict(lab.subnet, network.list_local_networks([*ROUTES, *own], [*ADDRESSES, bridge], lab))
        is None
    )


def test_subnet_overlapping_another_lab_is_refused(lab: Lab) -> None:
    other = network.UsedNetwork(ipaddress.IPv4Network("10.213.92.128/25"), "the lab other")
    error = network.subnet_conflict(lab.subnet, [other])
    assert error is not None
    assert "the lab other" in error


def test_only_traffic_leaving_the_lab_is_masqueraded(lab: Lab) -> None:
    assert "ip saddr 10.213.92.0/24 ip daddr != { 10.213.92.0/24, 224.0.0.0/4 } masquerade" in network.rules(lab)
    assert "table ip nebula_lab_labdev" in network.rules(lab)


HYBRID = """\
24 1 0:20 / /sys/fs/cgroup rw - tmpfs tmpfs rw,mode=755
25 24 0:21 / /sys/fs/cgroup/freezer rw,relatime - cgroup cgroup rw,freezer
26 24 0:22 / /sys/fs/cgroup/systemd rw,relatime - cgroup cgroup rw,name=systemd
27 24 0:23 / /sys/fs/cgroup/cpu,cpuacct rw - cgroup cgroup rw,cpu,cpuacct
28 24 0:24 / /sys/fs/cgroup/unified rw,relatime - cgroup2 cgroup2 rw
"""
UNIFIED = "30 1 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n"


def test_hybrid_cgroup_hierarchies_are_found() -> None:
    assert cgroups.parse_hierarchies(HYBRID) == {
        "freezer": Path("/sys/fs/cgroup/freezer"),
        "name=systemd": Path("/sys/fs/cgroup/systemd"),
        "cpu": Path("/sys/fs/cgroup/cpu,cpuacct"),
        "cpuacct": Path("/sys/fs/cgroup/cpu,cpuacct"),
        "": Path("/sys/fs/cgroup/unified"),
    }


def test_unified_cgroup_hierarchy_is_found() -> None:
    assert cgroups.parse_hierarchies(UNIFIED) == {"": Path("/sys/fs/cgroup")}


def test_lab_hosts_inherit_only_debians_own_apt_sources() -> None:
    text = (
        "http://mirror.example/debian/|bookworm|main|Debian\n"
        "http://mirror.example/debian/|bookworm|contrib|Debian\n"
        "http://mirror.example/debian-security/|bookworm-security|main|$(ORIGIN)\n"
        "https://tools.example/apt|bookworm|stable|Tools Inc\n"
        "http://mirror.example/debian/|trixie|main|Debian\n"
    )
    assert image.parse_targets(text, "bookworm") == (
        "deb http://mirror.example/debian-security/ bookworm-security main",
        "deb http://mirror.example/debian/ bookworm main contrib",
    )
    assert image.parse_targets(text, "trixie") == ("deb http://mirror.example/debian/ trixie main",)


def test_other_debian_release_uses_the_same_mirrors() -> None:
    text = (
        "http://mirror.example/debian/|bookworm|main|Debian\n"
        "http://mirror.example/debian/|bookworm-updates|main|Debian\n"
        "http://mirror.example/debian/|bookworm-backports|main|Debian\n"
        "http://mirror.example/debian-security/|bookworm-security|main|Debian\n"
        "https://tools.example/apt|bookworm|stable|Tools Inc\n"
    )
    assert image.parse_targets(text, "trixie") == (
        "deb http://mirror.example/debian-security/ trixie-security main",
        "deb http://mirror.example/debian/ trixie main",
        "deb http://mirror.example/debian/ trixie-updates main",
    )


def test_lab_hosts_inherit_only_the_apt_options_needed_to_reach_the_mirror() -> None:
    text = (
        'Acquire "";\nAcquire::http::Proxy "http://proxy.example:3142";\nAcquire::https::CaInfo "";\n'
        'Acquire::Check-Valid-Until "false";\nAcquire::IndexTargets::deb::Packages::Optional "0";\n'
    )
    assert image.parse_options(text) == (
        'Acquire::http::Proxy "http://proxy.example:3142";',
        'Acquire::Check-Valid-Until "false";',
    )


def test_mirror_and_proxy_hostnames_are_extracted() -> None:
    sources = ("deb http://mirror.example:8080/debian/ bookworm main",)
    assert image.names_of(sources, ('Acquire::http::Proxy "http://proxy.example:3142";',)) == (
        "mirror.example",
        "proxy.example",
    )


def test_base_image_cache_key_depends_on_the_package_list(monkeypatch: pytest.MonkeyPatch) -> None:
    apt = image.Apt(suite="bookworm", sources=("deb http://mirror.example bookworm main",), options=(), names=())
    first = image.base_key(apt)
    assert image.base_key(apt) == first
    monkeypatch.setattr(image, "PACKAGES", (*image.PACKAGES, "nano"))
    assert image.base_key(apt) != first


def test_known_hosts_line_has_address_and_name(lab: Lab) -> None:
    assert (
        access.format_known_hosts_line(lab.hosts[0], "ssh-ed25519 AAAA root@one1\n")
        == "10.213.92.11,one1 ssh-ed25519 AAAA\n"
    )


def test_etc_hosts_lists_the_hosts_own_name_and_the_package_mirror(lab: Lab) -> None:
    text = machines.render_hosts_file(lab.hosts[0], {"mirror.example": "192.0.2.80"})
    assert "127.0.1.1 one1\n" in text
    assert text.endswith("192.0.2.80 mirror.example\n")


def test_snapshot_cache_key_depends_on_addresses_and_release_but_not_on_the_lab_name(lab: Lab) -> None:
    elsewhere = make_lab("labdev", "10.213.93.0/24", {"one1": "10.213.93.11", "one2": "10.213.93.12"})
    renamed = make_lab("other", "10.213.92.0/24", TWO)
    assert snapshots.key(lab) == snapshots.key(renamed)
    assert snapshots.key(lab) != snapshots.key(elsewhere)
    assert snapshots.key(lab) != snapshots.key(make_lab("labdev", "10.213.92.0/24", TWO, debian={"one1": "13"}))


@pytest.mark.parametrize(
    ("edited", "current"),
    [("roles/a/tasks/main.yml", False), ("roles/a/README.md", True), ("molecule/a/test_a.py", True)],
)
def test_snapshot_is_current_until_product_code_changes(lab, tmp_path, monkeypatch, edited, current):
    subprocess.run(["git", "init", "-q", tmp_path], check=True)
    monkeypatch.setattr(state, "CHECKOUT", tmp_path)
    monkeypatch.setattr(snapshots, "SNAPSHOTS", tmp_path / "snapshots")
    snapshots.folder(lab, "zone").mkdir(parents=True)
    state.write(snapshots.folder(lab, "zone") / "snapshot.json", {"product": snapshots.hash_product()})
    (tmp_path / edited).parent.mkdir(parents=True)
    (tmp_path / edited).touch()
    assert snapshots.is_current(lab, "zone") == current


def test_lab_snapshot_expires_before_the_first_scheduled_backup_of_its_cloud(lab, tmp_path, monkeypatch):
    monkeypatch.setattr(snapshots, "SNAPSHOTS", tmp_path)
    monkeypatch.setattr(snapshots, "hash_product", lambda: "same")
    record = snapshots.folder(lab, "zone") / "snapshot.json"
    record.parent.mkdir()
    state.write(record, {"product": "same"})
    assert snapshots.is_current(lab, "zone")
    taken = record.stat().st_mtime - 11 * 3600
    os.utime(record, (taken, taken))
    assert not snapshots.is_current(lab, "zone")


def test_snapshot_is_not_listed_if_its_secrets_differ_from_the_inventory(
    lab: Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(snapshots, "SNAPSHOTS", tmp_path / "snapshots")
    place, inventory = snapshots.folder(lab, "zone"), tmp_path / "inventory"
    (place / "lab").mkdir(parents=True)
    (place / "snapshot.json").write_text("{}")
    (place / "lab/vault.yml").write_text("old")
    (inventory / "group_vars/all").mkdir(parents=True)
    assert snapshots.list_matching(lab, inventory) == ["zone"]
    (inventory / "group_vars/all/vault.yml").write_text("new")
    assert snapshots.names(lab) == ["zone"]
    assert snapshots.list_matching(lab, inventory) == []
