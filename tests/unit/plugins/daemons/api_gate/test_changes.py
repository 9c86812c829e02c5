# SPDX-License-Identifier: Apache-2.0
"""The list of changed objects."""

import json
import re
from contextlib import closing

import zmq
from ansible_collections.nebula.ha.plugins.daemons.api_gate.changes import MAX_OBJECTS, RETENTION_S, Changes
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.support.pace import TIMEOUT_S, wait_until
from tests.support.ports import free_port
from tests.unit.plugins.daemons.api_gate.conftest import GateClient


def ask(gate, **options):
    return gate.send(b"", "/changes", "GET", **{"service": True, **options})


def test_cloud_hosts_get_only_ids_also_after_a_restart_of_oned(oned, tmp_path):
    url, endpoint = f"http://127.0.0.1:{oned.server_port}", f"tcp://127.0.0.1:{free_port()}"
    with closing(GateClient(tmp_path, url, url, events=endpoint)) as gate:
        for name in (b"VM 7", b"NET 8"):
            with zmq.Context() as context, context.socket(zmq.XPUB) as publisher:
                publisher.rcvtimeo = int(1000 * TIMEOUT_S)
                publisher.bind(endpoint)
                while name.split()[0] not in publisher.recv():
                    pass
                publisher.send_multipart([b"EVENT API one.user.passwd 1", b"secret"])
                publisher.send_multipart([b"EVENT %b/READY/ " % name, b"secret"])
                wait_until("the gate lists the change", lambda name=name: name in ask(gate)[1])
        assert {name: type(at) for name, at in json.loads(ask(gate)[1]).items()} == {"VM 7": float, "NET 8": float}
        assert ask(gate, source="127.0.0.2")[0] == 403
        assert b"VM" not in ask(gate, service=False)[1]
        for path, word in (("/changes", b"VM"), ("/status", b"guessing")):
            for headers in ({}, {"User-Agent": "curl/8"}, {"Authorization": "Basic"}):
                assert (word in gate.send(b"", path, "GET", service=True, headers=headers)[1]) == (not headers)
        gate.process.terminate()
        assert gate.process.wait(TIMEOUT_S) == 0


def test_gate_without_events_says_so_and_serves_calls(oned, tmp_path):
    url = f"http://127.0.0.1:{oned.server_port}"
    with closing(GateClient(tmp_path, url, url, events="invalid")) as gate:
        assert gate.call("one.vm.info", "alice:right", 1)[0]
        assert ask(gate)[0] == 500


def test_list_is_bounded_in_size_and_age():
    changes = Changes()
    for number in range(MAX_OBJECTS + 1):
        changes.add(b"EVENT VM %d/HOLD/ " % number, 0)
    changes.add(b"EVENT VM 1/DONE/ ", 2)
    assert len(changes.list_recent(2)) == MAX_OBJECTS
    assert changes.list_recent(RETENTION_S + 1) == {"VM 1": 2}


@settings(derandomize=True, deadline=None)
@given(st.lists(st.sampled_from([b"1", b"/", b" "]) | st.binary(max_size=3)))
def test_nothing_but_an_id_is_taken_from_a_topic(parts):
    changes = Changes()
    changes.add(b"EVENT VM " + b"".join(parts), 0)
    assert all(re.fullmatch("VM [0-9]+", name) for name in changes.list_recent(0))
