# SPDX-License-Identifier: Apache-2.0
"""Counting the open API calls that a stopping leader waits for."""

from __future__ import annotations

import os
import socket
from collections.abc import Sequence

from ansible_collections.nebula.ha.plugins.daemons.health_agent.draining import calls, count
from hypothesis import given
from hypothesis import settings as examples
from hypothesis import strategies as st

ADDRESSES = st.tuples(st.integers(0, 2**32 - 1), st.integers(1, 65535)).map(lambda at: f"{at[0]:08X}:{at[1]:04X}")
STATES = st.sampled_from(["01", "06", "08", "0A"])
ROWS = st.lists(st.tuples(ADDRESSES, ADDRESSES, STATES, st.integers(0, 3)), max_size=8)


def kernel_table(rows: Sequence[tuple[str, str, str, int]]) -> str:
    lines = [
        f"{number:4}: {own} {other} {state} 00000000:00000000 00:00000000 00000000 {user:5} 0 1 1 0000000000000000 20"
        for number, (own, other, state, user) in enumerate(rows)
    ]
    return "\n".join(["  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  ...", *lines])


@examples(max_examples=200)
@given(ROWS, st.integers(0, 5), st.integers(0, 5))
def test_count_of_open_api_calls_ignores_other_ports_and_the_agents_own_connections(
    others: list[tuple[str, str, str, int]], users: int, asked: int
) -> None:
    """The kernel's TCP table lists both ends of a local connection, which must count once."""
    port, own, agent = 2633, "0100007F:0A49", 7
    rest_ = [row for row in others if not any(place.endswith(":0A49") for place in row[:2])]
    clients = [(f"0200000A:{40000 + number:04X}", 0) for number in range(users)]
    clients += [(f"0100007F:{50000 + number:04X}", agent) for number in range(asked)]
    ends = [(own, client, "01", 9869) for client, _user in clients]
    ends += [(client, own, "01", user) for client, user in clients if user]
    assert count(kernel_table([*rest_, *ends]), port, agent) == users


def test_open_api_connections_are_counted_from_the_kernels_tcp_table() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        assert calls(port, except_uid=-1) == 0
        with socket.create_connection(("127.0.0.1", port)):
            assert calls(port, except_uid=-1) == 1
            assert calls(port, except_uid=os.getuid()) == 0
