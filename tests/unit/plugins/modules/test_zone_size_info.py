# SPDX-License-Identifier: Apache-2.0
"""Large objects and log records, in a real MariaDB."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._raft.large_records import LARGE
from ansible_collections.nebula.ha.plugins.module_utils._raft.rejected_records import packed

from tests.support.doubles.mariadb import ZONE_SCHEMA, needs_mariadb

pytestmark = needs_mariadb


@pytest.fixture(scope="module")
def where(servers):
    """Fill a database with large and small rows. The large records compress as well as zlib can."""
    large, small = packed("x" * (LARGE + 1)), packed("x" * LARGE)
    records = enumerate([large, small, large, "damaged " * 999, small, large], 1)
    servers[1].sql(
        ZONE_SCHEMA.replace("opennebula", "sizes")
        + f"INSERT INTO document_pool VALUES (1, 'a', REPEAT('x', {LARGE})), (2, 'b', REPEAT('x', {2 * LARGE}));"
        + f"INSERT INTO user_pool VALUES (7, 'c', REPEAT('x', {3 * LARGE}));"
        + "".join(f"INSERT INTO logdb VALUES ({index}, 1, 0, '{stored}');" for index, stored in records)
    )
    return {"database": "sizes", "socket": str(servers[1].socket)}


def test_large_objects_are_named_with_the_remedy(run, where):
    result = run("zone_size_info", **where)
    assert (result["objects"], result["records"]) == (["user 7 (3.0 MiB)", "document 2 (2.0 MiB)"], [])
    assert "user 7 (3.0 MiB), document 2 (2.0 MiB). Shrink them" in result["warnings"][0]
    assert "onedb purge-done" in result["warnings"][0]


@pytest.mark.parametrize(("applied", "records"), [(2, [3, 6]), (3, [3, 6]), (4, [6]), (6, [])])
def test_large_record_counts_until_all_servers_are_past_it(run, where, applied, records):
    assert run("zone_size_info", applied=applied, **where)["records"] == records


@pytest.mark.parametrize("missing", ["database", "socket"])
def test_new_front_end_has_nothing_large(run, where, missing):
    result = run("zone_size_info", **{**where, missing: "none"})
    assert (result["failed"], result["objects"], result["warnings"]) == (False, [], [])
