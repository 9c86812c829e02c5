# SPDX-License-Identifier: Apache-2.0
"""From the advice to the host: the agent's leases, the units that root stops, and real routes in network namespaces."""

import json
import os
import shutil
import socket
import struct
import subprocess
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.gateway.system import entered
from ansible_collections.nebula.ha.plugins.daemons.lib.process import Done
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import relief
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent import relief as agent
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.config import Config
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import Policy

from tests.support.gateway.rig import Machine

A, B, C, STRANGER, VIRTUAL_IP = (f"198.18.0.{number}" for number in (11, 12, 13, 14, 10))
ADDRESSES = {"a": A, "b": B, "c": C}
needs_root = pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("nft"), reason="needs root and nft")


@pytest.fixture
def config(tmp_path, monkeypatch):
    monkeypatch.setattr(relief, "RECORD", tmp_path / "changes.json")
    return replace(
        Config("", Path(), ADDRESSES, {}, (), "", Policy(), virtual_ips=(VIRTUAL_IP,), own_ceph=True, relieves=True),
        networks={"management": ADDRESSES},
        relief_units={"zone": ["opennebula.service", "opennebula-sunstone.service"], "edge": []},
        relief_request=str(tmp_path / "relief.json"),
    )


@pytest.fixture(autouse=True)
def kills(monkeypatch):
    """The reasons of the kills. The real function would kill this machine's oned."""
    reasons = []
    monkeypatch.setattr(relief, "kill_oned", reasons.append)
    return reasons


@pytest.fixture
def running(monkeypatch):
    units = {"opennebula.service", "ceph-osd@1.service", "ceph-osd@2.service", "ssh.service"}

    def run(program, verb, *words, **_options):
        assert program == "systemctl"
        if verb in ("start", "stop"):
            (units.update if verb == "start" else units.difference_update)(words[1:])
        return Done(0, b"\n".join(b"active" if unit in units else b"inactive" for unit in words), "")

    monkeypatch.setattr(relief, "run", run)
    monkeypatch.setattr(agent, "run", run)
    return units


def advise(node, *measures):
    causes = dict.fromkeys(measures, "link:a")
    node.follow({"causes": causes, "begin": measures, "safe": {}, "suspects": {"link:a": {"part": "link"}}})
    node.update()


def test_services_stop_on_advice_and_return_when_the_agent_stops(config, running):
    before = set(running)
    advise(agent.Relief(config), "zone", "edge", "disk 1")
    request = json.loads(Path(config.relief_request).read_text())
    assert (set(request["done"]), request["suspects"]) == ({"zone", "disk 1"}, [{"part": "link"}])
    assert (relief.main(config), running) == (0, {"ceph-osd@2.service", "ssh.service"})
    Path(config.relief_request).unlink()
    assert (relief.main(config), running) == (0, before)


@pytest.mark.parametrize(("measure", "count"), [("zone", 1), ("disk 1", 0)])
def test_oned_is_killed_once_and_only_for_its_own_measure(config, running, kills, measure, count):
    advise(agent.Relief(config), measure)
    assert (relief.main(config), relief.main(config), len(kills)) == (0, 0, count)


def test_no_monitor_stays_stopped_while_vms_may_have_an_old_ceph_key(config, running, tmp_path, monkeypatch):
    monkeypatch.setattr(relief.rotation, "MARKER", tmp_path / "marker")
    config = replace(config, relief_units={**config.relief_units, "monitor": ["ceph-mon@a.service"]})
    running.add("ceph-mon@a.service")
    node = agent.Relief(config)
    advise(node, "monitor", "zone")
    assert (relief.main(config), "ceph-mon@a.service" in running) == (0, False)
    relief.rotation.MARKER.touch()
    assert (relief.main(config), "ceph-mon@a.service" in running, "opennebula.service" in running) == (0, True, False)
    for one in (node, agent.Relief(config)):
        advise(one, "monitor", "zone")
        assert set(one.describe()) == {"zone"}


def test_service_that_a_playbook_starts_keeps_running_and_ends_its_measure(config, running, monkeypatch):
    monkeypatch.setattr(agent, "STOP_S", 0)
    node = agent.Relief(config)
    advise(node, "zone", "disk 1")
    relief.main(config)
    running.add("opennebula.service")
    relief.main(config)
    node.check_units()
    advise(node, "zone", "disk 1")
    assert (set(node.describe()), "opennebula.service" in running) == ({"disk 1"}, True)


def test_service_that_was_stopped_for_maintenance_may_start_during_a_measure(config, running):
    running.remove("opennebula.service")
    advise(agent.Relief(config), "zone")
    relief.main(config)
    running.add("opennebula.service")
    assert (relief.main(config), "opennebula.service" in running) == (0, True)


def test_osd_of_a_replaced_disk_is_not_started_again(config, running, monkeypatch):
    advise(agent.Relief(config), "disk 1", "disk 2")
    relief.main(config)
    run, query = relief.run, ("systemctl", "is-enabled", "ceph-osd@1.service")
    monkeypatch.setattr(
        relief, "run", lambda *words, **_: Done(1, b"disabled\n", "") if words == query else run(*words)
    )
    Path(config.relief_request).unlink()
    assert (relief.main(config), relief.RECORD.exists()) == (0, False)
    assert {unit for unit in running if "osd" in unit} == {"ceph-osd@2.service"}


@pytest.mark.parametrize(("relieves", "kept"), [(True, ["disk 1"]), (False, [])])
def test_measures_outlast_a_restart_of_the_agent_unless_switched_off(config, relieves, kept):
    advise(agent.Relief(config), "disk 1")
    agent.Relief(replace(config, relieves=relieves)).update()
    assert relief.read_request(config.relief_request) == kept


@pytest.mark.parametrize(
    "measure",
    [
        "ssh.service",
        "osd *",
        "osd",
        "disk ../ssh",
        f"detour {STRANGER} {C}",
        f"relay {A}",
        f"mtu {A} x",
        f"resend {STRANGER}",
    ],
)
def test_root_ignores_a_request_outside_its_configuration(config, running, measure):
    before = set(running)
    Path(config.relief_request).write_text(json.dumps({"done": {measure: ""}}))
    assert (relief.main(config), running) == (0, before)


def test_disk_that_gets_no_further_trial_is_reported_as_such(config, monkeypatch):
    monkeypatch.setattr(agent.holds, "TRIALS", 0)
    node = agent.Relief(config)
    advise(node, "disk 1")
    node.follow({"causes": {}, "begin": [], "safe": {}, "suspects": {}, "keep": ["disk 1"]})
    node.update()
    assert "until its disk is replaced" in agent.Relief(config).describe()["disk 1"]


def test_detour_that_reaches_nothing_is_given_up(config, monkeypatch):
    node = agent.Relief(config)
    advise(node, f"detour {A} {C}", f"detour {B} {C}")
    monkeypatch.setattr(agent, "reaches", lambda address, _port: address == A)
    monkeypatch.setattr(agent, "DETOUR_TIMEOUT_S", 0)
    node.check_detours()
    assert set(node.describe()) == {f"detour {A} {C}", f"cut {B}"}


class Network:
    """Hosts on a switch that can drop frames."""

    def __init__(self, stack, config, monkeypatch):
        self._config, self._monkeypatch = config, monkeypatch
        self.switch, self.hosts = Machine(stack), {address: Machine(stack) for address in (A, B, C, STRANGER)}
        self.switch.run("ip link add switch up type bridge")
        for address, host in self.hosts.items():
            host.plug(self.switch, "switch")
            host.run(f"""
                ip address add {address}/24 dev eth0
                echo 0 > /proc/sys/net/ipv4/ip_forward
                echo 1 > /proc/sys/net/ipv4/conf/all/rp_filter
            """)

    def drop(self, *matches):
        rules = "".join(f"{match} drop; " for match in matches)
        self.switch.run(f"nft 'table bridge t {{ chain c {{ type filter hook forward priority 0; {rules}}}; }}'")

    def apply(self, address, *measures):
        self._monkeypatch.setattr(relief, "RECORD", Path(self._config.relief_request).with_name(f"{address}.json"))
        host = relief.Host(self._config)
        with entered(self.hosts[address].net):
            host.apply(measures)
        assert not host.failed

    def describe(self):
        script = "ip rule; ip -4 route show table all; cd /proc/sys/net/ipv4/conf; grep . */forwarding */send_redirects"
        return [host.run(script) for host in self.hosts.values()]

    def connect(self, stack, source, target, address=None, port=0):
        with entered(self.hosts[target].net):
            server = stack.enter_context(socket.create_server((address or target, port)))
        with entered(self.hosts[source].net):
            client = stack.enter_context(socket.create_connection(server.getsockname(), 5))
        accepted = stack.enter_context(server.accept()[0])
        accepted.settimeout(10)
        return client, accepted

    def find_route(self, source, *words):
        with entered(self.hosts[source].net):
            return subprocess.run(["ip", "route", "get", *words], capture_output=True, text=True, check=False).stdout


def passes(client, server):
    client.sendall(bytes(9000))
    with server.makefile("rb") as received:
        return len(received.read(9000)) == 9000


@needs_root
def test_detour_carries_open_connections_and_leaves_no_trace(config, monkeypatch):
    with ExitStack() as stack:
        network = Network(stack, config, monkeypatch)
        network.hosts[B].run(f"ip address add {VIRTUAL_IP}/32 dev eth0")
        before, connection = network.describe(), network.connect(stack, A, B)
        one, other = (f"p{network.hosts[address].pid}" for address in (A, B))
        network.drop(f"iifname {one} oifname {other}", f"iifname {other} oifname {one}")
        for _repetition in range(2):
            network.apply(A, f"detour {B} {C}")
            network.apply(B, f"detour {A} {C}")
            network.apply(C, f"relay {A} {B}")
        assert passes(*connection)
        assert passes(*network.connect(stack, A, B, VIRTUAL_IP))
        assert f"via {C}" in network.find_route(A, B)
        assert "via" not in network.find_route(A, B, "ipproto", "1")
        assert network.find_route(C, B, "from", A, "iif", "eth0")
        assert not network.find_route(C, B, "from", STRANGER, "iif", "eth0")
        assert passes(*network.connect(stack, STRANGER, C))
        for address in (A, B, C):
            network.apply(address)
        assert network.describe() == before


@needs_root
def test_open_connections_adopt_the_largest_packet_that_passes(config, monkeypatch):
    with ExitStack() as stack:
        network = Network(stack, config, monkeypatch)
        # Without offloading, the switch sees the packets as they are on a wire.
        network.hosts[A].run("ip link set eth0 gso_max_segs 1")
        client, server = network.connect(stack, A, B)
        network.drop("ip length > 1400")
        server.settimeout(0.3)
        client.sendall(bytes(1460))
        with pytest.raises(TimeoutError):
            server.recv(1)
        server.settimeout(10)
        network.apply(A, f"mtu {B} 1400", f"mtu {B} 1450")
        assert passes(client, server)


def read_timeout_ms(connection):
    """Return the retransmission timeout, which is the first number of `struct tcp_info`."""
    return struct.unpack("8xI", connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 12))[0] / 1000


@needs_root
def test_connections_over_a_lossy_link_resend_sooner_until_the_measure_ends(config, monkeypatch):
    with ExitStack() as stack:
        network = Network(stack, config, monkeypatch)
        network.hosts[A].run("echo reno > /proc/sys/net/ipv4/tcp_congestion_control")
        before, (client, server) = network.describe(), network.connect(stack, A, B)
        assert read_timeout_ms(client) >= 200
        for _repetition in range(2):
            network.apply(A, f"resend {B}")
            network.apply(B, f"resend {A}")
        assert all(passes(client, server) for _round in range(100))
        assert read_timeout_ms(client) < 100
        for port, algorithm in ((6800, b"reno"), (49152, b"bbr\0")):
            later, _server = network.connect(stack, A, B, port=port)
            assert later.getsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, 4) == algorithm
        for address in (A, B):
            network.apply(address)
        assert network.describe() == before
