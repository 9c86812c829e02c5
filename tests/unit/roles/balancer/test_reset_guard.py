"""Mass client aborts during failovers, with and without the reset_guard role's rule in front of oned."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest

from tests.unit.roles.balancer.proxy import ROOT, render_template

PORT = 26330  # in a private network namespace
ENABLE_ACCOUNTING = "echo 1 > /proc/sys/net/netfilter/nf_conntrack_acct"


def run_in_namespace(setup: str, *script: str) -> str:
    """Run a script in a new network namespace after the command `setup`, and return its last line of output."""
    done = subprocess.run(
        ["unshare", "--net", "sh", "-ec", f'ip link set lo up; {setup}; exec "$@"', "sh"]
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
def load_guard(tmp_path: Path) -> str:
    """Return the command that loads the reset guard rule."""
    rules = tmp_path / "reset-guard.nft"
    guard = render_template("reset_guard", "rules.nft.j2", {"reset_guard_port": PORT})
    variables = {"nft_table_name": "reset_guard", "nft_table_priority": "filter - 10", "nft_table_rules": guard}
    rules.write_text(render_template("nft_table", "table.nft.j2", variables))
    return f"nft --file {rules}; {ENABLE_ACCOUNTING}"


def test_mass_client_aborts_during_failovers_crash_no_oned(tmp_path: Path, load_guard: str) -> None:
    """HAProxy resets a failed server's connections, some before oned accepts them. The rule drops those resets."""
    result = json.loads(run_in_namespace(load_guard, "tests.unit.roles.balancer.failover", str(tmp_path)))
    assert result["aborted"] > 1000
    assert [name for name, (_, crashed) in result["zone"].items() if crashed] == []
    assert all(calls for calls, _ in result["zone"].values()), result


def test_tcp_reset_before_accept_crashes_oned_only_without_the_protective_firewall_rule(load_guard: str) -> None:
    """A deterministic version of the race that mass aborts during failovers hit only by chance."""
    assert run_in_namespace("true", "tests.unit.roles.balancer.resets") == "crashed"
    assert run_in_namespace(load_guard, "tests.unit.roles.balancer.resets") == "responds"
