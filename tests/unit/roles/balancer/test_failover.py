"""Mass client aborts during failovers, with and without the reset_guard role's rule in front of oned."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest

from tests.unit.roles.balancer.proxy import ROOT, rendered

PORT = 26330  # in a private network namespace
COUNTED = "echo 1 > /proc/sys/net/netfilter/nf_conntrack_acct"


def alone(prepared: str, *script: str) -> str:
    """Run a script in a new network namespace after the command `prepared`, and return its last line of output."""
    done = subprocess.run(
        ["unshare", "--net", "sh", "-ec", f'ip link set lo up; {prepared}; exec "$@"', "sh"]
        + [sys.executable, "-m", *script, str(PORT)],
        cwd=ROOT,
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines()[-1]


@pytest.fixture
def guarded(tmp_path: Path) -> str:
    """Return the command that loads the reset guard rule."""
    rules = tmp_path / "reset-guard.nft"
    guard = rendered("reset_guard", "rules.nft.j2", {"reset_guard_port": PORT})
    told = {"nft_table_name": "reset_guard", "nft_table_priority": "filter - 10", "nft_table_rules": guard}
    rules.write_text(rendered("nft_table", "table.nft.j2", told))
    return f"nft --file {rules}; {COUNTED}"


def test_mass_aborts_during_failovers_crash_no_oned(tmp_path: Path, guarded: str) -> None:
    """HAProxy resets a failed server's connections, some before oned accepts them. The rule drops those resets."""
    said = json.loads(alone(guarded, "tests.unit.roles.balancer.failover", str(tmp_path)))
    assert said["aborted"] > 1000
    assert [name for name, (_, gone) in said["zone"].items() if gone] == []
    assert all(calls for calls, _ in said["zone"].values()), said


def test_reset_before_accept_crashes_oned_only_without_the_guard(guarded: str) -> None:
    """A deterministic version of the race that the previous test hits only by chance."""
    assert alone("true", "tests.unit.roles.balancer.resets") == "ended"
    assert alone(guarded, "tests.unit.roles.balancer.resets") == "answers"
