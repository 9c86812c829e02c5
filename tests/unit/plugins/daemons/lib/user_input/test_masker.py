# SPDX-License-Identifier: Apache-2.0
"""Secrets are hidden wherever a response is split."""

from __future__ import annotations

import re

from hypothesis import given
from hypothesis import strategies as st

from plugins.daemons.lib.user_input.ciphertext import Masker, mask

NAMES = re.compile("PASSWORD")
PIECES = [b"&lt;PASSWORD&gt;&lt;![CDATA[", b"&lt;NAME&gt;&lt;![CDATA[", b"]]&gt;", b"]", b"marker", b"x" * 1020]


@given(st.lists(st.sampled_from(PIECES), max_size=12), st.sampled_from([1, 5, 17, 1024, 1500]))
def test_parts_give_the_same_result_as_the_whole(pieces, size):
    whole, masker = b"".join(pieces), Masker(NAMES)
    parts = [masker.feed(whole[start : start + size], is_last=False) for start in range(0, len(whole), size)]
    assert b"".join(parts) + masker.feed(b"", is_last=True) == mask(whole, NAMES)


def test_response_without_values_is_not_held_back():
    assert len(Masker(NAMES).feed(b"&lt;ID&gt;1&lt;/ID&gt;" * 1000, is_last=False)) > 20_000
