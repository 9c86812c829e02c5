# SPDX-License-Identifier: Apache-2.0
"""A zone gets its default isolation once, and keeps it."""

import json
import socket
from xml.etree.ElementTree import fromstring

import pytest
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._network import vm_filter
from ansible_collections.nebula.ha.plugins.module_utils._network.zone_isolation import find_conflicts

from .test_resources_convergence import maria, server, zone  # noqa: F401

CONFIG = {"cloud": ["192.0.2.11"], "exempt_networks": [], "exempt_vms": []}


@pytest.fixture
def choose(zone):  # noqa: F811
    """Run the module in a zone without a record, and return the mode and whether it has changed, or the error."""
    zone.call("zone.update", 0, f'{vm_filter.MODE_ATTRIBUTE}=""', 1)

    def run(*nodes, config=CONFIG, **options):
        connection = {"host": zone.host, "port": zone.port, "auth_file": str(zone.auth)}
        result = zone.run("zone_isolation", nodes=list(nodes), config=config, **connection, **options)
        return result["msg"] if result["failed"] else (result["enforces"], result["changed"])

    return run


@pytest.fixture
def register(zone):  # noqa: F811
    hosts = []
    yield lambda: hosts.append(zone.call("host.allocate", zone.name, "dummy", "dummy", -1))
    for number in hosts:
        zone.call("host.delete", number)


def test_new_zone_keeps_its_isolation_once_it_has_nodes(choose, register):
    assert [choose("off", check=True), choose("off")] == [("leases", True)] * 2
    register()
    assert [choose("off"), choose("unknown", "off"), choose("hosts")] == [("leases", False)] * 3


def test_zone_that_awaits_its_backup_is_not_new(choose):
    assert choose("off", restoring=True) == ("hosts", True)


def test_existing_zone_only_protects_its_hosts_until_the_operator_chooses(choose, register):
    register()
    assert [choose("off"), choose("hosts", "off")] == [("hosts", True), ("hosts", False)]
    assert [choose("hosts", choice=True), choose("leases")] == [("leases", True), ("leases", False)]
    assert [choose("leases", choice=False), choose("off", "leases")] == [("off", True), ("hosts", False)]


def test_isolation_that_predates_the_record_stays_after_a_run_without_the_nodes(choose, register):
    register()
    assert [choose("unknown", "off"), choose("leases", "hosts")] == [("hosts", False), ("leases", True)]


def test_first_filter_does_not_cut_off_a_vm_that_has_leased_a_hosts_address(zone, choose):  # noqa: F811
    addresses = 'AR=[TYPE="IP4", IP="192.0.2.11", SIZE="1"]'
    zone.call("vn.allocate", f'NAME="private" VN_MAD="fw" BRIDGE="br1" {addresses}', -1)
    vm = zone.call("vm.allocate", 'CPU="1" MEMORY="64" NIC=[NETWORK="private"]', True)
    try:
        assert f"VM {vm} (192.0.2.11). Give them other addresses" in choose("off")
        for exempt in ({"exempt_vms": [str(vm)]}, {"cloud": ["192.0.2.12"]}):
            assert choose("off", config=CONFIG | exempt)[0] == "hosts"
        assert [choose("hosts", "off"), choose("unknown", "off")] == [("hosts", False)] * 2
    finally:
        zone.call("vm.action", "terminate-hard", vm)


@pytest.mark.parametrize(("driver", "exempt", "count"), [("fw", [], 1), ("fw", ["private"], 0), ("dummy", [], 0)])
def test_lease_in_an_unfiltered_network_is_no_conflict(driver, exempt, count):
    vms = "<P><VM><ID>7</ID><TEMPLATE><NIC><IP>192.0.2.11</IP><NETWORK_ID>3</NETWORK_ID></NIC></TEMPLATE></VM></P>"
    networks = f"<P><VNET><ID>3</ID><NAME>private</NAME><VN_MAD>{driver}</VN_MAD></VNET></P>"
    assert len(find_conflicts(fromstring(vms), fromstring(networks), CONFIG | {"exempt_networks": exempt})) == count


def test_storage_servers_that_the_inventory_names_by_dns_are_resolved(run, monkeypatch):
    known = {"a.example": "192.0.2.61", "b": "192.0.2.62", "self": "127.0.1.1", "mon": "192.0.2.63"}
    asked = set()

    def resolve(name):
        asked.add(name)
        if name not in known:
            raise socket.gaierror
        return name, [], [known[name]]

    monkeypatch.setattr(socket, "gethostbyname_ex", resolve)
    monkeypatch.setattr(AnsibleModule, "run_command", lambda *_args, **_options: (0, "[]", ""))
    storage = {"mount_source": "a.example:/one", "mount_options": "volfile-servers=b:self:gone:192.0.2.64"}
    result = run("vm_filter_info", addresses=["192.0.2.11", ""], monitors=["mon:3300"], **storage)
    assert result["storage"] == ["192.0.2.11", "192.0.2.61", "192.0.2.62", "192.0.2.63"]
    assert asked == {*known, "gone"}


def test_only_interfaces_with_the_clouds_addresses_name_a_hosts_macs(run, tmp_path, monkeypatch):
    links = [
        {"address": mac, "link_type": kind, "addr_info": [{"local": address}]}
        for mac, kind, address in (("a", "ether", "192.0.2.11"), ("b", "ether", "10.9.0.1"), ("c", "gre", "10.0.0.11"))
    ]
    monkeypatch.setattr(AnsibleModule, "run_command", lambda *_args, **_options: (0, json.dumps(links), ""))
    monkeypatch.setattr(vm_filter, "CONFIG", tmp_path / "config")
    monkeypatch.setattr(vm_filter, "ENABLED", tmp_path / "enabled")

    def read():
        result = run("vm_filter_info", addresses=["192.0.2.11", "10.0.0.11"])
        return result["macs"], result["known_macs"], result["enforces"]

    assert read() == (["a"], {}, "off")
    vm_filter.ENABLED.symlink_to("unit")
    vm_filter.CONFIG.write_text(json.dumps(CONFIG))
    assert read() == (["a"], {}, "leases")
    vm_filter.CONFIG.write_text(json.dumps({"mode": "hosts", "macs": {"fe": ["a"]}}))
    assert read() == (["a"], {"fe": ["a"]}, "hosts")
