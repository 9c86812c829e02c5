# SPDX-License-Identifier: Apache-2.0
"""The agent reports its host's shutdown before any VM has ended."""

import socket
from pathlib import Path
from types import SimpleNamespace

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.agent import service
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.config import Config
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import Policy

AGENT = "5 1 900 python3 nebula-vm-failover agent\n"
TRANSFER = "31 1 9 bash -s\n32 31 9 rbd clone one/one-3@snap one/one-3-5-0\n"


def test_shutdown_is_reported_with_the_end_of_the_last_transfer(tmp_path, monkeypatch):
    monkeypatch.setattr(socket, "create_server", lambda *_address, **_options: None)
    agent = service.Agent(Config("", Path(), {"n": ""}, {}, (), "", Policy(), name="n"), tmp_path)

    def observe(system, processes):
        outputs = {"systemctl": system, "ps": processes}
        monkeypatch.setattr(service.process, "run", lambda name, *_rest, **_more: SimpleNamespace(stdout=outputs[name]))
        agent.watch_shutdown()
        return agent.report().shutting_down, agent.report().drivers_idle

    assert observe("degraded\n", AGENT) == (False, False)
    assert observe("stopping\n", AGENT + TRANSFER) == (True, False)
    assert observe("stopping\n", AGENT) == (True, True)
