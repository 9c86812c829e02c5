# SPDX-License-Identifier: Apache-2.0
"""Fencing through Ceph: which addresses are blocklisted, and which writers block a restart."""

from __future__ import annotations

import json
from dataclasses import dataclass, field

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib import ssh
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import ceph as ceph_module
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph, CephError, parse_monitors
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import addresses

from tests.support.ha_manager import simulated_site
from tests.support.ha_manager.simulated_site import POWEROFF, RUNNING, UNKNOWN
from tests.unit.plugins.module_utils._fencing.test_ceph_blocklist import random_addresses

site = simulated_site.site
DISK, ISO, VIP = "one/one-4-7-0", "one/one-5", "192.0.2.10"
NODE0 = {"192.0.2.1", "10.1.0.1"}
UNTIL = "2036-12-22T11:45:33.311485+0000"


def link(name, cidr, **flags):
    """Return an interface as `ip -json address` prints it."""
    address, length = cidr.split("/")
    item = {"family": "inet6" if ":" in cidr else "inet", "local": address, "prefixlen": int(length), "scope": "global"}
    return {"ifname": name, "addr_info": [item | flags]}


@dataclass
class CephHosts:
    """Simulated network interfaces of the hosts, and Ceph commands with the output format of 16.2.15."""

    links: dict
    watchers: dict
    locks: dict
    blocklist: set = field(default_factory=set)
    rbd_fails: bool = False

    def run(self, *words, **_options):
        match words:
            case ("ceph", "osd", "blocklist", "add", address, "315360000.0"):
                self.blocklist.add(address)
            case ("ceph", "osd", "blocklist", "rm", address):
                self.blocklist.discard(address)
            case ("ceph", "osd", "blocklist", "ls"):
                return "".join(f"{one if '/' in one else one + ':0/0'} {UNTIL}\n" for one in self.blocklist)
            case ("rbd", "status", image, "--format", "json") if not self.rbd_fails:
                return json.dumps({"watchers": [{"address": one} for one in self.watchers.get(image, ())]})
            case ("rbd", "lock", "ls", image, "--format", "json") if not self.rbd_fails:
                return json.dumps([{"address": one} for one in self.locks.get(image, ())])
            case _:
                raise CephError("Operation not permitted")
        return ""


@pytest.fixture
def ceph_hosts(site, monkeypatch):
    found = CephHosts(
        {f"node{n - 1}": [link("br0", f"192.0.2.{n}/24"), link("eth1", f"10.1.0.{n}/24")] for n in (1, 2)},
        {DISK: ["10.1.0.1:0/7"], ISO: ["10.1.0.1:0/70", "10.1.0.2:0/80"]},
        {DISK: ["10.1.0.1:0/7"]},
    )

    def probe(host, _monitors):
        return addresses.parse(json.dumps(found.links[host])) if host in found.links.keys() - site.unreachable else None

    monkeypatch.setattr(Ceph, "_run", found.run)
    monkeypatch.setattr(addresses, "probe", probe)
    return found


def fail_node0(site, bmc=False):
    """Poll the hosts, then fail node0 and restart the service, which must remember the addresses."""
    ceph = Ceph("", "", "")
    site.manager._nodes.book.refresh(site.config.addresses, ceph)
    site.restart(bmcs=site.config.bmcs if bmc else {}, ceph=ceph, virtual_ips=(VIP,))
    site.fail_node0()


def test_failed_node_alone_is_blocklisted_and_stays_so_until_its_stale_vms_are_destroyed(site, ceph_hosts, monkeypatch):
    fail_node0(site)
    site.poll()
    assert (site.cloud.guests[7], ceph_hosts.blocklist) == ((RUNNING, 1), NODE0)
    assert site.cloud.marks == {0: "shut-out 192.0.2.1 10.1.0.1"}
    site.reconnect()
    monkeypatch.setattr(ssh, "SSH", ("false",))
    site.poll(2)
    assert (ceph_hosts.blocklist, "libvirt" in site.waits) == (NODE0, True)
    monkeypatch.setattr(ssh, "SSH", ("true",))
    site.poll()
    assert (ceph_hosts.blocklist, site.cloud.marks, site.waits) == (set(), {0: ""}, "")


def test_blocklisting_omits_dhcp_addresses_virtual_ips_and_addresses_that_other_hosts_share(site, ceph_hosts):
    ceph_hosts.watchers = ceph_hosts.locks = {}
    ceph_hosts.links["node0"] += [
        link("eth1", "2001:db8::1/64"),
        link("lo", "127.0.0.1/8", scope="host"),
        link("br0", "fe80::1/64", scope="link"),
        link("eth2", f"{VIP}/24"),
        link("virbr0", "192.168.122.1/24"),
        link("docker0", "172.17.0.1/16"),
        link("br0", "192.0.2.98/32"),
        link("br0", "192.0.2.99/24", secondary=True),
        link("eth3", "198.51.100.7/24", dynamic=True),
        link("eth4", "203.0.113.1/24"),
    ]
    fail_node0(site)
    ceph_hosts.links["node1"].append(link("eth4", "203.0.113.1/24"))
    site.poll(4)
    assert ceph_hosts.blocklist == {*NODE0, "2001:db8::1"}


@pytest.mark.parametrize("storage", [link("lo", "10.1.0.1/32"), link("eth1", "10.1.0.1/24", dynamic=True)])
def test_source_address_of_the_route_to_ceph_always_counts_as_the_nodes_own(storage):
    output = f'Welcome\n{json.dumps([storage])}\n[{{"dst":"10.1.0.61","prefsrc":"10.1.0.1"}}]\n'
    assert addresses.parse(output).fixed == ("10.1.0.1",)


@pytest.mark.parametrize(("state", "expected"), [("DOWN", NODE0), ("LOWERLAYERDOWN", NODE0), ("UP", {"192.0.2.1"})])
def test_removed_address_is_blocklisted_only_if_its_interface_has_lost_its_link(site, ceph_hosts, state, expected):
    site.manager._nodes.book.refresh(site.config.addresses, Ceph("", "", ""))
    ceph_hosts.links["node0"][1] = {"ifname": "eth1", "operstate": state, "addr_info": []}
    for _poll in range(2):
        site.restart()
        site.manager._nodes.book.refresh(site.config.addresses, Ceph("", "", ""))
    fail_node0(site)
    site.poll(4)
    assert ceph_hosts.blocklist == expected


def test_blocklist_left_by_an_earlier_releases_interrupted_fencing_is_corrected(site, ceph_hosts):
    site.cloud.marks, ceph_hosts.blocklist = {0: "shuts-out 10.1.0.1 10.1.0.2 192.0.2.1"}, {"10.1.0.2"}
    fail_node0(site)
    site.poll(2)
    assert ceph_hosts.blocklist == NODE0


@pytest.mark.parametrize("bmc", [False, True])
@pytest.mark.parametrize(("kind", "client"), [("watchers", "10.1.0.2:0/9"), ("locks", "10.9.9.9:0/9")])
def test_unknown_ceph_client_on_a_disk_blocks_the_restart_of_only_that_vm(site, ceph_hosts, bmc, kind, client):
    getattr(ceph_hosts, kind)[DISK] = [client]
    site.cloud.guests[8] = (RUNNING, 0)
    fail_node0(site, bmc)
    site.poll(8)
    assert site.cloud.guests == {7: (UNKNOWN, 0), 8: (RUNNING, 1)}
    assert ceph_hosts.blocklist == (set() if bmc else NODE0)
    assert all(part in site.waits for part in ("vm7", DISK, f"ceph osd blocklist add {client}"))
    ceph_hosts.blocklist.add(client)
    site.poll(3)
    assert (site.cloud.guests[7], DISK in site.waits) == ((RUNNING, 1), False)


def test_unknown_ceph_client_on_a_disk_also_blocks_the_vm_restart_on_its_returned_node(site, ceph_hosts):
    ceph_hosts.watchers[DISK] = ["10.9.9.9:0/9"]
    fail_node0(site)
    site.poll(6)
    site.reconnect()
    site.cloud.power_off(7)
    site.cloud.marks[0] += " 7"
    site.poll(6)
    site.cloud.calls.clear()
    site.poll(4)
    assert (site.cloud.changes, site.cloud.guests[7], DISK in site.waits) == ([], (POWEROFF, 0), True)
    ceph_hosts.watchers.clear()
    site.poll(3)
    assert (site.cloud.guests[7], site.waits) == ((RUNNING, 0), "")


def test_stale_rbd_lock_of_a_running_host_does_not_block_a_vm_restart(site, ceph_hosts):
    ceph_hosts.locks[DISK] = ["10.1.0.2:0/9"]
    fail_node0(site)
    site.poll(6)
    assert (site.cloud.guests[7], ceph_hosts.blocklist) == ((RUNNING, 1), NODE0)


@pytest.mark.parametrize(("bmc", "state"), [(False, (UNKNOWN, 0)), (True, (RUNNING, 1))])
def test_failed_query_of_rbd_clients_blocks_a_vm_restart_unless_the_node_is_powered_off(site, ceph_hosts, bmc, state):
    ceph_hosts.rbd_fails = True
    fail_node0(site, bmc)
    site.poll(6)
    assert (site.cloud.guests[7], "not permitted" in site.waits) == (state, not bmc)


def test_missing_rbd_image_has_no_writers_and_other_rbd_errors_are_raised(tmp_path, monkeypatch):
    (tmp_path / "rbd").write_text('#!/bin/sh\necho "$*" >&2\ncase $* in *missing*) exit 2 ;; esac\nexit 13\n')
    (tmp_path / "rbd").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    ceph = Ceph("/c", "one", "one")
    assert ceph.watchers("one/missing") == ceph.lockers("one/missing") == set()
    with pytest.raises(CephError, match="--id=one --conf=/c status one/1 --format json"):
        ceph.watchers("one/1")


def test_ceph_monitor_addresses_are_parsed_in_any_notation():
    for address, host in [*random_addresses(), ("ceph-1.example.org", "ceph-1.example.org")]:
        for text in (address, host, f"{host}:3300, {host}:6789", f"[v2:{host}:3300/0,v1:{host}:6789/0]"):
            found = parse_monitors(f"[global]\n# mon_host = old\n\tmon host = {text} # new\n")
            assert found == [(str(address), 3300), (str(address), 6789)]


# The interface of python3-rados 18.2.
RADOS = """
import json, os, time
class Rados:
    def __init__(self, rados_id=None, conffile=None):
        assert (rados_id, conffile) == ("one", "/ceph.conf")
    def connect(self):
        self.connected = True
    def mon_command(self, command, data):
        assert self.connected and (json.dumps(json.loads(command), sort_keys=True), data) == (%r, b"")
        %s
"""


@pytest.fixture
def connect(tmp_path, monkeypatch):
    """Return a function that provides a library whose mon_command expects a command and ends with a statement."""

    def provide(command, statement):
        (tmp_path / "rados.py").write_text(RADOS % (json.dumps(command, sort_keys=True), statement))
        monkeypatch.syspath_prepend(tmp_path)
        return Ceph("/ceph.conf", "one", "")

    monkeypatch.setattr(ceph_module, "_QUERY", f"import sys; sys.path.insert(0, {str(tmp_path)!r}){ceph_module._QUERY}")
    return provide


@pytest.fixture
def query(connect):
    return lambda statement, timeout=60: connect({"prefix": "osd blocklist ls"}, statement).blocklist(timeout)


@pytest.mark.parametrize(
    ("change", "arguments"),
    [
        (Ceph.add_to_blocklist, {"blocklistop": "add", "expire": 315360000.0}),
        (Ceph.remove_from_blocklist, {"blocklistop": "rm"}),
    ],
)
def test_blocklist_is_changed_through_the_library(connect, change, arguments):
    command = {"prefix": "osd blocklist", "addr": "10.1.0.1", **arguments}
    change(connect(command, "return 0, b'', 'done'"), ["10.1.0.1"])
    with pytest.raises(CephError, match="access denied"):
        change(connect(command, "return -13, b'', 'access denied'"), ["10.1.0.1"])


def test_long_blocklist_is_read_whole_through_the_library(query):
    lines = f"b''.join(b'10.1.0.1:0/%d {UNTIL}\\n' % nonce for nonce in range(5000, -1, -1))"
    found = query(f"return 0, {lines}, 'listed 5001 entries'")
    assert (found.networks, len(found.clients)) == (("10.1.0.1",), 5000)


@pytest.mark.parametrize(
    ("statement", "timeout", "message"),
    [
        ("return -13, b'', 'access denied'", 60, "access denied"),
        ("return -110, b'', ''", 60, "status 1"),
        ("raise OSError('no monitor')", 60, "no monitor"),
        ("os.kill(os.getpid(), 9)", 60, "status -9"),
        ("time.sleep(60)", 0.5, "timed out"),
    ],
)
def test_failed_query_is_never_an_empty_blocklist(query, statement, timeout, message):
    with pytest.raises(CephError, match=message):
        query(statement, timeout)
