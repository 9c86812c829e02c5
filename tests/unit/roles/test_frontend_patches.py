# SPDX-License-Identifier: Apache-2.0
"""The disk guard and the patch for saved templates, loaded by minimal classes with OpenNebula's interface."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any

import pytest

from tests.unit.roles.simulated_hosts import ROOT

LIBRARY = ROOT / "roles/patches/files/lib/ruby"
DRIVER = """
require 'json'
class TransferManagerDriver
    def parse_script(command) = [[command]]
    def send_message(_action, result, *) = "skipped: #{result}"
    def do_transfer_action(*) = ['SUCCESS', 'ran']
    def action_transfer(id, command) = do_transfer_action(id, [command]).last
end
require 'nebula_disk_guard'
results = JSON.parse($stdin.read).transform_values do |command, documents|
    NebulaDiskGuard.define_singleton_method(:connect) do
        ->(method, id = nil, *) { REXML::Document.new(documents["#{method}#{id}"]).root }
    end
    TransferManagerDriver.new.action_transfer('7', command)
end
puts results.to_json
"""
ALICE, BOB = 2, 3
OWN, SHARED, FOREIGN = ({"IMAGE_ID": image, "TYPE": "RBD"} for image in (1, 2, 3))
VOLATILE = {"TYPE": "fs", "SIZE": 1024, "FORMAT": "qcow2", "FS": "ext4"}
CEPH = {"CEPH_CONF": "/etc/ceph/one.conf", "CEPH_HOST": "192.0.2.1 [2001:db8::1]:3300"}
RAN, FORBIDDEN = "ran", "Disk 0 was refused: alice may not use image 3."


def xml(**children: Any) -> str:
    return "".join(
        f"<{tag}>{xml(**value) if isinstance(value, dict) else value}</{tag}>" for tag, value in children.items()
    )


def case(
    disk: dict[str, Any],
    command: str = "CLONE",
    *,
    attached_by: int | None = None,
    acl: tuple[str, str] = ("0", "0"),
    template: dict[str, Any] | None = None,
    mark: str = "",
    rights: int = 1,
    seq: int = 0,
    group: int = 100,
) -> tuple[str, dict[str, str]]:
    """Return a transfer command for alice's VM, and oned's documents."""
    history = {"SEQ": seq, "RSTIME": 0} if attached_by is None else {"RSTIME": 9, "ACTION": 21, "UID": attached_by}
    vm = {
        "UID": ALICE,
        "GID": group,
        "TEMPLATE": {"DISK": disk, **({"TEMPLATE_ID": 5} if template else {})},
        "USER_TEMPLATE": {"NEBULA_HA_RESTORED_FROM": mark},
        "HISTORY_RECORDS": {"HISTORY": history},
    }
    return command, {
        "vm.info7": xml(VM=vm),
        "user.info0": xml(USER={"NAME": "oneadmin", "GROUPS": {"ID": 0}}),
        "user.info2": xml(USER={"NAME": "alice", "GROUPS": {"ID": 100}}),
        "user.info3": xml(USER={"NAME": "bob", "GROUPS": {"ID": 101}}),
        "image.info1": xml(IMAGE={"ID": 1, "UID": ALICE, "GID": 100, "PERMISSIONS": {"OWNER_U": 1}}),
        "image.info2": xml(IMAGE={"ID": 2, "UID": BOB, "GID": 100, "PERMISSIONS": {"GROUP_U": 1}}),
        "image.info3": xml(
            IMAGE={"ID": 3, "NAME": "os", "UID": BOB, "UNAME": "bob", "GID": 101, "PERMISSIONS": {"GROUP_U": 1}}
        ),
        "image.info4": xml(IMAGE={"ID": 4, "NAME": "os", "UID": 0, "GID": 0}),
        "template.info5": xml(
            VMTEMPLATE={"ID": 5, "UID": 0, "GID": 0, "TEMPLATE": {"DISK": FOREIGN}, **(template or {})}
        ),
        "acl.info": xml(ACL_POOL={"ACL": {"USER": acl[0], "RESOURCE": acl[1], "RIGHTS": rights}}),
        "datastore.info0": xml(DATASTORE={"TEMPLATE": {"DISK_TYPE": "RBD"}}),
        "datastorepool.info": xml(DATASTORE_POOL={"DATASTORE": {"TEMPLATE": CEPH}}),
    }


def naming(**disk: object) -> dict[str, Any]:
    """Return an administrator's private template that refers to the image "os" by name."""
    return {"TEMPLATE": {"DISK": {"IMAGE": "os", **disk}}}


PUBLIC = {"PERMISSIONS": {"OTHER_U": 1}}
CASES = {
    "own image with the datastore's attributes": (case({**OWN, **CEPH}), RAN),
    "image of the group": (case(SHARED), RAN),
    "foreign image": (case(FOREIGN, "LN.ssh"), FORBIDDEN),
    "ACL for the image": (case(FOREIGN, acl=("200000064", "8100000003")), RAN),
    "ACL for another group": (case(FOREIGN, acl=("200000065", "8100000003")), FORBIDDEN),
    "ACL for networks": (case(FOREIGN, acl=("200000064", "4400000000")), FORBIDDEN),
    "administrator's template": (case(FOREIGN, template=PUBLIC), RAN),
    "handed over from a private template": (case(FOREIGN, template={"PERMISSIONS": {}}), RAN),
    "handed over, image by name": (case({"IMAGE_ID": 4}, template=naming()), RAN),
    "handed over, image by name and owner": (case(FOREIGN, template=naming(IMAGE_UNAME="bob")), RAN),
    "handed over within the group oneadmin": (case(FOREIGN, group=0), RAN),
    "attached within the group oneadmin": (case({**FOREIGN, "ATTACH": "YES"}, group=0), FORBIDDEN),
    "another user's image of the same name": (case(FOREIGN, template=naming()), FORBIDDEN),
    "image of the same name but another owner": (case(FOREIGN, template=naming(IMAGE_UID=0)), FORBIDDEN),
    "own template without permissions": (case(FOREIGN, template={"UID": ALICE}), FORBIDDEN),
    "template that the user can edit": (case(FOREIGN, template={"PERMISSIONS": {"OTHER_M": 1}}), FORBIDDEN),
    "another user's template": (case(FOREIGN, template={**PUBLIC, "UID": BOB}), FORBIDDEN),
    "template with another image": (case(FOREIGN, template={**PUBLIC, "TEMPLATE": {"DISK": OWN}}), FORBIDDEN),
    "template shared by chgrp": (case(FOREIGN, template={"GID": 100, "PERMISSIONS": {"GROUP_U": 1}}), RAN),
    "template that a group administrator can edit": (
        case(FOREIGN, template={"GID": 100}, acl=("100000003", "20200000064"), rights=3),
        FORBIDDEN,
    ),
    "template that another group can edit": (
        case(FOREIGN, template={"GID": 101, "PERMISSIONS": {"GROUP_M": 1}}),
        FORBIDDEN,
    ),
    "volatile disk of the datastore's type": (case({**VOLATILE, "DISK_TYPE": "RBD"}, "MKIMAGE"), RAN),
    "volatile disk in a file": (case({**VOLATILE, "DISK_TYPE": "FILE"}, "MKIMAGE"), RAN),
    "volatile disk of another type": (case({**VOLATILE, "DISK_TYPE": "ISCSI"}, "MKIMAGE"), "its datastore; remove it."),
    "restored VM": (case(FOREIGN, mark="4 1.0"), RAN),
    "attached by an administrator": (case({**FOREIGN, "ATTACH": "YES"}, attached_by=0), RAN),
    "attached to a restored VM": (case({**FOREIGN, "ATTACH": "YES"}, attached_by=ALICE, mark="4 1.0"), FORBIDDEN),
    "existing disk": (case(FOREIGN, attached_by=ALICE), RAN),
    "volatile disk": (case(VOLATILE, "MKIMAGE"), RAN),
    "two lines": (case({**VOLATILE, "FORMAT": "raw\n"}, "MKIMAGE"), "its FORMAT must be a plain word or number."),
    "size with a unit": (case({**OWN, "SIZE": "10 GB"}), "its SIZE must be a plain word or number."),
    "volatile disk with a source": (case({**VOLATILE, "SOURCE": "one/x"}, "MKIMAGE"), "cannot have a SOURCE."),
    "unknown configuration": (case({**OWN, "CEPH_CONF": "/x.conf"}), "no datastore has its CEPH_CONF; remove it."),
    "removal of a refused VM": (case(FOREIGN, "MVDS"), "skipped: SUCCESS"),
    "removal of an accepted VM": (case(OWN, "DELETE"), RAN),
    "removal of a VM that ran": (case(FOREIGN, "DELETE", attached_by=ALICE), RAN),
    "removal of a VM with purged history": (case(FOREIGN, "MVDS", seq=8), RAN),
    "migration without oned": (("MV", {}), RAN),
}


def ruby(script: str, directory: Path, given: object) -> Any:
    command = ["ruby", "-I", str(directory), "-e", script]
    return json.loads(
        subprocess.run(command, input=json.dumps(given), capture_output=True, text=True, check=True).stdout
    )


@pytest.fixture(scope="module")
def outcomes() -> Any:
    return ruby(DRIVER, LIBRARY, {name: given for name, (given, _expected) in CASES.items()})


@pytest.mark.parametrize("name", CASES)
def test_disk_guard_refuses_only_new_disks_that_the_user_may_not_have(outcomes: dict[str, str], name: str) -> None:
    assert outcomes[name].endswith(CASES[name][1])


def test_disk_guard_repeats_a_failed_call_but_not_for_a_missing_object(tmp_path: Path) -> None:
    (tmp_path / "opennebula.rb").write_text("""
        module OpenNebula
            Error = Struct.new(:errno, :message)
            Error::ENO_EXISTS = 1024
            def self.is_error?(one) = one.is_a?(Error)
            class Client
                def call(*) = (answer = $answers.shift).is_a?(Integer) ? Error.new(answer, 'down') : answer
            end
        end
    """)
    script = f"""
        require 'json'; class TransferManagerDriver; end; require '{LIBRARY}/nebula_disk_guard'
        def NebulaApi.sleep(_seconds) = nil
        results = JSON.parse($stdin.read).map do |answers|
            $answers = answers
            NebulaDiskGuard.connect.call('vm.info', 7)&.name
        rescue RuntimeError => e
            e.message
        end
        puts results.to_json
    """
    answers = [[1, 1, "<VM/>"], [1024, "<VM/>"], [*[1] * 5, "<VM/>"]]
    assert ruby(script, tmp_path, answers) == ["VM", None, "down"]


def test_refused_template_is_sent_again_without_restricted_attributes(tmp_path: Path) -> None:
    (tmp_path / "patch.rb").symlink_to(LIBRARY / "nebula_saved_templates.rb")
    (tmp_path / "opennebula").mkdir()
    (tmp_path / "opennebula.rb").write_text("module OpenNebula; def self.is_error?(one) = one.is_a?(Exception); end")
    (tmp_path / "opennebula/template.rb").write_text("""
        class OpenNebula::Template
            def allocate(text) = text.include?('eth0') ? RuntimeError.new('a restricted attribute') : text
        end
    """)
    script = """
        require 'json'; require 'patch'
        puts JSON.parse($stdin.read).map { OpenNebula::Template.new.allocate(_1) }.to_json
    """
    note = 'NOTE= "a \\" ]\nNEBULA_HA_PRIORITY=1"\n'
    refused = f'{note}NEBULA_HA_PRIORITY= "5"\nOS=[KERNEL="/k"]\nNIC = [ NAME="a,b]",\nPHYDEV="eth0",\nNETWORK_ID = 3 ]'
    accepted = 'NEBULA_HA_PRIORITY="5"'
    assert ruby(script, tmp_path, [refused, accepted]) == [f'{note}\n\nNIC=[NAME="a,b]",NETWORK_ID=3]', accepted]
    # The value is a backslash, a quote and more text.
    kept = r'V=[A="\\",MARKER=\"1"]'
    assert ruby(script, tmp_path, [f'{kept} NIC=[PHYDEV="eth0"]']) == [f"{kept} "]


def save(directory: Path, **case: object) -> Any:
    """Save a VM in the order of `onevm save`. Return the result, and the requests that have changed something."""
    (directory / "opennebula").mkdir(exist_ok=True)
    (directory / "opennebula/template.rb").touch()
    (directory / "opennebula.rb").write_text("""
        module OpenNebula
            Error = RuntimeError
            def self.is_error?(one) = one.is_a?(Error)
            def self.request(name, *details)
                return Error.new("refused #{name}") if $case['refused'] == name
                $requests << [name, *details].join(' ')
                if $case['signal'] == name
                    Process.kill('TERM', Process.pid)
                    sleep 0.2
                end
                9
            end
            module Pool; INFO_MINE = -3; end
            class TemplatePool < Array
                def initialize(*) = super([Struct.new(:name).new('taken')])
                def info = nil
            end
            class Template
                def self.new_with_id(id, _client) = new(Integer(id))
                def initialize(id) = @id = id
                def info = (Error.new('refused info') if $case['refused'] == 'info')
                def retrieve_elements(path) = (['clean-traffic'] if path == 'TEMPLATE/NIC/FILTER')
                def [](_path) = $case['order']
                def template_like_str(*) = %(OS=[BOOT="#{$case['order']}",KERNEL_CMD="BOOT=nfs"])
                def clone(_name) = OpenNebula.request('clone', @id)
                def update(text, _append) = OpenNebula.request('update', @id, text)
                def delete = OpenNebula.request('delete', @id)
            end
            module VirtualMachineExt
                def self.extend_object(vm)
                    vm.singleton_class.const_set(:REMOVE_VNET_ATTRS, [])
                    def vm.save_as_template(name)
                        check = ->(result) { OpenNebula.is_error?(result) ? raise(result) : result }
                        id = check[Template.new_with_id(5, nil).clone(name)]
                        check[OpenNebula.request('copy')]
                        check[Template.new_with_id(id, nil).update($case['text'], true)]
                        id
                    rescue Error
                        Template.new_with_id(id, nil).delete if id
                        raise
                    end
                end
            end
        end
    """)
    script = f"""
        require 'json'; require '{LIBRARY}/nebula_saved_templates'
        $case, $requests = JSON.parse($stdin.read), []
        result = begin
            Object.new.extend(OpenNebula::VirtualMachineExt).save_as_template($case['name'])
        rescue RuntimeError, SignalException => e
            e.message
        end
        OpenNebula::Template.new(6).clone('other') if $case['then_clone']
        puts [result, *$requests].to_json
    """
    return ruby(script, directory, {"name": "new", "text": "DISKS", **case})


@pytest.mark.parametrize(
    ("case", "expected"),
    [
        ({}, [9, "copy", "clone 5", "update 9 DISKS"]),
        ({"signal": "copy"}, ["SIGTERM", "copy"]),
        ({"signal": "clone"}, ["SIGTERM", "copy", "clone 5", "update 9 DISKS"]),
        ({"refused": "copy"}, ["refused copy"]),
        ({"refused": "clone"}, ["refused clone", "copy"]),
        ({"refused": "update"}, ["refused update", "copy", "clone 5", "delete 9"]),
        ({"refused": "info", "then_clone": True}, ["refused info", "clone 6"]),
        ({"name": "taken"}, ["You already have a template taken."]),
    ],
    ids=str,
)
def test_save_leaves_no_template_with_the_original_images(
    tmp_path: Path, case: dict[str, object], expected: list[object]
) -> None:
    assert save(tmp_path, **case) == expected


def test_saved_template_keeps_only_the_wiring_of_its_source_template(tmp_path: Path) -> None:
    nic = 'NIC = [ FILTER="clean-traffic",MTU="1450",NETWORK="lan",PHYDEV="eth0" ]'
    assert save(tmp_path, text=nic)[-1] == 'update 9 NIC=[FILTER="clean-traffic",NETWORK="lan"]'


def test_saved_template_boots_only_from_devices_that_it_has(tmp_path: Path) -> None:
    saved = 'DISK=[IMAGE_ID=3]\nNIC=[NETWORK="lan"]\n'
    corrected = f'OS=[BOOT="disk0",KERNEL_CMD="BOOT=nfs"]\n{saved}'
    for order, text in {"disk0,disk1": corrected, "nic1,disk0": corrected, "nic0,disk0": saved, None: saved}.items():
        assert save(tmp_path, text=saved, order=order)[-1] == f"update 9 {text}"


def test_save_waits_for_a_long_copy_but_not_for_a_terminated_vm(tmp_path: Path) -> None:
    (tmp_path / "opennebula").mkdir()
    (tmp_path / "opennebula/template.rb").write_text("class OpenNebula::Template; end")
    (tmp_path / "opennebula.rb").write_text("""
        module OpenNebula
            Error = RuntimeError
            def self.is_error?(one) = one.is_a?(Error)
            module VirtualMachineExt
                def self.extend_object(vm) = vm.singleton_class.const_set(:REMOVE_VNET_ATTRS, [])
            end
        end
        Vm = Struct.new(:states, :state_str) do
            def info = self.state_str = states.shift || raise('polled too often')
            def lcm_state_str = 'LCM_INIT'
            def sleep(_seconds) = nil
        end
    """)
    script = f"""
        require 'json'; require '{LIBRARY}/nebula_saved_templates'
        vms = JSON.parse($stdin.read).map {{ Vm.new(_1).extend(OpenNebula::VirtualMachineExt) }}
        puts vms.map {{ _1.wait_state2('POWEROFF', 'LCM_INIT').to_s }}.to_json
    """
    states = [[*["ACTIVE"] * 5000, "POWEROFF"], ["ACTIVE", "DONE"]]
    assert ruby(script, tmp_path, states) == ["true", "The VM was terminated."]
