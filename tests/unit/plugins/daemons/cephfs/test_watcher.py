# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import signal
import subprocess
import sys
import threading

import pytest
from ansible_collections.nebula.ha.plugins.daemons.cephfs import supervisor, watcher

from tests.support.pace import TIMEOUT_S

# Answers 20 queries on its admin socket with a session in the given state, and then exits.
CLIENT = """
import json, socket, struct, sys
server = socket.socket(socket.AF_UNIX)
server.bind("asok")
server.listen()
server.settimeout(30)
print(flush=True)
response = json.dumps({"sessions": [{"mds": 0, "addrs": {}, "state": sys.argv[1]}]}).encode()
for _ in range(20):
    with server.accept()[0] as connection:
        if connection.recv(100):
            connection.sendall(struct.pack(">I", len(response)) + response)
"""


@pytest.fixture(autouse=True)
def _quick(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(supervisor, "POLL_S", 0.05)
    monkeypatch.setattr(watcher.resident, "start", lambda **_limits: None)


@pytest.mark.parametrize(("state", "status"), [("open", 0), ("stale", 0), ("unknown", -signal.SIGKILL)])
def test_watcher_kills_only_an_evicted_client_and_ends_with_it(state, status):
    with subprocess.Popen([sys.executable, "-c", CLIENT, state], stdout=subprocess.PIPE) as client:
        client.stdout.readline()
        threading.Thread(target=client.wait).start()  # reaps it, like its supervisor
        assert watcher.main(["asok"]) == 0
        assert client.wait(TIMEOUT_S) == status


def test_watcher_ends_at_once_without_a_client():
    assert watcher.main(["asok"]) == 0
