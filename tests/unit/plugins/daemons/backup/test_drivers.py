"""The patches for OpenNebula's backup drivers, loaded by minimal drivers with the same interface."""

import shutil
import subprocess
import xml.etree.ElementTree as ET

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib.user_input import templates

from tests.support.drift.play import ROOT

from .documents import FILE, RBD, vm

FILES = ROOT / "roles/patches/files/remotes/tm/lib"


def ruby(script):
    return subprocess.run(["ruby", "-I", FILES, "-e", script], capture_output=True, text=True, check=True).stdout


@pytest.mark.parametrize(("disks", "driver"), [("0", "ceph"), ("1", "shared"), ("0:1", "ceph")])
def test_backup_driver_is_chosen_by_disk_type_and_gets_the_vm_record(tmp_path, disks, driver):
    shutil.copytree(FILES, tmp_path / "lib")
    for name, first in (("ceph", ""), ("shared", "require_relative '../lib/nebula_ceph_backup'")):
        (tmp_path / name).mkdir()
        (tmp_path / name / "prebackup").write_text(f"#!/usr/bin/env ruby\n{first}\nprint '{name}', ARGV[1], STDIN.read")
        (tmp_path / name / "prebackup").chmod(0o755)
    record = ET.tostring(vm(1, disks=[RBD, FILE]), encoding="unicode")
    command = [tmp_path / "shared/prebackup", "node:/1", disks]
    done = subprocess.run(command, input=record, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout) == (0, driver + disks + record)


def test_credentials_are_redacted_from_scripts_that_a_driver_logs():
    logged = ruby("""
        module OpenNebula; module DriverLogger
            def self.report(message) = puts(message)
            def self.log_function(_severity, message) = puts(message)
        end; end
        require 'nebula_backup_secrets'
        OpenNebula::DriverLogger.report "export RESTIC_PASSWORD='hidden'\\nrestic backup"
        OpenNebula::DriverLogger.log_function 'ERROR', "export AWS_SECRET_ACCESS_KEY='hid/den'"
    """)
    assert "hid" not in logged
    assert "restic backup" in logged


def test_live_full_backup_thaws_the_vm_and_stops_libvirts_job_after_an_error():
    steps = ruby("""
        require 'rexml/document'
        class KVMDomain
            def initialize
                @vm = REXML::Document.new('<VM><TEMPLATE><DISK><DISK_ID>0</DISK_ID></DISK></TEMPLATE></VM>').root
            end
            %w[fsfreeze fsthaw start_backup stop_backup].each {|name| define_method(name) {|*| puts name } }
        end
        require 'nebula_live_backup'
        def NebulaSparseCopy.copy_export(*) = raise('the storage is full')
        begin; KVMDomain.new.backup_full_live('0'); rescue RuntimeError; puts 'failed'; end
    """)
    assert steps.split() == ["fsfreeze", "start_backup", "fsthaw", "fsthaw", "stop_backup", "failed"]


@pytest.mark.parametrize(
    ("image", "accepted"),
    [
        ("<SOURCE>0a1b2c3d</SOURCE><TEMPLATE><BACKUP_JOB_ID><![CDATA[3]]></BACKUP_JOB_ID></TEMPLATE>", True),
        ("<TEMPLATE><BACKUP_JOB_ID><![CDATA[3 4]]></BACKUP_JOB_ID></TEMPLATE>", False),
        ("<SOURCE>0a1b2c3d_t9_j1_r0</SOURCE>", True),
        ("<SOURCE>0a_t9</SOURCE>", False),
        ("<SOURCE>0a</SOURCE>", False),
        ("<BACKUP_INCREMENTS><INCREMENT><SOURCE>latest</SOURCE></INCREMENT></BACKUP_INCREMENTS>", False),
    ],
)
def test_restic_driver_accepts_only_well_formed_ids(image, accepted):
    printed = ruby(f"""
        require 'rexml/document'
        class Restic
            def initialize(_action, opts = {{}}) = puts(opts[:prefix])
        end
        require 'nebula_backup_ids'
        action = '<A><IMAGE>{image}</IMAGE></A>'
        begin; Restic.new action, :prefix => 'accepted'; rescue StandardError; puts 'refused'; end
    """)
    assert printed.strip() == ("accepted" if accepted else "refused")


def test_restored_values_stay_apart():
    printed = ruby(r"""
        module TransferManager
            class BackupRestore
                def write(*values) = values.each_with_index {|one, index| puts "V#{index}=#{attr_to_s(one)}" }
                private def attr_to_s(value) = %("#{value}")
            end
        end
        require 'nebula_backup_text'
        TransferManager::BackupRestore.new.write("C:#{92.chr}", ' MARKER=1 ')
    """)
    assert [(one.tag, one.text.strip()) for one in templates.read(printed)] == [("V0", "C:\\"), ("V1", "MARKER=1")]
