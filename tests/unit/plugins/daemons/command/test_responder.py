# SPDX-License-Identifier: Apache-2.0
"""Who may ask a host, and how it limits its probes."""

import multiprocessing
import os
import signal
import time

import pytest
from ansible_collections.nebula.ha.plugins.daemons.command import probing, protocol, responder
from ansible_collections.nebula.ha.plugins.daemons.lib.health.config import Config
from ansible_collections.nebula.ha.plugins.module_utils._health.probes import ProbeError

from tests.support.ports import free_port

HOSTS = {"fe1": {"address": "127.0.0.1", "groups": ["frontends"]}, "n1": {"address": "127.0.0.2", "groups": ["nodes"]}}
CONFIG = Config("fe1", HOSTS, {"settings": {}, "frontend": None}, [], 0)


@pytest.fixture
def probes(monkeypatch, tmp_path):
    given = {}
    monkeypatch.setattr(probing, "CACHE", tmp_path)
    monkeypatch.setitem(probing.CACHED, "bmcs", tmp_path / "settings")
    monkeypatch.setattr(probing.checks, "probes", lambda _options: {name: (one, 60) for name, one in given.items()})
    return given


def test_only_root_on_a_front_end_is_authorized():
    peers = [("127.0.0.1", 1023), ("127.0.0.1", 1024), ("127.0.0.2", 1023)]
    assert [protocol.is_authorized(CONFIG, *peer) for peer in peers] == [True, False, False]


@pytest.mark.parametrize("line", [b"", b"[]", b"\xff", b'{"subject": "events"}', b'{"subject": "x", "seconds": 1}'])
def test_invalid_request_gets_a_message(line):
    assert list(responder.respond(CONFIG, line)) == ["msg"]


def test_closed_port_is_no_dead_host(monkeypatch):
    monkeypatch.setattr(protocol, "PORT", free_port())
    monkeypatch.setattr(protocol, "SOURCE_PORTS", [0])
    assert list(protocol.ask("127.0.0.1", "127.0.0.1", {}, 1)) == ["msg"]


def test_probe_that_hangs_is_unfinished(probes):
    probes["share"] = signal.pause
    assert probing.probe_host(CONFIG, 0.05)["unfinished"] == ["share"]


def test_slow_bmc_is_queried_once_until_its_settings_change(probes, tmp_path):
    release, logins = multiprocessing.Event(), multiprocessing.Value("i")

    def query():
        logins.value += 1
        release.wait()
        return {"login": logins.value}

    probes["bmcs"] = query
    early = [probing.probe_host(CONFIG, 0.05)["unfinished"] for _request in range(2)]
    release.set()
    assert early == [["bmcs"]] * 2
    assert [probing.probe_host(CONFIG, 60)["looks"]["bmcs"]["login"] for _request in range(2)] == [1, 1]
    (tmp_path / "settings").touch()
    os.utime(tmp_path / "bmcs.json", (time.time() - 1,) * 2)
    assert probing.probe_host(CONFIG, 60)["looks"]["bmcs"]["login"] == 2


def test_login_serves_a_second_request_but_no_later_one(probes, tmp_path):
    probes["login"] = lambda: {"process": os.getpid()}
    first = probing.probe_host(CONFIG, 60)
    assert probing.probe_host(CONFIG, 60) == first
    os.utime(tmp_path / "login.json", (time.time() - 10,) * 2)
    assert probing.probe_host(CONFIG, 60) != first


def test_cached_failure_stays_a_failure(probes):
    def fail():
        raise ProbeError("no disk")

    probes.update(smart=fail, mail=lambda: None)
    assert probing.probe_host(CONFIG, 60) == {"looks": {"smart": {"failure": "no disk"}}, "unfinished": []}
