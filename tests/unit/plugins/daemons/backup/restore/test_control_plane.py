"""The restore of the control plane."""

from __future__ import annotations

from unittest.mock import MagicMock

from ansible_collections.nebula.ha.plugins.daemons.backup import datastore
from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import control_plane
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.control_plane import explain_fsck

# From OpenNebula 7.4.0. The cause goes to standard error, so it precedes the buffered standard output.
FAILED_FSCK = """Unable to parse oned.conf: undefined method `create' for class Augeas
MySQL dump stored in /dev/null
Use 'onedb restore' or restore the DB using the mysql command:
mysql -u user -h server -P port db_name < backup_file

exit
/usr/lib/one/ruby/onedb/fsck.rb:221:in `exit'

Error running fsck version 7.4.0
The database will be restored
"""


def test_failed_fsck_is_reported_with_its_cause_only():
    assert explain_fsck(FAILED_FSCK) == "Unable to parse oned.conf: undefined method `create' for class Augeas"


def test_restored_backup_datastore_gets_the_present_password(monkeypatch):
    config, zone = Config("fe1", {}, password="replaced since"), MagicMock()
    monkeypatch.setattr(control_plane.Zone, "of_leader", lambda _config: zone)
    monkeypatch.setattr(control_plane, "DataRestore", MagicMock())
    monkeypatch.setattr(datastore, "find", lambda _zone, _repository: 100)
    control_plane.ControlPlaneRestore.finish(MagicMock(_config=config, _whole=False))
    method, number, attributes, _merge = zone.call.call_args.args
    assert (method, number) == ("one.datastore.update", 100) and config.vms_password in attributes
