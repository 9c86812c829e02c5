# SPDX-License-Identifier: Apache-2.0
"""The HA manager ends a timed pause."""

from __future__ import annotations

import pytest

from tests.support.ha_manager import simulated_site

site = simulated_site.site


@pytest.mark.parametrize(("remaining", "fenced"), [(9999, False), (-1, True)])
def test_node_is_fenced_only_after_the_ha_pause_has_expired(site, monkeypatch, remaining, fenced):
    pause = [f"timed {site.unix_time() + remaining:.0f}"]

    def read(*_arguments):
        return f"<ZONE><TEMPLATE><NEBULA_HA_PAUSED>{pause[-1]}</NEBULA_HA_PAUSED></TEMPLATE></ZONE>"

    def update(_cloud, zone, template, _merge):
        pause.append(template.split('"')[1])
        return zone

    monkeypatch.setattr(simulated_site.Cloud, "_zone_info", read)
    monkeypatch.setattr(simulated_site.Cloud, "_zone_update", update, raising=False)
    site.fail_node0()
    site.poll()
    assert ("off" in site.bmc_log, pause[-1] == "") == (fenced, fenced)
