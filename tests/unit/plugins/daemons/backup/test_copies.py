# SPDX-License-Identifier: Apache-2.0
"""The receipts of protected copies."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import copies
from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError


@pytest.mark.parametrize("later", [CloudError("erased"), b"", b"\xff", b"-1", b"9" * 12])
def test_time_of_a_copy_outlasts_its_receipt(monkeypatch, later):
    stored, config = {}, Config("fe1", {}, repository="sftp:backup@nas.invalid:/srv", copies=["safe1"])
    zone = SimpleNamespace(attributes=stored.copy, set_attributes=stored.update)
    monkeypatch.setattr(copies, "run", Mock(side_effect=[b"Welcome\n1000", later]))
    for _ in range(2):
        list(copies.refresh(config, zone))
        assert copies.read_times(stored, ["safe1", "safe2"], 2000) == {"safe1": 1000, "safe2": None}
