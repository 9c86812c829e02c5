# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import threading
from pathlib import Path
from typing import Any

import pytest

from tests.support.doubles.oned import SESSION, Oned
from tests.support.ports import free_port

from .conftest import Run

FE1 = {"name": "fe1", "endpoint": "http://10.0.0.1:2633/RPC2"}
# Nothing listens at the other servers' address, so connections are refused at once.
UNREACHABLE = f"http://127.0.0.1:{free_port()}/RPC2"


@pytest.fixture
def auth(tmp_path: Path) -> str:
    path = tmp_path / "one_auth"
    path.write_text(SESSION + "\n")
    return str(path)


def run_module(run: Run, oned: Oned, auth: str, **arguments: Any) -> dict[str, Any]:
    """Run the module against this oned. Connections to the other servers are refused at once."""
    given = {"host": "127.0.0.1", "port": oned.port, "auth_file": auth, "wait": 60, **arguments}
    return run("zone_server", **given)


def test_first_server_is_added_to_a_solo_zone_once(run: Run, auth: str) -> None:
    with Oned() as oned:
        result = run_module(run, oned, auth, name="fe1", endpoint=UNREACHABLE)
        assert (result["failed"], result["changed"]) == (False, True), result
        assert result["server"] == {"id": 0, "name": "fe1", "endpoint": UNREACHABLE}
        assert result["servers"] == [result["server"]]
        assert result["diff"]["before"] == "" and "0 fe1" in result["diff"]["after"]
        again = run_module(run, oned, auth, name="fe1", endpoint=UNREACHABLE)
        assert (again["changed"], again["server"]) == (False, result["server"])
        assert oned.calls.count("zone.addserver") == 1


def test_check_mode_predicts_the_id_and_adds_nothing(run: Run, auth: str) -> None:
    with Oned(servers=[(0, "fe1", UNREACHABLE), (3, "fe2", UNREACHABLE + "/")]) as oned:
        result = run_module(run, oned, auth, name="fe3", endpoint="http://127.0.0.1:1/RPC2", check=True)
        assert (result["changed"], result["server"]["id"]) == (True, 4)
        assert "zone.addserver" not in oned.calls


def test_adding_a_server_through_a_lagging_follower_creates_no_duplicate_entry(run: Run, auth: str) -> None:
    leader = Oned(state=3, server_id=0)
    follower = Oned(state=2, server_id=1)
    with leader, follower:
        both = [(0, "fe1", leader.url), (1, "fe2", follower.url)]
        leader.servers = [*both, (2, "fe3", UNREACHABLE)]
        follower.servers = both
        result = run_module(run, follower, auth, name="fe3", endpoint=UNREACHABLE)
        assert (result["changed"], result["server"]["id"]) == (False, 2), result
        assert "zone.addserver" not in follower.calls + leader.calls


@pytest.mark.parametrize("trouble", ["drop"])
def test_applied_write_without_a_response_is_detected(run: Run, auth: str, trouble: str) -> None:
    with Oned(trouble={"zone.addserver": trouble}, delay=0.3) as oned:
        result = run_module(run, oned, auth, name="fe1", endpoint=UNREACHABLE)
        assert (result["failed"], result["changed"], result["server"]["id"]) == (False, True, 0), result
        assert oned.calls.count("zone.addserver") == 1


def test_unanswered_request_to_add_a_server_is_not_repeated(run: Run, auth: str) -> None:
    with Oned(trouble={"zone.addserver": "lose"}) as oned:
        result = run_module(run, oned, auth, name="fe1", endpoint=UNREACHABLE, wait=0.6)
        assert result["failed"] and "may still be applied" in result["msg"] and "again, which is safe" in result["msg"]
        assert oned.calls.count("zone.addserver") == 1


def test_added_server_is_awaited_until_the_zone_lists_it(run: Run, auth: str) -> None:
    with Oned(delay=0.5) as oned:
        assert run_module(run, oned, auth, name="fe1", endpoint=UNREACHABLE)["server"]["id"] == 0


def test_oned_api_error_is_reported(run: Run, auth: str) -> None:
    with Oned(trouble={"zone.addserver": "Servers have to be added elsewhere"}) as oned:
        result = run_module(run, oned, auth, name="fe1", endpoint=UNREACHABLE)
        assert result["failed"] and "refused adding fe1: Servers have to be added elsewhere" in result["msg"]


@pytest.mark.parametrize("entry", [("fe1", "http://127.0.0.1:1/RPC2"), ("other", UNREACHABLE)])
def test_name_or_endpoint_of_an_existing_server_cannot_be_changed(run: Run, auth: str, entry: tuple[str, str]) -> None:
    with Oned(servers=[(0, *entry)]) as oned:
        result = run_module(run, oned, auth, name="fe1", endpoint=UNREACHABLE)
        assert result["failed"] and "cannot change that to fe1" in result["msg"]
        assert "zone.addserver" not in oned.calls


def test_duplicate_zone_server_entry_is_reported_and_removable(run: Run, auth: str) -> None:
    with Oned(servers=[(0, "fe1", UNREACHABLE), (1, "fe1", UNREACHABLE)]) as oned:
        result = run_module(run, oned, auth, name="fe1", endpoint=UNREACHABLE)
        assert result["failed"] and "2 times, as servers 0, 1" in result["msg"]
        assert run_module(run, oned, auth, name="fe1", id=1, state="absent")["changed"]
        assert oned.servers == [(0, "fe1", UNREACHABLE)]


@pytest.mark.parametrize("state", ["present", "absent", "reset"])
def test_disabled_zone_rejects_changes_to_its_server_list(run: Run, auth: str, state: str) -> None:
    servers = [] if state == "present" else [(0, "fe1", UNREACHABLE)]
    with Oned(servers=servers, enabled=False) as oned:
        result = run_module(run, oned, auth, name="fe1", endpoint=UNREACHABLE, state=state)
        assert result["failed"] and "is disabled and rejects changes: run 'onezone enable 0'" in result["msg"]
        assert not {"zone.addserver", "zone.delserver", "zone.resetserver"} & set(oned.calls)


def test_disabled_zone_is_accepted_if_no_change_is_needed(run: Run, auth: str) -> None:
    with Oned(servers=[(0, "fe1", UNREACHABLE)], enabled=False) as oned:
        assert run_module(run, oned, auth, name="fe1", endpoint=UNREACHABLE)["changed"] is False


def test_zone_server_is_removed_idempotently(run: Run, auth: str) -> None:
    with Oned(servers=[(0, "fe1", "http://127.0.0.1:1/RPC2"), (1, "fe2", UNREACHABLE)]) as oned:
        predicted = run_module(run, oned, auth, name="fe2", state="absent", check=True)
        assert predicted["changed"] and len(oned.servers) == 2
        result = run_module(run, oned, auth, name="fe2", state="absent")
        assert (result["changed"], result["server"], len(result["servers"])) == (True, None, 1)
        assert result["diff"] == predicted["diff"]
        assert run_module(run, oned, auth, name="fe2", state="absent")["changed"] is False
        assert oned.calls.count("zone.delserver") == 1


def test_a_running_member_is_not_removed_unless_forced(run: Run, auth: str) -> None:
    leader, member = Oned(state=3, server_id=0), Oned(state=2, server_id=1)
    with leader, member:
        leader.servers = [(0, "fe1", leader.url), (1, "fe2", member.url)]
        member.servers = leader.servers
        result = run_module(run, leader, auth, name="fe2", state="absent")
        assert result["failed"] and "is still running as server 1" in result["msg"]
        assert run_module(run, leader, auth, name="fe2", state="absent", force=True)["changed"]


def test_duplicate_entry_of_a_running_server_is_removable(run: Run, auth: str) -> None:
    leader = Oned(state=3, server_id=0)
    with leader:
        leader.servers = [(0, "fe1", leader.url), (1, "fe1", leader.url)]
        assert run_module(run, leader, auth, id=1, state="absent")["changed"]
        assert [entry[0] for entry in leader.servers] == [0]


def test_server_reset_waits_until_the_server_has_caught_up(run: Run, auth: str) -> None:
    copied = Oned(state=2, server_id=4, index=40)
    leader = Oned(state=3, server_id=0, followers=[copied])
    with leader, copied:
        leader.servers = copied.servers = [(0, "fe1", leader.url), (4, "fe2", copied.url)]
        assert run_module(run, leader, auth, name="fe2", state="reset", check=True)["changed"]
        assert not {"zone.resetserver", "zone.update"} & set(leader.calls)
        result = run_module(run, leader, auth, name="fe2", state="reset")
        assert (result["changed"], result["server"]["id"], copied.index) == (True, 4, 51)
        assert (leader.calls.count("zone.resetserver"), leader.calls.count("zone.update")) == (1, 1)
        leader.followers = []
        result = run_module(run, leader, auth, name="fe2", state="replicated", wait=0.5)
        assert "fe2 has not replicated record 52 after 0.5 s" in result["msg"]
        assert (leader.calls.count("zone.resetserver"), leader.calls.count("zone.update")) == (1, 2)


class SlowFollower(Oned):
    """A follower that receives one record for each poll, up to `limit`."""

    limit = 0

    def _zone_raftstatus(self) -> str:
        self.index = min(self.index + 1, self.limit)
        return super()._zone_raftstatus()


@pytest.mark.parametrize(("limit", "failed"), [(51, False), (45, True)])
def test_follower_is_awaited_while_it_catches_up(run: Run, auth: str, limit: int, failed: bool) -> None:
    with Oned(state=3, server_id=0) as leader, SlowFollower(state=2, server_id=4, index=30) as follower:
        follower.limit = limit
        leader.servers = follower.servers = [(0, "fe1", leader.url), (4, "fe2", follower.url)]
        result = run_module(run, leader, auth, name="fe2", state="replicated", wait=2)
        assert (result["failed"], follower.index) == (failed, limit), result


def test_server_reset_without_a_response_is_verified_by_replication(run: Run, auth: str) -> None:
    with Oned(state=3, server_id=0, trouble={"zone.resetserver": "drop"}) as oned:
        oned.servers = [(0, "fe1", oned.url)]
        assert run_module(run, oned, auth, name="fe1", state="reset")["changed"]
        assert oned.calls.count("zone.resetserver") == 1


def test_reset_of_an_unknown_server_is_refused_although_oned_accepts_it(run: Run, auth: str) -> None:
    with Oned(servers=[(4, "fe1", UNREACHABLE)]) as oned:
        result = run_module(run, oned, auth, name="fe9", state="reset")
        assert result["failed"] and "0 servers of the zone OpenNebula match" in result["msg"] and "fe1" in result["msg"]
        assert "zone.resetserver" not in oned.calls


def test_starting_oned_is_awaited(run: Run, auth: str) -> None:
    oned = Oned()
    timer = threading.Timer(0.5, oned.__enter__)  # until then, oned's port is bound but unresponsive
    timer.start()
    result = run_module(run, oned, auth, name="fe1", endpoint=UNREACHABLE, timeout=0.2)
    oned.__exit__()
    assert result["changed"], result


def test_unreachable_oned_is_reported(run: Run, auth: str) -> None:
    result = run("zone_server", host="127.0.0.1", port=free_port(), auth_file=auth, wait=0.3, **FE1)
    assert result["failed"] and "connection refused" in result["msg"] and "systemctl start" in result["msg"]


def test_check_mode_succeeds_before_the_first_deployment(run: Run, tmp_path: Path) -> None:
    arguments = {"host": "127.0.0.1", "port": free_port(), "auth_file": str(tmp_path / "no"), **FE1}
    result = run("zone_server", check=True, **arguments)
    assert (result["failed"], result["changed"], result["server"]["id"]) == (False, True, None)
    assert run("zone_server", check=True, state="absent", **arguments)["changed"] is False
    assert "does not exist" in run("zone_server", **arguments)["msg"]


def test_wrong_credentials_fail_at_once(run: Run, tmp_path: Path) -> None:
    path = tmp_path / "one_auth"
    path.write_text("oneadmin:other\n")
    with Oned() as oned:
        result = run_module(run, oned, str(path), wait=30, **FE1)
        assert result["failed"] and "authenticated" in result["msg"]
        assert len(oned.calls) == 1


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"name": "fe1"}, "endpoint"),
        ({"state": "absent"}, "one of the following is required"),
        ({**FE1, "port": 0}, "port is 0"),
        ({**FE1, "timeout": 0}, "timeout is 0"),
        ({**FE1, "id": 3}, "Omit it"),
        ({"name": 'fe"1', "endpoint": "http://x/"}, "must not be empty or contain quotes"),
        ({"name": " ", "endpoint": "http://x/"}, "must not be empty"),
    ],
)
def test_zone_server_module_rejects_invalid_parameters(
    run: Run, auth: str, arguments: dict[str, Any], message: str
) -> None:
    result = run("zone_server", **{"auth_file": auth, **arguments})
    assert result["failed"] and message in result["msg"]
