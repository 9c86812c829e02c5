# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.support.doubles.oned import SESSION, Oned
from tests.support.ports import free_port

from .conftest import Run

NEXT = "the-next-password"


@pytest.fixture
def auth(tmp_path: Path) -> Path:
    path = tmp_path / "one_auth"
    path.write_text(SESSION + "\n")
    return path


@pytest.fixture
def zone() -> Iterator[tuple[Oned, Oned]]:
    """Yield a leader, and a follower that receives its changes after a delay."""
    with Oned(delay=0.3) as leader, Oned() as follower:
        leader.servers = follower.servers = [(0, "fe1", leader.url), (1, "fe2", follower.url)]
        leader.followers = [follower]
        yield leader, follower


def run_module(run: Run, port: int, auth: Path, state: str, **arguments: Any) -> dict[str, Any]:
    return run(
        "zone_password", host="127.0.0.1", port=port, auth_file=str(auth), password=NEXT, state=state, **arguments
    )


def test_first_step_of_a_password_change_adds_the_new_password_on_every_server(
    run: Run, auth: Path, zone: tuple[Oned, Oned]
) -> None:
    leader, follower = zone
    result = run_module(run, leader.port, auth, "known")
    assert (result["failed"], result["changed"], result["servers"]) == (False, True, ["fe1", "fe2"]), result
    assert follower.sessions == {SESSION, f"oneadmin:{NEXT}"}, "the old password is still valid"
    assert not run_module(run, leader.port, auth, "known")["changed"]
    assert leader.calls.count("user.login") == 1


def test_last_step_of_a_password_change_revokes_the_old_password(run: Run, auth: Path, zone: tuple[Oned, Oned]) -> None:
    leader, follower = zone
    run_module(run, leader.port, auth, "known")
    auth.write_text(f"oneadmin:{NEXT}")
    result = run_module(run, leader.port, auth, "only")
    assert (result["failed"], result["servers"]) == (False, ["fe1", "fe2"]), result
    assert follower.sessions == {f"oneadmin:{NEXT}"}
    assert not run_module(run, leader.port, auth, "only")["changed"]


def test_check_mode_lists_the_servers_and_changes_nothing(run: Run, auth: Path, zone: tuple[Oned, Oned]) -> None:
    result = run_module(run, zone[0].port, auth, "known", check=True)
    assert (result["changed"], result["diff"]["after"]) == (True, "fe1\nfe2\n")
    assert zone[0].sessions == {SESSION}


def test_password_is_masked_in_an_api_error(run: Run, auth: Path, zone: tuple[Oned, Oned]) -> None:
    zone[0].trouble["user.login"] = f"the token {NEXT} is refused"
    result = run_module(run, zone[0].port, auth, "known", wait=1)
    assert result["failed"]
    assert NEXT not in str(result)


def test_unreachable_server_blocks_the_password_change(run: Run, auth: Path, zone: tuple[Oned, Oned]) -> None:
    """If the change went ahead, the unreachable server would keep the old password."""
    leader, _follower = zone
    leader.servers.append((2, "fe3", f"http://127.0.0.1:{free_port()}/RPC2"))
    result = run_module(run, leader.port, auth, "known", wait=1)
    assert result["failed"]
    assert "user.login" not in leader.calls
