# SPDX-License-Identifier: Apache-2.0
"""OpenNebula's repository and its credentials are found in apt's files."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.survey import find_login, find_repository
from hypothesis import given, settings
from hypothesis import strategies as st

URI = "https://packages.example.org/repo/7.4/Debian/13"
DEBIAN = {"sources.list": "deb http://deb.example.org/debian trixie main\n"}


@pytest.mark.parametrize(
    ("name", "text", "expected"),
    [
        ("opennebula.list", f"deb {URI} stable opennebula", (URI, "")),
        ("cloud.list", f"# old\r\ndeb [signed-by=/k.gpg arch=amd64] {URI}/ stable opennebula\r\n", (URI, "")),
        ("opennebula.list", f"deb {URI.replace('//', '//me:p%40ss@')} stable opennebula", (URI, "me:p@ss")),
        ("opennebula.list", "deb [trusted=yes] file:/srv/one ./", ("file:/srv/one", "")),
        ("a.sources", f"URIs: http://other\n\nTypes: deb\n# x\nURIs: {URI}\nComponents: opennebula\n", (URI, "")),
        ("opennebula.sources", f"URIs: {URI}\nEnabled: no\n", ("", "")),
        ("opennebula.list", f"#deb {URI} stable opennebula\ndeb-src {URI} stable opennebula", ("", "")),
    ],
)
def test_repository_is_found_in_both_source_formats(name: str, text: str, expected: tuple[str, str]) -> None:
    assert find_repository({**DEBIAN, name: text}) == expected


def test_login_is_taken_from_the_repositorys_own_entry() -> None:
    text = "machine other.example.org login a password b\nmachine https://packages.example.org\nlogin me\npassword pw\n"
    assert find_login(text, URI) == "me:pw"
    assert find_login(text, "https://third.example.org") == ""


@settings(max_examples=50, derandomize=True, deadline=None)
@given(st.text("abc:@/%", min_size=1), st.text())
def test_repository_uri_never_contains_the_credentials(credentials: str, noise: str) -> None:
    line = f"deb {URI.replace('//', f'//{credentials}@')} stable opennebula"
    assert find_repository({"opennebula.list": f"{line}\n{noise}"})[0] == URI
