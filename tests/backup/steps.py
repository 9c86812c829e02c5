"""What the scenarios do with backups, through the playbooks."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from tests.drift.play import Run, run
from tests.guests import client
from tests.guests.cloud import Guest
from tests.zone.ask import wait_for

SOURCE = Path("/var/lib/nebula-lab/hci/source")
real = pytest.mark.skipif(
    not SOURCE.exists() or json.loads(SOURCE.read_text())["kind"] == "standin",
    reason="needs a real OpenNebula (ONE_SOURCE): the test double has neither backup jobs nor onedb",
)


def back_up(inventory: Path) -> str:
    """Make a backup, and return the ID of the control plane's."""
    listed = "\n".join(run("playbooks/backup.yml", inventory, seconds=900).must_succeed().said)
    return re.findall(r"^  ([0-9a-f]{8}) ", listed, re.MULTILINE)[-1]


def restore(inventory: Path, *options: str, **variables: object) -> Run:
    """Run the playbook restore."""
    given = (f"--extra-vars=restore_{name}={value}" for name, value in variables.items())
    return run("playbooks/restore.yml", inventory, *given, *options, seconds=2400)


def ask(guest: Guest, what: str) -> str:
    """Have a VM write a record ("record"), or read all from its disk ("records")."""
    answer = wait_for(lambda: client.ask(guest.address, what, 10), bool, 180)
    assert answer, f"{guest} does not respond"
    return answer
