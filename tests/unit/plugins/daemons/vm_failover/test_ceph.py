# SPDX-License-Identifier: Apache-2.0
"""Fencing through Ceph: which addresses are blocklisted, and which writers block a restart."""

from __future__ import annotations

import json

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import ceph as ceph_module
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph, CephError, parse_monitors
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.observe import addresses

from tests.support.ha_manager.model.cloud import OFF, UNKNOWN
from tests.support.ha_manager.model.frontend import Frontend
from tests.unit.plugins.module_utils._fencing.test_ceph_blocklist import random_addresses

DISK, VIP, STRANGER = "one/disk-1-0", "192.0.2.10", "10.9.9.9:0/9"
# The blocklist's entries for node1.
NODE1 = {"192.0.2.2:0/0", "198.51.100.2:0/0"}
UNTIL = "2036-12-22T11:45:33.311485+0000"


def link(name, cidr, **flags):
    """Return an interface as `ip -json address` prints it."""
    address, length = cidr.split("/")
    item = {"family": "inet6" if ":" in cidr else "inet", "local": address, "prefixlen": int(length), "scope": "global"}
    return {"ifname": name, "addr_info": [item | flags]}


def poll_hosts(path, links, monkeypatch):
    """Return the address book of a new manager, after it has polled hosts that have some interfaces."""
    monkeypatch.setattr(addresses, "probe", lambda host, _monitors: addresses.parse(json.dumps(links[host])))
    book = addresses.AddressBook(path, {"node0": "192.0.2.1", "node1": "192.0.2.2"}, (VIP,))
    book.refresh(links, Ceph("", "", ""))
    return book


def add_watcher(site, client):
    """Have a client keep vm1's disk open while it is in the returned set."""
    clients = {client}
    site.wrap(Ceph, "watchers", lambda read, ceph, image: read(ceph, image) | (clients if image == DISK else set()))
    return clients


def test_failed_node_alone_is_blocklisted_and_stays_so_until_its_stale_vms_are_destroyed(start):
    site = start("ceph")
    site.inject("link")
    # The next manager has to remember the node's addresses.
    site.restart()
    site.until(site.has_failed_over)
    site.inject("libvirt")
    site.repair("link")
    site.until(lambda: "node1 cannot be removed from Ceph's blocklist: its libvirt" in site.waits)
    # The HA manager's message has no full stop, because the health report appends one.
    assert site.waits.endswith("restart it")
    assert (site.cloud.blocklist, site.mark) == (NODE1, "shut-out 192.0.2.2 198.51.100.2")
    site.repair()
    site.until(lambda: not site.mark)
    assert (site.cloud.blocklist, site.node.domains, site.waits) == (set(), set(), "")


def test_blocklisting_omits_dhcp_addresses_virtual_ips_and_addresses_that_other_hosts_share(tmp_path, monkeypatch):
    own = [
        link("br0", "192.0.2.1/24"),
        link("eth1", "10.1.0.1/24"),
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
    book = poll_hosts(tmp_path / "book", {"node0": own, "node1": [link("eth4", "203.0.113.1/24")]}, monkeypatch)
    assert book.exclusive_to("node0") == ["192.0.2.1", "10.1.0.1", "2001:db8::1"]


@pytest.mark.parametrize("why", ["virtual IP", "taken"])
@pytest.mark.parametrize("setup", [("ceph",), ("ceph", "bmc")], ids=["to fence", "to break locks"])
def test_virtual_ip_or_address_that_a_healthy_host_has_just_taken_is_not_blocklisted(start, setup, why):
    site = start(*setup, own_ceph=True, virtual_ips=("198.51.100.2",) if why == "virtual IP" else ())
    if why == "taken":
        site.cloud.hosts[2].addresses += ("198.51.100.2",)
    added = site.watch(Ceph, "add_to_blocklist")
    site.inject("power")
    site.until(lambda: added)
    assert list(added[0][1]) == ["192.0.2.2"]


@pytest.mark.parametrize("storage", [link("lo", "10.1.0.1/32"), link("eth1", "10.1.0.1/24", dynamic=True)])
def test_source_address_of_the_route_to_ceph_always_counts_as_the_nodes_own(storage):
    output = f'Welcome\n{json.dumps([storage])}\n[{{"dst":"10.1.0.61","prefsrc":"10.1.0.1"}}]\n'
    assert addresses.parse(output).fixed == ("10.1.0.1",)


@pytest.mark.parametrize(("state", "kept"), [("DOWN", True), ("LOWERLAYERDOWN", True), ("UP", False)])
def test_removed_address_is_blocklisted_only_if_its_interface_has_lost_its_link(tmp_path, monkeypatch, state, kept):
    removed = {"ifname": "eth1", "operstate": state, "addr_info": []}
    for storage in (link("eth1", "10.1.0.1/24"), removed, removed):
        book = poll_hosts(tmp_path / "book", {"node0": [link("br0", "192.0.2.1/24"), storage]}, monkeypatch)
    assert book.exclusive_to("node0") == ["192.0.2.1", *["10.1.0.1"] * kept]


def test_blocklist_left_by_an_earlier_releases_interrupted_fencing_is_corrected(start):
    site = start("ceph")
    site.inject("link")
    site.run(6)
    site.mark, site.cloud.blocklist = "shuts-out 198.51.100.2 198.51.100.99 192.0.2.2", {"198.51.100.99:0/0"}
    site.until(site.has_failed_over)
    assert site.cloud.blocklist == NODE1


@pytest.mark.parametrize("bmc", [False, True])
@pytest.mark.parametrize(("kind", "client"), [("watcher", "198.51.100.3:0/9"), ("locker", STRANGER)])
def test_unknown_ceph_client_on_a_disk_blocks_the_restart_of_only_that_vm(start, bmc, kind, client):
    site = start("ceph", *["bmc"] * bmc)
    site.gather(3)
    if kind == "watcher":
        add_watcher(site, client)
    else:
        site.vm.locker = site.node, client
    site.inject("link")
    site.until(lambda: site.has_failed_over(3))
    assert (site.vm.state, site.cloud.blocklist) == (UNKNOWN, set() if bmc else NODE1)
    assert all(part in site.waits for part in ("vm1", DISK, f"ceph osd blocklist add {client}"))
    site.cloud.blocklist.add(client)
    site.until(site.has_failed_over, 30)
    assert DISK not in site.waits


def test_unknown_ceph_client_on_a_disk_also_blocks_the_vm_restart_on_its_returned_node(start):
    site = start("ceph")
    watchers = add_watcher(site, STRANGER)
    site.inject("link")
    site.until(lambda: DISK in site.waits)
    site.repair()
    site.until(lambda: site.vm.state == OFF and not site.mark)
    site.calls.clear()
    site.run(30)
    assert (site.changes, site.vm.state, DISK in site.waits) == ([], OFF, True)
    watchers.clear()
    site.until(lambda: (site.locate(), site.waits) == ("node1", ""), 30)


def test_stale_rbd_lock_of_a_running_host_does_not_block_a_vm_restart(start):
    site = start("ceph")
    site.vm.locker = site.cloud.hosts[2], "198.51.100.3:0/9"
    site.inject("link")
    site.until(site.has_failed_over)
    assert site.cloud.blocklist == NODE1


@pytest.mark.parametrize(("setup", "restarts"), [(("ceph", "bmc"), True), (("ceph",), False)])
def test_stale_rbd_lock_of_another_node_blocks_a_restart_unless_that_node_is_off(start, setup, restarts):
    site = start(*setup, virtual_ips=("198.51.100.3",) * (not restarts))
    site.inject("virsh", host=2)
    site.inject("power", host=2)
    site.until(lambda: site.locate() or "unexplained writer" in site.waits)
    assert bool(site.locate()) is restarts


def test_readers_of_a_shared_cd_rom_do_not_block_a_vm_restart(start):
    site = start("ceph")
    # The model has vm2's QEMU on this image.
    iso = "<TM_MAD>ceph</TM_MAD><SOURCE>one/disk-2</SOURCE><CLONE>NO</CLONE><READONLY>YES</READONLY>"
    site.edits = {"</DISK>": f"</DISK><DISK>{iso}</DISK>"}
    site.inject("link")
    site.until(site.has_failed_over, 30)


@pytest.mark.parametrize("bmc", [False, True])
def test_failed_query_of_rbd_clients_blocks_a_vm_restart_unless_the_node_is_powered_off(start, bmc):
    def deny_rbd(run, process, program, *arguments, **options):
        if program == "rbd":
            raise options["error"]("Operation not permitted")
        return run(process, program, *arguments, **options)

    site = start("ceph", *["bmc"] * bmc)
    site.wrap(Frontend, "run", deny_rbd)
    site.inject("link")
    site.run(30)
    assert (site.has_failed_over(), "not permitted" in site.waits) == (bmc, not bmc)


def test_blocklist_is_changed_with_the_ceph_command_if_the_library_is_missing(monkeypatch):
    sent, ceph = [], Ceph("", "", "")
    monkeypatch.setattr(ceph_module, "find_spec", lambda _name: None)
    monkeypatch.setattr(Ceph, "_run", lambda _self, *words, timeout: sent.append(" ".join(words)) or "")
    ceph.add_to_blocklist(["10.1.0.1"])
    ceph.remove_from_blocklist(["10.1.0.1"])
    ceph.blocklist()
    assert sent == [f"ceph osd blocklist {rest}" for rest in ("add 10.1.0.1 315360000.0", "rm 10.1.0.1", "ls")]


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


def test_ipv6_address_that_an_earlier_release_recorded_in_brackets_leaves_the_blocklist(monkeypatch):
    sent = []
    monkeypatch.setattr(Ceph, "_send_to_blocklist", lambda _ceph, command: sent.append(command["addr"]))
    Ceph("ceph.conf", "one", "one").remove_from_blocklist(["[2001:db8::2]", "192.0.2.2"])
    assert sent == ["2001:db8::2", "192.0.2.2"]
