# SPDX-License-Identifier: Apache-2.0
"""The nftables rules that fence a peer, loaded into a real kernel."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.health_agent.nftables import ONEADMIN, rules
from ansible_collections.nebula.ha.plugins.daemons.health_agent.nftables import main as fence_main

from tests.support.programs import DAEMONS


def test_kernel_accepts_the_nftables_rules_that_fence_a_peer(tmp_path: Path) -> None:
    """The test runs in its own network namespace. With no peer to block, the table is deleted."""
    (tmp_path / "both").write_text(rules([("192.0.2.1", 2633), ("2001:db8::1", 2634)]))
    (tmp_path / "none").write_text(rules([]))
    script = "nft -f both; nft -f both; nft list table inet nebula_ha_fence; nft -f none; echo then; nft list tables"
    done = subprocess.run(
        ["unshare", "--net", "sh", "-ec", script], cwd=tmp_path, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    loaded, _then, left = done.stdout.partition("then\n")
    assert "192.0.2.1 . 2633 timeout 1m" in loaded
    assert "2001:db8::1 . 2634 timeout 1m" in loaded
    assert "meta skuid 9869 ip daddr . tcp dport @silent4 drop" in loaded
    assert left == ""


# Print the source and target addresses of the connections that reach oned's port.
CALLS = """
import socket
for source, target in (("127.0.0.1", "127.0.0.2"), ("127.0.0.2", "127.0.0.1"), ("127.0.0.3", "127.0.0.1")):
    with socket.create_server((target, 2633)), socket.socket() as caller:
        caller.settimeout(0.3)
        caller.bind((source, 0))
        try:
            caller.connect((target, 2633))
            print(source, target)
        except TimeoutError:
            pass
"""


@pytest.mark.parametrize(
    ("unresponsive", "user", "expected"),
    [
        ([], ONEADMIN, ["127.0.0.1 127.0.0.2", "127.0.0.2 127.0.0.1", "127.0.0.3 127.0.0.1"]),
        (["127.0.0.2"], ONEADMIN, ["127.0.0.3 127.0.0.1"]),
        # A balancer may still connect to the fenced leader, but no connection from that leader is accepted.
        (["127.0.0.2"], 0, ["127.0.0.1 127.0.0.2", "127.0.0.3 127.0.0.1"]),
    ],
)
def test_fence_blocks_oned_traffic_in_both_directions(
    tmp_path: Path, unresponsive: list[str], user: int, expected: list[str]
) -> None:
    (tmp_path / "rules").write_text(rules([(address, 2633) for address in unresponsive]))
    script = 'ip link set lo up; nft -f rules; exec setpriv --reuid "$0" --clear-groups "$@"'
    done = subprocess.run(
        ["unshare", "--net", "sh", "-ec", script, str(user), "/usr/bin/python3", "-c", CALLS],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
    )
    assert (done.returncode, done.stderr) == (0, "")
    assert done.stdout.splitlines() == expected


def test_only_configured_raft_peers_can_be_fenced(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Root reads the list of peers to fence from another user's file, so it accepts only configured peers."""
    peers = [
        {"name": f"one{number}", "address": f"192.0.2.{number}", "endpoint": f"http://192.0.2.{number}:2633/RPC2"}
        for number in (1, 2)
    ]
    config = tmp_path / "config.json"
    config.write_text(json.dumps({"fence_file": str(tmp_path / "fence"), "peers": peers}))
    (tmp_path / "fence").write_text("one2\n192.0.2.99\n")
    nft = tmp_path / "nft"
    nft.write_text(f"#!/bin/sh\ncat > {tmp_path}/loaded\n")
    nft.chmod(0o755)
    monkeypatch.setattr(f"{DAEMONS}.health_agent.nftables.NFT", str(nft))
    assert fence_main([str(config)]) == 0
    assert (tmp_path / "loaded").read_text() == rules([("192.0.2.2", 2633)])
