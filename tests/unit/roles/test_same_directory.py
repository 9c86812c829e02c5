# SPDX-License-Identifier: Apache-2.0
"""The patch that keeps a migration from deleting a directory that its source and its target share."""

import json
import os
import subprocess

import pytest

from tests.unit.roles.simulated_hosts import ROOT

DRIVER = """
require 'json'
class TransferManagerDriver
    def do_transfer_action(*) = ['SUCCESS', 'ran']
end
require 'nebula_same_directory'
puts TransferManagerDriver.new.do_transfer_action('7', ARGV).to_json
"""
# Each host is a directory, and the paths are relative to it.
SSH = '#!/bin/sh\ncd "$3" || exit 255\nexec sh -c "$4"\n'
RAN = ["SUCCESS", "ran"]


@pytest.fixture
def run(tmp_path):
    """The hosts a and alias are one, stale has an old copy of the VM's directory, and blank has none."""
    for directory in ("a/ds/0/7", "stale/ds/0/7", "blank/ds/0", "bin"):
        (tmp_path / directory).mkdir(parents=True)
    (tmp_path / "alias").symlink_to("a")
    (tmp_path / "bin/ssh").write_text(SSH)
    (tmp_path / "bin/ssh").chmod(0o755)
    environment = {**os.environ, "PATH": f"{tmp_path}/bin:{os.environ['PATH']}"}

    def transfer(command):
        ruby = ["ruby", f"-I{ROOT}/roles/patches/files/lib/ruby", "-e", DRIVER, *command.split()]
        output = subprocess.check_output(ruby, cwd=tmp_path, env=environment)
        assert not list(tmp_path.glob("*/ds/0/7/.nebula-*"))
        return json.loads(output)

    return transfer


@pytest.mark.parametrize("driver", ["ceph", "local", "ssh"])
def test_live_migration_within_one_directory_is_refused(run, driver):
    result, reason = run(f"PREMIGRATE {driver} a alias ds/0/7 7 0")
    assert (result, reason.split(",")[0]) == ("FAILURE", "a and alias share ds/0/7")


@pytest.mark.parametrize("hosts", ["down stale", "a down"])
def test_live_migration_is_refused_if_a_host_does_not_answer(run, hosts):
    result, reason = run(f"PREMIGRATE local {hosts} ds/0/7 7 0")
    assert result == "FAILURE"
    assert reason.startswith("It is unknown")


def test_move_within_one_directory_is_skipped(run):
    assert run("MV local a:ds/0/7 alias:ds/0/7 7 0") == ["SUCCESS", "-"]


def test_move_is_refused_if_the_target_directory_takes_no_marker(run, tmp_path):
    (tmp_path / "bin/mktemp").write_text("#!/bin/sh\necho No space left on device >&2; exit 1\n")
    (tmp_path / "bin/mktemp").chmod(0o755)
    result, reason = run("MV local a:ds/0/7 alias:ds/0/7 7 0")
    assert (result, reason.split(",")[0]) == ("FAILURE", "It is unknown whether a shares alias:ds/0/7")
    assert run("MV local a:ds/0/7 blank:ds/0/7 7 0") == RAN


@pytest.mark.parametrize(
    "command",
    [
        "PREMIGRATE local a blank ds/0/7 7 0",
        "PREMIGRATE ceph a stale ds/0/7 7 0",
        "PREMIGRATE ssh a a ds/0/7 7 0",
        "PREMIGRATE shared a alias ds/0/7 7 0",
        "PREMIGRATE qcow2 a down ds/0/7 7 0",
        "MV local a:ds/0/7 stale:ds/0/7 7 0",
        "MV local a:ds/100/7 alias:ds/0/7 7 0",
        "MV local down:ds/0/7 stale:ds/0/7 7 0",
        "MV local a:ds/0/7/disk.0 alias:ds/0/7/disk.0 7 1",
    ],
)
def test_other_migrations_are_left_alone(run, command):
    assert run(command) == RAN
