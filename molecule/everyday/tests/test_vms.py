"""A VM's toolbar, and its tabs Info, Network and Scheduled actions."""

import time

import pytest

from tests.support.everyday.tenant import (
    DONE,
    HOLD,
    PENDING,
    POLL_S,
    STOPPED,
    SUSPENDED,
    UNDEPLOYED,
    RefusedError,
    Tenant,
    Vm,
    to_xml,
)
from tests.support.guests import client
from tests.support.guests.cloud import POWEROFF, RUNNING, Site
from tests.support.zone.api import wait_for

# By action, the state that it ends in, and whether the guest keeps its memory.
STOPS = {
    "suspend": (SUSPENDED, True),
    "stop": (STOPPED, True),
    "poweroff": (POWEROFF, False),
    "undeploy": (UNDEPLOYED, False),
    "undeploy-hard": (UNDEPLOYED, False),
}


@pytest.fixture(scope="module")
def vm(tenant: Tenant) -> Vm:
    return tenant.start("shared", VCPU=1, VCPU_MAX=3, GRAPHICS={"TYPE": "VNC", "LISTEN": "0.0.0.0"})  # noqa: S104


def assert_reboots(vm: Vm, boot: str) -> None:
    assert wait_for(vm.boot_id, boot.__ne__, vm.owner.api.timeout, POLL_S) != boot


def test_guest_has_a_serial_port_and_a_random_source(vm: Vm) -> None:
    assert "0: uart:16550A" in vm.run("cat /proc/tty/driver/serial")
    assert vm.run("head -c 16 /dev/hwrng | wc -c") == "16"


@pytest.mark.parametrize("action", STOPS)
def test_stopped_vm_resumes_with_its_data(vm: Vm, action: str) -> None:
    state, keeps_memory = STOPS[action]
    boot, mark = vm.boot_id(), vm.write_mark()
    vm.act(action, state)
    assert not client.ask(vm.guest.address, "records", 2)
    vm.act("resume")
    assert (vm.boot_id() == boot, vm.read_mark()) == (keeps_memory, mark)


def test_reboot_restarts_the_guest(vm: Vm) -> None:
    boot = vm.boot_id()
    vm.act("reboot")
    assert_reboots(vm, boot)


def test_scheduled_reset_runs_at_its_updated_time(vm: Vm) -> None:
    def reset_in(seconds: int) -> str:
        return to_xml({"SCHED_ACTION": {"ACTION": "reboot-hard", "TIME": int(time.time()) + seconds}})

    boot = vm.boot_id()
    vm.send("POST", "schedadd", template=reset_in(86400))
    number = vm.read().findtext("TEMPLATE/SCHED_ACTION/ID")
    vm.send("PUT", "schedupdate", schedId=number, template=reset_in(5))
    assert_reboots(vm, boot)
    vm.send("DELETE", "scheddelete", schedId=number)
    assert vm.read().find("TEMPLATE/SCHED_ACTION") is None


def test_resized_vm_has_more_memory_and_cpus(vm: Vm) -> None:
    vm.act("poweroff-hard", POWEROFF)
    vm.change("PUT", "resize", POWEROFF, template=to_xml({"MEMORY": 192, "CPU": 0.1, "VCPU": 2}))
    vm.act("resume")
    assert vm.run("nproc") == "2"
    assert int(vm.run("awk '/MemTotal/ { print $2 }' /proc/meminfo")) > 96 << 10


def test_running_vm_grows_up_to_the_maximum_of_its_template(vm: Vm) -> None:
    capacity = {key: vm.read().findtext(f"TEMPLATE/{key}") for key in ("MEMORY", "CPU")} | {"VCPU": "3"}
    vm.change("PUT", "resize", template=to_xml(capacity))
    vm.expect("cat /sys/devices/system/cpu/present", "0-2")
    vm.send("PUT", "resize", template=to_xml({**capacity, "MEMORY": 256}))
    refused = vm.wait_for_state(RUNNING)
    assert "RESIZE" in refused.findtext("USER_TEMPLATE/ERROR", "")
    assert refused.findtext("TEMPLATE/MEMORY") == capacity["MEMORY"]


def test_only_the_owner_gets_a_console_token(vm: Vm, stranger: Tenant) -> None:
    assert vm.owner.send("GET", f"vm/{vm.id}/guacamole/vnc")
    with pytest.raises(RefusedError):
        stranger.send("GET", f"vm/{vm.id}/guacamole/vnc")


@pytest.mark.parametrize(("kind", "device"), [("NIC", "eth1"), ("NIC_ALIAS", "eth0")])
def test_reserved_address_works_until_it_is_detached(vm: Vm, site: Site, kind: str, device: str) -> None:
    parent = {"PARENT": "NIC0"} if kind == "NIC_ALIAS" else {}
    vm.owner.send("PUT", f"vn/reserve/{vm.owner.find('vn', 'lan')}", template=to_xml({"NAME": device, "SIZE": 1}))
    vm.change("PUT", "attachnic", template=to_xml({kind: {"NETWORK": device, "NETWORK_UID": vm.owner.id, **parent}}))
    nic = vm.read().findall(f"TEMPLATE/{kind}")[-1]
    address = nic.findtext("IP")
    vm.expect(f"ip link set {device} up && ip address add {address}/32 dev {device}", "")
    probe = f"arping -q -f -w 3 -I {device} -s {address} {site.lab.gateway} 2>/dev/null && echo reached"
    vm.expect(probe, "reached")
    vm.change("PUT", "detachnic", nic=nic.findtext("NIC_ID"))
    vm.expect(probe, "")


def test_name_and_attributes_are_stored_as_typed(vm: Vm) -> None:
    note = 'Zoë\'s "shop" & <more>, $5'
    vm.send("PUT", "rename", name="web shop (old)")
    vm.send("PUT", "update", template=to_xml({"NOTE": note}), replace=1)
    assert (vm.guest.name, vm.read().findtext("USER_TEMPLATE/NOTE")) == ("web shop (old)", note)


def test_locked_vm_is_not_terminated(vm: Vm) -> None:
    vm.send("PUT", "lock")
    try:
        with pytest.raises(RefusedError, match="Not authorized to perform MANAGE"):
            vm.send("PUT", "action", action="terminate-hard")
    finally:
        vm.send("PUT", "unlock")
    assert vm.guest.state == RUNNING


def test_group_admin_resets_the_vm_and_a_stranger_cannot(vm: Vm, group_admin: Tenant, stranger: Tenant) -> None:
    boot = vm.boot_id()
    with pytest.raises(RefusedError, match="Not authorized"):
        Vm(stranger, vm.id).send("PUT", "action", action="reboot-hard")
    Vm(group_admin, vm.id).act("reboot-hard")
    assert_reboots(vm, boot)


def test_pending_vm_is_held_and_released(tenant: Tenant) -> None:
    waiting = tenant.create("waiting", SCHED_REQUIREMENTS='NAME = "nowhere"')
    waiting.act("hold", HOLD)
    waiting.act("release", PENDING)
    waiting.act("terminate-hard", DONE)


def test_terminated_vm_leaves_no_disk(vm: Vm, site: Site) -> None:
    pool, _, image = vm.read().findtext("TEMPLATE/DISK/SOURCE", "").partition("/")
    node, disk = vm.guest.node, f"{image}-{vm.id}-0"
    assert disk in site.shell(node, f"rbd ls {pool}").split()
    vm.act("terminate", DONE)
    assert disk not in site.shell(node, f"rbd ls {pool}").split()
