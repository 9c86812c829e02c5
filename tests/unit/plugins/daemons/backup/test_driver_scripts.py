"""The shell code that the patches add to the scripts of OpenNebula's drivers, run with fake programs."""

import os
import shutil
import subprocess

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import vm_backups

from .test_drivers import FILES, ruby


def run_script(directory, script, **programs):
    """Run a script as a driver does. The output ends only when all of the script's processes have ended."""
    for name, body in programs.items():
        (directory / name).write_text(f"#!/bin/sh\n{body}\n")
        (directory / name).chmod(0o755)
    environment = {"PATH": f"{directory}:{os.environ['PATH']}"}
    given = f"set -e -o pipefail\n{script}"
    return subprocess.run(["bash", "-s"], input=given, env=environment, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(
    ("mode", "disks", "live", "steps"),
    [
        ("NONE", "0 1", "true", "rm 0,rm 1,pause,create 0,create 1,resume,protect 0,protect 1"),
        ("AGENT", "1", "true", "rm 1,freeze,create 1,resume,protect 1"),
        ("SUSPEND", "1", "true", "rm 1,pause,create 1,resume,protect 1"),
        ("NONE", "1", "true", "rm 1,create 1,protect 1"),
        ("AGENT", "0 1", "false", "rm 0,create 0,protect 0,rm 1,create 1,protect 1"),
    ],
)
def test_only_the_ceph_snapshots_are_taken_within_the_pause(tmp_path, mode, disks, live, steps):
    script = ruby(f"""
        Disk = Struct.new(:id) do
            def backup_cmds = {{ :snapshot => %w[rm create protect].map {{ "rbd snap #{{_1}} #{{id}}\\n" }}.join }}
        end
        class Base
            def initialize
                @xml = '<VM><BACKUPS><BACKUP_CONFIG><FS_FREEZE>{mode}</FS_FREEZE></BACKUP_CONFIG></BACKUPS></VM>'
                @vm_dir, @disks = '7', [Disk.new('0'), nil, Disk.new('1')]
            end
            def fsfreeze = ['', '']
            def backup_disks_sh(options)
                own = @disks.compact.filter_map {{ _1.backup_cmds[:snapshot] if options[:disks].include?(_1.id) }}
                fsfreeze.insert(1, own).join("\\n")
            end
        end
        module TransferManager; class Action; end; module Ceph; class VM < Base; end; end; end
        require 'nebula_ceph_freeze'
        NebulaCephFreeze::PROGRAM = 'node'
        print TransferManager::Ceph::VM.new.backup_disks_sh(:disks => %w[{disks}], :live => {live})
    """)
    node = "echo $1; shift 2; for command; do $command; done; echo resume"
    assert run_script(tmp_path, script, rbd="echo $2 $3", node=node).stdout.splitlines() == steps.split(",")


def test_warning_of_a_successful_backup_reaches_the_vms_log(tmp_path):
    code = ruby(f"""
        module TransferManager; module Ceph; class VM; end; end; end
        class Action
            def vm = Struct.new(:id).new(7)
            def ssh(options = {{}}) = Struct.new(:code, :stderr).new(0, options[:cmds])
        end
        require 'nebula_ceph_freeze'
        NebulaCephFreeze::Warnings::LOGS = '{tmp_path}'
        print Action.prepend(NebulaCephFreeze::Warnings).new.ssh(:cmds => "+ trace\\nINFO: Expired.\\n").code
    """)
    assert (code, (tmp_path / "7.log").read_text()[24:]) == ("0", " [Z0][VMM][W]: Expired.\n")


@pytest.mark.parametrize(
    ("firmware", "driver", "saved"),
    [
        ("UEFI", "prebackup_live", "node"),
        ("UEFI", "prebackup", "copy"),
        ("/usr/share/OVMF/OVMF_CODE.fd", "prebackup", "named"),
        ("BIOS", "prebackup", None),
    ],
)
def test_current_uefi_variables_are_staged(tmp_path, firmware, driver, saved):
    for path, content in {
        "lib/one-1_VARS.fd": "node",
        "nvram/one-1_VARS.qcow2": "copy",
        "a b_VARS.fd": "named",
    }.items():
        (tmp_path / path).parent.mkdir(exist_ok=True)
        (tmp_path / path).write_text(content)
    script = ruby(f"""
        require 'rexml/document'
        class KVMDomain
            def initialize
                @vm = REXML::Document.new('<VM><TEMPLATE><OS><FIRMWARE>{firmware}</FIRMWARE></OS></TEMPLATE></VM>').root
                @vid, @vm_dir, @bck_dir = 1, '{tmp_path}', '{tmp_path}'
            end
            def save_tpm_sh = nil
        end
        require 'nebula_uefi_backup'
        NebulaUefiBackup::LIBVIRT_DIRECTORY = '{tmp_path}/lib'
        $PROGRAM_NAME = '{driver}'
        print KVMDomain.new.save_tpm_sh
    """)
    assert run_script(tmp_path, script).returncode == 0
    assert [path.read_text() for path in tmp_path.glob("disk.uefi.0")] == ([saved] if saved else [])


@pytest.mark.parametrize("status", [0, 3])
def test_upload_keeps_its_last_status_and_passes_on_summary_and_exit_status(tmp_path, status):
    staging = tmp_path / "1/backup"
    staging.mkdir(parents=True)
    command = ruby(f"""
        class Restic
            def restic(_command, options) = "restic #{{options['cache-dir']}}"
        end
        require 'nebula_restic_upload'
        # The HTTP proxy's patch puts a program before the command.
        Restic.prepend(Module.new {{ def restic(*) = "env #{{super}}" }})
        print Restic.new.restic("backup '{staging}'/disk.* '{staging}'/vm.xml", 'json' => nil)
    """)
    restic = f'echo percent_done 1; echo percent_done 2; echo "summary $1"; exit {status}'
    done = run_script(tmp_path, f'output=`{command}` || failed=$?; echo "$output ${{failed:-0}}"', restic=restic)
    assert done.stdout == f"summary {tmp_path}/.restic-cache {status}\n"
    assert (staging / "progress.upload").read_text() == "percent_done 2\n"


def test_ceph_script_holds_a_lock_that_is_removed_with_the_directory_of_its_vm(tmp_path):
    script = ruby(f"""
        module TransferManager; module Ceph
            class Disk; end
            class VM
                def initialize = (@vm_dir, @disks = '{tmp_path}/7', [])
                def backup_disks_sh(*) = 'flock --nonblock {tmp_path}/7/.backup.lock echo free || echo held'
            end
        end; end
        require 'nebula_ceph_script'
        print TransferManager::Ceph::VM.new.backup_disks_sh(:disks => [])
    """)
    assert run_script(tmp_path, script).stdout == "held\n"
    (tmp_path / "7/disk-switch.json").touch()
    refused = run_script(tmp_path, script)
    assert (refused.returncode, refused.stdout) == (1, "")


@pytest.mark.parametrize("enabled", [True, False])
def test_driver_and_service_stage_whole_disks_without_changed_blocks(tmp_path, monkeypatch, enabled):
    library = shutil.copytree(FILES, tmp_path / "lib")
    if not enabled:
        (library / "nebula_restic_blocks.rb").unlink()
    for name in ("EXPORT", "UPLOAD", "BLOCKS"):
        monkeypatch.setattr(vm_backups, name, library / getattr(vm_backups, name).name)
    script = ruby(f"""
        module TransferManager; module Ceph
            class VM; end
            class Disk
                def initialize = (@vm_backup_config, @ceph_env = {{ :mode => :full }}, '')
                def backup_cmds(*) = {{}}
                def rm_snaps_sh(*) = ''
            end
        end; end
        require '{library}/nebula_ceph_script'
        NebulaCephScript::UPLOADER = NebulaCephScript::UPLOADER.drop(1)
        datastore = Hash.new('YES')
        def datastore.cmd_confinement(command, _directory) = command
        print TransferManager::Ceph::Disk.new.backup_cmds('7', datastore, true)[:export]
    """)
    assert ("backup_rbd.rb" not in script) == vm_backups.read_support({}).changed_blocks == enabled


@pytest.mark.parametrize(
    ("bridge", "failing", "scripts"),
    [
        ("", "", ["", "pause,hold,create,protect,staged,copy_held"]),
        ("", "create", ["", "pause,hold,create,release,rm"]),
        ("<LAST_BRIDGE>other</LAST_BRIDGE>", "", ["hold,create,protect", "staged,copy_held"]),
    ],
)
def test_ceph_backup_works_in_the_two_phases_of_7_4_1(tmp_path, bridge, failing, scripts):
    """That release keeps the record as an element, sets its trap after the freeze, and stages after the snapshots."""
    phases = ruby(f"""
        require 'rexml/document'
        module TransferManager
            class Action; end
            class VM
                def fsfreeze(_domain, _mode) = ['', '']
                def backup_disks_sh(options)
                    all = @disks.map {{ _1.backup_cmds(options[:backup_dir], options[:ds], true, nil) }}
                    take, export, undo = %i[snapshot export snapshot_abort].map {{|key| all.map {{ _1[key] }}.join }}
                    freeze, thaw = fsfreeze('one-7', nil)
                    trap = 'trap snapshot_cleanup EXIT'
                    snapshot = ['snapshot_cleanup() {{', thaw, undo, '}}', freeze, trap, take, thaw, "trap - EXIT\\n"]
                    {{ :snapshot => snapshot.join("\\n"), :export => "echo staged\\n#{{export}}" }}
                end
            end
            module Ceph
                class Disk; end
                class VM < TransferManager::VM
                    def initialize(*values) = (@xml, @vm_dir, @disks = values)
                end
            end
        end
        UNDO = 'echo rm'
        Rbd = Struct.new(:id) do
            def backup_cmds(*) = {{ :snapshot => "rbd snap create 0\\nrbd snap protect\\n", :snapshot_abort => UNDO }}
        end
        require 'nebula_ceph_script'
        require 'nebula_ceph_freeze'
        NebulaCephFreeze::PROGRAM = 'node'
        datastore = Object.new
        def datastore.cmd_confinement(command, _directory) = command
        record = REXML::Document.new('<VM><BACKUPS><BACKUP_CONFIG>{bridge}</BACKUP_CONFIG></BACKUPS></VM>').root
        options = {{ :disks => %w[0 1], :backup_dir => '{tmp_path}/7/backup', :ds => datastore, :live => true }}
        vm = TransferManager::Ceph::VM.new(record, '{tmp_path}/7', [Rbd.new(0)])
        print vm.backup_disks_sh(options).values_at(:snapshot, :export).join('====')
    """)
    programs = {
        "rbd": f'echo $2; [ $2 != "{failing}" ]',
        "ruby": "test -s $5/vm.xml && echo $2",
        "node": "echo $1; shift 2; for command; do $command || exit; done",
    }
    outputs = [run_script(tmp_path, script, **programs).stdout for script in phases.split("====")]
    assert [",".join(output.split()) for output in outputs] == scripts
