# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import struct

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._ceph.label import MAGIC, Label, parse_label
from hypothesis import given, settings
from hypothesis import strategies as st

from .recorded import FSID, LABEL, UUID

QUICK = settings(max_examples=60)


def encode(meta: dict[str, str]) -> bytes:
    def string(text: str) -> bytes:
        return struct.pack("<I", len(text.encode())) + text.encode()

    pairs = b"".join(string(key) + string(value) for key, value in sorted(meta.items()))
    return LABEL[: LABEL.index(b"main") + 4] + struct.pack("<I", len(meta)) + pairs


def test_recorded_bluestore_label_is_parsed() -> None:
    assert parse_label(LABEL.ljust(4096, b"\0")) == Label(UUID, FSID, 1)


@pytest.mark.parametrize("block", [b"", bytes(4096), b" " + LABEL, MAGIC[:-1]])
def test_non_bluestore_data_has_no_label(block: bytes) -> None:
    assert parse_label(block) is None


@pytest.mark.parametrize("missing", ["ready", "ceph_fsid", "whoami"])
def test_an_unfinished_osd_belongs_to_no_cluster(missing: str) -> None:
    meta = {"ready": "ready", "ceph_fsid": FSID, "whoami": "0"}
    assert parse_label(encode(meta)) == Label(UUID, FSID, 0)
    del meta[missing]
    assert parse_label(encode(meta)) == Label(UUID)


def test_truncated_bluestore_label_counts_as_a_half_created_osd() -> None:
    assert {parse_label(LABEL[:length]) for length in range(len(MAGIC) + 36, len(LABEL))} == {Label(UUID)}


@QUICK
@given(st.dictionaries(st.text(max_size=8), st.text(max_size=20), max_size=4), st.integers(0, 9999))
def test_unknown_bluestore_label_entries_are_ignored(more: dict[str, str], number: int) -> None:
    meta = {**more, "ready": "ready", "ceph_fsid": FSID, "whoami": str(number)}
    assert parse_label(encode(meta)) == Label(UUID, FSID, number)


@QUICK
@given(st.integers(len(MAGIC), len(LABEL)), st.binary(min_size=1, max_size=8))
def test_damaged_bluestore_label_is_still_recognized(offset: int, damage: bytes) -> None:
    label = parse_label(LABEL[:offset] + damage + LABEL[offset + len(damage) :])
    assert label is not None
    assert label.osd is not None or not label.fsid
