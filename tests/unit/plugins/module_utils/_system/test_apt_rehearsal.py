# SPDX-License-Identifier: Apache-2.0
"""The output of apt-get 2.6."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system.apt_rehearsal import parse_megabytes, parse_simulation
from hypothesis import given
from hypothesis import strategies as st

NAMES = st.from_regex(r"[a-z][a-z0-9.+-]{1,9}", fullmatch=True)
VERSIONS = st.from_regex(r"([1-9]:)?[0-9][a-z0-9.+~-]{0,9}", fullmatch=True)


@given(st.dictionaries(NAMES, VERSIONS), st.sampled_from(["", ":i386"]), st.sampled_from(["", "[1:2.0-1] "]))
def test_simulation_lists_new_versions_and_lasting_removals(installs, architecture, old):
    lines = [f"Remv {name} [1] [a:amd64 ]" for name in (*installs, "_gone")]
    lines += [f"Inst {name}{architecture} {old}({new} Debian:13.8/stable [amd64]) []" for name, new in installs.items()]
    assert parse_simulation("\n".join([*lines, "Conf other (1 Debian:13.8/stable [all])"])) == (installs, ["_gone"])


@pytest.mark.parametrize(
    ("line", "expected"),
    [("Need to get 62.4 MB of archives.", 62), ("Need to get 0 B/1,200 MB of archives.", 1200), ("", 0)],
)
def test_download_size(line, expected):
    assert parse_megabytes(line, "of archives") == expected
