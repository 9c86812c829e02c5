"""The state after one run of site.yml on three hosts with a blank disk each."""

import socket
import xml.etree.ElementTree as ET
from collections.abc import Mapping

import pytest
from testinfra.host import Host

from lab.hosts.run import run
from plugins.daemons.backup.vm_backups import CACHE_PROBE
from plugins.module_utils._network import ports
from tests.support.guests import hyperconverged
from tests.support.guests.cloud import Site
from tests.support.guests.hyperconverged import ceph
from tests.support.listeners import fits, list_listeners
from tests.support.status import read_status
from tests.support.zone.api import wait_for


def test_every_pool_has_three_replicas_on_three_hosts(site: Site) -> None:
    pools = {pool["pool_name"]: (pool["size"], pool["min_size"]) for pool in ceph(site, "osd pool ls detail")}
    assert {"one", "one-fs-data", "one-fs-metadata"} <= set(pools)
    assert set(pools.values()) == {(3, 2)}
    hosts = {node["name"]: len(node["children"]) for node in ceph(site, "osd tree")["nodes"] if node["type"] == "host"}
    assert hosts == {"one1": 1, "one2": 1, "one3": 1}
    assert {rule["steps"][1]["type"] for rule in ceph(site, "osd crush rule dump")} == {"host"}


def test_hosts_have_the_programs_that_opennebulas_drivers_call(site: Site) -> None:
    """The lab's hosts start minimal, and the test double's packages do not pull in the programs that drivers call."""
    programs = (
        "bunzip2 curl ethtool file ipset mkfs.ext4 mkfs.xfs nc qemu-img rsync ruby unxz unzip uuidgen wget xorriso"
    )
    assert site.shell("one1", f"for one in {programs}; do command -v $one >/dev/null || echo $one; done") == ""


def test_ceph_crash_service_is_stopped_because_it_has_no_key(site: Site) -> None:
    assert site.shell("one1", "systemctl show --value --property ActiveState ceph-crash") == "inactive\n"


def test_opennebula_drivers_run_at_normal_cpu_priority(site: Site) -> None:
    assert site.shell("one1", ". /etc/one/defaultrc; echo $PRIORITY") == "0\n"


def test_ceph_detects_ssds(site: Site) -> None:
    assert ceph(site, "osd crush class ls") == ["ssd"]


def test_images_and_disks_are_in_ceph_by_default(site: Site) -> None:
    guests = hyperconverged.spread(site)
    disks = {name.rsplit("-", 2)[1] for name in site.shell("one2", "rbd ls one").split() if name.count("-") == 3}
    assert {str(guest.number) for guest in guests} <= disks
    for host in site.lab.hosts:
        assert (
            site.shell(host.name, "findmnt --noheadings --output FSTYPE /var/lib/one/datastores") == "fuse.ceph-fuse\n"
        )


def test_host_addresses_have_moved_to_the_bridge(site: Site) -> None:
    for host in site.lab.hosts:
        assert f" {host.address}/" in site.shell(host.name, "ip -oneline address show dev br0")
        assert "host0" in site.shell(host.name, "ip -oneline link show master br0")


def test_memory_is_reserved_for_ceph_and_the_frontend(site: Site) -> None:
    """RESERVED_MEM covers at least the OSD's 4 GiB, the Ceph monitor and the front-end."""
    pool = ET.fromstring(site.call("one.hostpool.info"))
    assert [int(host.findtext("TEMPLATE/RESERVED_MEM", "0")) // 1024**2 >= 8 for host in pool] == [True] * 3


@pytest.mark.parametrize("port", [3300, 6789, 6800])
def test_ceph_accepts_only_the_clouds_hosts(site: Site, port: int) -> None:
    address = str(site.lab.host("one1").address)
    site.shell("one2", f"python3 -c 'import socket; socket.create_connection((\"{address}\", {port}), 5)'")
    # The lab server's own address is trusted, so connect from another one.
    outside_address = str(site.lab.subnet[200])
    run(["ip", "address", "add", f"{outside_address}/32", "dev", site.lab.bridge])
    try:
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection((address, port), 5, (outside_address, 0))
    finally:
        run(["ip", "address", "delete", f"{outside_address}/32", "dev", site.lab.bridge])


def test_every_listening_port_is_listed_in_the_firewalls_port_table(
    site: Site, machines: Mapping[str, Host], table: tuple[ports.Port, ...]
) -> None:
    """The firewall leaves unlisted ports open. The console range is ignored, because it covers nearly all ports."""
    ranges = [range(port.number, port.last + 1) for port in table if port.last and port.role == "ceph_cluster"]
    for host in site.lab.hosts:
        claims = ports.claims(table, host.groups, str(host.address), str(site.lab.floating), {"one_monitoring": True})
        unlisted = [
            listener
            for listener in list_listeners(machines[host.name])
            if not any(fits(claim, listener) for claim in claims)
            and not any(listener.port in numbers for numbers in ranges)
            and not any(name.startswith("qemu") for name in listener.processes)
        ]
        assert unlisted == [], host.name


def test_package_installation_starts_no_service_and_keeps_an_existing_policy_rc_d(site: Site) -> None:
    """The scenario's prepare.yml gave the host one3 its own policy-rc.d, which site.yml must keep."""
    assert "policy-rc.d returned 101" in site.shell("one1", "grep --text policy-rc.d /var/log/apt/term.log")
    show = "find /usr/sbin -name 'policy-rc.d*' -exec cat {} +"
    assert [site.shell(name, show) for name in ("one1", "one3")] == ["", "#!/bin/sh\nexit 101\n"]


def test_automatic_upgrades_and_restarts_exclude_mariadb_on_every_host(site: Site) -> None:
    for host in site.lab.hosts:
        assert "mariadb" in site.shell(host.name, "apt-config dump Unattended-Upgrade::Package-Blacklist")
        assert "mariadb" in site.shell(host.name, "cat /etc/needrestart/conf.d/*.conf")


def test_unprivileged_users_cannot_read_ceph_keys(site: Site) -> None:
    search = "grep -rslE 'AQ[A-Za-z0-9+/]{36}==' /etc/ceph /var/lib/ceph /var/log/ceph | sort"
    assert "/etc/ceph/ceph.client.admin.keyring" in site.shell("one1", search)
    assert site.shell("one1", f"runuser --user nobody -- {search}") == ""


def test_cached_read_from_cephfs_sees_a_direct_io_write(site: Site) -> None:
    """QEMU writes with O_DIRECT, and backups read through the page cache."""
    probe = CACHE_PROBE.format(path="/var/lib/one/datastores/probe")
    assert site.shell("one1", probe) == "fresh\n"


def test_nebula_ha_shows_a_healthy_cloud(site: Site) -> None:
    status = wait_for(lambda: read_status(site.lab, "one2"), lambda found: found["healthy"], 60)
    assert status["exit"] == 0, (status["problems"], status["unfinished"])
    assert (status["leader"], status["ceph"]["osds_up"]) == (site.leader().name, 3)
    assert f"{status['leader']} is the leader" in site.shell("one2", "nebula-ha events")
