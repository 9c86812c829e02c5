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
from tests.unit.roles.balancer.conftest import ADDRESS, running_balancer
from tests.unit.roles.balancer.sunstone import CHUNK_SIZE, Browser, expected_image, running_sunstone, wait_for_sunstone


@dataclass
class WebHost:
    """A web host without a balancer."""

    directory: Path
    port: int

    def browser(self, login: str = "token", file: str = "disk") -> Browser:
        return Browser(lambda: http.client.HTTPConnection("127.0.0.1", self.port, timeout=30), login, file)

    def leftover_files(self) -> list[str]:
        """List the leftover upload files, including Rack's temporary files for chunks."""
        return [path.name for path in self.directory.iterdir()]


@pytest.fixture(scope="module")
def host(tmp_path_factory: pytest.TempPathFactory) -> Iterator[WebHost]:
    found = WebHost(tmp_path_factory.mktemp("uploads"), free_port())
    with running_sunstone(found.directory, "127.0.0.1", found.port) as process:
        wait_for_sunstone(process, found.browser())
        yield found


def test_concurrent_chunks_in_any_order_are_assembled(host: WebHost) -> None:
    """Two users upload files of the same name and size at the same time. Some chunks arrive twice."""
    rng = random.Random(7)
    files = {user: rng.randbytes(12 * CHUNK_SIZE + 5) for user in ("one", "two")}
    chunks = [(user, number) for user in files for number in (*range(1, 13), 3, 12)]
    rng.shuffle(chunks)
    with ThreadPoolExecutor(8) as pool:
        responses = pool.map(lambda item: host.browser(item[0]).send(files[item[0]], item[1]), chunks)
        assert set(responses) == {(200, "")}
    for user, content in files.items():
        assert host.browser(user).create_image() == expected_image(content)
    assert host.leftover_files() == []


@pytest.mark.parametrize("missing", [1, 2, 4])
def test_upload_with_missing_chunk_creates_no_image(host: WebHost, missing: int) -> None:
    """The file's size is right unless the last chunk is the missing one. A second attempt must resend all chunks."""
    browser, content = host.browser(), bytes(4 * CHUNK_SIZE)
    browser.send_all(content, [number for number in (1, 2, 3, 4) if number != missing])
    status, error = browser.create_image()
    assert (status, "is incomplete" in error["message"]) == (500, True)
    browser.send_all(content, [missing])
    assert browser.create_image()[0] == 500
    assert host.leftover_files() == []


def test_failed_image_copy_is_reported(host: WebHost) -> None:
    browser = host.browser()
    browser.send(b"small", 1)
    assert browser.create_image("bad") == (
        500,
        {"message": "OpenNebula could not copy the file into image 12: no room"},
    )
    assert host.leftover_files() == []


def test_image_lost_in_a_leader_change_is_recreated(host: WebHost) -> None:
    browser = host.browser()
    browser.send(b"small", 1)
    assert browser.create_image("lost") == expected_image(b"small")


@pytest.mark.parametrize(("name", "message"), [("deleted", "Error getting image"), ("taken", "already taken")])
def test_image_that_oned_rejects_without_a_leader_change_is_not_recreated(
    host: WebHost, name: str, message: str
) -> None:
    browser = host.browser()
    browser.send(b"small", 1)
    status, error = browser.create_image(name)
    assert (status, message in error["message"]) == (500, True)
    assert host.leftover_files() == []


def chunk_fields(**wrong: str) -> dict[str, str]:
    """Return the form fields of a five-byte chunk."""
    sizes = {"ChunkNumber": "1", "ChunkSize": "5", "CurrentChunkSize": "5", "TotalSize": "5", "Identifier": "disk"}
    return {f"resumable{name}": value for name, value in (sizes | wrong).items()}


def test_upload_larger_than_free_space_is_discarded_and_reported(host: WebHost) -> None:
    browser = host.browser()
    assert browser.post("/upload_chunk", chunk_fields(TotalSize=str(2**60)), b"small") == (200, "")
    assert host.leftover_files() == []
    assert f"too large ({host.directory} can spare" in browser.create_image()[1]["message"]


@pytest.mark.parametrize(
    "wrong",
    [{"ChunkNumber": "0"}, {"CurrentChunkSize": "4"}, {"TotalSize": "4"}, {"ChunkSize": "x"}, {"ChunkNumber": "2"}],
)
def test_chunk_with_invalid_fields_is_rejected(host: WebHost, wrong: dict[str, str]) -> None:
    assert host.browser().post("/upload_chunk", chunk_fields(**wrong), b"small")[0] == 400
    assert host.leftover_files() == []


def test_chunk_without_a_file_is_rejected(host: WebHost) -> None:
    assert [host.browser().post("/upload_chunk", chunk_fields() | more)[0] for more in ({}, {"file": "x"})] == [
        400,
        400,
    ]


def test_attachment_to_a_support_request_is_found_after_its_upload(host: WebHost) -> None:
    browser = host.browser(file="5-log")
    browser.send(b"a log", 1)
    assert browser.post("/support/request/3/upload", {"tempfile": "5-log"}) == (200, "5")
    (host.directory / "5-log").unlink()
    assert browser.post("/support/request/3/upload", {"tempfile": "../5-log"})[0] == 400


def test_console_opens_on_a_host_that_never_served_the_main_page(host: WebHost) -> None:
    with contextlib.closing(host.browser().connect()) as connection:
        connection.request("GET", "/vnc?csrftoken=token")
        assert connection.getresponse().read() == b"as from the main page"


def test_upload_through_balancer_is_complete_or_rejected(tmp_path: Path) -> None:
    """Three web hosts share no upload storage, and one dies in the middle of its uploads."""
    port, content = free_port("127.0.7.1"), random.Random(8).randbytes(12 * CHUNK_SIZE + 5)
    with contextlib.ExitStack() as stack:
        hosts = {n: stack.enter_context(running_sunstone(tmp_path / f"fe{n}", f"127.0.7.{n}", port)) for n in (1, 2, 3)}
        for number, process in hosts.items():
            wait_for_sunstone(
                process, Browser(partial(http.client.HTTPConnection, f"127.0.7.{number}", port, timeout=30))
            )
        balancer = stack.enter_context(running_balancer(tmp_path, balancer_web_server_port=port))
        context = balancer.proxy.context()

        def browser(user: int) -> Browser:
            where = (ADDRESS, balancer.ports["web"])
            return Browser(lambda: http.client.HTTPSConnection(*where, timeout=30, context=context), f"user{user}")

        users = [browser(number) for number in range(6)]
        for user in users:
            user.send_all(content, list(range(1, 7)))
        hosts[2].kill()
        balancer.proxy.execute("set server uploads/fe2 health down")
        for user in users:
            user.send_all(content, list(range(7, 13)))
        responses = [user.create_image() for user in users]
        refused = [error["message"] for status, error in responses if status == 500]
        assert 0 < len(refused) < len(users)
        assert all("is incomplete" in message for message in refused)
        assert [response for response in responses if response[0] != 500] == [expected_image(content)] * (
            len(users) - len(refused)
        )
