# SPDX-License-Identifier: Apache-2.0
"""apt's sources as people have them."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system.apt_sources import read_sources, retarget
from hypothesis import given
from hypothesis import strategies as st

URL = "http://bookworm.example.org/bookworm"


def convert(name, text):
    return retarget(name, text, "bookworm", "trixie")


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (f"deb {URL} bookworm main # bookworm\n", f"deb {URL} trixie main # bookworm\n"),
        (f" deb-src\t{URL}  bookworm-security main", f" deb-src\t{URL}  trixie-security main"),
        (f"deb [ a=b c=/bookworm ] {URL} bookworm main\r\n", f"deb [ a=b c=/bookworm ] {URL} trixie main\r\n"),
        ("deb http://[2001:db8::1]/debian bookworm main", "deb http://[2001:db8::1]/debian trixie main"),
        (f"deb {URL} bookworm-backports main\n", f"# deb {URL} bookworm-backports main\n"),
        ("deb cdrom:[Debian 12 _Bookworm_]/ bookworm main", "# deb cdrom:[Debian 12 _Bookworm_]/ bookworm main"),
        (f"#deb {URL} bookworm main", None),
        (f"deb {URL} stable main", None),
        (f"deb {URL} ./", None),
    ],
)
def test_one_line_format(before, after):
    assert convert("sources.list", before) == (after or before)


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("Suites: bookworm bookworm-updates bookworm-backports\n", "Suites: trixie trixie-updates\n"),
        ("suites:bookworm\n# old\n  bookworm-updates\nA: b\n", "suites: trixie trixie-updates\n# old\nA: b\n"),
        (
            "A: b\nSuites: bookworm-backports\n\nSuites: bookworm",
            "# A: b\n# Suites: bookworm-backports\n\nSuites: trixie",
        ),
        ("Suites: bookworm\nEnabled: no\n", None),
        (f"# Suites: bookworm\nURIs: {URL}\nSuites: nodistro\n", None),
    ],
)
def test_deb822_format(before, after):
    assert convert("debian.sources", before) == (after or before)


WORDS = ["deb ", f"{URL} ", "Suites: ", "bookworm", "-backports", "-updates", " ", "\n", "\n\n", "#", "[a=b] ", "main"]


@given(st.sampled_from(["a.list", "a.sources"]), st.lists(st.sampled_from(WORDS)).map("".join))
def test_second_conversion_changes_nothing(name, text):
    once = convert(name, text)
    assert convert(name, once) == once
    assert retarget(name, text, "buster", "bullseye") == text


def test_only_the_files_that_apt_reads_are_listed(tmp_path):
    parts = tmp_path / "etc/apt/sources.list.d"
    parts.mkdir(parents=True)
    for name in ("a.list", "b.sources", "a.list.save", "my copy.list", "opennebula.sources"):
        (parts / name).write_bytes(b"# \xe9\n")
    assert [path.name for path in read_sources(tmp_path)] == ["a.list", "b.sources"]
