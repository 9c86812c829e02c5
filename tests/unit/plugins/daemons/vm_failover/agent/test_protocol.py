# SPDX-License-Identifier: Apache-2.0
"""The messages between the HA manager and an agent, over real sockets."""

from __future__ import annotations

import json
import socket
from contextlib import contextmanager

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent import protocol
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent.protocol import (
    Channel,
    Order,
    ProtocolError,
    Report,
)
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.support.pace import TIMEOUT_S

QUICK = settings(max_examples=40)
KEY = b"key-of-the-test"
seconds, vms = st.floats(-1e9, 1e9), st.frozensets(st.integers(0, 2**31), max_size=5)
reports = st.builds(
    Report,
    seconds,
    vms,
    vms,
    vms,
    vms,
    st.booleans(),
    storage=st.dictionaries(st.sampled_from(["share", "ceph"]), seconds),
)
orders = st.builds(Order, seconds, st.text('ab \n"é'), seconds, st.booleans())


@contextmanager
def connected(manager_key=KEY, agent_key=KEY):
    """Yield the channels of the manager and the agent, and their sockets."""
    near, far = socket.socketpair()
    with near, far:
        near.settimeout(TIMEOUT_S)
        far.settimeout(TIMEOUT_S)
        agent = Channel(far, agent_key, is_agent=True)
        yield Channel(near, manager_key), agent, near, far


@QUICK
@given(st.lists(st.tuples(orders, reports), min_size=1, max_size=3))
def test_messages_between_ha_manager_and_node_agent_arrive_unchanged(exchanges):
    with connected() as (manager, agent, _near, _far):
        for order, report in exchanges:
            manager.send(order)
            assert agent.receive(Order) == order
            agent.send(report)
            assert manager.receive(Report) == report


def test_largest_possible_agent_report_fits_the_line_length_limit():
    report = Report(running=frozenset(range(10**9, 10**9 + 1000)), failed=frozenset(range(2 * 10**9, 2 * 10**9 + 2000)))
    with connected() as (manager, agent, _near, _far):
        agent.send(report)
        assert manager.receive(Report) == report


def test_node_agent_rejects_a_message_signed_with_the_wrong_key():
    with connected(b"another") as (manager, agent, _near, _far):
        manager.send(Order())
        with pytest.raises(ProtocolError, match="wrong key"):
            agent.receive(Order)


def test_ha_manager_without_the_agents_key_accepts_no_report():
    with connected(b"") as (manager, agent, _near, _far):
        agent.send(Report())
        with pytest.raises(ProtocolError, match="no key"):
            manager.receive(Report)


def test_replayed_message_is_rejected():
    with connected() as (manager, agent, near, far), connected() as (_manager, other_agent, other_near, _far):
        manager.send(Order(confirmed=1.0))
        line = far.recv(4096, socket.MSG_PEEK)
        assert agent.receive(Order).confirmed == 1.0
        for connection, receiver in ((near, agent), (other_near, other_agent)):
            connection.sendall(line)
            with pytest.raises(ProtocolError):
                receiver.receive(Order)


@QUICK
@given(st.integers(0, 150), st.integers(1, 255))
def test_report_with_any_corrupted_byte_is_rejected(position, mask):
    with connected() as (manager, agent, near, far):
        agent.send(Report())
        line = bytearray(near.recv(4096))
        line[position] ^= mask
        far.sendall(line)
        with pytest.raises(ProtocolError):
            manager.receive(Report)


@pytest.mark.parametrize("data", [b"", b"incomplete", b"x" * (protocol.MAX_LINE + 1)], ids=len)
def test_agent_message_without_a_final_newline_is_rejected(data):
    with connected() as (_manager, agent, near, _far):
        near.sendall(data)
        near.shutdown(socket.SHUT_WR)
        with pytest.raises(ProtocolError):
            agent.receive(Order)


@QUICK
@given(reports, st.one_of(st.none(), st.integers(), st.lists(st.booleans())))
def test_unknown_fields_of_agent_messages_are_ignored_and_missing_ones_have_defaults(report, value):
    values = json.loads(protocol.encode(report)) | {"of_a_later_release": value}
    del values["disk_failed"]
    assert protocol.decode(Report, json.dumps(values).encode()) == report


@pytest.mark.parametrize("body", [b"", b"\xff", b"[]", b'""', b"null", b'{"running":1}', b'{"watchdog_timeout":1e999}'])
def test_malformed_report_is_not_mistaken_for_a_node_without_vms(body):
    with pytest.raises(ProtocolError):
        protocol.decode(Report, body)
