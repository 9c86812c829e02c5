# SPDX-License-Identifier: Apache-2.0
"""The UEFI hook, the driver's check of a migration's direction, and the tasks of kvm_node for an upgrade."""

import importlib.util
import os
import random
import struct
import subprocess
from dataclasses import asdict

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_snapshots import domain
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.debian_plan import Cloud, plan_debian_upgrade

from tests.unit.roles.simulated_hosts import ROOT, run_play
from tests.unit.roles.test_frontend_patches import LIBRARY, ruby, xml

SMALL, LARGE = 0x20000, 0x84000
ADDED, REPLACING, DELETED = 0x3F, 0x3E, 0x3C
CLIENT = "monitord-client"


@pytest.fixture
def hook():
    spec = importlib.util.spec_from_file_location("hook", ROOT / "roles/kvm_node/files/fit_uefi_store.py")
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def variable(data, state=ADDED):
    record = struct.pack("<HB33xII16x", 0x55AA, state, 2, len(data)) + b"A\0" + data
    return record + b"\xff" * (-len(record) % 4)


def store(size, *variables):
    return (size.to_bytes(0x48, "little") + b"F" * 28 + b"".join(variables)).ljust(size, b"\xff")


@pytest.fixture
def node(hook, tmp_path):
    """Return a function that runs the hook, and returns the firmware that QEMU gets and the store afterwards."""
    hook.OVMF, hook.PLACEHOLDER = tmp_path, f"{tmp_path}/placeholder-"

    def run(operation, firmware_size, content, loader="OVMF_CODE.fd"):
        (tmp_path / "OVMF_VARS.fd").write_bytes(store(firmware_size))
        (path := tmp_path / "vm_VARS.fd").write_bytes(content)
        text = f"<domain><os><loader type='pflash'>{tmp_path}/{loader}</loader><nvram>{path}</nvram></os></domain>"
        return (hook.fit(operation, text) or text).partition("</loader>")[0].rpartition("/")[2], path.read_bytes()

    return run


def test_conversion_keeps_exactly_the_valid_variables(hook):
    chance = random.Random(1)
    for _ in range(100):
        states = chance.choices([ADDED, REPLACING, DELETED, 0x7F], k=chance.randrange(30))
        records = [variable(chance.randbytes(chance.randrange(900)), state) for state in states]
        valid = [record for record in records if record[2] in (ADDED, REPLACING)]
        records.insert(chance.randint(0, len(records)), b"\xaa\x55".ljust(60, b"\xff"))
        source, target = chance.sample([SMALL, LARGE], 2)
        assert hook.convert(store(source, *records), store(target)) == store(target, *valid)


def test_record_that_exceeds_the_store_is_dropped(hook):
    assert hook.convert(store(SMALL, variable(bytes(0xE000))), store(LARGE)) == store(LARGE)


@pytest.mark.parametrize(("before", "after"), [(SMALL, LARGE), (LARGE, SMALL)])
def test_boot_converts_the_store_for_the_nodes_firmware(node, before, after):
    assert node("prepare", after, store(before, variable(b"1"))) == ("OVMF_CODE.fd", store(after, variable(b"1")))


def test_boot_fails_rather_than_lose_variables(hook, node, tmp_path):
    with pytest.raises(hook.StoreError, match="do not fit"):
        node("prepare", SMALL, content := store(LARGE, variable(bytes(0xE000))))
    assert (tmp_path / "vm_VARS.fd").read_bytes() == content


@pytest.mark.parametrize("operation", ["migrate", "restore"])
@pytest.mark.parametrize("loader", ["OVMF_CODE.secboot.fd", "placeholder-OVMF_CODE.secboot.fd"])
def test_arriving_guest_keeps_its_small_firmware_and_its_store(node, tmp_path, operation, loader):
    name, content = node(operation, LARGE, store(SMALL), loader)
    assert (tmp_path / name).stat().st_size == 1966080
    assert node("prepare", LARGE, content, name) == ("placeholder-OVMF_CODE.secboot.fd", store(SMALL))


def test_guest_with_large_firmware_cannot_arrive_on_small_firmware(hook, node):
    with pytest.raises(hook.StoreError, match="4 MB"):
        node("migrate", SMALL, store(LARGE))


@pytest.mark.parametrize(
    ("operation", "content", "loader"),
    [
        ("prepare", store(LARGE, variable(b"1", DELETED)), "OVMF_CODE.fd"),
        ("migrate", store(LARGE), "OVMF_CODE.fd"),
        ("prepare", store(SMALL), "OVMF_CODE_4M.fd"),
        ("prepare", bytes(SMALL), "OVMF_CODE.fd"),
        ("prepare", b"QFI\xfb", "OVMF_CODE.fd"),
    ],
    ids=["boot", "migration", "other firmware", "unknown format", "qcow2"],
)
def test_other_vms_are_left_alone(node, operation, content, loader):
    assert node(operation, LARGE, content, loader) == (loader, content)


def test_reverted_vm_boots_from_real_firmware(hook, monkeypatch, tmp_path):
    booted = []
    monkeypatch.setattr(domain, "run", lambda *_words, stdin: booted.append(stdin))
    domain.Domain(f"<domain><os><loader>{hook.PLACEHOLDER}OVMF_CODE.fd</loader></os></domain>").boot(tmp_path)
    assert booted == [f"<domain><os><loader>{hook.OVMF}/OVMF_CODE.fd</loader></os></domain>"]


DRIVER = """
require 'json'
require 'rexml/document'
class ExecDriver
    def migrate(*) = 'done'
    def save(*) = 'done'
    def decode(message) = REXML::Document.new(message).root
    def send_message(action, result, *) = "#{action} #{result}"
end
require 'nebula_migration_direction'
puts JSON.parse($stdin.read).map { [ExecDriver.new.migrate(7, _1), ExecDriver.new.save(7, _1)] }.to_json
"""


def test_driver_refuses_only_an_older_series(tmp_path, monkeypatch):
    # Each host is named after its version.
    (tmp_path / "ssh").write_text('#!/bin/sh\n[ "$5" != down ] && echo "QEMU emulator version $5 (Debian)"\n')
    (tmp_path / "ssh").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    moves = [("10.0.2", "7.2.9"), ("7.2.9", "10.0.2"), ("7.2.9", "7.2.1"), ("10.0.2", "10.0.2"), ("10.0.2", "down")]
    messages = [
        xml(DATA={"HOST": source, "VM": {"HISTORY_RECORDS": {"HISTORY": {"HOSTNAME": target}}}})
        for source, target in moves
    ]
    assert ruby(DRIVER, LIBRARY, messages) == [["MIGRATE FAILURE", "SAVE FAILURE"], *[["done", "done"]] * 4]


PLAY = """
- hosts: frontends
  gather_facts: false
  tasks:
    - ansible.builtin.add_host: {name: "{{ item }}", groups: nodes}
      loop: [fe2, fe3]
- hosts: frontends
  gather_facts: false
  tasks:
    - ansible.builtin.import_role: {name: nebula.ha.kvm_node, tasks_from: TASKS, rolespec_validate: false}
    - ansible.builtin.ping: {data: "{{ __upgrade_vm_refusals | default([]) | join('|') }}"}
"""
HOSTS = {f"fe{number}": {"one_address": f"192.0.2.{number}"} for number in (1, 2, 3)}


def test_check_asks_the_first_front_end_that_responds_and_requires_the_hook(tmp_path):
    results = {
        "all": {"stat": [{"stat": {"exists": True}}], "node_upgrade_info": [{"refusals": ["A VM stays."]}]},
        "fe1": {"node_upgrade_info": [{"failed": True, "msg": "refused"}]},
        "fe3": {"stat": [{"stat": {"exists": False}}]},
    }
    play = PLAY.replace("TASKS", "upgrade_check.yml")
    plan = {"__upgrade_debian_plan": asdict(plan_debian_upgrade(13, {}, Cloud([])))}
    calls = run_play(tmp_path, play, HOSTS, results, "--check", one_version="7.4", **plan)
    asked = {host: given for host, module, given in calls if module == "node_upgrade_info"}
    assert list(asked) == ["fe1", "fe2"]
    assert asked["fe2"]["nodes"] == ["fe2", "fe3"]
    assert "pc-i440fx-2.3" in asked["fe2"]["dropped_machines"]
    assert [given["data"] for _host, module, given in calls if module == "ping"] == [
        "A VM stays.|The VMs on fe3 are not prepared for a newer QEMU. Run nebula.ha.site first."
    ] * 3


def test_upgraded_node_gets_the_packages_and_links_of_its_new_release(tmp_path):
    facts = {"ansible_distribution": "Debian", "ansible_distribution_version": "13.1"}
    results = {"all": {"setup": [{"ansible_facts": facts}], "command": [{"rc": 0, "stdout": ""}]}}
    calls = run_play(tmp_path, PLAY.replace("TASKS", "upgrade_adapt.yml"), HOSTS, results, one_version="7.4")
    given = {module: given for host, module, given in calls if host == "fe2"}
    assert "qemu-system-modules-spice" in given["apt"]["name"]
    assert "/usr/share/OVMF/OVMF_CODE.fd" in given["libvirt_host"]["fallback_links"]
    assert "/etc/libvirt/hooks/qemu.d/fit-uefi-store" in given["libvirt_host"]["hooks"]


@pytest.mark.parametrize(("seconds", "expected"), [(900, ["restart libvirtd.service", "libvirtd", CLIENT]), (5, [])])
def test_only_processes_that_predate_the_packages_are_restarted(tmp_path, seconds, expected):
    with subprocess.Popen(["sleep", "60"]) as client:
        commands = ("/usr/sbin/libvirtd --timeout 120", f"ruby /var/tmp/one/im/kvm.d/{CLIENT}.rb kvm 1 a", "qemu")
        listing = "".join(f"{client.pid} {seconds} {command}\n" for command in commands)
        stubs = {"ps": f"printf '{listing}'", "stat": "echo $(($(date +%s) - 60))", "systemctl": 'echo "$@"'}
        for name, script in stubs.items():
            (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
            (tmp_path / name).chmod(0o755)
        command = ["sh", ROOT / "roles/kvm_node/files/restart-replaced"]
        output = subprocess.check_output(command, env={"PATH": f"{tmp_path}:{os.defpath}"}, text=True)
        client.terminate()
    assert (output.splitlines(), client.returncode) == (expected, -9 if expected else -15)
