"""The role host_network on one host. Each test starts from the state that the previous one leaves."""

import json
import select
import socket
import struct
import time

import pytest

from lab.hosts.access import close_masters
from lab.hosts.machines import power_cut, power_on
from tests.support.drift.play import run
from tests.support.interrupt.run import kill
from tests.support.pace import wait_until

PLAYBOOK = "molecule/host-network/role.yml"
BRIDGE = {"one_bridge": "br0"}
BONDED = {
    "one_storage_subnet": "198.51.100.0/24",
    "one_interfaces": {
        "bond0": {"type": "bond", "ports": ["ens3", "ens4"], "mtu": 9000},
        "br0": {"type": "bridge", "ports": ["bond0"], "mtu": 1500, "networks": ["management"]},
        "bond0.20": {"networks": ["storage"]},
        "backup": {"type": "vlan", "parent": "bond0", "id": 30, "mtu": 1400, "addresses": ["203.0.113.11/24"]},
    },
}
# The lab's bridge does not route this VLAN.
WRONG = {
    **BONDED,
    "one_interfaces": {
        **BONDED["one_interfaces"],
        "bond0.99": {},
        "br0": {**BONDED["one_interfaces"]["br0"], "ports": ["bond0.99"]},
    },
}
ETH_P_ALL, ARP, TAGGED = 0x0003, 0x0806, 0x8100
ECHO_REQUEST, ECHO_REPLY = bytes.fromhex("0800f7ff00000000"), 0
ROLLBACK_S = 60


@pytest.fixture(scope="module")
def host(lab):
    return lab.hosts[0]


@pytest.fixture(scope="module")
def shell(machines, host):
    return machines[host.name].check_output


@pytest.fixture(scope="module")
def play(inventory):
    return lambda variables, *options: run(PLAYBOOK, inventory, "-e", json.dumps(variables), *options)


def read_links(shell):
    return {link["ifname"]: link for link in json.loads(shell("ip -json -details address show"))}


def read_state(shell):
    """The files, interfaces, addresses and routes that a rollback must restore."""
    links = {
        name: (
            link.get("master"),
            link["mtu"],
            [info["local"] for info in link["addr_info"] if info["scope"] == "global"],
        )
        for name, link in read_links(shell).items()
        if name != "tap0"
    }
    return shell("cat /etc/network/interfaces"), links, sorted(shell("ip -4 route").splitlines())


def responds(host, seconds=1.0):
    """Ping the host once. The lab server may not have the ping command."""
    with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP) as raw:
        raw.connect((str(host.address), 0))
        raw.settimeout(seconds)
        try:
            raw.send(ECHO_REQUEST)
            return raw.recv(128)[20] == ECHO_REPLY
        except OSError:
            return False


def boot(lab, host, shell):
    close_masters(lab.masters)
    power_on(lab, host)
    assert shell("systemctl is-active networking") == "active"


def lock_out(inventory, lab, host, seconds):
    """Start a run with a wrong VLAN, and kill it once the host has been unreachable for several seconds."""
    variables = json.dumps({**WRONG, "host_network_rollback_s": seconds})
    kill(PLAYBOOK, inventory, lambda: not any(responds(host) for _ in range(20)), lab.folder, "-e", variables)
    close_masters(lab.masters)


def test_check_mode_shows_the_plan_and_touches_nothing(play, shell):
    before = read_state(shell)
    changes = play(BRIDGE, "--check", "--diff").must_succeed().changes
    assert "bridge_ports ens3" in str(changes[0].diffs)
    assert read_state(shell) == before
    assert "nebula" not in shell("ls /var/lib /usr/local/lib")


def test_declaring_a_bridge_moves_the_address_routes_and_mac_to_it(play, shell, lab, host):
    route = f"ip route add 192.0.2.0/24 via {lab.gateway} dev ens3"
    shell(f"{route} && echo '    up {route}' >> /etc/network/interfaces")
    mac = read_links(shell)["ens3"]["address"]
    play(BRIDGE).must_succeed()
    links = read_links(shell)
    assert (links["ens3"]["master"], links["br0"]["address"]) == ("br0", mac)
    assert [name for name, link in links.items() if f"'{host.address}'" in str(link["addr_info"])] == ["br0"]
    assert f"default via {lab.gateway} dev br0" in shell("ip route")
    assert f"192.0.2.0/24 via {lab.gateway} dev br0" in shell("ip route")


def test_the_bridge_survives_a_power_loss_and_a_second_run_changes_nothing(play, shell, lab, host):
    before = read_state(shell)
    power_cut(host)
    boot(lab, host, shell)
    assert read_state(shell) == before
    assert play(BRIDGE).must_succeed().changed == {host.name: 0}


def test_a_tap_stays_attached_while_a_bond_is_put_under_the_bridge(play, shell):
    shell("ip tuntap add tap0 mode tap && ip link set tap0 master br0 up")
    before = read_links(shell)["br0"]
    play(BONDED).must_succeed()
    links = read_links(shell)
    assert [links[name]["master"] for name in ("ens3", "ens4", "bond0", "tap0")] == ["bond0", "bond0", "br0", "br0"]
    assert (links["br0"]["ifindex"], links["br0"]["address"]) == (before["ifindex"], before["address"])
    assert [links[name]["mtu"] for name in ("ens3", "bond0", "bond0.20", "br0", "backup")] == [
        9000,
        9000,
        9000,
        1500,
        1400,
    ]


@pytest.mark.parametrize(("vlan", "answered"), [(20, True), (30, True), (21, False)])
def test_the_host_responds_in_the_declared_vlans_only(lab, vlan, answered):
    """The lab server may lack the module 8021q, so the test sends a tagged ARP request itself."""
    own, target = socket.inet_aton("198.51.100.1"), socket.inet_aton("198.51.100.11")
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL)) as raw:
        raw.bind((lab.bridge, 0))
        mac = raw.getsockname()[4]
        header = struct.pack("!6s6sHHH", b"\xff" * 6, mac, TAGGED, vlan, ARP)
        raw.send(header + struct.pack("!HHBBH6s4s6s4s", 1, 0x0800, 6, 4, 1, mac, own, bytes(6), target))
        deadline, found = time.monotonic() + 3, False
        while not found and select.select([raw], [], [], max(0, deadline - time.monotonic()))[0]:
            found = target + mac + own in raw.recv(128)
    assert found == answered


def test_traffic_continues_when_the_bond_loses_its_active_link(shell, host, figures):
    active = "cat /sys/class/net/bond0/bonding/active_slave"
    first = shell(active)
    set_link(host, first, up=False)
    try:
        began = time.monotonic()
        wait_until("20 pings in a row", lambda: all(responds(host, 0.2) for _ in range(20)), 3)
        figures.append(f"Bond failover: 20 pings in a row after {time.monotonic() - began:.1f} s")
        assert shell(active) not in (first, "")
    finally:
        set_link(host, first, up=True)


def set_link(host, nic, up):
    """Set a NIC's carrier through QEMU. The host would not notice its tap device going down."""
    request = {"execute": "set_link", "arguments": {"name": f"nic{['ens3', 'ens4'].index(nic)}", "up": up}}
    with socket.socket(socket.AF_UNIX) as monitor:
        monitor.settimeout(30)
        monitor.connect(str(host.folder / "qmp"))
        monitor.sendall(f'{{"execute": "qmp_capabilities"}}\n{json.dumps(request)}\n'.encode())
        with monitor.makefile() as responses:
            results = (line for line in responses if '"return"' in line or '"error"' in line)
            assert all('"return"' in next(results) for _ in range(2))


def test_network_change_with_a_wrong_vlan_is_rolled_back_without_the_ansible_controller(inventory, lab, host, shell):
    unconfigured = f"198.18.0.0/24 via {lab.gateway}"
    shell(f"ip route add {unconfigured}")
    before = read_state(shell)
    lock_out(inventory, lab, host, ROLLBACK_S)
    wait_until("the host responds", lambda: responds(host), ROLLBACK_S + 60)
    wait_until(
        "the rollback ends", lambda: shell("systemctl show -P ActiveState nebula-network-change") == "inactive", 60
    )
    assert "No confirmation arrived" in shell("cat /var/lib/nebula-ha-network/last.log")
    assert read_state(shell) == before
    assert read_links(shell)["tap0"]["master"] == "br0"
    shell(f"ip route del {unconfigured}")


def test_power_loss_during_an_unconfirmed_change_boots_the_previous_network(inventory, lab, host, shell, play):
    before = read_state(shell)
    lock_out(inventory, lab, host, 600)
    power_cut(host)
    boot(lab, host, shell)
    assert "Rolling back at boot" in shell("cat /var/lib/nebula-ha-network/last.log")
    assert read_state(shell) == before
    assert play(BONDED).must_succeed().changed == {host.name: 0}


def test_interfaces_that_are_no_longer_declared_are_removed(play, shell, host):
    play({"one_interfaces": {"ens3": {"networks": "management", "mtu": 1500}}}).must_succeed()
    assert sorted(read_links(shell)) == ["ens3", "ens4", "lo"]
    assert "dev ens3" in shell("ip route show 192.0.2.0/24")


def test_systemd_networkd_gets_the_same_interfaces_as_ifupdown(play, shell, lab, host):
    """Containers cannot test networkd's bonds and VLANs: the lab server's kernel may lack them."""
    settings = f"[Match]\nName=ens3\n[Network]\nAddress={host.address}/{lab.subnet.prefixlen}\nGateway={lab.gateway}"
    shell("echo %s > /etc/systemd/network/10-ens3.network", settings)
    shell("ip route flush 192.0.2.0/24 && systemctl start systemd-networkd")
    wait_until("networkd has the NIC", lambda: "configured" in shell("networkctl list ens3"), 60)
    play(BONDED).must_succeed()
    links = read_links(shell)
    assert [links[name]["master"] for name in ("ens3", "ens4", "bond0")] == ["bond0", "bond0", "br0"]
    assert (links["bond0.20"]["mtu"], links["bond0.20"]["addr_info"][0]["local"]) == (9000, "198.51.100.11")
    assert links["br0"]["mtu"] == 1500
    assert "bond0" not in shell("cat /etc/network/interfaces")
    assert play(BONDED).must_succeed().changed == {host.name: 0}
