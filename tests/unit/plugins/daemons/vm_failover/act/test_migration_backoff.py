# SPDX-License-Identifier: Apache-2.0
"""The HA manager repeats a live migration that fails less and less often."""

from types import SimpleNamespace
from unittest.mock import MagicMock, Mock

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act import vm_steps
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import Action, Step
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.env import env


def test_failing_migration_is_repeated_ever_later_until_it_is_no_longer_needed(monkeypatch):
    clock = SimpleNamespace(now=0)
    monkeypatch.setattr(env(), "now", lambda: clock.now)
    monkeypatch.setattr(vm_steps, "locks", MagicMock())
    monkeypatch.setattr(vm_steps.VmSteps, "_verify", lambda _self, _step, guest, _fenced: guest)
    steps, guest = vm_steps.VmSteps(Mock(), Mock(), Mock()), Mock(id=7, node=1)

    def migrate():
        """Migrate the VM, and return the minutes until that may be repeated."""
        began = clock.now
        assert steps.execute(Step(Action.MIGRATE, Mock(), guest, Mock()), guest, fenced=False)
        while guest.id in steps.migrated():
            clock.now += 60
        return (clock.now - began) // 60

    assert [migrate() for _attempt in range(5)] == [10, 60, 360, 1440, 1440]
    clock.now += 2 * 86400
    assert migrate() == 10
