# SPDX-License-Identifier: Apache-2.0
"""Apt's files for the repository, written by the module and read by real apt."""

from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Any

import jinja2
import pytest
from ansible.module_utils.parsing.convert_bool import boolean
from ansible_collections.nebula.ha.plugins.modules import repository_source
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.release_source import release_source

from .conftest import Run
from .upstream import TOKEN, build_repository, serve

TEMPLATES = Path(__file__).resolve().parents[4] / "roles/repository/templates"
KEY = "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nfirst\n-----END PGP PUBLIC KEY BLOCK-----\n"


def render_files(base: str, version: str, chosen: str, **variables: Any) -> dict[str, str]:
    """Render the role's files for a declared version and the release that preflight chose."""
    release = release_source(version, chosen)
    values = {
        "repository_uri": f"{base}/{release['folder']}/Debian/12",
        "repository_suite": "stable",
        "repository_components": "opennebula",
        "repository_allow_standin": False,
        "__repository_release": release,
        "__repository_node_js": True,
        **variables,
    }
    loader = jinja2.Environment(loader=jinja2.FileSystemLoader(TEMPLATES), trim_blocks=True, autoescape=False)  # noqa: S701
    loader.filters["bool"] = boolean
    names = {"source": "opennebula.sources.j2", "preferences": "opennebula.pref.j2"}
    return {option: loader.get_template(name).render(values) for option, name in names.items()}


def query_candidate(etc: Path, state: Path) -> str:
    """Return the version of OpenNebula that apt installs with these files."""
    source = etc / "sources.list.d/opennebula.sources"
    # Point the source at the keyring in the test directory instead of /etc/apt.
    source.write_text(source.read_text().replace("/etc/apt/", f"{etc}/"))
    options = [
        f"--option={name}={value}"
        for name, value in {
            "Dir::Etc": etc,
            "Dir::State": state,
            "Dir::State::status": "/dev/null",
            "Dir::Cache": state / "cache",
            "APT::Sandbox::User": "root",
        }.items()
    ]
    (state / "lists/partial").mkdir(parents=True)
    subprocess.run(["apt-get", *options, "update"], check=True, capture_output=True)
    result = subprocess.run(["apt-cache", *options, "policy", "opennebula"], check=True, capture_output=True, text=True)
    return result.stdout.partition("Candidate: ")[2].split()[0]


def test_apt_is_pinned_to_the_chosen_release(run: Run, tmp_path: Path) -> None:
    build_repository(tmp_path)
    with serve(tmp_path) as site:
        base = f"{site}/enterprise"
        given = {"key": f"{base}/repo2.key", "token": TOKEN, "token_for": base, "folder": str(tmp_path / "apt")}
        result = run("repository_source", **render_files(base, "", "6.10.4"), **given)
        assert len(result["written"]) == 4 and TOKEN.partition(":")[2] not in str(result)
        assert query_candidate(tmp_path / "apt", tmp_path / "state") == "6.10.4-1"


def test_apt_auth_file_is_root_only_and_removed_when_the_token_is_unset(run: Run, tmp_path: Path) -> None:
    given = {**render_files("https://repo.example.com", "6.10.5", ""), "key": "/unread", "key_text": KEY}
    given.update(folder=str(tmp_path), token_for="https://repo.example.com")
    login = tmp_path / "auth.conf.d/nebula-ha.conf"
    assert str(login) in run("repository_source", check=True, token=TOKEN, **given)["written"]
    assert list(tmp_path.iterdir()) == []
    assert run("repository_source", token=TOKEN, **given)["changed"]
    assert login.read_text() == "machine https://repo.example.com login subscriber password kX3vR8mQ2pLw\n"
    assert login.stat().st_mode & 0o777 == 0o600
    assert not run("repository_source", token=TOKEN, **given)["changed"]
    login.chmod(0o644)
    assert run("repository_source", token=TOKEN, **given)["written"] == [str(login)]
    assert login.stat().st_mode & 0o777 == 0o600
    assert run("repository_source", **given)["written"] == [str(login)]
    assert not login.exists()


@pytest.fixture
def configure(run, tmp_path, monkeypatch):
    def write(fetched, version="6.10.4", key="https://repo.example.com/repo2.key", **options):
        monkeypatch.setattr(repository_source, "fetch_key", lambda *_arguments: fetched)
        options.update(key=key, folder=str(tmp_path), policy_rc_d=str(tmp_path / "policy"))
        return run("repository_source", **render_files("https://x", version, ""), **options)

    assert write((KEY, ""))["changed"]
    return write


def test_signing_key_is_renewed_although_the_source_is_unchanged(configure, tmp_path):
    keyring, extended = tmp_path / "keyrings/opennebula.asc", KEY.replace("first", "extended")
    assert configure((extended, ""), check=True)["changed"] and keyring.read_text() == KEY
    assert configure((extended, ""))["written"] == [str(keyring)] and keyring.read_text() == extended
    again = configure((extended, ""))
    assert not again["changed"] and not again["warnings"]


@pytest.mark.parametrize("fetched", [("", "Could not resolve 'x'"), ("<html>Log in</html>", ""), (KEY[:40], "")])
def test_unavailable_signing_key_fails_only_a_new_source_or_a_local_path(configure, tmp_path, fetched):
    kept = configure(fetched)
    assert not kept["changed"] and "Cannot renew" in kept["warnings"][0]
    for failed in (configure(fetched, "6.10.5"), configure(fetched, key="/srv/one-repo/key.asc")):
        assert failed["failed"] and "Correct one_source_key" in failed["msg"]
    assert (tmp_path / "keyrings/opennebula.asc").read_text() == KEY


def test_possible_leftover_policy_rc_d_is_reported_and_kept(run: Run, tmp_path: Path) -> None:
    policy = tmp_path / "policy-rc.d"
    given = {**render_files("https://repo.example.com", "6.10.5", ""), "key": "/unread", "key_text": KEY}
    given.update(folder=str(tmp_path / "apt"), policy_rc_d=str(policy))
    policy.write_text("#!/bin/sh\nexit 101\n")
    assert str(policy) in run("repository_source", **given)["warnings"][0]
    assert policy.exists()
    policy.write_text("#!/bin/sh\n# what its owner wants\nexit 101\n")
    assert run("repository_source", **given)["warnings"] == []


@pytest.mark.parametrize("credentials", ["user:s3cret", "s3cret", "user:p@s3cret"])
def test_credentials_in_a_url_are_written_but_not_shown(run: Run, tmp_path: Path, credentials: str) -> None:
    given = {"folder": str(tmp_path), "policy_rc_d": str(tmp_path / "policy"), "key": "/unused", "key_text": KEY}
    # The second run removes the credentials, which are then only in the old side of the diff.
    for url in (f"https://{credentials}@repo.example.org", "https://repo.example.org"):
        result = run("repository_source", **given, **render_files(url, "6.10", "6.10.5"))
        assert result["changed"] and "s3cret" not in str(result)
        assert url in (tmp_path / "sources.list.d/opennebula.sources").read_text()
