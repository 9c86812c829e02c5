"""A tenant manages templates, images, VMs and networks with the modules of community.general."""

import pytest
import yaml

from tests.support.everyday.modules import install_pyone, play
from tests.support.everyday.tenant import Vm
from tests.support.guests.cloud import IMAGE, POWEROFF, TEMPLATE
from tests.support.tenants.users import list_ids
from tests.support.zone.api import wait_for


@pytest.fixture(scope="module")
def run(site, tenant, tmp_path_factory):
    """Return a function that runs one task for each set of a module's options."""
    directory = tmp_path_factory.mktemp("modules")
    python = install_pyone(directory / "venv")
    login = {"api_url": site.api, "api_username": tenant.name, "api_password": "{{ password }}"}

    def run_tasks(module, *options):
        tasks = [{f"community.general.{module}": {**login, **given}} for given in options]
        environment = {"REQUESTS_CA_BUNDLE": "{{ playbook_dir }}/ca.crt"}
        playbook = [{"hosts": "localhost", "gather_facts": False, "environment": environment, "tasks": tasks}]
        return play(yaml.safe_dump(playbook), directory, python, site.ca, {"password": tenant.password})

    return run_tasks


def test_one_template_creates_updates_and_deletes(run, tenant):
    text = f"""
        CPU=0.1 VCPU=1 MEMORY={{}} DESCRIPTION="web & db" DISK=[IMAGE="{IMAGE}", IMAGE_UNAME=oneadmin]
        NIC=[NETWORK=lan, NETWORK_UNAME=oneadmin, MODEL=virtio] GRAPHICS=[TYPE=VNC, LISTEN="0.0.0.0"]
        CONTEXT=[NETWORK=YES, SET_HOSTNAME="$NAME", SSH_PUBLIC_KEY="$USER[SSH_PUBLIC_KEY]"] OS=[BOOT=disk0]"""
    tasks = ({"name": "own", "template": text.format(memory)} for memory in (96, 128, 128))
    assert len(run("one_template", *tasks).must_succeed().changes) == 2
    assert tenant.read("template", tenant.find("template", "own")).findtext("TEMPLATE/MEMORY") == "128"
    run("one_template", {"name": "own", "state": "absent"}).must_succeed()
    assert "own" not in list_ids(tenant.api, "template")


def test_refusal_names_the_attribute_and_the_variable(run, tenant):
    (failure,) = run("one_template", {"name": "odd", "template": "MEMORY=96 OS=[BOOTLOADER=marker]"}).failures
    assert "OS/BOOTLOADER" in failure and "one_allow_list_extra" in failure
    assert "odd" not in list_ids(tenant.api, "template")


def test_one_image_creates_clones_renames_and_deletes(run, tenant):
    datastore = int(tenant.read("image", tenant.find("image", IMAGE)).findtext("DATASTORE_ID"))
    blank = {"create": True, "datastore_id": datastore, "template": "TYPE=DATABLOCK SIZE=4 FORMAT=raw DEV_PREFIX=vd"}
    tasks = [{"name": "data", **blank}, {"name": "data", "state": "cloned", "new_name": "copy"}]
    run("one_image", *({**task, "wait_timeout": 300} for task in tasks)).must_succeed()
    copy = tenant.find("image", "copy")
    run(
        "one_image",
        {"id": copy, "enabled": False},
        # 13.5.0 makes only a disabled image persistent.
        {"id": copy, "persistent": True},
        {"id": copy, "state": "renamed", "new_name": "second copy"},
        {"name": "data", "state": "absent", "wait_timeout": 300},
    ).must_succeed()
    image = tenant.read("image", copy)
    assert [image.findtext(name) for name in ("NAME", "PERSISTENT", "STATE")] == ["second copy", "1", "3"]
    # The module returns while the driver is still deleting the image.
    assert wait_for(lambda: "data" not in list_ids(tenant.api, "image"), bool, tenant.api.timeout, 1)


def test_one_vm_creates_reconfigures_saves_and_terminates(run, tenant):
    created = {
        "template_name": TEMPLATE,
        "vcpu": 1,
        "cpu": 0.1,
        "memory": "128 MB",
        "disk_size": "64 MB",
        "mode": "640",
    }
    created |= {"networks": [{"NETWORK": "lan", "NETWORK_UNAME": "oneadmin", "MODEL": "virtio"}], "labels": ["web"]}
    run("one_vm", {**created, "attributes": {"NAME": tenant.name, "TEAM": "a & b"}, "wait_timeout": 600}).must_succeed()
    vm = Vm(tenant, tenant.find("vm", tenant.name))
    own = {"instance_ids": [vm.id], "hard": True, "wait_timeout": 600}
    changed = {"FEATURES": {"ACPI": "yes"}, "INPUT": {"TYPE": "tablet", "BUS": "usb"}, "GRAPHICS": {"KEYMAP": "de"}}
    run(
        "one_vm",
        {**own, "state": "poweredoff"},
        {**own, "state": "poweredoff", "updateconf": changed, "disk_saveas": {"name": "saved", "disk_id": 0}},
    ).must_succeed()
    found = vm.wait_for_state(POWEROFF)
    paths = ("USER_TEMPLATE/TEAM", "USER_TEMPLATE/LABELS", "TEMPLATE/DISK/SIZE", "TEMPLATE/GRAPHICS/KEYMAP")
    assert [found.findtext(path) for path in paths] == ["a & b", "web", "64", "de"]
    tenant.wait_for_image(tenant.find("image", "saved"))
    run("one_vm", {**own, "state": "absent"}).must_succeed()
    assert tenant.name not in list_ids(tenant.api, "vm")


def test_one_vnet_updates_and_deletes_a_reservation(run, tenant):
    """Only administrators create networks, so the module starts from a reservation."""
    number = tenant.api.call("one.vn.reserve", tenant.find("vn", "lan"), f'NAME="{tenant.name}"\nSIZE=1')
    before = tenant.read("vn", number)
    run("one_vnet", {"name": tenant.name, "template": 'DNS="192.0.2.53" DESCRIPTION="own"'}).must_succeed()
    after = tenant.read("vn", number)
    assert after.findtext("TEMPLATE/DNS") == "192.0.2.53"
    assert [after.findtext(name) for name in ("BRIDGE", "VN_MAD")] == [
        before.findtext(name) for name in ("BRIDGE", "VN_MAD")
    ]
    run("one_vnet", {"name": tenant.name, "state": "absent"}).must_succeed()
    assert tenant.name not in list_ids(tenant.api, "vn")
