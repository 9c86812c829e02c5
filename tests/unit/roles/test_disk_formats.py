# SPDX-License-Identifier: Apache-2.0
"""The patch disk_formats, with the real qemu-img. With ONE_FILES, also under OpenNebula's own scripts."""

import base64
import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.module_utils._opennebula import node_scripts
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.patches import Edit, insert_line

from tests.unit.roles.simulated_hosts import ROOT

FILES = ROOT / "roles/patches/files"
BIN = FILES / "remotes/nebula_bin"
MARKER, MIB = b"marker of another user", 1 << 20
RECORD = "disk.0=raw,aa=raw,disk.1=qcow2,bb=QCOW2,disk.2=,disk.3=iso"
# Like sshd, this gives the command none of the client's environment. A node's drivers are in NODE.
SSH = """#!/bin/sh
while [ "$1" = -o ]; do shift 2; done
shift
paths="s|@NODE_SCRIPTS@|$NODE|; s|/var/lib/one/remotes|${FRONTEND-/absent}|; s|%s|$PWD/record|"
exec env -i PATH=/usr/bin:/bin sh -c "$(echo "$*" | sed "$paths")"
""".replace("%s", node_scripts.RECORD)


def run(*command, formats=None, given="", **variables):
    if formats is not None:
        variables |= {"NEBULA_FORMATS": formats, "PATH": f"{BIN}:{os.environ['PATH']}"}
    return subprocess.run(command, env=os.environ | variables, input=given, capture_output=True, text=True, check=False)


def describe(path, formats=None):
    done = run("qemu-img", "info", "-U", "--output", "json", path, formats=formats)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def write_overlay(path):
    """Write a raw disk of 1 MiB that is also a qcow2 overlay of the marker."""
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    subprocess.run(["qemu-img", "create", "-qf", "qcow2", "-F", "raw", "-b", Path.cwd() / "marker", path], check=True)
    os.truncate(path, MIB)
    return Path(path)


def write_script(path, text):
    Path(path).write_text(text)
    Path(path).chmod(0o755)


@pytest.fixture(autouse=True)
def host(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    monkeypatch.setenv("NODE", str(BIN.parent))
    Path("marker").write_bytes(MARKER.ljust(MIB, b"\0"))
    write_script("ssh", SSH)


@pytest.mark.parametrize("path", ["disk.0", "disk.0.snap/0", "aa", "aa.snap/3", "disk.2", "disk.3", "disk.1.raw"])
def test_raw_disk_is_read_as_raw_whatever_it_contains(path):
    write_overlay(path)
    assert (describe(path)["format"], describe(path, RECORD)["format"]) == ("qcow2", "raw")


@pytest.mark.parametrize("path", ["disk.1", "disk.1.snap/1", "bb", "backup/disk.0.1", "tmp/overlay_0.qcow2"])
def test_qcow2_chain_is_followed(path):
    write_overlay(path)
    assert run("qemu-img", "convert", "-m", "4", "-O", "raw", path, "copy", formats=RECORD).returncode == 0
    assert Path("copy").read_bytes().startswith(MARKER)


@pytest.mark.parametrize(
    "command",
    [
        "convert disk.0 -O raw copy",
        "convert -qO raw -S 0 -t writeback disk.0 copy",
        "convert -O raw link copy",
        "convert -f raw -O raw disk.1 copy",
        'convert -O raw json:{"driver":"raw","file.filename":"disk.1"} copy',
    ],
)
def test_image_is_found_among_the_options_and_a_named_format_stays(command):
    contents = write_overlay("disk.0").read_bytes()
    shutil.copy("disk.0", "disk.1")
    Path("link").symlink_to("disk.0")
    assert run("qemu-img", *command.split(), formats=RECORD).returncode == 0
    assert Path("copy").read_bytes() == contents


@pytest.mark.parametrize(("path", "formats"), [("disk.9", RECORD), ("unknown", RECORD), ("aa", "")])
def test_overlay_without_a_record_is_refused(path, formats):
    assert "not on record" in run("qemu-img", "info", write_overlay(path), formats=formats).stderr


@pytest.mark.parametrize(
    ("options", "found"), [("-f qcow2", "qcow2"), ("-f vmdk", "raw"), ("-f qcow2 -o data_file=data", None)]
)
def test_drivers_own_file_is_raw_or_a_qcow2_without_references(options, found):
    assert run("qemu-img", "create", *options.split(), "image", "1M", formats=RECORD).returncode == 0
    done = run("qemu-img", "info", "--output=json", "image", formats=RECORD)
    assert json.loads(done.stdout or "{}").get("format") == found


def test_script_on_a_node_gets_the_formats():
    disk = write_overlay("disk.0")
    script = "echo disk.0 | xargs -I{} qemu-img resize {} 2M; exit 7"
    done = run("ssh", "-o", "A=b", "node", "bash", "-s", formats=f"{RECORD},';=", given=script)
    assert (done.returncode, disk.stat().st_size) == (7, 2 * MIB)


def test_other_ssh_commands_are_unchanged():
    assert run("ssh", "node", "echo bash", "-s", formats=RECORD).stdout == "bash -s\n"


def test_host_without_drivers_runs_the_script():
    assert run("ssh", "node", "bash", "-s", formats=RECORD, given="echo $PATH", NODE="/x").stdout == "/usr/bin:/bin\n"


@pytest.mark.parametrize("directory", ["absent", "."])
def test_patched_host_without_the_guard_refuses_the_script(tmp_path, directory):
    Path("record").touch()
    done = run("ssh", "node", "bash", "-s", formats=RECORD, given="echo ran", NODE=str(tmp_path / directory))
    assert (done.returncode, done.stdout, "guard disk_formats is missing" in done.stderr) == (1, "", True)


def test_empty_directory_of_a_front_end_does_not_hide_the_nodes_guard(tmp_path):
    Path("record").touch()
    done = run("ssh", "node", "bash", "-s", formats=RECORD, given="command -v qemu-img", FRONTEND=str(tmp_path))
    assert done.stdout == f"{BIN}/qemu-img\n"


DRIVERS = """
require 'nebula_disk_formats'
$LOADED_FEATURES << 'opennebula.rb'
MESSAGE = $stdin.read
module OpenNebula
    def self.is_error?(_) = false
    class Client; def call(*) = MESSAGE[%r{<VM>.*</VM>}]; end
end
def show = puts(Open3.capture3('echo "${NEBULA_FORMATS-none} ${PATH%%:*}"').first)
class Transfer; def do_transfer_action(_id, _command, _input = nil) = show; prepend NebulaDiskFormats::Transfers; end
class Action
    def initialize(action) = (@main_action, @xml_data = action, REXML::Document.new(MESSAGE).root)
    def run(_steps) = show
    prepend NebulaDiskFormats::Migrations
end
Transfer.new.do_transfer_action('7', ['CLONE'])
[:migrate, :deploy].each {|action| Action.new(action).run([]) }
"""


def test_transfers_and_migrations_get_the_formats_of_their_vm(tmp_path):
    disks = [
        "<DISK_ID>0</DISK_ID><SOURCE>/var/lib/one/datastores/1/aa</SOURCE><DRIVER>qcow2</DRIVER>",
        "<DISK_ID>1</DISK_ID>",
        "<DISK_ID>2</DISK_ID><DRIVER>raw,disk.1=qcow2</DRIVER>",
    ]
    template = "".join(f"<DISK>{disk}</DISK>" for disk in disks) + "<CONTEXT><DISK_ID>3</DISK_ID></CONTEXT>"
    message = f"<DATA><VM><TEMPLATE>{template}</TEMPLATE></VM></DATA>"
    done = run("ruby", f"-I{FILES}/lib/ruby", "-e", DRIVERS, given=message)
    provided = "disk.0=qcow2,aa=qcow2,disk.1=,disk.3=raw /var/lib/one/remotes/nebula_bin"
    assert done.stdout.splitlines() == [provided, provided, f"none {tmp_path}"], done.stderr


@pytest.fixture(params=["packaged", "patched"])
def patched(request, tmp_path, monkeypatch):
    """Install OpenNebula's scripts, and return whether they have the patch."""
    if "ONE_FILES" not in os.environ:
        pytest.skip("needs OpenNebula's files")
    trees = {"remotes": tmp_path / "var/remotes", "lib": tmp_path / "lib"}
    for name in ("tm", "datastore", "etc"):
        shutil.copytree(f"{os.environ['ONE_FILES']}/var/lib/one/remotes/{name}", trees["remotes"] / name)
    shutil.copytree(f"{os.environ['ONE_FILES']}/usr/lib/one/sh", trees["lib"] / "sh")
    Path("ruby").mkdir()
    Path("ruby/load_opennebula_paths.rb").touch()
    monkeypatch.setenv("RUBYLIB", str(tmp_path / "ruby"))
    monkeypatch.setenv("ONE_LOCATION", str(tmp_path))
    monkeypatch.setenv("SSH", "ssh" if request.param == "patched" else str(tmp_path / "ssh"))
    if request.param == "packaged":
        return False
    shutil.copytree(FILES / "remotes", trees["remotes"], dirs_exist_ok=True)
    # The scripts put the system's directories first, and the real ssh with them.
    write_script(trees["remotes"] / "nebula_bin/ssh", (BIN / "ssh").read_text().replace("exec ssh", "exec $FAKE_SSH"))
    monkeypatch.setenv("FAKE_SSH", str(tmp_path / "ssh"))
    table = yaml.safe_load((ROOT / "roles/patches/vars/main.yml").read_text())["__patches_table"]
    for edit in (Edit(**edit) for row in table if row["name"] == "disk_formats" for edit in row["edits"]):
        for tree, _slash, name in (path.partition("/") for path in edit.paths if "/mads/" not in path):
            (trees[tree] / name).write_text(insert_line((trees[tree] / name).read_text(), edit, ()))
    return True


def transfer(patched, script, *arguments):
    disk = "<DISK_ID>0</DISK_ID><FORMAT>raw</FORMAT><SIZE>2</SIZE><ORIGINAL_SIZE>1</ORIGINAL_SIZE>"
    write_script("onevm", f"echo '<VM><LCM_STATE>0</LCM_STATE><TEMPLATE><DISK>{disk}</DISK></TEMPLATE></VM>'")
    write_script("onedatastore", "echo '<DATASTORE/>'")
    provided = {"NEBULA_FORMATS": RECORD, "NEBULA_BIN": f"{Path.cwd()}/var/remotes/nebula_bin"} if patched else {}
    done = run(f"var/remotes/tm/{script}", *arguments, "7", "1", **provided)
    assert done.returncode == 0, done.stderr


@pytest.mark.parametrize("script", ["shared/resize", "ceph/resize.ssh"])
def test_opennebula_resizes_a_raw_disk(patched, script):
    disk = write_overlay(Path.cwd() / "0/7/disk.0")
    transfer(patched, script, f"node:{disk}", "2")
    assert (disk.stat().st_size == 2 * MIB) == patched


@pytest.mark.parametrize("script", ["shared/clone", "shared/clone.ssh"])
def test_opennebula_grows_the_clone_of_a_raw_image(patched, script):
    image, disk = write_overlay(Path.cwd() / "1/aa"), Path.cwd() / "0/7/disk.0"
    transfer(patched, script, f"front:{image}", f"node:{disk}")
    assert (disk.read_bytes() == image.read_bytes() + bytes(MIB)) == patched


def store(script, image, path):
    """Run a script of a datastore that holds raw images, and return its output."""
    template = "<TEMPLATE><DRIVER>raw</DRIVER></TEMPLATE>"
    datastore = f"<DATASTORE><BASE_PATH>{Path.cwd()}/2</BASE_PATH>{template}</DATASTORE>"
    image = f"<IMAGE><PATH>{path}</PATH><SOURCE>{path}</SOURCE>{image}</IMAGE>"
    message = base64.b64encode(f"<DS_DRIVER_ACTION_DATA>{image}{datastore}</DS_DRIVER_ACTION_DATA>".encode()).decode()
    done = run(f"var/remotes/datastore/fs/{script}", "5", given=message)
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.mark.parametrize("recorded", ["raw", "qcow2"])
def test_opennebula_copies_an_image_in_its_format(patched, recorded):
    copy, _format = store("clone", f"<FORMAT>{recorded}</FORMAT>", write_overlay(Path.cwd() / "1/aa")).split()
    assert (MARKER in Path(copy).read_bytes()) == (recorded == "qcow2" or not patched)


def test_opennebula_exports_an_image_in_its_format(patched):
    assert ("[raw]" in store("export", "<FORMAT>raw</FORMAT>", write_overlay(Path.cwd() / "1/aa"))) == patched


def test_opennebula_records_a_converted_image_as_raw(patched):
    subprocess.run(["qemu-img", "convert", "-f", "raw", "-O", "qcow2", write_overlay("disk"), "backup"], check=True)
    assert store("cp", "", Path.cwd() / "backup").split()[-1] == ("raw" if patched else "qcow2")
