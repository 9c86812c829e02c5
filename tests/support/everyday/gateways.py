"""The exercise of docs/gateways.md, beside a second tenant with the same subnet."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from tests.support.everyday.tenant import Tenant, Vm, to_xml
from tests.support.guests.client import run_script
from tests.support.guests.cloud import RUNNING, TEMPLATE, Site
from tests.support.zone.api import wait_for

GATEWAY, FIRST, SECOND, THIRD = "10.101.0.1", "10.101.0.10", "10.101.0.11", "10.101.0.12"
MANUAL = Path(__file__).resolve().parents[3] / "docs"


def expect(address: str, script: str, text: str) -> None:
    assert text in wait_for(lambda: run_script(address, script), lambda output: text in output, 180, 1)


def forward(address: str, script: str) -> str:
    """Return a script that runs another in a neighbor."""
    return f"timeout 10 wget -qO- --post-data='{script}' http://{address}/cgi-bin/shell || echo unreachable"


def run_from_manual(user: Tenant, words: str, replacements: Mapping[str, str], page: str = "gateways.md") -> None:
    """Run the manual's code block that has these words on a front-end, with the lab's values for its examples."""
    (script,) = (block for block in re.findall(r"(?s)```sh\n(.*?)```", (MANUAL / page).read_text()) if words in block)
    for example, value in replacements.items():
        assert example in script
        script = script.replace(example, value)
    login = f"export ONE_AUTH=$(mktemp); trap 'rm $ONE_AUTH' EXIT; echo {user.api.session} >$ONE_AUTH"
    user.api.shell(next(iter(user.api.endpoints)), f"{login}; {script}", user.api.timeout)


def find_active(site: Site) -> str:
    states = {name: json.loads(site.shell(name, "cat /run/nebula-gateway/status.json")) for name in site.endpoints}
    (active,) = (name for name, status in states.items() if status["state"] == "MASTER")
    return active


def create_network(site: Site, owner: Tenant) -> int:
    """Give a user a private network, and wait for its gateway."""
    bridge = owner.read("vn", owner.find("vn", "lan")).findtext("BRIDGE")
    template = {"NAME": owner.name, "VN_MAD": "vxlan", "PHYDEV": bridge, "AUTOMATIC_VLAN_ID": "YES", "UPLINK": "lan"}
    addresses = {"TYPE": "IP4", "IP": FIRST, "SIZE": 10}
    number: int = site.call("one.vn.allocate", to_xml({**template, "AR": addresses}), -1)
    site.call("one.vn.chown", number, owner.id, -1)
    owner.wait("vn", number, lambda network: network.findtext("TEMPLATE/UPLINK_STATUS", "").startswith("NAT"))
    return number


def publish(vm: Vm) -> None:
    """Give a VM a public address in the web interface."""
    vm.wait_for_state(RUNNING)
    alias = {"PARENT": "NIC0", "NETWORK_ID": vm.owner.find("vn", "lan"), "EXTERNAL": "YES"}
    vm.change("PUT", "attachnic", template=to_xml({"NIC_ALIAS": alias}))


def await_public_address(vm: Vm) -> str:
    """Return a VM's public address once the guest responds there."""
    address = vm.wait_for_state(RUNNING).findtext("TEMPLATE/NIC_ALIAS/IP", "")
    assert address, vm.read().findtext("USER_TEMPLATE/ERROR")
    expect(address, "ip address", f"{vm.guest.address}/")
    return address


@dataclass
class Exercise:
    """A tenant's load balancer and application server, and the public addresses of both tenants."""

    balancer: Vm
    application: Vm
    public: str
    strangers_public: str

    @classmethod
    def build(cls, site: Site, tenant: Tenant, stranger: Tenant) -> Exercise:
        """Start the VMs away from the gateways' host, so that their traffic crosses the tunnels."""
        own, other = (create_network(site, user) for user in (tenant, stranger))
        elsewhere = f'NAME != "{find_active(site)}"'
        strangers = stranger.create("lb", NIC={"NETWORK_ID": other}, SCHED_REQUIREMENTS=elsewhere)
        template = f"{TEMPLATE} --raw 'SCHED_REQUIREMENTS = {json.dumps(elsewhere)}'"
        values = {" app2": "", "small": template, "oneadmin[research]": str(own), " ~/.ssh/id_ed25519.pub": ""}
        run_from_manual(tenant, "instantiate", values)
        balancer, application = (Vm(tenant, tenant.api.guests()[name].number) for name in ("lb", "app1"))
        balancer.wait_for_state(RUNNING)
        run_from_manual(tenant, "onevm show lb", {})
        publish(strangers)
        assert balancer.guest.address == strangers.guest.address == FIRST
        exercise = cls(balancer, application, await_public_address(balancer), await_public_address(strangers))
        expect(exercise.public, forward(THIRD, "echo record | tee /run/table"), "record")
        expect(exercise.public, "echo tenant | tee /run/owner", "tenant")
        expect(exercise.strangers_public, "echo stranger | tee /run/owner", "stranger")
        return exercise

    def assert_served_and_separate(self) -> None:
        """Read the database's record through the load balancer and the application server, as only its owner can."""
        expect(self.public, forward(SECOND, f'wget -qO- --post-data="cat /run/table" {THIRD}/cgi-bin/shell'), "record")
        expect(self.public, forward(SECOND, f'wget -qO- --post-data="cat /run/owner" {FIRST}/cgi-bin/shell'), "tenant")
        assert [run_script(one, "cat /run/owner") for one in (self.public, self.strangers_public)] == [
            "tenant",
            "stranger",
        ]
        assert run_script(self.strangers_public, forward(SECOND, "true")).endswith("unreachable")
