# SPDX-License-Identifier: Apache-2.0
"""The HA manager ends a timed pause."""

from __future__ import annotations


def test_node_is_fenced_only_after_the_ha_pause_has_expired(site):
    site.inject("timed pause", seconds=30)
    site.inject("link")
    site.run(28)
    assert (site.bmc_log, bool(site.cloud.pause)) == ([], True)
    site.until(lambda: site.bmc_log, 20)
    assert site.cloud.pause == ""
