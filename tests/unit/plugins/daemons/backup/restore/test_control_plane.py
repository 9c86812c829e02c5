"""Messages of the control plane's restore."""

from __future__ import annotations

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
