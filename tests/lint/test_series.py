# SPDX-License-Identifier: Apache-2.0
"""Every field that a role reads with the of_series filter is set for every supported release series."""

import re
from pathlib import Path

from plugins.module_utils._opennebula.series import SERIES

ROLES = Path(__file__).resolve().parents[2] / "roles"
READ = re.compile(r"'(\w+)' \| nebula\.ha\.of_series")


def test_every_opennebula_release_series_defines_the_fields_that_roles_read():
    paths = [*ROLES.rglob("*.yml"), *ROLES.rglob("*.j2")]
    fields = {field for path in paths for field in READ.findall(path.read_text(encoding="utf-8"))}
    assert fields
    values = {(name, field): getattr(series, field) for name, series in SERIES.items() for field in fields}
    assert [key for key, value in values.items() if not value and value is not False] == []
