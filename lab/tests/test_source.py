"""The source of the OpenNebula packages is chosen once and kept until the lab is destroyed."""

from __future__ import annotations

import socket
import threading
import time
from pathlib import Path

import pytest

from lab import source
from lab.hosts.plan import LabError
from lab.source import Choice, choose, parse_choice

UPSTREAM = "https://repository.example/repo"
STANDIN = Choice("standin", "lab/standin", "/srv/one-repo")


def yes() -> bool:
    return True


def no() -> bool:
    return False


def never() -> bool:
    raise AssertionError("upstream must not be probed once the source is chosen")


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    (tmp_path / "opennebula.deb").touch()
    return tmp_path


def test_package_source_defaults_to_upstream_if_reachable() -> None:
    assert choose("", None, UPSTREAM, yes) == Choice("upstream", UPSTREAM, "upstream")


def test_package_source_defaults_to_the_test_double_if_upstream_is_unreachable() -> None:
    assert choose("", None, UPSTREAM, no) == STANDIN


def test_upstream_is_not_probed_if_the_package_source_is_set() -> None:
    assert choose("standin", None, UPSTREAM, never) == STANDIN
    assert choose("upstream", None, UPSTREAM, never).one_source == "upstream"


def test_repository_url_is_passed_to_the_hosts() -> None:
    assert parse_choice("http://packages.example/one", UPSTREAM).one_source == "http://packages.example/one"


def test_package_directory_is_mounted_in_the_hosts(folder: Path) -> None:
    assert parse_choice(str(folder), UPSTREAM) == Choice("folder", str(folder), "/srv/one-repo")


def test_directory_without_packages_is_refused(tmp_path: Path) -> None:
    with pytest.raises(LabError, match=r"has no \.deb file"):
        parse_choice(str(tmp_path), UPSTREAM)


@pytest.mark.parametrize("wanted", ["stand-in", "debs", "ftp://packages.example"])
def test_unknown_package_source_is_refused(wanted: str) -> None:
    with pytest.raises(LabError, match="use upstream, standin, the URL"):
        parse_choice(wanted, UPSTREAM)


def test_existing_lab_keeps_its_package_source() -> None:
    assert choose("", STANDIN, UPSTREAM, never) == STANDIN
    assert choose("standin", STANDIN, UPSTREAM, never) == STANDIN


def test_changing_the_package_source_requires_destroying_the_lab(folder: Path) -> None:
    with pytest.raises(LabError) as caught:
        choose(str(folder), STANDIN, UPSTREAM, never)
    assert "STAND-IN" in str(caught.value)
    assert "destroy the lab first" in str(caught.value)


def test_test_double_is_labeled_as_not_opennebula() -> None:
    assert "NOT OpenNebula" in STANDIN.describe()


def test_upstream_urls_come_from_the_role_defaults() -> None:
    url, key = source.upstream_addresses()
    assert url.startswith("https://")
    assert key.startswith(url)


def test_unresponsive_repository_server_counts_as_unreachable() -> None:
    with socket.create_server(("127.0.0.1", 0)) as unresponsive:
        begun = time.monotonic()
        assert not source.is_reachable(f"http://127.0.0.1:{unresponsive.getsockname()[1]}/key", seconds=0.5)
    assert time.monotonic() - begun < 30


@pytest.mark.parametrize(("status", "reachable"), [("200 OK", True), ("404 Not Found", False)])
def test_repository_is_reachable_only_if_it_serves_the_signing_key(status: str, reachable: bool) -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:

        def serve() -> None:
            connection, _ = server.accept()
            with connection:
                connection.recv(4096)
                connection.sendall(f"HTTP/1.1 {status}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n".encode())

        thread = threading.Thread(target=serve)
        thread.start()
        assert source.is_reachable(f"http://127.0.0.1:{server.getsockname()[1]}/key") is reachable
        thread.join()


def test_package_fingerprint_depends_on_file_contents_and_names(tmp_path: Path) -> None:
    (tmp_path / "a").write_text("1")
    first = source.fingerprint([tmp_path / "a"], tmp_path)
    (tmp_path / "a").write_text("2")
    second = source.fingerprint([tmp_path / "a"], tmp_path)
    (tmp_path / "a").rename(tmp_path / "b")
    assert len({first, second, source.fingerprint([tmp_path / "b"], tmp_path)}) == 3
