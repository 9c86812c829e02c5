"""The drill's step `tenant`. It needs a healthy cloud, so no other file may run meanwhile."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.guests.cloud import Site
from tests.support.new_inventory import Operator


@pytest.mark.usefixtures("backups")
def test_all_checks_pass_and_leave_nothing(site: Site, operator: Operator, tmp_path: Path) -> None:
    rules, page = site.call("one.acl.info"), tmp_path / "drill.html"
    operator.run("drill", f"--extra-vars=drill_steps=tenant drill_report={page}").must_succeed()
    assert ">Passed</td>" in page.read_text()
    assert "Not checked" not in page.read_text()
    assert site.call("one.acl.info") == rules
    assert "nebula-drill" not in site.call("one.userpool.info") + site.call("one.vnpool.info", -2, -1, -1)
