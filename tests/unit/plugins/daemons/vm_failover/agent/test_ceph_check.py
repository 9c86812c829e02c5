# SPDX-License-Identifier: Apache-2.0
"""The agent's standing session with Ceph, with a stand-in for librados in the real worker."""

from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent import ceph_check
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.ceph import Ceph

RADOS = """
import os, signal, time
class ObjectNotFound(Exception): pass
class Rados:
    def __init__(self, conffile, rados_id):
        self.has = lambda fault: os.path.exists(f"{conffile}/{fault}")
        open(f"{conffile}/{os.getpid()}.pid", "w").close()
    def connect(self): pass
    def open_ioctx(self, pool): return self
    def mon_command(self, command, data): return -self.has("no-quorum"), b"", ""
    def stat(self, name):
        if self.has("hung"): signal.pause()
        while self.has("slow"): time.sleep(0.01)
        raise OSError("blocklisted") if self.has("blocklisted") else ObjectNotFound()
"""


@pytest.fixture
def node(tmp_path, monkeypatch):
    found = SimpleNamespace(now=0.0, result=True, connections=0, connecting_s=0)

    def connect(_ceph):
        found.connections += 1
        found.now += found.connecting_s
        return found.result

    (tmp_path / "rados.py").write_text(RADOS)
    monkeypatch.setattr(ceph_check, "_WORKER", f"import sys; sys.path.insert(0, sys.argv[1]){ceph_check._WORKER}")
    monkeypatch.setattr(ceph_check, "RESPONSE_S", 60)
    monkeypatch.setattr(ceph_check, "ceph_works", connect)
    monkeypatch.setattr(ceph_check, "time", SimpleNamespace(monotonic=lambda: found.now))
    found.check = ceph_check.CephCheck(Ceph(str(tmp_path), "one", "one"))
    found.list_running = lambda: [path.stem for path in tmp_path.glob("*.pid") if Path("/proc", path.stem).exists()]
    yield found
    found.check.close()


def test_healthy_node_connects_once_a_minute(node):
    for node.now in range(0, 120, 4):
        assert node.check.works()
    assert (node.connections, len(node.list_running())) == (2, 1)


@pytest.mark.parametrize("fault", ["hung", "blocklisted", "no-quorum"])
@pytest.mark.parametrize("result", [True, False, None])
def test_new_connection_judges_any_fault_of_the_session(node, tmp_path, monkeypatch, fault, result):
    assert [node.check.works(), node.check.works()] == [True, True]
    (tmp_path / fault).touch()
    monkeypatch.setattr(ceph_check, "RESPONSE_S", 0.2)
    node.result = result
    assert [node.check.works(), node.check.works()] == [result, result]
    assert (node.connections, node.list_running()) == (3, [])


def test_session_hides_a_rejected_key_for_at_most_a_minute(node):
    assert node.check.works()
    node.now, node.result = 60, None
    assert [node.check.works(), node.check.works()] == [None, None]


def test_check_works_without_the_library(node, tmp_path):
    (tmp_path / "rados.py").write_text("raise ImportError")
    assert [node.check.works() for _ in range(3)] == [True] * 3
    assert node.connections == 3


def test_session_that_was_late_once_is_used_again_and_waited_for(node, tmp_path, monkeypatch):
    assert [node.check.works(), node.check.works()] == [True, True]
    (tmp_path / "slow").touch()
    monkeypatch.setattr(ceph_check, "RESPONSE_S", 0)
    node.connecting_s = 50
    assert (node.check.works(), node.connections) == (True, 2)
    (tmp_path / "slow").unlink()
    assert (node.check.works(), node.connections) == (True, 2)


def test_late_response_does_not_answer_the_next_request(node, tmp_path, monkeypatch):
    """The session answers its first request late, and then finds the node blocklisted."""
    rados = RADOS.replace('self.has("blocklisted")', 'self.__dict__.setdefault("asked", [False, True]).pop(0)')
    (tmp_path / "rados.py").write_text(rados)
    (tmp_path / "slow").touch()
    monkeypatch.setattr(ceph_check, "RESPONSE_S", 0)
    assert [node.check.works(), node.check.works()] == [True, True]
    (tmp_path / "slow").unlink()
    monkeypatch.setattr(ceph_check, "RESPONSE_S", 60)
    node.result = None
    assert node.check.works() is None
