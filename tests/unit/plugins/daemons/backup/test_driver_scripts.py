"""The shell code that the patches add to the scripts of OpenNebula's drivers, run with fake programs."""

import os
import subprocess

import pytest

from .test_drivers import ruby


def run_script(directory, script, **programs):
    """Run a script as a driver does. The output ends only when all of the script's processes have ended."""
    for name, body in programs.items():
        (directory / name).write_text(f"#!/bin/sh\n{body}\n")
        (directory / name).chmod(0o755)
    environment = {"PATH": f"{directory}:{os.environ['PATH']}"}
    given = f"set -e -o pipefail; exec 7>&1\n{script}"
    return subprocess.run(["bash", "-s"], input=given, env=environment, capture_output=True, text=True, check=False)


def snapshot_frozen(directory, mode, snapshot, virsh="true", limit_s=60):
    script = ruby(f"""
        module TransferManager; module Ceph; class VM; def virsh = 'virsh'; end; end; end
        require 'nebula_ceph_freeze'
        NebulaCephFreeze::LIMIT_S = {limit_s}
        record = '<VM><BACKUPS><BACKUP_CONFIG><FS_FREEZE>{mode}</FS_FREEZE></BACKUP_CONFIG></BACKUPS></VM>'
        print TransferManager::Ceph::VM.new.fsfreeze(record, 'one-1').join("\\n{snapshot}\\n"), "\\necho export"
    """)
    done = run_script(directory, script, virsh=f'echo "$1" >&7; {virsh}', logger="true", sleep="true")
    return list(dict.fromkeys(done.stdout.split()))


@pytest.mark.parametrize(
    ("mode", "snapshot", "virsh", "steps"),
    [
        ("AGENT", "echo snapshot", "true", ["domfsfreeze", "snapshot", "domfsthaw", "export"]),
        ("SUSPEND", "echo snapshot", "true", ["suspend", "snapshot", "resume", "export"]),
        ("NONE", "echo snapshot", "true", ["snapshot", "export"]),
        ("AGENT", "false", "true", ["domfsfreeze", "domfsthaw"]),
        ("AGENT", "kill -9 $$", "true", ["domfsfreeze", "domfsthaw"]),
        ("AGENT", "echo snapshot", "[ $1 = domfsfreeze ]", ["domfsfreeze", "snapshot", "domfsthaw"]),
    ],
    ids=["agent", "suspend", "none", "snapshot fails", "script is killed", "thaw fails"],
)
def test_guest_is_frozen_for_its_ceph_snapshots_and_always_thawed(tmp_path, mode, snapshot, virsh, steps):
    assert snapshot_frozen(tmp_path, mode, snapshot, virsh) == steps


def test_guest_without_an_agent_is_backed_up(tmp_path):
    assert {"snapshot", "export"} <= set(snapshot_frozen(tmp_path, "AGENT", "echo snapshot", "false"))


def test_guest_whose_freeze_hangs_is_backed_up_and_thawed_afterwards(tmp_path):
    hang = f"timeout 20 sh -c 'until [ -e {tmp_path}/saved ]; do /bin/sleep 0.05; done'; touch {tmp_path}/frozen"
    virsh = f"if [ $1 = domfsfreeze ]; then {hang}; echo frozen >&7; else rm {tmp_path}/frozen; fi"
    steps = snapshot_frozen(tmp_path, "AGENT", f"echo snapshot; touch {tmp_path}/saved", virsh, limit_s=0.1)
    assert steps.index("snapshot") < steps.index("frozen")
    assert not (tmp_path / "frozen").exists()


def test_guest_is_thawed_while_its_snapshot_hangs(tmp_path):
    hang = f"timeout 60 sh -c 'until [ -e {tmp_path}/domfsthaw ]; do /bin/sleep 0.05; done'; echo snapshot"
    steps = snapshot_frozen(tmp_path, "AGENT", hang, f"touch {tmp_path}/$1", limit_s=0.1)
    assert steps.index("domfsthaw") < steps.index("snapshot")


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
