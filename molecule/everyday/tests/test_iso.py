"""The manual's procedure "Install a guest from an ISO", in order. Its entries and its command come from the page."""

import json
import re
import shlex
from collections.abc import Iterator
from typing import Any

import pytest
import yaml

from lab.guest import installer
from tests.support.drift.play import ROOT
from tests.support.everyday import storage
from tests.support.everyday.settings import GROUP, GROUPS
from tests.support.everyday.tenant import Tenant, Vm, to_xml
from tests.support.guests.cloud import POWEROFF, Site
from tests.support.new_inventory import Operator
from tests.support.tenants.users import list_ids

PROCEDURE = (ROOT / "docs/web-interface.md").read_text().partition("## Install a guest from an ISO\n")[2]


@pytest.fixture(scope="module")
def iso(site: Site, tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """The URL of a bootable ISO."""
    directory = tmp_path_factory.mktemp("iso")
    files = {path.name: path.read_bytes() for path in installer.built().iterdir()}
    (directory / "installer.iso").write_bytes(storage.make_iso(site, files, installer.BOOT_OPTIONS))
    with storage.serving(directory, str(site.lab.gateway)) as url:
        yield f"{url}/installer.iso"


@pytest.fixture(scope="module")
def entries(iso: str) -> dict[str, Any]:
    """The page's entries, with that ISO and a disk that fits into the lab's Ceph."""
    (block,) = re.findall(r"```yaml\n(.*?)```", PROCEDURE, re.DOTALL)
    printed: dict[str, Any] = yaml.safe_load(block)
    printed["one_images"]["debian-iso"]["PATH"] = iso
    printed["one_images"]["blank"]["SIZE"] = "64M"
    return printed


@pytest.fixture(scope="module")
def vm(operator: Operator, site: Site, tenant: Tenant, entries: dict[str, Any]) -> Iterator[Vm]:
    """Steps 1 to 3. Extra variables add the entries, because the other files use the inventory meanwhile."""
    kinds = {"image": entries["one_images"], "template": entries["one_templates"]}
    group = {**GROUPS[GROUP]}
    for key, names in zip(("IMAGES", "TEMPLATES"), kinds.values(), strict=True):
        group[key] = [*group[key], *names]
    variables = {name: operator.read_settings()[name] | added for name, added in entries.items()}
    variables["one_groups"] = {**GROUPS, GROUP: group}
    (command,) = re.findall(r"`ansible-playbook -i inventories/mine nebula\.ha\.(.*?)`", PROCEDURE)
    try:
        operator.run(*shlex.split(command), f"--extra-vars={json.dumps(variables)}").must_succeed()
        yield tenant.start("installed", "installer")
    finally:
        # They are deleted with that user.
        for kind, names in kinds.items():
            for name, number in list_ids(site, kind).items():
                if name in names:
                    site.call(f"one.{kind}.chown", number, tenant.id, -1)


def test_installer_boots_from_the_cd_and_gets_its_address(vm: Vm) -> None:
    assert vm.owner.send("GET", f"vm/{vm.id}/guacamole/vnc")
    assert vm.run("head -c 1048576 /dev/vda | tr -d '\\0' | wc -c") == "0"
    assert f"lease of {vm.guest.address} obtained" in vm.run("busybox udhcpc -f -q -n -s /bin/true")


def test_installed_guest_boots_without_the_cd(vm: Vm, iso: str) -> None:
    assert vm.run(f"wget -q -O /dev/vda {iso} && sync && echo installed") == "installed"
    vm.act("poweroff", POWEROFF)
    current = vm.send("GET", "info")["VM"]["TEMPLATE"]
    form = to_xml({"OS": {**current["OS"], "BOOT": "disk0"}, **{key: current[key] for key in ("GRAPHICS", "INPUT")}})
    vm.change("PUT", "updateconf", POWEROFF, template=form, replace=0)
    vm.change("PUT", "detach", POWEROFF, disk=1)
    vm.act("resume")
    assert vm.run("echo up") == "up"
    assert [disk.findtext("IMAGE") for disk in vm.read().iterfind("TEMPLATE/DISK")] == ["blank"]


def test_template_saved_from_the_guest_needs_no_cd(vm: Vm, tenant: Tenant) -> None:
    vm.act("poweroff-hard", POWEROFF)
    vm.change("POST", "save", POWEROFF, name="golden", persistent=False)
    assert tenant.start("copy", "golden").run("echo up") == "up"
