# SPDX-License-Identifier: Apache-2.0
"""The parser of the kernel's mount table."""

import re

from ansible_collections.nebula.ha.plugins.module_utils._system.mounts import Mount, parse_mounts
from hypothesis import given, settings
from hypothesis import strategies as st

FIELD = st.text("a04:/-# \t\n\\é\u2028")


def escape(field):
    return re.sub(r"[ \t\n\\#]", lambda match: f"\\{ord(match[0]):03o}", field)


@settings(max_examples=60)
@given(FIELD, FIELD)
def test_escaped_paths_in_mountinfo_are_parsed_back_unchanged(path, source):
    line = f"83 82 0:55 / /{escape(path)} rw shared:7 - nfs4 {escape(source)} rw,hard\n"
    assert parse_mounts(line) == {f"/{path}": Mount("nfs4", source, ("rw", "hard"))}


def test_last_mount_at_a_path_wins(fixtures):
    text = (fixtures / "cloud/mountinfo.txt").read_text()
    mounts = parse_mounts(text + text.replace("10.213.92.51:/one", "elsewhere:/two"))
    assert mounts["/var/lib/one/datastores"].source == "elsewhere:/two" and "/var/lib/one" not in mounts
