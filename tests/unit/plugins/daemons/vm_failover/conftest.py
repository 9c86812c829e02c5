# SPDX-License-Identifier: Apache-2.0
"""A simulated cloud for the HA manager, and a configuration for the tests that need no cloud."""

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.config import Config

from tests.support.ha_manager import scenario
from tests.support.ha_manager.installation import write_config

start, site = scenario.start, scenario.site


@pytest.fixture
def config(tmp_path):
    """Return a leading front-end's configuration, whose file is `config` in tmp_path."""
    addresses = {"node0": "192.0.2.1", "node1": "192.0.2.2"}
    return Config.read(write_config(tmp_path, "http://oned.invalid:2633/RPC2", addresses))
