"""A tenant's images work, and read no host's file and no internal service. Only the tests' markers are tried."""

import base64
import contextlib
import hashlib
import http.server
import lzma
import secrets
from collections.abc import Iterator
from pathlib import Path
from xml.etree import ElementTree

import pytest

from lab.guest import shell
from tests.support.client.local_server import served
from tests.support.everyday import storage
from tests.support.everyday.images import qemu_img, refuse_image, serving_marker
from tests.support.everyday.storage import create_image, read_image
from tests.support.everyday.tenant import Tenant, Vm, to_xml
from tests.support.guests.cloud import Site

MARK = "imported"


@pytest.fixture(scope="module")
def files(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The guest's disk with a mark, in several formats."""
    directory = tmp_path_factory.mktemp("images")
    (directory / "raw").write_bytes((shell.built() / "disk").read_bytes())
    with (directory / "raw").open("r+b") as disk:
        disk.seek(255 * 4096)
        disk.write(MARK.encode())
    qemu_img(directory, "convert", "-f", "raw", "-O", "qcow2", "-c", "raw", "qcow2")
    qemu_img(directory, "convert", "-f", "raw", "-O", "vmdk", "-o", "subformat=streamOptimized", "raw", "vmdk")
    (directory / "xz").write_bytes(lzma.compress((directory / "raw").read_bytes()))
    return directory


@pytest.fixture(scope="module")
def mirror(site: Site, files: Path) -> Iterator[str]:
    with storage.serving(files, str(site.lab.gateway)) as url:
        yield url


@pytest.fixture(scope="module")
def vm(tenant: Tenant, files: Path) -> Vm:
    """A VM on a disk that the tenant has uploaded."""
    path = tenant.web.upload("disk.qcow2", (files / "qcow2").read_bytes())
    image = create_image(tenant, "uploaded", TYPE="OS", DEV_PREFIX="vd", PATH=path)
    return tenant.start("uploaded", DISK={"IMAGE_ID": image})


def test_vm_runs_from_an_uploaded_image(vm: Vm) -> None:
    assert vm.read_mark() == MARK


@pytest.mark.parametrize("name", ["vmdk", "xz"])
def test_image_from_a_mirror_has_its_data(tenant: Tenant, vm: Vm, files: Path, mirror: str, name: str) -> None:
    sha1 = hashlib.sha1((files / name).read_bytes(), usedforsecurity=False).hexdigest()
    assert read_image(vm, create_image(tenant, name, TYPE="DATABLOCK", PATH=f"{mirror}/{name}", SHA1=sha1)) == MARK


@contextlib.contextmanager
def own_datastore(tenant: Tenant, site: Site, original: str, **changes: str) -> Iterator[None]:
    """Give the tenant a variant of a datastore, under her name, during the block."""
    template = ElementTree.fromstring(site.call("one.datastore.info", tenant.find("datastore", original)))
    settings = {one.tag: one.text for one in template.iterfind("TEMPLATE/*")} | changes
    datastore = site.call("one.datastore.allocate", to_xml({**settings, "NAME": tenant.name, "TYPE": "IMAGE_DS"}), -1)
    try:
        site.call("one.datastore.chown", datastore, tenant.id, -1)
        tenant.wait("datastore", datastore, lambda found: found.findtext("FREE_MB") != "0")
        yield
    finally:
        for number in tenant.read("datastore", datastore).iterfind("IMAGES/ID"):
            site.call("one.image.delete", int(number.text or ""))
        tenant.wait("datastore", datastore, lambda found: found.find("IMAGES/ID") is None)
        site.call("one.datastore.delete", datastore)


@pytest.mark.parametrize("original", ["default", "files"])
def test_image_is_stored_through_a_bridge_host(
    tenant: Tenant, site: Site, files: Path, mirror: str, original: str
) -> None:
    host = next(one.name for one in site.lab.of("frontends") if one.name != site.leader().name)
    with own_datastore(tenant, site, original, BRIDGE_LIST=host):
        image = tenant.wait_for_image(create_image(tenant, "bridged", tenant.name, PATH=f"{mirror}/vmdk"))
        source, copy = image.findtext("SOURCE"), f"/var/tmp/{tenant.name}"  # noqa: S108
        read = f"rbd export {source} {copy}" if original == "default" else f"qemu-img convert -f qcow2 {source} {copy}"
        found = site.shell(host, f"{read}; sha256sum {copy}; rm {copy}").split()[0]
    assert found == hashlib.sha256((files / "raw").read_bytes()).hexdigest()


def test_thin_image_of_500_gib_is_imported(tenant: Tenant, site: Site, files: Path, mirror: str) -> None:
    qemu_img(files, "create", "-f", "qcow2", "thin", "500G")
    # oned would compare the virtual size with the lab's free space.
    with own_datastore(tenant, site, "default", DATASTORE_CAPACITY_CHECK="NO"):
        image = create_image(tenant, "thin", tenant.name, PATH=f"{mirror}/thin")
        assert tenant.wait_for_image(image).findtext("SIZE") == "512000"


def test_image_that_names_a_file_of_oneadmin_is_refused(tenant: Tenant, site: Site, files: Path, mirror: str) -> None:
    marker, leader = f"/var/lib/one/marker-{secrets.token_hex(4)}", site.leader().name
    qemu_img(files, "create", "-f", "qcow2", "-u", "-F", "raw", "-b", marker, "overlay", "1M")
    site.shell(leader, f"printf %1048576s marker | install -o oneadmin -m 600 /dev/stdin {marker}")
    try:
        for path in (f"{mirror}/overlay", tenant.web.upload("overlay", (files / "overlay").read_bytes())):
            assert "depends on a parent disk or on other files" in refuse_image(tenant, PATH=path)
    finally:
        site.shell(leader, f"rm {marker}")


def test_administrators_image_that_names_another_file_is_refused(tenant: Tenant, site: Site) -> None:
    leader, path = site.leader().name, f"/var/tmp/overlay-{secrets.token_hex(4)}"  # noqa: S108
    create = f"qemu-img create -q -f qcow2 -F raw -b {path}.marker {path}"
    site.shell(leader, f"printf %1048576s marker >{path}.marker && {create} && chmod 644 {path} {path}.marker")
    try:
        with pytest.raises(AssertionError, match="depends on a parent disk or on other files"):
            site.call(
                "one.image.allocate", to_xml({"NAME": "overlay", "PATH": path}), tenant.find("datastore", "default")
            )
    finally:
        site.shell(leader, f"rm {path} {path}.marker")


class Redirect(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(302)
        self.send_header("Location", self.path[1:])
        self.end_headers()


def test_only_an_administrator_downloads_from_an_internal_server(tenant: Tenant, site: Site) -> None:
    leader = site.leader().name
    with serving_marker(site, leader) as (port, directory), served(Redirect, str(site.lab.gateway)) as redirect:
        url = f"http://127.0.0.1:{port}/marker"
        for path in (url, url.replace("127.0.0.1", "localhost"), f"{redirect}/{url}"):
            assert f":{port} to one_image_mirrors" in refuse_image(tenant, PATH=path)
        assert "/marker" not in site.shell(leader, f"cat {directory}/log")
        template = to_xml({"NAME": tenant.name, "TYPE": "DATABLOCK", "PATH": url})
        image = site.call("one.image.allocate", template, tenant.find("datastore", "default"))
        site.call("one.image.chown", image, tenant.id, -1)
        assert tenant.wait_for_image(image).findtext("SIZE") == "1"


def test_appliance_of_a_local_marketplace_is_imported(tenant: Tenant, site: Site, vm: Vm, files: Path) -> None:
    leader = site.leader().name
    source = create_image(
        tenant, "appliance", TYPE="DATABLOCK", PATH=tenant.web.upload("a", (files / "raw").read_bytes())
    )
    with serving_marker(site, leader) as (port, directory):
        site.shell(leader, f"chown oneadmin {directory}")
        settings = {"MARKET_MAD": "http", "BASE_URL": f"http://127.0.0.1:{port}/", "PUBLIC_DIR": directory}
        market = site.call("one.market.allocate", to_xml({"NAME": tenant.name, **settings}))
        template = {"NAME": "app", "TYPE": "IMAGE", "ORIGIN_ID": source}
        template["APPTEMPLATE64"] = base64.b64encode(b"TYPE=DATABLOCK").decode()
        app = site.call("one.marketapp.allocate", to_xml(template), market)
        try:
            site.call("one.marketapp.chown", app, tenant.id, -1)
            tenant.wait("marketapp", app, lambda found: found.findtext("STATE") == "1")
            assert read_image(vm, create_image(tenant, "exported", TYPE="DATABLOCK", FROM_APP=app)) == MARK
        finally:
            site.call("one.marketapp.delete", app)
            site.call("one.market.delete", market)
