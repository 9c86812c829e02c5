# SPDX-License-Identifier: Apache-2.0
"""Rules for every file in the repository, and for the contents of the built collection."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
LISTING = subprocess.run(["git", "ls-files", "-z"], cwd=ROOT, capture_output=True, text=True, check=True).stdout
TRACKED = [name for name in LISTING.split("\0") if name and (ROOT / name).is_file()]
TEXT = [name for name in TRACKED if not name.startswith(("tests/contract/recordings/", "LICENSE"))]
FORBIDDEN = {
    "ignore_errors: true": re.compile(r"ignore_errors:[ \t]*(true|yes)", re.IGNORECASE),
    "|| true": re.compile(r"\|\| true\b"),
    "except Exception": re.compile(r"^[ \t]*except Exception\b", re.MULTILINE),
    # A pause that prompts the user is not a fixed wait.
    "a fixed wait": re.compile(r"\bansible\.builtin\.pause:(?!\s+prompt:)"),
}
EXEMPT = {
    "ignore_errors: true": ["tests/unit/plugins/callback/test_phases.py"],  # lets a task fail on purpose
    "except Exception": [
        "plugins/daemons/vm_failover/env.py",  # passes the exception on to another thread
        "tests/support/ha_manager/model/tasks.py",  # the same, for a simulated thread
        "tests/support/ha_manager/model/shrink.py",  # reports it as a seed's finding
        "plugins/daemons/api_gate/changes.py",  # passes it on to the web hosts
        "plugins/daemons/lib/cloud/fuse_mount.py",  # passes it on to the reader, as an I/O error
    ],
    "a fixed wait": ["roles/health/tasks/poll.yml"],  # the interval of a poll that spans several tasks
}


def read(name: str) -> str:
    return (ROOT / name).read_bytes().decode("utf-8", errors="replace")


@pytest.mark.parametrize("construct", FORBIDDEN)
def test_no_file_silences_a_failure_or_uses_a_fixed_wait(construct: str) -> None:
    own = str(Path(__file__).relative_to(ROOT))
    code = [
        name
        for name in TEXT
        if name != own and (name.endswith((".py", ".yml", ".sh", ".mk", ".j2")) or "." not in name)
    ]
    exempt = EXEMPT.get(construct, [])
    assert [name for name in code if name not in exempt and FORBIDDEN[construct].search(read(name))] == []


def test_no_group_vars_beside_the_playbooks() -> None:
    assert not [name for name in TRACKED if name.startswith(("playbooks/group_vars", "playbooks/host_vars"))]


def test_no_secret_is_tracked() -> None:
    assert not [name for name in TRACKED if Path(name).name in {"vault.yml", ".vault-password"}]
