"""Backups of changed blocks, against the cloud's Ceph and the restic of OpenNebula's driver."""

from __future__ import annotations

import base64
import json
import subprocess

import pytest

from tests.support.backup.steps import real
from tests.support.drift.play import ROOT
from tests.support.guests.cloud import Site

pytestmark = real
FILES = (
    "plugins",
    "tests/support/backup/random_history.py",
    "roles/patches/files/remotes/tm/lib/nebula_restic_blocks.rb",
)
# Each kind of step occurs in so many.
STEPS = 58


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_every_backup_restores_to_the_checksum_that_the_disk_had(site: Site, seed: int) -> None:
    members = [word for path in FILES for word in (f"--directory={(ROOT / path).parent}", (ROOT / path).name)]
    archive = base64.b64encode(subprocess.check_output(["tar", "-cz", "--exclude=__pycache__", *members])).decode()
    script = f"""
        work=$(mktemp -d -p /root); trap 'rm -rf "$work"' EXIT; cd "$work"
        echo {archive} | base64 -d | tar -xz
        python3 random_history.py one {seed} {STEPS} </dev/null
    """
    counts = json.loads(site.shell("one3", script, 1800))
    assert counts["restored"] == counts["back_up"]
    assert counts["skipped segments"] > 0
