"""Owners find the backup datastore before any VM has had a scheduled backup."""

from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import commands, datastore
from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config


@pytest.mark.parametrize(("found", "method"), [(-1, "allocate"), (100, "update")])
def test_site_prepares_the_datastore_and_reports_only_its_creation(monkeypatch, found, method):
    zone = Mock(attributes=dict, call=Mock(return_value=100))
    monkeypatch.setattr(commands, "Zone", Mock(return_value=zone, of_leader=lambda _config: zone))
    monkeypatch.setattr(commands, "open_repository", Mock(return_value=(None, "id")))
    monkeypatch.setattr(datastore, "find", Mock(return_value=found))
    output = " ".join(commands.check(Config("one1", {}, repository="s3:https://s3.invalid/cloud", nodes=["one1"])))
    assert [call.args[0] for call in zone.call.call_args_list] == [f"one.datastore.{method}", "one.datastore.chmod"]
    assert ("was created" in output) == (found < 0)
