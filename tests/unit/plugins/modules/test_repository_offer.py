# SPDX-License-Identifier: Apache-2.0
"""The module repository_offer queries a repository with upstream's layout, using the real apt."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from .conftest import Run
from .upstream import TOKEN, build_repository, serve, signing_key


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    # Use HTTP: apt reads local repositories as its own user, who cannot enter pytest's directory.
    root = tmp_path_factory.mktemp("upstream")
    build_repository(root)
    with serve(root) as address:
        yield address


@pytest.fixture
def query(run: Run, site: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Any:
    """Provide a function that queries the repository and checks that no temporary files remain."""
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))

    def run_query(base: str = "", **given: Any) -> dict[str, Any]:
        arguments = {
            "address": f"{base or site + '/repo'}/{{folder}}/Debian/12",
            "folders": ["6.10"],
            "key": f"{site}/repo/repo2.key",
            **given,
        }
        result = run("repository_offer", **arguments)
        assert not result["failed"] and not result["changed"]
        assert TOKEN.partition(":")[2] not in str(result)
        assert [path for path in tmp_path.iterdir() if path.name.startswith("nebula-ha-")] == []
        return dict(result["offer"])

    return run_query


def test_repository_directory_of_a_series_offers_all_its_releases(query: Any, site: str) -> None:
    offer = query()
    assert offer["address"] == f"{site}/repo/6.10/Debian/12"
    assert sorted(offer["versions"]) == ["6.10.0.1-1", "6.10.4-1", "6.10.5-1"]
    assert (offer["others"], offer["problem"], offer["key_problem"]) == ([], "", "")


def test_repository_directory_of_a_release_offers_only_it_and_lists_the_rest_of_the_series(query: Any) -> None:
    offer = query(folders=["6.10.4", "6.10"])
    assert (offer["versions"], len(offer["others"]), offer["problem"]) == (["6.10.4-1"], 3, "")
    offer = query(folders=["6.10.9", "6.10"])
    assert (offer["versions"], len(offer["others"])) == ([], 3)
    assert offer["problem"].startswith("404")


def test_token_is_sent_only_to_its_repository(query: Any, site: str) -> None:
    enterprise = f"{site}/enterprise"
    assert query(enterprise, token=TOKEN, token_for=enterprise)["versions"]
    # A private mirror may keep its key behind the same login.
    assert query(enterprise, token=TOKEN, token_for=enterprise, key=f"{enterprise}/repo2.key")["versions"]
    for given in ({}, {"token": "subscriber:another", "token_for": enterprise}, {"token": TOKEN, "token_for": "x"}):
        offer = query(enterprise, **given)
        assert (offer["versions"], offer["problem"][:3]) == ([], "401")


def test_wrong_missing_or_binary_signing_key_is_reported(query: Any, site: str, tmp_path: Path) -> None:
    with signing_key(tmp_path):
        pass
    assert "NO_PUBKEY" in query(key=str(tmp_path / "repo2.key"))["problem"]
    assert "404" in query(key=f"{site}/repo/none.key")["key_problem"]
    assert query(key="/nowhere/key.asc")["key_problem"] == "No such file or directory"
    (tmp_path / "binary.gpg").write_bytes(b"\x98\x33")
    assert "binary" in query(key=str(tmp_path / "binary.gpg"))["key_problem"]


def test_unreachable_repository_is_reported(query: Any) -> None:
    offer = query("http://127.0.0.1:1/repo")
    assert offer["versions"] == [] and "refused" in offer["problem"]


@pytest.mark.parametrize("directory", ["6.10", "6.10.9"])
def test_a_password_in_a_url_is_masked(query: Any, site: str, directory: str) -> None:
    enterprise = site.replace("://", f"://{TOKEN}@") + "/enterprise"
    offer = query(enterprise, folders=[directory], key=f"{enterprise}/repo2.key", token_for=enterprise)
    assert offer["address"] == site.replace("://", "://********@") + f"/enterprise/{directory}/Debian/12"
    assert bool(offer["versions"]) == (directory == "6.10")
