"""The roles install without Recommends, so they must name every OpenNebula package that they use."""

import re
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import SERIES

ROOT = Path(__file__).parents[2]
RECORDED = ROOT / "lab/standin/packages/tests/recorded"
WEB_ROLES = {series.web for series in SERIES.values()}


def units_by_package(series):
    rows = (line.split("\t") for line in (RECORDED / series.name / "package-files.tsv").read_text().splitlines())
    return {(row[0], Path(row[3]).stem) for row in rows if row[3].startswith("/lib/systemd/system/")}


@pytest.mark.parametrize("series", SERIES.values(), ids=SERIES)
def test_every_opennebula_unit_that_a_role_uses_is_in_an_explicitly_installed_package(series):
    roles = (role for role in (ROOT / "roles").iterdir() if role.name not in WEB_ROLES - {series.web})
    text = "".join(path.read_text() for role in roles for path in role.glob("tasks/**/*.yml"))
    used = set(re.findall(r"\bopennebula(?:-[a-z]+)*", text))
    needed = {package for package, unit in units_by_package(series) if unit in used}
    assert series.web_packages[0] in needed
    assert needed <= {*series.frontend_packages, *series.web_packages, *series.leader_packages}
