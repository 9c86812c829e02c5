"""An application of two anti-affine VMs keeps responding while the node of one dies."""

import time

import pytest

from tests.support.guests import application, qemu, trial
from tests.support.guests.client import Client, pause
from tests.support.guests.scenario import GROUP, responds
from tests.support.zone.api import wait_for

MEMBER = f'VMGROUP = [ VMGROUP_NAME = "{GROUP}", ROLE = "app" ]'
# The application's longest allowed pause, well below the time of a failover. It is not zero, because a guest is slow
# while another boots on the same cores.
LONGEST_PAUSE_S = 10.0


def longest_pause(address, during):
    """Return the longest time in which the balancer gave no response."""
    with Client(address, trial.REQUEST_TIMEOUT_S, 0.3) as user:
        trial.served(user)
        during()
        return max(pause(user.answers), time.monotonic() - user.answers[-1].at)


@pytest.mark.soak
def test_anti_affine_vms_share_the_surviving_node_until_the_failed_node_returns(site, play, figures, tmp_path):
    """Outages are not measured while health.yml runs, because it starves the emulated guests of CPU time."""
    first, second = site.start("web-1", MEMBER, "node1"), site.start("web-2", MEMBER, "node2")

    def fail_over():
        site.bmcs.defective.add("node1")
        trial.power(site, first)
        site.running(first.name, "node2")
        assert responds(first)

    def separate():
        trial.heal(site)
        assert wait_for(lambda: len({vm.node for vm in site.guests().values()}) == 2, bool, 180)
        assert {qemu.running(site, vm).node for vm in (first, second)} == {"node1", "node2"}
        assert responds(first) and responds(second)

    with (
        application.balancer([first.address, second.address], tmp_path) as address,
        Client(first.address, trial.REQUEST_TIMEOUT_S, 1) as one,
        Client(second.address, trial.REQUEST_TIMEOUT_S, 1) as other,
    ):
        trial.served(one)
        trial.served(other)
        failover = longest_pause(address, fail_over)
        assert play.health().severity("vm_group_conflict", GROUP) == "advice"
        migration = longest_pause(address, separate)
        assert (one.end(), other.end()) == ([], [])
    figures.append(f"balancer of two VMs: no response for {failover:.1f} s in failover, {migration:.1f} s in migration")
    assert max(failover, migration) < LONGEST_PAUSE_S
    assert [len({answer.record.boot for answer in client.answers}) for client in (one, other)] == [2, 1]
