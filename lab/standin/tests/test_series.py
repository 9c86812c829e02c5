"""A 7.4 server compared with the responses of a real one, in the order in which a zone is built."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.standin.tests.zone import NUMBERS, REPOSITORY, SHIPPED, Database, Oned, wait_for
from tests.contract.compare import Zone, compare
from tests.contract.recording import call, load

RECORDED = load(REPOSITORY / "tests/contract/recordings/7.4.0.jsonl")
SESSION = "oneadmin:throwaway-oneadmin"
# Skip the recordings of followers: they respond as in 6.10, whose tests compare the same code with more recordings.
FOLLOWERS = {name for name in RECORDED if "raftstatus.follower" in name}


def shipped(server: Oned, server_id: int) -> str:
    """Return the packaged oned.conf, adapted for an HA zone on this host."""
    text = (SHIPPED / "opennebula@7.4/etc/one/oned.conf").read_text()
    database = f"""DB = [ BACKEND = "mysql", SERVER = "localhost", PORT = 0, USER = "root", PASSWD = "",
        DB_NAME = "{server.name}", CONNECTIONS = 25, COMPARE_BINARY = "no" ]"""
    text = re.sub(r"(?ms)^DB = \[.*?^\]", database, text, count=1)
    text = re.sub(r"(?m)^PORT = .*", f"PORT = {server.port}", text)
    text = re.sub(r"SERVER_ID( *)= -1", rf"SERVER_ID\1= {server_id}", text)
    text = text.replace('"0.0.0.0"', '"127.0.0.1"').replace("-p 2101", f"-p {server.events}")
    hooks = (f'RAFT_{role}_HOOK = [ COMMAND = "raft/vip.sh", ARGUMENTS = "" ]\n' for role in ("LEADER", "FOLLOWER"))
    return text + "".join(hooks)


class Replay:
    """Replays recorded calls and checks that each response matches the recording."""

    def __init__(self, server: Oned) -> None:
        self.server, self.left = server, set(RECORDED)

    def __call__(self, *names: str) -> None:
        # Map ports, names and addresses of the recorded oned.conf to those of the test's server.
        own = {"2633": self.server.port, "2101": self.server.events, "opennebula": self.server.name}
        own |= {"oneadmin": "root", "0.0.0.0": "127.0.0.1"}  # noqa: S104 - only a string to compare
        for name in names:
            recording = RECORDED[name]
            assert recording.answer is not None
            answer = call(self.server.endpoint, recording.method, recording.session, recording.arguments, 60)
            zone = Zone(bound={key: str(value) for key, value in own.items()} if "config" in name else {})
            assert compare(recording.method, recording.answer, answer, zone) == [], name
            self.left.remove(name)


@pytest.fixture
def server(maria: Database, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Oned]:
    """An oned 7.4. A fake ssh fails, so that no node is ever contacted."""
    (tmp_path / "ssh").write_text("#!/bin/sh\nexit 255\n")
    (tmp_path / "ssh").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    found = Oned(tmp_path, f"series{next(NUMBERS)}", maria, version="7.4.0")
    found.sign_as(SESSION)
    yield found
    found.kill()


def start(server: Oned, server_id: int) -> None:
    (server.root / "etc/oned.conf").write_text(shipped(server, server_id))
    server.start()


def test_oned_double_responds_like_the_real_opennebula_7_4(server: Oned) -> None:
    replay = Replay(server)
    start(server, -1)
    replay(*(name for name in RECORDED if name.startswith("solo.")))
    replay("err.bad-auth", "err.unknown-method", "err.zone-not-found", "err.zone.addserver.wrong-zone")
    made = {path.name for path in (server.root / "var/.one").iterdir()}
    assert {"oneflow_auth", "onegate_auth", "oneform_auth", "oneks_auth", "sunstone_auth"} <= made
    # Restart in HA mode: a single server is its own quorum, so writes now go through its Raft log.
    server.stop()
    start(server, 0)
    wait_for("a leader", lambda: server.raft(SESSION)["STATE"] == 3)
    replay("leader-with-empty-server-pool.raftstatus")
    replay("ha3.follower-write.group.allocate", "ha3.zone.raftstatus.leader-oc1", "follower.system.version")
    # Back to solo mode, so that oned does not contact the servers that are added.
    server.stop()
    start(server, -1)
    for number in (1, 2, 3):
        address = f"10.98.0.1{number}"
        text = f'SERVER=[NAME="oc{number}",ENDPOINT="http://{address}:2633/RPC2",ENDPOINT_GRPC="{address}:2634"]'
        assert server.call("one.zone.addserver", 0, text, session=SESSION) == [True, 0, 0]
        if number == 2:
            # In the recording, the third server had not yet received its own entry.
            replay("ha.zone.info.oc2-not-started", "ha3.zone.info.from-follower-oc3")
    replay("ha.zone.info.oc3-not-started", "ha3.zone.info.from-leader-oc1", "ha3.zone.info.from-follower-oc2")
    replay("ha3.zonepool.info")
    replay("ha3.hook.allocate.host-state", "ha3.hook.info", "ha3.hookpool.info")
    replay("ha3.follower-read.hostpool", "ha3.host.allocate", "err.host.allocate.duplicate")
    wait_for("an error", lambda: "<STATE>3<" in server.call("one.host.info", 0, False, session=SESSION)[1])
    replay("ha3.host.info", "ha3.hostpool.info", "ha3.clusterpool.info", "ha3.datastorepool.info")
    replay("ha3.host.status.disable")
    # ha3.system.config differs from the solo server's configuration only in the server ID.
    assert replay.left == {*FOLLOWERS, "ha3.system.config"}
