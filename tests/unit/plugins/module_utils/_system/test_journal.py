# SPDX-License-Identifier: Apache-2.0
"""Journal excerpts keep the error and hide secrets."""

import random
import string

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system.journal import HIDDEN, LINES, excerpt


@pytest.mark.parametrize(
    "before",
    ["#<Client @one_auth=", "DB=BACKEND=mysql,PASSWD=", '{"password": ', ":token=>", "mysql://one:", "as serveradmin:"],
)
def test_secret_is_hidden(before):
    seeded = random.Random(1)
    for _ in range(200):
        secret = "x" + "".join(seeded.choices(string.ascii_letters + string.punctuation, k=seeded.randrange(30)))
        assert excerpt(f"{before}{secret}@db") == f"  {before}{HIDDEN}"


def test_error_survives_backtraces_and_repeats():
    error = "CloudAuth::Error: cannot reach http://127.0.0.1:2633/RPC2"
    crash = [error, *(f"\tfrom server.rb:{line}" for line in range(50)), "Failed with result 'exit-code'."]
    assert excerpt("\n".join(crash * 3)) == f"  {error}\n  {crash[-1]}"


def test_newest_lines_are_kept():
    assert excerpt("\n".join(map(str, range(100)))).split() == list(map(str, range(100 - LINES, 100)))
