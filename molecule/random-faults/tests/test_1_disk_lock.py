"""The storage refuses a second QEMU, and changes to the disks of a VM that runs although it is listed as off."""

import json
import shlex
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.support.client.rpc import call
from tests.support.everyday.settings import GROUP
from tests.support.everyday.tenant import DONE, temporary_tenant
from tests.support.guests import qemu, trial
from tests.support.guests.cloud import IMAGE, POWEROFF, RUNNING, Guest
from tests.support.zone.api import wait_for

pytestmark = pytest.mark.usefixtures("real_opennebula")

CONF = "/etc/ceph/nebula-ha.conf"
ACCESS = f"--conf {CONF} --id one --pool one"
VIRSH, RBD = "virsh --connect qemu:///system", f"rbd {ACCESS}"
NODES = ("one1", "one2", "one3")
IMAGE_NAME, FILE = "disk-lock-test", "/var/lib/one/datastores/disk-lock-test"


@pytest.fixture(scope="module")
def tenant(site):
    with temporary_tenant(site, "disk-lock", GROUP) as created:
        yield created


@pytest.fixture(scope="module")
def vm(tenant):
    return tenant.start("vm")


@pytest.fixture
def disks(site):
    """An RBD image and a file in CephFS that belong to no VM, as libvirt's elements."""
    node = "one1"
    secret = site.shell(node, f"{VIRSH} --quiet secret-list").split()[0]
    image = (
        f"<disk type='network'><driver name='qemu' type='raw'/><source protocol='rbd' name='one/{IMAGE_NAME}'/>"
        f"<auth username='one'><secret type='ceph' uuid='{secret}'/></auth><target dev='vda'/></disk>"
    )
    site.shell(node, f"{RBD} create --size 8 {IMAGE_NAME}; runuser --user oneadmin -- truncate --size 8M {FILE}")
    file = f"<disk type='file'><driver name='qemu' type='raw'/><source file='{FILE}'/><target dev='vda'/></disk>"
    yield {"rbd": image, "file": file}
    for host in NODES:
        site.shell(host, f"if {VIRSH} domstate by-hand 2>&1; then {VIRSH} destroy by-hand; fi")
    assert wait_for(lambda: site.shell(node, f"{RBD} rm {IMAGE_NAME} || echo open"), "".__eq__, 60) == ""
    site.shell(node, f"rm {FILE}")


def create(site, node, disk):
    """Start a domain with virsh alone, and return the refusal, if any."""
    domain = f"<domain type='qemu'><name>by-hand</name><memory>16384</memory><os><type>hvm</type></os><devices>{disk}"
    command = f"echo {shlex.quote(domain)} '</devices></domain>' | {VIRSH} --quiet create /dev/stdin 2>&1 | cat"
    return site.shell(node, command).strip()


@pytest.mark.parametrize(("kind", "refusal"), [("rbd", "The disk is open on one1"), ("file", 'get "write" lock')])
def test_second_node_starts_only_after_the_first_has_stopped(site, disks, kind, refusal):
    assert create(site, "one1", disks[kind]) == ""
    assert refusal in create(site, "one2", disks[kind])
    site.shell("one1", f"{VIRSH} destroy by-hand")
    assert create(site, "one2", disks[kind]) == ""


@pytest.mark.parametrize("kind", ["rbd", "file"])
def test_at_most_one_of_three_simultaneous_starts_passes(site, disks, kind):
    for _round in range(3):
        with ThreadPoolExecutor(3) as pool:
            refusals = dict(zip(NODES, pool.map(lambda one: create(site, one, disks[kind]), NODES), strict=True))
        started = [node for node, refusal in refusals.items() if not refusal]
        assert len(started) <= 1
        assert all(" lock" in refusal or "is open on" in refusal for refusal in filter(None, refusals.values()))
        for node in started:
            site.shell(node, f"{VIRSH} destroy by-hand")


@pytest.mark.parametrize("mark", ["readonly", "shareable"])
def test_read_only_or_shareable_image_opens_on_two_nodes(site, disks, mark):
    disk = disks["rbd"].replace("</disk>", f"<{mark}/></disk>")
    assert [create(site, node, disk) for node in ("one1", "one2")] == ["", ""]


@pytest.mark.parametrize(("options", "request_", "starts"), [("-r", "read 0 4k", True), ("", "write 0 4k", False)])
def test_program_outside_libvirt_prevents_a_start_only_if_it_writes(site, disks, options, request_, starts):
    program = f"qemu-io {options} -f raw -c '{request_}' -c 'sleep 60000' rbd:one/{IMAGE_NAME}:id=one:conf={CONF}"
    site.shell("one1", f"systemd-run --collect --unit disk-lock-test {program}")
    try:
        evidence = f"{RBD} status {IMAGE_NAME}" if starts else f"{RBD} lock ls {IMAGE_NAME}"
        assert "client." in wait_for(lambda: site.shell("one1", evidence), lambda text: "client." in text, 30)
        assert (create(site, "one2", disks["rbd"]) == "") is starts
    finally:
        site.shell("one1", "systemctl stop disk-lock-test")


def test_killed_qemu_starts_on_another_node_at_once(site, disks):
    assert create(site, "one1", disks["rbd"]) == ""
    write = f"{VIRSH} qemu-monitor-command by-hand --hmp 'qemu-io -d virtio-disk0/virtio-backend \"write 0 4k\"'"
    site.shell("one1", f"{write}; kill -s KILL $(cat /run/libvirt/qemu/by-hand.pid)")
    assert "client." in site.shell("one1", f"{RBD} lock ls {IMAGE_NAME}")
    assert create(site, "one2", disks["rbd"]) == ""


def test_dead_node_keeps_its_disks_until_it_is_marked_as_off(site, disks):
    """The pause keeps the node off the blocklist, so this is also how fencing by a BMC or a watchdog frees a disk."""
    leader = site.leader().name
    dead, other = (name for name in NODES if name != leader)
    assert create(site, dead, disks["rbd"]) == ""
    site.shell(leader, "nebula-vm-failover pause")
    try:
        trial.off(site.lab.host(dead))
        refusal = wait_for(lambda: create(site, other, disks["rbd"]), lambda text: "responded" not in text, 90)
        assert f"The disk is open on {dead}" in refusal
        site.shell(leader, f"nebula-vm-failover is-off {dead}")
        assert wait_for(lambda: create(site, other, disks["rbd"]), "".__eq__, 60) == ""
        assert ":0/0 " not in site.shell(leader, "ceph osd blocklist ls")
    finally:
        site.shell(leader, "nebula-vm-failover resume")
        trial.heal(site)


def test_claims_follow_an_attached_and_a_detached_disk(site, tenant, vm):
    def has_claim():
        read = f"rados {ACCESS} listomapkeys nebula-ha.disk-locks | grep -F -e -{vm.id}-2@ | cat"
        key = site.shell("one1", read).strip()
        value = f"rados {ACCESS} getomapval nebula-ha.disk-locks {key} /dev/stdout 2>/dev/null"
        return bool(key) and '"ended": 0.0' in site.shell("one1", value)

    vm.change("PUT", "attach", template=f"DISK=[IMAGE_ID={tenant.find('image', IMAGE)}]")
    assert wait_for(has_claim, bool, 20)
    vm.change("PUT", "detach", disk=2)
    assert not wait_for(has_claim, False.__eq__, 20)


def test_disk_of_a_vm_that_is_wrongly_listed_as_off_is_not_resized(site, vm):
    mark, source = vm.write_mark(), vm.guest.node
    target, size = min(site.hosts().keys() - {source}), vm.read().findtext("TEMPLATE/DISK/SIZE")
    migrate = f"cd /; runuser --user=oneadmin -- {VIRSH} migrate --live one-{vm.id} qemu+ssh://{{}}/system </dev/null"
    site.shell(site.leader().name, "nebula-vm-failover pause")
    try:
        site.shell(source, migrate.format(target))
        site.call("one.vm.action", "poweroff-hard", vm.id)
        vm.wait_for_state(POWEROFF)
        # The API gate refuses this too, so the request goes to oned itself, like a scheduled action.
        arguments = (site.session, vm.id, 0, str(int(size) + 8))
        call(site.endpoints[site.leader().name], "one.vm.diskresize", arguments, 60)
        log = wait_for(lambda: site.read_log(vm.guest), lambda text: "The disk is open" in text, 60)
        assert f"The disk is open on {target}" in log
        assert vm.wait_for_state(POWEROFF).findtext("TEMPLATE/DISK/SIZE") == size
    finally:
        site.shell(site.leader().name, "nebula-vm-failover resume")
    assert vm.read_mark() == mark
    assert [one.node for one in qemu.processes(site, vm.guest)] == [target]


def test_new_vm_does_not_get_a_forgotten_disk(site, tenant):
    vm = tenant.create("new", hold=True)
    source = vm.read().findtext("TEMPLATE/DISK/SOURCE").removeprefix("one/")
    disk = f"{source}-{vm.id}-0"
    write = f"qemu-io -f raw -c 'write -P 65 1020k 4k' rbd:one/{disk}:id=one:conf={CONF}"
    site.shell("one1", f"{RBD} clone {source}@snap one/{disk}; {write}")
    site.call("one.vm.action", "release", vm.id)
    vm.wait_for_state(RUNNING)
    assert vm.read_mark() == ""
    trash = json.loads(site.shell("one1", f"{RBD} trash ls --format json"))
    (kept,) = (one["id"] for one in trash if one["name"] == f"{disk}.nebula-replaced")
    assert "parent" not in site.shell("one1", f"{RBD} info --image-id {kept}")
    site.shell("one1", f"{RBD} trash rm --force --no-progress {kept}")
    site.call("one.vm.action", "terminate-hard", vm.id)
    site.wait("vm", vm.id, lambda record: Guest.read(record).state == DONE)
