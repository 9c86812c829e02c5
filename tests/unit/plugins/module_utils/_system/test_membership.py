# SPDX-License-Identifier: Apache-2.0
"""What a host knows about the other hosts."""

from pathlib import Path

from ansible_collections.nebula.ha.plugins.module_utils._system import membership
from hypothesis import given
from hypothesis import strategies as st

ROLES = Path(__file__).resolve().parents[5] / "roles"


@given(st.dictionaries(st.text("ab1-.", min_size=1), st.ip_addresses().map(str)), st.sampled_from(["", " alias"]))
def test_only_the_block_of_the_cloud_names_members(members, alias):
    lines = [f"{address} {name}{alias}" for name, address in members.items()]
    block = [membership.MARKER.format("BEGIN"), *lines, membership.MARKER.format("END")]
    assert membership.parse_members("\n".join(["127.0.0.1 localhost", *block, "192.0.2.9 nas"])) == members
    assert membership.parse_members("\n".join(lines)) == {}


def test_roles_write_what_is_read():
    assert membership.MARKER.format("{mark}") in (ROLES / "common/tasks/main.yml").read_text()
    assert f" /{membership.MISSED}\n" in (ROLES / "absence/vars/main.yml").read_text()


def test_no_host_has_missed_a_run_until_one_is_recorded(tmp_path):
    assert membership.read_missed(str(tmp_path)) == []
    (tmp_path / membership.MISSED).parent.mkdir(parents=True)
    (tmp_path / membership.MISSED).write_text("one1\none3\n")
    assert membership.read_missed(str(tmp_path)) == ["one1", "one3"]
