"""A cloud on hosts with their own kernel: NFS, AppArmor, a VLAN on a bond, reboots, power loss, alerts, backups."""

import os
import time
import xml.etree.ElementTree as ET

import pytest
import yaml

from lab.hosts import access, qemu
from lab.hosts import machines as power
from lab.hosts.installer import EXPORT
from tests.support.drift.play import run
from tests.support.guests.cloud import Site
from tests.support.kernel import checks, guest
from tests.support.zone.api import wait_for

DATASTORES = "/var/lib/one/datastores"
NAS_DELAY_S = 300

monitoring = pytest.mark.skipif(not os.environ.get("LAB_RACK_MONITORING"), reason="runs with LAB_RACK_MONITORING=1")


@pytest.fixture(scope="session")
def play(inventory):
    def play(name, *options):
        vault = {"ANSIBLE_VAULT_PASSWORD_FILE": str(inventory / ".vault-password")}
        return run(f"playbooks/{name}.yml", inventory, *options, env=vault)

    return play


@pytest.fixture(scope="session")
def timeout(dilation):
    """The limit in real seconds for a state change: at least two minutes on the hosts' clocks."""
    return max(guest.TIMEOUT_S, 120 * dilation)


@pytest.fixture(scope="session")
def site(lab, cloud, session, endpoints, machines, timeout):
    return Site(lab, cloud.api, cloud.ca, session, endpoints, machines, timeout=timeout)


@pytest.fixture(scope="session")
def dilation(lab):
    """The real duration of one second on the hosts."""
    return qemu.time_dilation(lab)


@pytest.fixture(scope="session")
def nas(machines):
    return machines["nas"]


@pytest.fixture(scope="session")
def alerts_and_backups(lab, inventory, play):
    """Add alerts and backups to the running cloud, as docs/monitoring.md and docs/backup.md describe."""
    settings = {
        "one_alert_email": "ops@lab.invalid",
        "one_smtp_server": f"{lab.gateway}:2525",
        "one_smtp_user": "cloud@lab.invalid",
        "one_smtp_password": "{{ one_oneadmin_password | hash('sha256') }}",
        "one_backup_repository": f"sftp://backup@{lab.gateway}:2222//srv/backups",
        # The test double has no backup jobs.
        "one_backup_vms": False,
    }
    (inventory / "group_vars/all/operations.yml").write_text(yaml.safe_dump(settings))
    play("secrets").must_succeed()
    play("site").must_succeed()


def mounted(machine):
    return machine.run(f"findmnt --kernel --types nfs4 --mountpoint {DATASTORES}").succeeded


def test_host_clocks_are_slowed_by_the_time_dilation_factor(nas, dilation):
    began = time.monotonic()
    nas.check_output("sleep 5")
    assert 0.9 < (time.monotonic() - began) / (5 * dilation) < 2


def test_second_run_changes_nothing(play):
    assert play("site").must_succeed().changes == ()


def test_hosts_use_nfs4_with_root_squash_and_the_time_server(lab, frontends, nas):
    assert ",root_squash" in nas.check_output("exportfs -v")
    for machine in frontends.values():
        assert mounted(machine)
        assert machine.run(f"touch {DATASTORES}/by-root").failed
        assert checks.time_sources(machine)[str(lab.host("nas").address)] == "*"
        assert checks.unloaded_drop_ins(machine) == []


def test_uefi_vm_starts_with_its_variables_on_nfs(frontends):
    """The test double has no UEFI, so this does what OpenNebula's driver does, with its default paths."""
    host, directory = frontends["one1"], f"{DATASTORES}/0/uefi"
    domain = (
        "<domain type='qemu'><name>uefi</name><memory unit='MiB'>128</memory><os><type arch='x86_64'>hvm</type>"
        "<loader readonly='yes' type='pflash'>/usr/share/OVMF/OVMF_CODE.fd</loader>"
        f"<nvram>{directory}/uefi_VARS.fd</nvram></os><features><acpi/></features></domain>"
    )
    with host.sudo("oneadmin"):
        host.check_output(f"mkdir -p {directory} && cp /usr/share/OVMF/OVMF_VARS.fd {directory}/uefi_VARS.fd")
        host.check_output("echo %s | virsh -c qemu:///system create /dev/stdin", domain)
        assert host.check_output("virsh -c qemu:///system domstate uefi").strip() == "running"
        host.check_output(f"virsh -c qemu:///system destroy uefi && rm -r {directory}")


def test_vm_runs_under_apparmor_from_nfs(site, nas):
    vm = site.instantiate("first")
    host = site.machines[vm.node]
    heartbeat = guest.next_heartbeat(host, vm)
    checks.assert_confined(host, vm)
    assert guest.read_heartbeat(nas, vm, EXPORT).boot == heartbeat.boot


def test_maintain_migrates_the_vm_and_reboots_its_host(site, play):
    vm = site.running("first")
    host = site.machines[vm.node]
    heartbeat, boot = guest.next_heartbeat(host, vm), checks.boot_id(host)
    play("maintain", "-e", f"maintain_host={vm.node} maintain_reboot=true").must_succeed()
    assert checks.boot_id(host) != boot
    assert mounted(host)
    checks.assert_oned_waited_for_the_clock(host)
    target = site.machines[site.running(vm.name).node]
    guest.assert_continues(target, vm, heartbeat)
    checks.assert_confined(target, vm)
    site.call("one.vm.action", "terminate-hard", vm.number)


def test_vlan_on_a_bond_carries_traffic_and_survives_the_loss_of_a_nic(site, nas):
    """The guest has no network stack, so a network namespace on its bridge responds in its place."""
    nas.check_output("ip link add link ens3 name vlan20 up type vlan id 20")
    nas.check_output("ip address add 198.51.100.1/24 dev vlan20")
    vm = site.instantiate("tagged", 'NIC = [NETWORK = "tagged", MODEL = "virtio"]')
    host = site.machines[vm.node]
    (nic,) = ET.fromstring(host.check_output(f"virsh dumpxml one-{vm.number}")).findall("devices/interface/source")
    host.check_output(
        f"ip netns add probe && ip link add probe0 up master {nic.get('bridge')} type veth peer name eth0 netns probe"
        f" && ip -n probe address add {vm.address}/24 dev eth0 && ip -n probe link set eth0 up"
    )

    def responds():
        return nas.run("ping -I vlan20 -c 1 -W 10 %s", vm.address).succeeded

    assert wait_for(responds, bool, 120)
    active = host.check_output("cat /sys/class/net/bond0/bonding/active_slave")
    host.check_output("ip link set %s down", active)
    assert wait_for(responds, bool, 120)
    host.check_output("ip link set %s up && ip netns delete probe", active)
    site.call("one.vm.action", "terminate-hard", vm.number)
    assert wait_for(site.guests, lambda left: not left, 120) == {}


def test_cloud_recovers_from_a_power_outage_although_the_nas_boots_late(lab, site, frontends, play, dilation, timeout):
    vm = site.instantiate("survivor")
    before = guest.next_heartbeat(frontends[vm.node], vm)
    power.each(power.power_cut, lab.hosts)
    access.close_masters(lab.masters)
    restored = time.monotonic()
    power.each(lambda host: power.power_on(lab, host), lab.of("frontends"))
    for machine in frontends.values():
        assert not mounted(machine)
        assert machine.run(f"runuser -u oneadmin -- touch {DATASTORES}/lost").failed
    time.sleep(max(0, restored + NAS_DELAY_S * dilation - time.monotonic()))  # the NAS's late boot
    assert "has not mounted the shared storage" in site.waits()
    power.power_on(lab, lab.host("nas"))
    assert wait_for(lambda: all(map(mounted, frontends.values())), bool, 300 * dilation, every=2 * dilation)

    def running_on():
        process = f"[g]uest=one-{vm.number},"
        return [name for name, host in frontends.items() if host.run("pgrep -f %s", process).succeeded]

    assert wait_for(running_on, bool, 300 * dilation, every=2 * dilation), site.waits()
    vm = site.running(vm.name)
    assert guest.next_heartbeat(frontends[vm.node], vm).boot != before.boot
    wait_for(lambda: play("health"), lambda done: done.returncode == 0, timeout).must_succeed()
    assert running_on() == [vm.node]
    assert [unit for machine in frontends.values() for unit in checks.failed_units(machine)] == []


@monitoring
@pytest.mark.usefixtures("alerts_and_backups")
def test_backup_reads_the_image_from_nfs_with_root_squash(play, backup_server):
    listing = play("backup").must_succeed().debug_lines
    assert listing[-1].endswith("images: 1"), listing
    assert backup_server.checksums()


@monitoring
@pytest.mark.usefixtures("alerts_and_backups")
def test_every_frontend_delivers_a_test_alert(frontends, play, mailbox):
    """Only mails with test alerts are compared, because the power outage of an earlier test may cause others."""
    play("test_alert").must_succeed()
    subjects = sorted(mail.subject for mail in mailbox.mails if "Test alert" in mail.subject)
    assert subjects == [f"[OpenNebula] Test alert from {name}" for name in frontends]
    assert [unit for machine in frontends.values() for unit in checks.failed_units(machine)] == []
