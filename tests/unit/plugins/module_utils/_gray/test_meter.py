# SPDX-License-Identifier: Apache-2.0
"""The meter's I/O: pings on the loopback interface, and an OSD's admin socket."""

from __future__ import annotations

import json
import os
import socket
import struct
import threading
import time
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._gray import osds, pings, published
from ansible_collections.nebula.ha.plugins.module_utils._gray.meter import Meter
from ansible_collections.nebula.ha.plugins.module_utils._gray.model import FAULTLESS, Disk
from hypothesis import given
from hypothesis import strategies as st

from tests.support.pace import wait_until

ROUTES = """Iface Destination Gateway Flags RefCnt Use Metric Mask
br0 00000000 010200C0 0003 0 0 0 00000000
bond1 006433C6 00000000 0001 0 0 0 00FFFFFF
"""


@given(st.integers(0, 0xFFFF), st.integers(0, 2**32 - 1), st.integers(64, 9216), st.integers(0, 2**63))
def test_request_has_its_size_and_a_valid_checksum(identifier, number, size, sent):
    request = pings.build_request(identifier, number, size, sent)
    assert len(request) == size - 20
    assert sum(struct.unpack_from(f"!{len(request) // 2}H", request)) % 0xFFFF == 0


@pytest.mark.parametrize(("address", "route"), [("198.51.100.7", ("bond1", False)), ("203.0.113.7", ("br0", True))])
def test_most_specific_route_is_found(address, route):
    assert pings.find_route(ROUTES, address) == route


def test_loopback_is_faultless():
    try:
        pinger = pings.Pinger("127.0.0.1", "127.0.0.2")
    except PermissionError:
        pytest.skip("this user may not ping")
    pinger.send(0.0)
    assert not pinger.history.summarize(0.0).known
    wait_until("the replies", lambda: pinger.receive(0.0) or pinger.history.summarize(0.0) == FAULTLESS)
    pinger.close()


def test_icmp_error_hides_no_reply(monkeypatch):
    connection = Mock(**{"getsockname.return_value": ("", 0), "getsockopt.return_value": 1500})
    monkeypatch.setattr(pings.socket, "socket", lambda *_: connection)
    pinger = pings.Pinger("192.0.2.1", "192.0.2.2")
    pinger.send(0.0)
    stamps = [(0, 0, struct.pack("@ll", 0, 0))]
    replies = [(b"\0" + call.args[0][1:], stamps, 0, None) for call in connection.send.call_args_list]
    connection.recvmsg.side_effect = [ConnectionRefusedError, *replies, BlockingIOError]
    pinger.receive(2.0)
    assert pinger.history.summarize(2.0) == FAULTLESS


def test_meter_has_no_survey_before_it_runs(tmp_path):
    assert Meter("a", {}, str(tmp_path / "survey.json")).survey == {}


@pytest.mark.parametrize(("age", "found"), [(1, True), (60, False)])
def test_outdated_survey_is_not_published(monkeypatch, tmp_path, age, found):
    for name in ("AGENT_SURVEY", "PROBER_SURVEY", "RELIEF"):
        monkeypatch.setattr(published, name, str(tmp_path / name))
    (tmp_path / "PROBER_SURVEY").write_text(json.dumps({"time": time.time() - age}))
    assert bool(published.read_published()) is found


@pytest.mark.parametrize("counter", osds.COUNTERS)
def test_commits_are_read_from_the_admin_socket(monkeypatch, tmp_path, counter):
    def serve():
        for _request in range(osds.COUNTERS.index(counter) + 1):
            with server.accept()[0] as connection:
                asked = json.loads(connection.recv(999).removesuffix(b"\0"))["counter"]
                body = json.dumps({"bluestore": {counter: {"avgcount": 7, "sum": 0.5}} if asked == counter else {}})
                connection.sendall(len(body).to_bytes(4, "big") + body.encode())

    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(osds, "TIMEOUT_S", 30)
    with socket.socket(socket.AF_UNIX) as server:
        server.bind("osd")
        server.listen()
        threading.Thread(target=serve, daemon=True).start()
        assert osds.read_commits("osd") == (os.getpid(), 7, 0.5)


def test_cpu_wait_is_read_once_the_sync_thread_has_started(tmp_path):
    def add_thread(number, name, schedstat):
        (tmp_path / f"task/{number}").mkdir(parents=True)
        (tmp_path / f"task/{number}/comm").write_text(f"{name}\n")
        (tmp_path / f"task/{number}/schedstat").write_text(f"{schedstat}\n")

    add_thread(7, "ceph-osd", "1 2 3")
    assert osds.read_cpu_wait(tmp_path) == osds.read_cpu_wait(tmp_path / "hidden") == (0, 0.0)
    add_thread(8, "bstore_kv_sync", "90000000 1500000000 489")
    assert osds.read_cpu_wait(tmp_path) == (489, 1.5)


def test_disk_below_a_logical_volume_is_named(tmp_path):
    for directory in ("dm-0/slaves", "sdb/sdb1", "sdb/queue", "run/udev/data"):
        (tmp_path / directory).mkdir(parents=True)
    (tmp_path / "dm-0/slaves/sdb1").symlink_to(tmp_path / "sdb/sdb1")
    (tmp_path / "sdb/sdb1/partition").write_text("1\n")
    (tmp_path / "sdb/queue/rotational").write_text("0\n")
    (tmp_path / "sdb/dev").write_text("8:16\n")
    (tmp_path / "run/udev/data/b8:16").write_text("E:ID_SERIAL=Model_S3Z9\nE:ID_SERIAL_SHORT=S3Z9\n")
    assert osds.identify(4, tmp_path / "dm-0", tmp_path) == Disk(4, "/dev/sdb", "S3Z9", rotational=False)
