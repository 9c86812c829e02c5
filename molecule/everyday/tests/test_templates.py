"""The pages Files and Templates, and a VM's tab Configuration."""

import shlex
from urllib.parse import urlencode, urlsplit

import pytest

from lab.guest import shell
from tests.support.everyday.storage import create_image, on_cd
from tests.support.everyday.tenant import RefusedError, Tenant, Vm, to_xml
from tests.support.guests.cloud import CMDLINE, IMAGE, TEMPLATE
from tests.support.tenants.users import list_ids

CRLF = "\r\n"
READ_GREETING = on_cd("sr0", '. ./context.sh; echo "$GREETING"')


@pytest.fixture(scope="module")
def vm(tenant: Tenant) -> Vm:
    """A VM from the tenant's own template and kernel. That kernel has no driver for the SATA CD of a q35 machine."""

    def upload(name: str, kind: str) -> str:
        path = tenant.web.upload(name, (shell.built() / name).read_bytes())
        return f"$FILE[IMAGE_ID={create_image(tenant, name, 'files', TYPE=kind, PATH=path)}]"

    files = {"KERNEL_DS": upload("kernel", "KERNEL"), "INITRD_DS": upload("initrd", "RAMDISK")}
    template = {
        "NAME": "own",
        "CPU": 0.1,
        "MEMORY": 96,
        "OS": {**files, "KERNEL_CMD": CMDLINE, "MACHINE": "pc"},
        "DISK": {"IMAGE": IMAGE, "IMAGE_UNAME": "oneadmin", "SIZE": 12},
        "NIC": {"NETWORK": "lan", "NETWORK_UNAME": "oneadmin"},
        "CONTEXT": {"NETWORK": "YES", "TOKEN": "YES", "GREETING": "hello"},
    }
    tenant.send("PUT", "template/allocate", template=to_xml(template))
    return tenant.start("own", "own")


def test_vm_has_the_disk_size_and_context_of_its_template(vm: Vm) -> None:
    assert vm.run("blockdev --getsize64 /dev/vda") == str(12 << 20)
    vm.expect(READ_GREETING, "hello")


def test_guest_reports_through_onegate_only_what_can_be_stored(vm: Vm, site) -> None:
    token = vm.run(on_cd("sr0", "cat token.txt"))

    def report(body: str) -> str:
        address = urlsplit(site.api).hostname
        lines = ["PUT /vm HTTP/1.0", f"Host: {address}", f"X-ONEGATE-TOKEN: {token}", f"X-ONEGATE-VMID: {vm.id}"]
        form = urlencode({"data": body})
        lines += ["Content-Type: application/x-www-form-urlencoded", f"Content-Length: {len(form)}", "", form]
        # With -e, nc keeps the connection open for the response.
        script = f"printf %s {shlex.quote(CRLF.join(lines))}; cat >/run/response"
        return vm.run(f"nc {address} 5030 -e sh -c {shlex.quote(script)}; cat /run/response")

    assert "200 OK" in report('NOTE="a < b & c"')
    for body in ('NOTE="a\n]]>"', "<TEMPLATE><NOTE>a&#93;&#93;></NOTE></TEMPLATE>"):
        assert " 500 " in report(body)
    assert vm.read().findtext("USER_TEMPLATE/NOTE") == "a < b & c"
    # OneGate 7.4.0 passes no error's text on to a guest.
    assert "NOTE contains" in site.shell("one1", f"nebula-ha audit --json --vm {vm.id}", 120)


def test_updated_configuration_reaches_the_running_guest(vm: Vm) -> None:
    """The form sends the whole configuration back."""
    current = vm.send("GET", "info")["VM"]["TEMPLATE"]
    updated = {"OS": current["OS"], "CONTEXT": {**current["CONTEXT"], "GREETING": "good morning"}}
    vm.change("PUT", "updateconf", template=to_xml(updated), replace=0)
    vm.expect(READ_GREETING, "good morning")


def test_edited_clone_starts_a_persistent_vm(tenant: Tenant) -> None:
    clone = tenant.send("POST", f"template/clone/{tenant.find('template', TEMPLATE)}", name="clone", image=False)
    current = tenant.send("GET", f"template/info/{clone}")["VMTEMPLATE"]["TEMPLATE"]
    tenant.send("PUT", f"template/update/{clone}", template=to_xml({**current, "VCPU": 2}), replace=0)
    started = Vm(tenant, int(tenant.send("PUT", f"template/instantiate/{clone}", name="lasting", persistent=True)))
    assert started.run("nproc") == "2"
    image = tenant.read("image", int(started.read().findtext("TEMPLATE/DISK/IMAGE_ID", "")))
    assert (image.findtext("UNAME"), image.findtext("PERSISTENT")) == (tenant.name, "1")


def test_template_is_renamed_shared_locked_and_deleted(tenant: Tenant) -> None:
    number = int(tenant.send("PUT", "template/allocate", template=to_xml({"NAME": "draft", "CPU": 1, "MEMORY": 96})))
    tenant.send("PUT", f"template/rename/{number}", name="final")
    assert tenant.find("template", "final") == number
    for shared in ("1", "0"):
        tenant.send("PUT", f"template/chmod/{number}", groupUse=shared)
        assert tenant.read("template", number).findtext("PERMISSIONS/GROUP_U") == shared
    tenant.send("PUT", f"template/lock/{number}")
    with pytest.raises(RefusedError, match=r"Not authorized to perform MANAGE|is locked"):
        tenant.send("DELETE", f"template/delete/{number}")
    tenant.send("GET", f"template/unlock/{number}")
    tenant.send("DELETE", f"template/delete/{number}")
    assert "final" not in list_ids(tenant.api, "template")
