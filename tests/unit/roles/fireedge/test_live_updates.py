# SPDX-License-Identifier: Apache-2.0
"""The preload for live updates, as a client of socket.io sees it."""

import itertools
import json
import time
from urllib.error import HTTPError
from urllib.request import Request, urlopen

import pytest

from tests.support.pace import TIMEOUT_S, wait_until
from tests.unit.roles.fireedge.mock_cloud import result, run_cloud, vm_record

LIST = "resource=VM&pool=true"


class Page:
    def __init__(self, cloud, cookie, query, **headers):
        self.url = f"http://127.0.0.1:{cloud.port}/fireedge/websockets/hooks/?EIO=4&transport=polling&{query}"
        self.headers, self.packets = {"Cookie": cookie, **headers}, []
        self.url += f"&sid={json.loads(self.send()[1:])['sid']}"
        self.send(b"40")

    def send(self, body=None):
        with urlopen(Request(self.url, body, self.headers), timeout=TIMEOUT_S) as response:
            return response.read().decode()

    def receive(self):
        """Return the next VM's ID and state, or None if the server disconnects."""
        deadline = time.monotonic() + TIMEOUT_S
        while time.monotonic() < deadline:
            packet, *self.packets = self.packets or self.send().split("\x1e")
            if packet in ("1", "41"):
                return None
            if packet == "2":
                self.send(b"3")
            if packet.startswith("42"):
                vm = json.loads(packet[2:])[1]["data"]["HOOK_MESSAGE"]["VM"]
                return int(vm["ID"]), int(vm["STATE"])
        raise TimeoutError


@pytest.fixture(scope="module")
def cloud(tmp_path_factory):
    with run_cloud(tmp_path_factory.mktemp("fireedge")) as running:
        yield running


@pytest.fixture(scope="module")
def cookie(cloud):
    return cloud.log_in("alice")


def test_list_gets_only_the_vms_that_its_user_may_see_now(cloud):
    bob, eve = (Page(cloud, cloud.log_in(user), LIST) for user in ("bob", "eve"))
    cloud.owners = {"1": "bob", "2": "eve", "3": "bob"}
    cloud.changes = {"IMAGE 3": 1, "VM 1": 1, "VM 2": 1}
    assert (bob.receive(), eve.receive()) == ((1, 3), (2, 3))
    cloud.owners |= {"1": "eve", "4": "bob"}
    cloud.changes = {"VM 1": 2, "VM 2": 1, "VM 4": 2}
    assert (bob.receive(), eve.receive()) == ((4, 3), (1, 3))


@pytest.mark.parametrize(
    ("number", "first", "states"),
    [(10, vm_record(10), [3, 8]), (11, (503, ""), [8]), (12, result("refused", ok=False), [8])],
    ids=["uncommitted", "no_server", "refused"],
)
def test_change_from_before_the_connection_arrives_despite_a_bad_first_read(cloud, cookie, number, first, states):
    responses = itertools.chain([first], itertools.repeat(vm_record(number, 8)))
    cloud.vm_info = lambda asked: next(responses) if asked == number else vm_record(asked)
    cloud.changes = {f"VM {number}0": 1, f"VM {number}": 1}
    page = Page(cloud, cookie, f"resource=VM&id={number}&zone=0")
    assert [page.receive() for _ in states] == [(number, state) for state in states]


def test_updates_continue_with_a_new_leader_whose_clock_differs(cloud, cookie):
    cloud.vm_info, cloud.changes = vm_record, {"VM 20": 900}
    page = Page(cloud, cookie, "resource=VM&id=20")
    assert page.receive() == (20, 3)
    cloud.changes, cloud.polls = None, 0
    wait_until("a poll has failed", lambda: cloud.polls > 1)
    cloud.changes = {"VM 20": 5}
    assert page.receive() == (20, 3)


def test_logout_ends_the_updates(cloud):
    cookie = cloud.log_in("carol")
    page = Page(cloud, cookie, "resource=VM&id=30")
    assert cloud.ask("auth/logout", cookie, "{}").status == 200
    cloud.changes = {"VM 30": 1}
    assert page.receive() is None


def test_connection_needs_a_session_and_the_same_origin(cloud, cookie):
    Page(cloud, cookie, LIST, Origin=f"https://127.0.0.1:{cloud.port}")
    with pytest.raises(HTTPError, match="403"):
        Page(cloud, "", LIST)
    with pytest.raises(HTTPError, match="403"):
        Page(cloud, cookie, LIST, Origin="https://other.example")


@pytest.mark.parametrize("query", ["resource=USER&id=1", "resource=VM&id=1/2", "resource=VM", f"{LIST}&zone=100"])
def test_unknown_subscription_is_closed(cloud, cookie, query):
    assert Page(cloud, cookie, query).receive() is None
