# SPDX-License-Identifier: Apache-2.0
"""The patch with which the transfer driver asks a host whether a VM's disks are open."""

import json
import subprocess

import pytest

from tests.unit.roles.simulated_hosts import ROOT

DRIVER = """
require 'json'
class TransferManagerDriver
    def log(*) = nil
    def do_transfer_action(*) = ['SUCCESS', 'ran']
end
require 'nebula_open_disks'
commands, STATE, STATUSES = JSON.parse($stdin.read)
ATTACHED = STATE == 17 ? '<DISK><ATTACH>YES</ATTACH></DISK>' : nil
def NebulaApi.fetch(call)
    hosts = { 'a' => 2, 'b' => 2, 'c' => 3 }.map {|id, n| "<HOST><NAME>#{id}</NAME><STATE>#{n}</STATE></HOST>" }
    vm = "<ID>7</ID><LCM_STATE>#{STATE}</LCM_STATE><TEMPLATE><DISK/>#{ATTACHED}<CONTEXT>secret</CONTEXT></TEMPLATE>"
    vm += '<HISTORY_RECORDS><HISTORY><HOSTNAME>a</HOSTNAME></HISTORY></HISTORY_RECORDS>'
    REXML::Document.new("<ROOT>#{call[0] == 'vm.info' ? vm : hosts.join}</ROOT>").root
end
ASKED = []
def Open3.capture3(*command, stdin_data:)
    raise 'wrong input' unless stdin_data == "<VM><ID>7</ID><TEMPLATE>#{ATTACHED || '<DISK/>'}</TEMPLATE></VM>"

    host = command[0] == 'ssh' ? command[-2] : 'local'
    ASKED << [host, *command.join(' ').split.last(2)].join(' ')
    status = STATUSES.fetch(host, 0)
    ['', "error on #{host}\\n", Struct.new(:exitstatus, :success?).new(status, status == 0)]
end
puts [commands.map {|one| TransferManagerDriver.new.do_transfer_action('7', one.split).last }, ASKED].to_json
"""
DELETE, EPILOG = "DELETE ceph a:/ds//0/7/disk.0 7 1", 11
LINK = "LN ceph frontend:one/one-3 a:/ds/0/7/disk.1 7 1"


def run(*commands, state=EPILOG, **statuses):
    command = ["ruby", f"-I{ROOT}/roles/patches/files/lib/ruby", "-e", DRIVER]
    given = json.dumps([commands, state, statuses])
    return json.loads(subprocess.run(command, input=given, stdout=subprocess.PIPE, text=True, check=True).stdout)


@pytest.mark.parametrize(
    ("command", "scope"),
    [
        (DELETE, "all"),
        ("MVDS.shared ceph a:/ds/0/7/disk.0 one/one-3 7 1", "all"),
        ("SNAP_REVERT qcow2 a:/ds/0/7/disk.0 0 7 1", "all"),
        ("RESTORE shared a:/ds/0/7 7 3 -1 -1", "all"),
        ("CLONE qcow2 frontend:/ds/1/image a:/ds/0/7/disk.0 7 1", "files"),
        ("MV shared a:/ds/0/7 b:/ds/100/7 7 0", "files"),
        ("MV ssh a:/ds/0/7 b:/ds/0/7 7 0", "files"),
    ],
)
def test_open_disk_is_not_changed(command, scope):
    assert run(command, a=3) == [["error on a"], [f"a {scope} /ds/0/7"]]


@pytest.mark.parametrize(
    ("command", "state"),
    [
        ("MV shared a:/ds//0/7 b:/ds/0/7 7 0", 43),
        ("MV ceph a:/ds/0/7/disk.0 b:/ds/0/7/disk.0 7 1", 43),
        ("MV ceph a:/ds/0/7 b:/ds/0/7 7 0", 60),
        ("CLONE ceph frontend:one/one-3 a:/ds/0/7/disk.0 7 1", 1),
        (LINK, 1),
        ("CPDS ceph a:/ds/0/7/disk.0 one/one-4 -1 7 1", 27),
        ("SNAP_CREATE_LIVE ceph a:/ds/0/7/disk.0 0 7 1", 57),
        ("RESIZE ceph a:/ds/0/7/disk.0 9 7 1", 62),
        (DELETE, 17),
    ],
)
def test_live_operations_and_harmless_commands_are_left_alone(command, state):
    assert run(command, state=state, a=3) == [["ran"], []]


def test_one_check_serves_all_commands_of_an_operation():
    assert run(DELETE, DELETE) == [["ran", "ran"], ["a all /ds/0/7"]]


def test_working_node_answers_for_one_that_is_down():
    assert run(DELETE, a=255) == [["ran"], ["a all /ds/0/7", "b all /ds/0/7"]]


def test_nothing_is_changed_without_an_answer():
    results, asked = run(DELETE, a=255, b=1, local=1)
    assert results == ["It is unknown whether the VM's disks are open: error on a"]
    assert [one.split()[0] for one in asked] == ["a", "b", "local"]


def test_open_image_is_not_attached_to_a_running_vm():
    assert run(LINK, state=17, a=3) == [["error on a"], ["a attached /ds/0/7"]]


def test_node_answers_for_an_undeployed_vm():
    assert run("DELETE ceph frontend:/ds/0/7/disk.0 7 1", frontend=3, local=3)[0] == ["ran"]
