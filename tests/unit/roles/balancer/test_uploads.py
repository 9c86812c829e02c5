"""The sunstone role's upload routes, run in Sinatra: an image is created only from a complete file."""

from __future__ import annotations

import contextlib
import http.client
import random
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import pytest

from tests.support.ports import free_port
from tests.unit.roles.balancer.conftest import ADDRESS, balanced
from tests.unit.roles.balancer.sunstone import PIECE, Browser, answers, sunstone, whole


@dataclass
class Machine:
    """A web host without a balancer."""

    folder: Path
    port: int

    def browser(self, login: str = "token", file: str = "disk") -> Browser:
        return Browser(lambda: http.client.HTTPConnection("127.0.0.1", self.port, timeout=30), login, file)

    def left(self) -> list[str]:
        """List the leftover upload files, including Rack's temporary files for chunks."""
        return [path.name for path in self.folder.iterdir()]


@pytest.fixture(scope="module")
def machine(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Machine]:
    found = Machine(tmp_path_factory.mktemp("uploads"), free_port())
    with sunstone(found.folder, "127.0.0.1", found.port) as process:
        answers(process, found.browser())
        yield found


def test_concurrent_chunks_in_any_order_are_assembled(machine: Machine) -> None:
    """Two users upload files of the same name and size at the same time. Some chunks arrive twice."""
    dice = random.Random(7)
    files = {user: dice.randbytes(12 * PIECE + 5) for user in ("one", "two")}
    pieces = [(user, number) for user in files for number in (*range(1, 13), 3, 12)]
    dice.shuffle(pieces)
    with ThreadPoolExecutor(8) as pool:
        said = pool.map(lambda item: machine.browser(item[0]).send(files[item[0]], item[1]), pieces)
        assert set(said) == {(200, "")}
    for user, content in files.items():
        assert machine.browser(user).image() == whole(content)
    assert machine.left() == []


@pytest.mark.parametrize("missing", [1, 2, 4])
def test_upload_with_missing_chunk_creates_no_image(machine: Machine, missing: int) -> None:
    """The size is correct unless the last chunk is missing. The chunks received do not count for the next attempt."""
    browser, content = machine.browser(), bytes(4 * PIECE)
    browser.send_all(content, [number for number in (1, 2, 3, 4) if number != missing])
    status, error = browser.image()
    assert (status, "is incomplete" in error["message"]) == (500, True)
    browser.send_all(content, [missing])
    assert browser.image()[0] == 500
    assert machine.left() == []


def test_failed_image_copy_is_reported(machine: Machine) -> None:
    browser = machine.browser()
    browser.send(b"small", 1)
    assert browser.image("bad") == (500, {"message": "OpenNebula could not copy the file into image 12: no room"})
    assert machine.left() == []


def test_image_lost_in_a_leader_change_is_recreated(machine: Machine) -> None:
    browser = machine.browser()
    browser.send(b"small", 1)
    assert browser.image("lost") == whole(b"small")


@pytest.mark.parametrize(("name", "said"), [("deleted", "Error getting image"), ("taken", "already taken")])
def test_image_rejected_by_the_same_leader_is_not_recreated(machine: Machine, name: str, said: str) -> None:
    browser = machine.browser()
    browser.send(b"small", 1)
    status, error = browser.image(name)
    assert (status, said in error["message"]) == (500, True)
    assert machine.left() == []


def numbers(**wrong: str) -> dict[str, str]:
    """Return the form fields of a five-byte chunk."""
    sizes = {"ChunkNumber": "1", "ChunkSize": "5", "CurrentChunkSize": "5", "TotalSize": "5", "Identifier": "disk"}
    return {f"resumable{name}": value for name, value in (sizes | wrong).items()}


def test_upload_larger_than_free_space_is_discarded_and_reported(machine: Machine) -> None:
    browser = machine.browser()
    assert browser.post("/upload_chunk", numbers(TotalSize=str(2**60)), b"small") == (200, "")
    assert machine.left() == []
    assert "MiB free in" in browser.image()[1]["message"]


@pytest.mark.parametrize(
    "wrong",
    [{"ChunkNumber": "0"}, {"CurrentChunkSize": "4"}, {"TotalSize": "4"}, {"ChunkSize": "x"}, {"ChunkNumber": "2"}],
)
def test_chunk_with_invalid_fields_is_rejected(machine: Machine, wrong: dict[str, str]) -> None:
    assert machine.browser().post("/upload_chunk", numbers(**wrong), b"small")[0] == 400
    assert machine.left() == []


def test_chunk_without_a_file_is_rejected(machine: Machine) -> None:
    assert [machine.browser().post("/upload_chunk", numbers() | more)[0] for more in ({}, {"file": "x"})] == [400, 400]


def test_support_upload_route_finds_the_uploaded_file(machine: Machine) -> None:
    browser = machine.browser(file="5-log")
    browser.send(b"a log", 1)
    assert browser.post("/support/request/3/upload", {"tempfile": "5-log"}) == (200, "5")
    (machine.folder / "5-log").unlink()
    assert browser.post("/support/request/3/upload", {"tempfile": "../5-log"})[0] == 400


def test_console_opens_on_a_host_that_never_served_the_main_page(machine: Machine) -> None:
    with contextlib.closing(machine.browser().connect()) as connection:
        connection.request("GET", "/vnc?csrftoken=token")
        assert connection.getresponse().read() == b"as from the main page"


def test_upload_through_balancer_is_complete_or_rejected(tmp_path: Path) -> None:
    """Three web hosts share no upload storage, and one dies in the middle of its uploads."""
    port, content = free_port("127.0.7.1"), random.Random(8).randbytes(12 * PIECE + 5)
    with contextlib.ExitStack() as stack:
        machines = {n: stack.enter_context(sunstone(tmp_path / f"fe{n}", f"127.0.7.{n}", port)) for n in (1, 2, 3)}
        for number, process in machines.items():
            answers(process, Browser(partial(http.client.HTTPConnection, f"127.0.7.{number}", port, timeout=30)))
        balancer = stack.enter_context(balanced(tmp_path, balancer_web_server_port=port))
        context = balancer.proxy.context()

        def browser(user: int) -> Browser:
            where = (ADDRESS, balancer.ports["web"])
            return Browser(lambda: http.client.HTTPSConnection(*where, timeout=30, context=context), f"user{user}")

        users = [browser(number) for number in range(6)]
        for user in users:
            user.send_all(content, list(range(1, 7)))
        machines[2].kill()
        balancer.proxy.say("set server uploads/fe2 health down")
        for user in users:
            user.send_all(content, list(range(7, 13)))
        said = [user.image() for user in users]
        refused = [error["message"] for status, error in said if status == 500]
        assert 0 < len(refused) < len(users)
        assert all("is incomplete" in message for message in refused)
        assert [answer for answer in said if answer[0] != 500] == [whole(content)] * (len(users) - len(refused))
