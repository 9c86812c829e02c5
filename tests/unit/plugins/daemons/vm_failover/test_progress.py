# SPDX-License-Identifier: Apache-2.0
"""The HA manager's signs of life."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from unittest.mock import Mock

from ansible_collections.nebula.ha.plugins.daemons.vm_failover import progress
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.env import env
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.service import HaManager


def test_watchdog_is_notified_within_a_leaders_poll_and_on_a_follower(site):
    beats, polls = site.watch(progress.resident, "beat"), site.watch(HaManager, "poll")
    site.run(2)
    assert len(beats) > len(polls)
    site.leader.leads = None
    site.run(2)
    site.config.alive.unlink()
    beats.clear()
    polls.clear()
    site.run(2)
    assert (len(beats), site.config.alive.exists()) == (len(polls), True)


def test_background_threads_do_not_hide_a_hung_main_loop(config, monkeypatch):
    monkeypatch.setattr(env(), "client", Mock())
    oned = progress.ReportingClient(config, "")
    with ThreadPoolExecutor(1) as pool:
        pool.submit(oned.call, "one.hostpool.info").result()
    assert not config.alive.exists()
    oned.call("one.hostpool.info")
    assert config.alive.exists()
