# SPDX-License-Identifier: Apache-2.0
"""Journal excerpts keep the error and hide secrets."""

import random
import string

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system.journal import HIDDEN, LINES, excerpt


@pytest.mark.parametrize(
    "prefix",
    ["#<Client @one_auth=", "DB=BACKEND=mysql,PASSWD=", '{"password": ', ":token=>", "mysql://one:", "as serveradmin:"],
)
def test_journal_excerpt_hides_secrets(prefix):
    rng = random.Random(1)
    for _ in range(200):
        secret = "x" + "".join(rng.choices(string.ascii_letters + string.punctuation, k=rng.randrange(30)))
        assert excerpt(f"{prefix}{secret}@db") == f"  {prefix}{HIDDEN}"


def test_journal_excerpt_keeps_the_error_and_drops_backtraces_and_repeats():
    error = "CloudAuth::Error: cannot reach http://127.0.0.1:2633/RPC2"
    crash = [error, *(f"\tfrom server.rb:{line}" for line in range(50)), "Failed with result 'exit-code'."]
    assert excerpt("\n".join(crash * 3)) == f"  {error}\n  {crash[-1]}"


def test_journal_excerpt_keeps_the_newest_lines():
    assert excerpt("\n".join(map(str, range(100)))).split() == list(map(str, range(100 - LINES, 100)))
