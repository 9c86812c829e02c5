"""OpenNebula's DRS refills an empty node by live migration."""

import pytest

from tests.support.guests import qemu, trial
from tests.support.guests.scenario import IDLE, real_only

pytestmark = [pytest.mark.soak, real_only]

DEFAULT_CLUSTER = 0
LARGE = "CPU = 0.4\n"


@pytest.fixture
def rebalancing(site, play):
    play("site", "one_rebalance=balance")
    yield
    play("site")
    assert "ONE_DRS" not in site.call("one.cluster.info", DEFAULT_CLUSTER, False)


@pytest.mark.usefixtures("rebalancing")
def test_drs_rebalancing_live_migrates_a_vm_but_not_those_with_onedrs_blocked(site):
    blocked = [site.instantiate(f"blocked-{n}", f'{IDLE}{LARGE}ONEDRS_BLOCKED = "YES"', "node1") for n in (1, 2)]
    vm = site.start("movable", LARGE, "node1")

    def optimize():
        site.call("one.cluster.optimize", DEFAULT_CLUSTER)
        site.running(vm.name, "node2")

    seen = trial.watched(vm, optimize)
    assert (seen.wrong, seen.restarted) == ([], False)
    assert [qemu.running(site, one).node for one in (*blocked, vm)] == ["node1", "node1", "node2"]
