"""SIGSTOP to each resident program in turn ends with its restart, or with its name in health."""

from __future__ import annotations

import pytest

from tests.support.guests.cloud import Site
from tests.support.residents import freeze, list_residents

pytestmark = pytest.mark.slow


def test_no_frozen_program_goes_unnoticed(site: Site) -> None:
    host = next(name for name in ("one2", "one3") if name != site.leader().name)

    def shell(script: str) -> str:
        return site.shell(host, script, 120)

    client = shell("pidof ceph-fuse")
    outcomes = {unit: freeze(shell, unit) for unit in list_residents(shell)}
    assert all(outcomes.values()), outcomes
    assert outcomes["nebula-cephfs"] == "named"
    assert outcomes["nebula-vm-guard"] == "restarted"
    assert shell("pidof ceph-fuse") == client
    site.wait_until_healthy()
