# SPDX-License-Identifier: Apache-2.0
"""A failover turns off oned's capacity check only if nothing but CPU is short."""

from contextlib import nullcontext
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.act.vm_steps import VmSteps
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import Action, Step
from ansible_collections.nebula.ha.plugins.module_utils._api.client import CallError
from ansible_collections.nebula.ha.plugins.module_utils._api.model import Failure, FailureKind

from tests.support.ha_manager.large_site import Site
from tests.support.ha_manager.states import NODES, vm


class Oned:
    """Refuses a move to its only host as HostShare::test_compute does."""

    def __init__(self, site):
        self.site, self.enforced = site, []

    def call(self, method, *arguments):
        if method == "one.host.info":
            return self.site.document().removeprefix("<HOST_POOL>").removesuffix("</HOST_POOL>")
        (host,), enforce = self.site.nodes, arguments[3]
        self.enforced.append(enforce)
        if enforce and (host.cpu < vm().cpu or host.memory < vm().memory):
            detail = f"VM [1] does not fit in host [2]. Not enough {'CPU' if host.cpu < vm().cpu else 'memory'}: 1/0"
            raise CallError("oned", method, Failure(FailureKind.ERROR, detail))
        return 1


@pytest.mark.parametrize(
    ("gib", "cpus", "template", "changes", "enforced", "moves"),
    [
        (1, 1, {}, {}, [True], True),
        (1, 64, {}, {}, [True, False], True),
        (256, 1, {}, {}, [True], False),
        (256, 64, {}, {}, [True], False),
        (1, 1, {"RESERVED_CPU": "100%"}, {}, [True], False),
        (1, 64, {}, {"page_size": 2048}, [True], False),
    ],
)
def test_move_exceeds_only_the_cpu_limit(monkeypatch, gib, cpus, template, changes, enforced, moves):
    site, guest = Site(templates={2: template}), replace(vm(), **changes)
    site.add(2, gib, cpus)
    oned = Oned(site)
    monkeypatch.setattr(VmSteps, "_choose_client", lambda *_arguments: oned)
    with nullcontext() if moves else pytest.raises(CallError):
        VmSteps(oned, None, None)._send(Step(Action.MOVE, NODES[0], guest, NODES[1]), guest)
    assert oned.enforced == enforced
