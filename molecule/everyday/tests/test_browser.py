"""A tenant's first day in Chromium, in order. It needs packages with FireEdge's client."""

import contextlib
import xml.etree.ElementTree as ET
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.client.browser import Visitor
from tests.support.drift.play import ROOT
from tests.support.everyday import storage
from tests.support.everyday.gateways import run_from_manual
from tests.support.everyday.pages import DIALOG, Pages, button, named, text
from tests.support.everyday.tenant import Tenant, Vm
from tests.support.guests.cloud import POWEROFF, RUNNING, TEMPLATE, Site
from tests.support.zone.api import wait_for

# Whether a canvas of a screen's width has a pixel that is not black.
HAS_PICTURE = """
    return [...document.querySelectorAll('canvas')].some((canvas) => canvas.width >= 640 && canvas.height > 0 &&
        canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.some((on, at) => on && at % 4 < 3))
"""


@pytest.fixture(scope="module")
def browser(tenant: Tenant, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Visitor]:
    address = tenant.url.removeprefix("https://")
    with contextlib.closing(Visitor(tmp_path_factory.mktemp("home"), address, tenant.api.ca)) as visitor:
        yield visitor


@pytest.fixture
def pages(request: pytest.FixtureRequest, browser: Visitor, tenant: Tenant) -> Iterator[Pages]:
    """The client. Each test leaves its last page in tests/output."""
    yield Pages(browser.driver, tenant.url)
    output = ROOT / f"tests/output/everyday-{request.node.name}"
    output.with_suffix(".png").write_bytes(browser.driver.get_screenshot_as_png())
    output.with_suffix(".html").write_text(browser.driver.page_source)


@pytest.fixture
def vm(tenant: Tenant) -> Vm:
    return Vm(tenant, tenant.find("vm", "clicked"))


def find_backup_datastore(site: Site) -> str:
    return ET.fromstring(site.call("one.datastorepool.info")).findtext("DATASTORE[TYPE='3']/NAME", "")


def change_state(pages: Pages, vm: Vm, option: str, state: tuple[int, int]) -> None:
    pages.open_vm(vm)
    pages.choose(button("VM state"), option)
    pages.accept()
    vm.wait_for_state(state)


def test_tenant_logs_in(pages: Pages, tenant: Tenant) -> None:
    pages.log_in(tenant.name, tenant.password)
    pages.open("vm-template")
    pages.click(text(TEMPLATE))


def test_tenant_creates_a_vm(pages: Pages, tenant: Tenant) -> None:
    pages.open("vm")
    pages.click(named("action-create_dialog"))
    pages.click(DIALOG + text(TEMPLATE))
    pages.fill("information-name", "clicked")
    pages.finish()
    assert Vm(tenant, tenant.find("vm", "clicked")).run("echo up") == "up"


def test_tenant_uploads_an_iso(pages: Pages, tenant: Tenant, vm: Vm, site: Site, tmp_path: Path) -> None:
    (tmp_path / "setup.iso").write_bytes(storage.make_iso(site))
    pages.open("image")
    pages.click(named("action-create_dialog"))
    pages.fill("general-NAME", "setup")
    pages.select("general-TYPE", "cdrom")
    pages.click(named("general-IMAGE_LOCATION") + "//button[@value='upload']")
    pages.choose_file("general-UPLOAD", str(tmp_path / "setup.iso"))
    pages.next_step()
    pages.click("//tr" + text("default"))
    pages.finish()
    with storage.attached(vm, storage.describe_image(tenant, tenant.find("image", "setup"))) as device:
        vm.expect(storage.on_cd(device, "cat text"), storage.ISO_TEXT)


def test_tenant_adds_a_disk(pages: Pages, vm: Vm) -> None:
    earlier = storage.list_devices(vm)
    pages.open_vm(vm, "storage")
    pages.choose(button("Attach disk"), "Attach volatile")
    pages.fill("attach-disk-SIZE", "8")
    pages.select("attach-disk-TYPE", "fs")
    pages.select("attach-disk-FORMAT", "raw")
    pages.finish()
    vm.wait_for_state(RUNNING)
    vm.expect(f"blockdev --getsize64 /dev/{storage.wait_for_new_device(vm, earlier)}", str(8 << 20))


def test_tenant_takes_a_snapshot_and_reverts_to_it(pages: Pages, vm: Vm) -> None:
    mark = vm.write_mark()
    pages.open_vm(vm, "snapshot")
    pages.click(button("Create snapshot"))
    pages.fill("form-dg-name", "before")
    pages.accept()
    assert vm.wait_for_state(RUNNING).findtext("TEMPLATE/SNAPSHOT/NAME") == "before"
    vm.write_mark()
    pages.open_vm(vm, "snapshot")
    pages.choose(f"//tr[.{text('before')}]//*[contains(@class, 'menu-button-container')]//button", "Revert snapshot")
    pages.accept()
    vm.wait_for_state(RUNNING)
    assert vm.read_mark() == mark


@pytest.mark.usefixtures("backups")
def test_tenant_makes_a_backup_and_restores_it(pages: Pages, tenant: Tenant, vm: Vm, site: Site) -> None:
    if not find_backup_datastore(site):  # the cloud's first backup creates it
        site.shell(site.leader().name, "nebula-backup run", 900)
    mark, earlier = vm.write_mark(), {item.text for item in vm.read().iterfind("BACKUPS/BACKUP_IDS/ID")}
    pages.open_vm(vm)
    pages.choose(button("VM actions"), "Create Backup")
    pages.next_step()
    pages.click(DIALOG + text(find_backup_datastore(site)))
    pages.finish()
    (backup,) = {item.text or "" for item in vm.wait_for_state(RUNNING).iterfind("BACKUPS/BACKUP_IDS/ID")} - earlier
    vm.write_mark()
    change_state(pages, vm, "Poweroff hard", POWEROFF)
    pages.open_vm(vm)
    pages.choose(button("VM actions"), "Restore Backup")
    pages.click(DIALOG + text(tenant.read("image", int(backup)).findtext("NAME", "")))
    pages.finish()
    vm.wait_for_state(POWEROFF)
    change_state(pages, vm, "Resume", RUNNING)
    assert vm.read_mark() == mark


def test_tenant_adds_a_screen_and_opens_the_console(pages: Pages, browser: Visitor, tenant: Tenant, vm: Vm) -> None:
    """The manual's "Open a console". The lab's template has no screen."""
    vm.act("poweroff-hard", POWEROFF)
    run_from_manual(tenant, "GRAPHICS", {" 7": f" {vm.id}"}, "web-interface.md")
    vm.wait_for_state(RUNNING)
    pages.open_vm(vm)
    pages.choose(button("Console"), "VNC")
    _pages, console = wait_for(lambda: browser.driver.window_handles, lambda found: len(found) == 2, 60, 1)
    browser.driver.switch_to.window(console)
    assert wait_for(lambda: browser.driver.execute_script(HAS_PICTURE), bool, 120, 1)
