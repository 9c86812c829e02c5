# SPDX-License-Identifier: Apache-2.0
"""The HA manager's signs of life."""

from concurrent.futures import ThreadPoolExecutor

from ansible_collections.nebula.ha.plugins.daemons.vm_failover import progress

from tests.support.ha_manager import simulated_site

site = simulated_site.site


def test_watchdog_is_notified_within_a_leaders_poll_and_on_a_follower(site, monkeypatch):
    sent = []
    monkeypatch.setattr(progress.resident, "beat", lambda: sent.append("WATCHDOG=1"))
    site.manager.poll()
    assert len(sent) > 1
    sent.clear()
    site.config.leads.unlink()
    site.config.alive.unlink()
    site.manager.poll()
    assert (sent, site.config.alive.exists()) == (["WATCHDOG=1"], True)


def test_background_threads_do_not_hide_a_hung_main_loop(site):
    with ThreadPoolExecutor(1) as pool:
        pool.submit(progress.ReportingClient(site.config, site.session).hosts).result()
    assert not site.config.alive.exists()
