# SPDX-License-Identifier: Apache-2.0
"""What differs between OpenNebula's release series is data in series.py."""

import re
from pathlib import Path

from plugins.module_utils._opennebula.series import FIRST_NODE_SCRIPTS, SERIES

ROLES = Path(__file__).resolve().parents[2] / "roles"
READ = re.compile(r"'(\w+)' \| nebula\.ha\.of_series")


def test_every_opennebula_release_series_defines_the_fields_that_roles_read():
    paths = [*ROLES.rglob("*.yml"), *ROLES.rglob("*.j2")]
    fields = {field for path in paths for field in READ.findall(path.read_text(encoding="utf-8"))}
    assert fields
    values = {(name, field): getattr(series, field) for name, series in SERIES.items() for field in fields}
    assert [key for key, value in values.items() if not value and value is not False] == []


def test_only_the_table_of_series_names_the_directories_of_a_node():
    directories = {path for series in SERIES.values() for path in (series.node_scripts, series.node_probe_data)}
    names = [path.lstrip("/").encode() for path in (FIRST_NODE_SCRIPTS, *directories)]
    files = (path for top in ("playbooks", "plugins", "roles") for path in (ROLES.parent / top).rglob("*"))
    code = (path for path in files if path.is_file() and path.suffix not in (".md", ".pyc"))
    assert {path.resolve().name for path in code if any(map(path.read_bytes().count, names))} == {"series.py"}
