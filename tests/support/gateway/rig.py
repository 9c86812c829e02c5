"""Hosts, guests and a switch without multicast, as namespaces that are connected to nothing else.

The services, keepalived, dnsmasq and nftables are real. oned and systemd are mocks.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import threading
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any
from xmlrpc.server import SimpleXMLRPCServer

import jinja2
from ansible_collections.nebula.ha.plugins.daemons.gateway.system import entered
from ansible_collections.nebula.ha.plugins.module_utils._resources.template_syntax import parse_template

from tests.support.zone.api import wait_for

from .zone import OUTSIDE, Document, to_pool

HERE = Path(__file__).resolve().parent
TEMPLATES = HERE.parents[2] / "roles/gateway/templates"
PROGRAMS = ("keepalived", "dnsmasq", "conntrack", "nft")
FRONTENDS, NODE, VIRTUAL_IP = ["198.18.0.11", "198.18.0.12"], "198.18.0.13", "198.18.0.10"
LAUNCHER = """
import importlib, pathlib, sys
package = "ansible_collections.nebula.ha.plugins.daemons.gateway."
module = importlib.import_module(package + sys.argv[1])
module.CONFIG = pathlib.Path(f"/run/{sys.argv[1]}.json")
module.SAVED = pathlib.Path("/run/saved.json")
if sys.argv[1] == "service":
    module.POLL_S, module.CHECK_S = module.POLL_S / int(sys.argv[2]), module.CHECK_S / int(sys.argv[2])
    sys.modules[package + "zone"].ONE_AUTH = "/run/one_auth"
sys.exit(module.main(sys.argv[3:]))
"""


def wait_until(condition: Callable[[], object], timeout: float = 90) -> None:
    assert wait_for(condition, bool, timeout, 0.1)


class Machine:
    """Network, mount and PID namespaces. Ending their first process ends all others."""

    def __init__(self, stack: ExitStack) -> None:
        script = "mount -t tmpfs none /run; ip link set lo up; echo; read -r line"
        command = ["unshare", "--net", "--pid", "--kill-child", "--mount-proc", "sh", "-ec", script]
        holder = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        assert holder.stdout
        assert holder.stdout.readline()
        self.pid, self.net = holder.pid, f"/proc/{holder.pid}/ns/net"
        self.root = Path(f"/proc/{holder.pid}/root")

    def run(self, script: str, *arguments: str) -> str:
        enter = ["nsenter", f"--target={self.pid}", "--net", "--mount", f"--pid=/proc/{self.pid}/ns/pid_for_children"]
        environment = {
            "PATH": f"{HERE}:{os.environ['PATH']}",
            "PYTHONPATH": str(HERE.parents[2] / ".cache/collections"),
        }
        return subprocess.check_output([*enter, "sh", "-ec", script, "sh", *arguments], env=environment, text=True)

    def start(self, *command: str) -> str:
        """Start a process, and return its ID on this machine."""
        return self.run('"$@" >&2 & echo $!', *command).strip()

    def plug(self, other: Machine, bridge: str, mtu: int = 1500) -> None:
        """Connect this machine's eth0 to another's bridge."""
        pair = f"p{self.pid} up mtu {mtu} master {bridge} type veth peer name eth0 mtu {mtu} netns {self.pid}"
        with entered(other.net):
            subprocess.run(["ip", "link", "add", *pair.split()], check=True)
        self.run("ip link set eth0 up")

    @property
    def status(self) -> dict[str, Any]:
        path = self.root / "run/nebula-gateway/status.json"
        return dict(json.loads(path.read_bytes())) if path.exists() else {}


class Rig:
    """Two front-ends and a node. `outside` is the switch, the site's router and oned. `speed` shortens the polling."""

    def __init__(self, stack: ExitStack, networks: list[Document], vms: list[Document], speed: int = 1) -> None:
        self.stack, self.speed = stack, speed
        self.networks, self.vms, self.has_leader = networks, vms, True
        self.commit = 1
        self.outside = Machine(stack)
        self.outside.run(f"""
            ip link add switch up address 02:01:00:00:00:01 type bridge
            ip address add {OUTSIDE}/16 dev switch
            nft 'table bridge t {{ chain c {{ type filter hook forward priority 0; ip daddr 224.0.0.0/4 drop; }}; }}'
        """)
        self._serve_zone()
        self.node = self._add_host(NODE)
        self.frontends = [self._add_host(address) for address in FRONTENDS]
        self.services = {
            host: self._install(host, address) for host, address in zip(self.frontends, FRONTENDS, strict=True)
        }
        wait_until(lambda: all(host.status for host in self.frontends), 600)
        for host in self.frontends:
            self.start_keepalived(host)
        self.await_election()

    def _serve_zone(self) -> None:
        def read_status() -> str:
            zeros = ("SERVER_ID", "TERM", "VOTEDFOR", "LOG_INDEX", "LOG_TERM", "FEDLOG_INDEX")
            values = {**dict.fromkeys(zeros, 0), "STATE": 3 if self.has_leader else 1, "COMMIT": self.commit}
            return f"<RAFT>{''.join(f'<{key}>{value}</{key}>' for key, value in values.items())}</RAFT>"

        def update(_session: str, number: int, text: str, _merge: int) -> list[object]:
            (network,) = (one for one in self.networks if one["ID"] == number)
            network["TEMPLATE"].update({key: value for key, (value,) in parse_template(text).items()})
            self.commit += 1
            return [True, number, 0]

        with entered(self.outside.net):
            server = self.stack.enter_context(SimpleXMLRPCServer((OUTSIDE, 2633), logRequests=False))
        server.register_function(lambda *_: [True, read_status(), 0], "one.zone.raftstatus")
        server.register_function(lambda *_: [True, to_pool("VNET", self.networks), 0], "one.vnpool.info")
        server.register_function(lambda *_: [True, to_pool("VM", self.vms), 0], "one.vmpool.infoset")
        server.register_function(update, "one.vn.update")
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.stack.callback(server.shutdown)

    def _add_host(self, address: str) -> Machine:
        host = Machine(self.stack)
        host.plug(self.outside, "switch")
        host.run(f"""
            ip link add br0 up type bridge; ip link set eth0 master br0; ip address add {address}/16 dev br0
            sysctl -qp {TEMPLATES}/sysctl.conf.j2; mkdir /run/nebula-gateway /run/nebula-segments
        """)
        hosts = [*FRONTENDS, NODE]
        (host.root / "run/segments.json").write_text(json.dumps({"networks": [hosts], "senders": hosts}))
        host.start(*self.command("segments"))
        return host

    def _install(self, host: Machine, address: str) -> str:
        config = {
            "endpoints": [f"http://{one}:2633/RPC2" for one in (address, OUTSIDE)],
            "uplinks": ["lan"],
            "blocked": [*FRONTENDS, NODE, VIRTUAL_IP],
            "addresses": [*FRONTENDS, NODE, VIRTUAL_IP],
            "service_address": VIRTUAL_IP,
            "open_ports": [5030],
        }
        variables = {
            "inventory_hostname": address,
            "__gateway_address": address,
            "__gateway_hosts": FRONTENDS,
            "gateway_vrrp_id": 251,
            "__gateway_interface": "br0",
            "__gateway_peers": set(FRONTENDS) - {address},
        }
        keepalived = jinja2.Template((TEMPLATES / "keepalived.conf.j2").read_text()).render(variables)
        for name, text in {"service.json": json.dumps(config), "one_auth": "a:b", "vrrp.conf": keepalived}.items():
            (host.root / "run" / name).write_text(text)
        return host.start(*self.command("service"))

    def command(self, module: str) -> list[str]:
        return [sys.executable, "-c", LAUNCHER, module, str(self.speed)]

    def start_keepalived(self, host: Machine) -> None:
        host.start("keepalived", "-nRPlG", "-f/run/vrrp.conf", "-p/run/main.pid", "-r/run/vrrp.pid")

    def await_election(self) -> Machine:
        """Wait until one host is active and the other stands by, and return the first."""
        wait_until(lambda: {host.status.get("state") for host in self.frontends} == {"MASTER", "BACKUP"})
        return next(host for host in self.frontends if host.status["state"] == "MASTER")

    def set_link(self, host: Machine, state: str) -> None:
        self.outside.run(f"ip link set p{host.pid} {state}")

    def add_guest(self, network: int, address: str, host: Machine | None = None) -> Machine:
        """Connect a guest to the node, with the commands of OpenNebula's driver."""
        host, guest = host or self.node, Machine(self.stack)
        host.run(f"""
            grep -q onebr{network}: /proc/net/dev && exit
            ip link add onebr{network} up type bridge
            ip link add br0.{network} mtu 1500 type vxlan id {network} group 239.0.0.{network} ttl 16 dev br0 dstport 0
            ip link set br0.{network} up master onebr{network}
        """)
        guest.plug(host, f"onebr{network}", 1450)
        guest.run(f"ip address add {address}/24 dev eth0; ip route add default via 10.0.0.1")
        return guest
