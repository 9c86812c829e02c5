# SPDX-License-Identifier: Apache-2.0
"""The stop hook of a leader's oned: which calls it refuses, and what it waits for."""

from __future__ import annotations

import json
import os
import socket
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.daemons.health_agent.draining import announced, marker_path
from ansible_collections.nebula.ha.plugins.daemons.health_agent.stop_hook import MAX_DRAIN_SECONDS, main, rules

from tests.support.ports import free_port
from tests.support.programs import DAEMONS
from tests.unit.plugins.daemons.health_agent.harness import ROOT, SESSION, FakeOned, assert_holds

# One connection is opened before the rules are loaded, one while they apply, and one after they expire. A balancer on
# the same host listens on the same port of the virtual IP.
CALLS = """
import socket, subprocess
from tests.unit.plugins.daemons.health_agent.harness import wait_for
OWN, VIP = ("192.0.2.1", 2633), ("192.0.2.2", 2633)
def try_connect(address):
    try:
        socket.create_connection(address, 1).close()
    except ConnectionRefusedError:
        return "refused"
    return "open"
oned, balancer = socket.create_server(OWN), socket.create_server(VIP)
established = socket.create_connection(OWN)
subprocess.run(["nft", "-f", "long"], check=True)
established.sendall(b"continues")
print(oned.accept()[0].recv(9).decode(), try_connect(OWN), try_connect(VIP))
subprocess.run(["nft", "-f", "short"], check=True)
wait_for("connections to be accepted", lambda: try_connect(OWN) == "open")
"""


def test_draining_refuses_new_connections_briefly_and_keeps_open_ones(tmp_path: Path) -> None:
    for name, milliseconds in (("long", 60_000), ("short", 100)):
        (tmp_path / name).write_text(rules("192.0.2.1", 2633, milliseconds))
    script = 'ip link set lo up; ip address add 192.0.2.1 dev lo; ip address add 192.0.2.2 dev lo; exec "$0" -c "$1"'
    done = subprocess.run(
        ["unshare", "--net", "sh", "-ec", script, sys.executable, CALLS],
        cwd=tmp_path,
        env={**os.environ, "PYTHONPATH": f"{ROOT}:{ROOT}/.cache/collections"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert (done.stdout.splitlines(), done.stderr, done.returncode) == (["continues refused open"], "", 0)


@pytest.fixture
def followers() -> Any:
    found = [FakeOned(f"one{number}", number, free_port()) for number in (2, 3)]
    yield found
    for oned in found:
        oned.hung.clear()
        oned.stop()


@pytest.fixture
def settings(tmp_path: Path, followers: list[FakeOned], monkeypatch: pytest.MonkeyPatch) -> dict[str, Any]:
    """Build a leader's configuration, with a fake nft that saves its input in the file `loaded`."""
    nft = tmp_path / "nft"
    nft.write_text(f"#!/bin/sh\ncat > {tmp_path}/loaded\n")
    nft.chmod(0o755)
    monkeypatch.setattr(f"{DAEMONS}.health_agent.nftables.NFT", str(nft))
    (tmp_path / "one_auth").write_text(f"{SESSION}\n")
    (tmp_path / "leads").write_text("5\n")
    peers = [{"name": oned.name, "endpoint": oned.endpoint, "address": "127.0.0.1", "port": 1} for oned in followers]
    names = ("outlived_file", "held_file", "start_link", "fence_file")
    return {
        "name": "one1",
        "endpoint": "http://127.0.0.1:2633/RPC2",
        "listen": {"address": "127.0.0.1", "port": 1},
        "session_file": str(tmp_path / "one_auth"),
        "leads_file": str(tmp_path / "leads"),
        **{name: str(tmp_path / name) for name in names},
        "peers": peers,
        "allowed": [],
        "database": dict.fromkeys(("socket", "user", "schema", "zone_schema"), "-"),
        "disk_paths": [],
    }


def run_hook(tmp_path: Path, settings: dict[str, Any]) -> tuple[int, float]:
    """Run the stop hook, and return its exit code and duration."""
    (tmp_path / "config").write_text(json.dumps(settings))
    began = time.monotonic()
    return main([str(tmp_path / "config")]), time.monotonic() - began


def test_stopping_leader_waits_until_its_followers_have_equal_logs(
    tmp_path: Path, settings: dict[str, Any], followers: list[FakeOned], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(f"{DAEMONS}.health_agent.stop_hook.MAX_DRAIN_SECONDS", 20.0)
    monkeypatch.setattr(f"{DAEMONS}.health_agent.stop_hook.TIMEOUT", 20.0)
    followers[1].index -= 1
    with ThreadPoolExecutor(1) as pool:
        hook = pool.submit(run_hook, tmp_path, settings)
        assert_holds(lambda: not hook.done(), 0.5)
        followers[1].index += 1
        assert hook.result()[0] == 0
    assert (tmp_path / "loaded").read_text() == rules("127.0.0.1", 2633)


def test_stopping_leader_waits_for_a_lagging_follower_only_until_a_timeout(
    tmp_path: Path, settings: dict[str, Any], followers: list[FakeOned], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(f"{DAEMONS}.health_agent.stop_hook.TIMEOUT", 20.0)
    followers[0].index -= 1
    code, seconds = run_hook(tmp_path, settings)
    assert code == 0
    assert MAX_DRAIN_SECONDS <= seconds < 10


def test_stopping_leader_does_not_wait_for_an_unresponsive_follower(
    tmp_path: Path, settings: dict[str, Any], followers: list[FakeOned], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(f"{DAEMONS}.health_agent.stop_hook.MAX_DRAIN_SECONDS", 20.0)
    followers[0].hung.set()
    assert run_hook(tmp_path, settings)[1] < 15


def test_stopping_leader_waits_for_open_calls_to_finish(
    tmp_path: Path, settings: dict[str, Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Only other users' API connections delay the stop, because the agent itself polls oned continuously."""
    monkeypatch.setattr(f"{DAEMONS}.health_agent.stop_hook.MAX_DRAIN_SECONDS", 20.0)
    os.chown(settings["leads_file"], 65534, -1)
    with socket.create_server(("127.0.0.1", 0)) as oned:
        port = oned.getsockname()[1]
        settings["endpoint"] = f"http://127.0.0.1:{port}/RPC2"
        with ThreadPoolExecutor(1) as pool, socket.create_connection(("127.0.0.1", port)) as call:
            accepted, _address = oned.accept()
            hook = pool.submit(run_hook, tmp_path, settings)
            assert_holds(lambda: not hook.done(), 0.5)
            assert announced(marker_path(settings["held_file"]))
            accepted.close()
            call.close()
            assert hook.result()[0] == 0


def test_follower_stops_without_draining(tmp_path: Path, settings: dict[str, Any]) -> None:
    (tmp_path / "leads").unlink()
    assert run_hook(tmp_path, settings)[0] == 0
    assert not (tmp_path / "loaded").exists()


def test_oned_stop_hook_fails_if_its_configuration_or_credentials_file_is_missing(
    tmp_path: Path, settings: dict[str, Any]
) -> None:
    assert run_hook(tmp_path, settings | {"session_file": "/nowhere"})[0] == 1
    assert main([str(tmp_path / "nothing")]) == 1
