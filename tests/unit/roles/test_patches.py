# SPDX-License-Identifier: Apache-2.0
"""The table of patches. With ONE_FILES, the root of unpacked OpenNebula packages, it is applied to a copy of them."""

import getopt
import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula import patch_installer as installer
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.node_scripts import read_node_scripts
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.patch_table import Table
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.workarounds import NAMES
from ansible_collections.nebula.ha.plugins.modules.patches import read_row

from tests.unit.roles.simulated_hosts import ROOT, role_play, run_play

FILES = ROOT / "roles/patches/files"


@pytest.fixture(scope="module")
def tables(tmp_path_factory):
    """Return the patches of a host with all features, and of one without workarounds."""
    calls = run_play(
        tmp_path_factory.mktemp("play"),
        role_play("patches"),
        {"on": {}, "off": {"one_workarounds_off": list(NAMES), "one_vm_isolation": False}},
        {"all": {}},
        f"--extra-vars={json.dumps({'__one_cephfs': True, '__one_backups': True})}",
        one_ceph_monitors=["192.0.2.1"],
        one_http_proxy="http://192.0.2.2:3128",
    )
    defaults = {"enabled": True, "files": [], "generated": {}, "edits": []}
    return {
        host: [read_row(None, defaults | row, given["sources"]) for row in given["table"]]
        for host, module, given in calls
        if module == "patches"
    }


def test_every_file_belongs_to_a_patch(tables):
    found = {str(path.relative_to(FILES)) for path in FILES.rglob("*") if path.is_file() and path.suffix != ".pyc"}
    assert found <= {name for patch in tables["on"] for name in patch.files}


def test_names_are_unique(tables):
    assert len({patch.name for patch in tables["on"]}) == len(tables["on"])


def test_patch_is_disabled_by_the_name_of_its_workaround(tables):
    assert {patch.name for patch in tables["on"] if patch.enabled} >= {"disk_guard", "shell_guard", "saved_templates"}
    assert [patch.name for patch in tables["off"] if patch.enabled and patch.name in NAMES] == []


def test_every_patch_that_may_not_apply_has_a_switch_and_checks_its_target(tables):
    assert [patch.name for patch in tables["off"] if patch.enabled and (patch.edits or patch.needs)] == []
    for patch in tables["on"]:
        assert not patch.edits or (patch.switch or patch.name) in NAMES
        assert patch.needs or not (patch.edits and patch.files), patch.name
        appended = {path for edit in patch.edits if not (edit.after or edit.before) for path in edit.paths}
        assert appended <= set(patch.needs), patch.name


@pytest.mark.parametrize("host", ["on", "off"])
def test_every_file_that_a_patch_loads_is_installed(tables, host):
    patches = [patch for patch in tables[host] if patch.enabled]
    texts = [text for patch in patches for text in (*patch.files.values(), *(edit.line for edit in patch.edits))]
    loaded = set(re.findall(r"(?m)^require\w* '\S*(nebula_\w+)'$", "\n".join(texts)))
    assert loaded <= {Path(name).stem for patch in patches for name in patch.files}


def test_volatile_disks_get_the_clouds_ceph_settings(tables):
    (patch,) = (patch for patch in tables["on"] if patch.name == "volatile_disks")
    assert ' /etc/ceph/nebula-ha.conf one one "$0" "$@"' in patch.files["remotes/tm/lib/nebula_volatile_disks.sh"]


@pytest.mark.parametrize(
    ("action", "file", "output"),
    [
        ("snap_revert", "vm.xml", "packaged 0"),
        ("snap_revert", "nebula_vm_7_0_9", "node1 snap_revert ./disk.1"),
        ("cpds", "nebula_vm_7_0_9", "packaged 0"),
        ("cpds", "disk-switch.json", "node1 finish ."),
    ],
)
def test_node_can_stop_a_ceph_action_of_a_vm_with_snapshots(tables, tmp_path, monkeypatch, action, file, output):
    (patch,) = (patch for patch in tables["on"] if patch.name == "vm_snapshots")
    wrapper = patch.files[f"remotes/tm/ceph/{action}.shared"]
    scripts = {"ssh": "read program rest; echo $1 $rest; exit 1", action: "echo packaged $2", file: ""}
    for name, text in {**scripts, f"{action}.shared": wrapper}.items():
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    command = [f"./{action}.shared", "node1:./disk.1", "0"]
    assert subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False).stdout.strip() == output


@pytest.mark.skipif("ONE_FILES" not in os.environ, reason="needs OpenNebula's files")
def test_table_applies_to_opennebula_and_can_be_removed(tables, tmp_path):
    source, root = os.environ["ONE_FILES"], str(tmp_path)
    for name in ("/usr/lib/one/mads", "/usr/lib/one/ruby", "/usr/lib/one/sh", "/var/lib/one/remotes"):
        shutil.copytree(source + name, root + name, symlinks=True)
    shutil.copytree(root + installer.FRONTEND["remotes"], root + read_node_scripts(root))
    table = Table(tables["on"], node=True)
    plan = installer.plan_host(table, root=root)
    assert [fault.describe() for fault in plan.faults] == []
    assert "disk_guard" in plan.missing
    for change in plan.changes:
        change.apply()
    assert installer.plan_host(table, root=root) == installer.Plan()
    removal = installer.plan_host(Table([], node=True), table.patches, root)
    assert {one.path: one.after for one in removal.changes} == {one.path: one.before for one in plan.changes}


@pytest.mark.parametrize("option", ["", "-l {}", "-l{}", "-pl {}", "--local {}", "--local={}", "-l poll --loc {}"])
def test_operators_local_actions_are_added_to_those_for_snapshots(tmp_path, option):
    wrapper = shutil.copy(FILES / "lib/mads/nebula_vmm_exec", tmp_path)
    (tmp_path / "one_vmm_exec").write_text('#!/bin/sh\necho "$@"\n')
    (tmp_path / "one_vmm_exec").chmod(0o755)
    given = f"-t 15 {option.format('save=own,reset')} kvm".split()
    passed = subprocess.check_output(["bash", wrapper, *given], text=True).split()
    options, rest = getopt.gnu_getopt(passed, "t:l:p", ["local="])
    ours = [f"snapshot{action}=nebula_snapshot" for action in ("create", "revert", "delete")]
    last = [value for name, value in options if name in ("-l", "--local")][-1]
    assert last.split(",") == ours + (["save=own", "reset"] if option else [])
    assert (dict(options)["-t"], rest) == ("15", ["kvm"])
