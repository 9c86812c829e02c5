"""The stages of the imports, in order. Each can be repeated with -k on the existing lab."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import time
import xml.etree.ElementTree as ET
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.hosts.plan import Lab
from tests.support.backup.steps import ask, real, terminate
from tests.support.drift.play import Run, run
from tests.support.guests import hardware, qemu, trial
from tests.support.guests.client import Client
from tests.support.guests.cloud import ALL, ALL_OWNERS, NETWORK, Site
from tests.support.guests.exports import MEMORY_MB, PAYLOAD, Export
from tests.support.zone.api import wait_for

pytestmark = real
# By source: the VM's MAC address, the number of its address in the subnet, the file to import, and its network.
SOURCES = {
    "ova": ("00:50:56:0a:0b:0c", 160, "vm.ova", "VM Network"),
    "proxmox": ("bc:24:11:0a:0b:0d", 161, "100.conf", "vmbr0"),
    "damaged": ("00:50:56:0a:0b:0e", 162, "vm.ova", "VM Network"),
}
IMPORTED = ("ova", "proxmox")
# Debian boots slowly under emulation.
BOOT_S = 600


def describe(lab: Lab, kind: str) -> Export:
    mac, number, *_ = SOURCES[kind]
    return Export(f"from-{kind}", mac, str(lab.subnet[number]))


@pytest.fixture(scope="module", autouse=True)
def sources(site: Site) -> None:
    """Put the exports on a front-end, and make room for their VMs."""
    for kind in SOURCES:
        directory = site.lab.host("one1").root / "srv/import" / kind
        if not (directory / SOURCES[kind][2]).exists():
            directory.mkdir(parents=True, exist_ok=True)
            if kind == "proxmox":
                describe(site.lab, kind).write_proxmox(directory)
            else:
                describe(site.lab, kind).write_ova(directory, damaged=kind == "damaged")
    for guest in site.guests().values():
        if not guest.name.startswith("from-"):
            terminate(site, guest)


@contextlib.contextmanager
def source_is_unchanged(site: Site, kind: str) -> Iterator[None]:
    script = f"cd /srv/import/{kind}; stat --format='%n %U %a %Y' *; cksum *"
    before = site.shell("one1", script, 300)
    yield
    assert site.shell("one1", script, 300) == before


def import_vm(site: Site, inventory: Path, kind: str) -> Run:
    *_, file, network = SOURCES[kind]
    variables = {"import_vm_source": f"/srv/import/{kind}/{file}", "import_vm_networks": {network: NETWORK}}
    with source_is_unchanged(site, kind):
        done = run("nebula.ha.import_vm", inventory, "-e", json.dumps(variables))
    print(*done.debug_lines, sep="\n")
    return done


def list_traces(site: Site) -> set[str]:
    """Return all that an import could leave: objects, address ranges, RBD images and staged files."""
    pools = {
        kind: ET.fromstring(site.call(f"one.{kind}pool.info", ALL_OWNERS, ALL, ALL))
        for kind in ("image", "template", "vn")
    }
    found = {f"{kind} {one.findtext('NAME')}" for kind, pool in pools.items() for one in pool}
    found |= {f"range {one.findtext('MAC')}" for one in pools["vn"].iter("AR")}
    found |= {f"VM {name}" for name in site.guests()}
    found |= set(site.shell("one1", "rbd ls one").split())
    staged = "find /tmp /var/tmp /var/lib/one/datastores/ -ignore_readdir_race -type f -size +8M"
    return found | {f"{host.name}:{path}" for host in site.lab.hosts for path in site.shell(host.name, staged).split()}


def test_1_failed_import_leaves_nothing(site: Site, inventory: Path) -> None:
    before = list_traces(site)
    done = import_vm(site, inventory, "damaged")
    assert done.returncode != 0
    assert "damaged.vmdk" in "\n".join([*done.failures, *done.debug_lines]), done.failures
    assert wait_for(lambda: list_traces(site) ^ before, lambda left: not left, 60, 5) == set()


@pytest.mark.parametrize("kind", IMPORTED)
def test_2_guest_boots_with_its_data_and_mac_address(
    site: Site, inventory: Path, kind: str, figures: list[str]
) -> None:
    export, began = describe(site.lab, kind), time.monotonic()
    import_vm(site, inventory, kind).must_succeed()
    figures.append(f"import of {export.name}: {time.monotonic() - began:.0f} s")
    guest = site.running(export.name)
    template = site.read("vm", guest.number).find("TEMPLATE")
    assert template is not None
    assert template.findtext("NIC/MAC", "").lower() == export.mac
    assert (template.findtext("MEMORY"), template.findtext("VCPU", "1")) == (str(MEMORY_MB), "1")
    assert [disk.findtext("PERSISTENT") for disk in template.iterfind("DISK")] == ["YES", "YES"]
    domain = ET.fromstring(site.shell(guest.node, f"virsh dumpxml one-{guest.number}"))
    serial = " DATA01" if kind == "proxmox" else ""
    assert hardware.summarize(domain) == ["i440fx", f"disk scsi{serial}", "disk scsi boot", "nic virtio"]
    assert ask(dataclasses.replace(guest, address=export.address), "payload") == PAYLOAD


def test_3_second_import_changes_nothing(site: Site, inventory: Path) -> None:
    assert "from-ova" in site.guests()
    assert import_vm(site, inventory, "ova").must_succeed().changes == ()


def test_4_imported_vms_survive_their_node(site: Site, figures: list[str]) -> None:
    exports = [describe(site.lab, kind) for kind in IMPORTED]
    node = site.running(exports[0].name).node
    guests = [site.move(site.running(export.name), node) for export in exports]
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(Client(export.address, 10, 2)) for export in exports]
        assert wait_for(lambda: all(client.answers for client in clients), bool, BOOT_S)
        stack.callback(trial.heal, site)
        began = time.monotonic()
        trial.off(site.lab.host(node))

        def count_boots() -> list[int]:
            return [len({answer.record.boot for answer in client.answers}) for client in clients]

        assert wait_for(count_boots, [2, 2].__eq__, BOOT_S) == [2, 2]
        figures.append(f"both imported VMs respond {time.monotonic() - began:.0f} s after their node lost power")
        assert [client.end() for client in clients] == [[], []]
    for guest, export in zip(guests, exports, strict=True):
        assert qemu.running(site, guest).node != node
        assert ask(dataclasses.replace(guest, address=export.address), "payload") == PAYLOAD


@pytest.mark.parametrize("name", hardware.CASES)
def test_5_libvirt_runs_the_hardware_of_the_source(site: Site, inventory: Path, name: str) -> None:
    source = hardware.write_source(name, site.lab.host("one1").root / "srv/import" / name)
    variables = {"import_vm_source": f"/srv/import/{name}/{source}", "import_vm_networks": NETWORK}
    run("nebula.ha.import_vm", inventory, "-e", json.dumps(variables)).must_succeed()
    guest = site.running(name)
    images = [int(one.text or "") for one in site.read("vm", guest.number).findall("TEMPLATE/DISK/IMAGE_ID")]
    domain = ET.fromstring(site.shell(guest.node, f"virsh dumpxml one-{guest.number}"))
    terminate(site, guest)
    for image in images:
        site.call("one.image.delete", image)
    assert hardware.summarize(domain) == hardware.CASES[name][1]
