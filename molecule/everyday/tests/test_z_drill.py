"""The drill's step `tenant`. It needs a healthy cloud, so no other file may run meanwhile."""

from pathlib import Path

import pytest

from tests.support.guests.cloud import Site
from tests.support.new_inventory import Operator
from tests.support.upgrade import require_tenant_drill


@pytest.mark.usefixtures("backups")
def test_all_checks_pass_and_leave_nothing(site: Site, operator: Operator, tmp_path: Path) -> None:
    rules = site.call("one.acl.info")
    require_tenant_drill(operator, tmp_path / "drill.html")
    assert site.call("one.acl.info") == rules
    assert "nebula-drill" not in site.call("one.userpool.info") + site.call("one.vnpool.info", -2, -1, -1)
