"""Tenants' backup jobs. test_retention.py covers the locks."""

import xml.etree.ElementTree as ET
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.owners import protection

from tests.unit.plugins.daemons.backup import documents


@pytest.mark.parametrize(("user", "updates"), [(5, ["1"]), (2, [])])
def test_only_an_administrators_job_keeps_other_users_vms(user, updates):
    job = ET.fromstring(f"<J><ID>3</ID><UID>{user}</UID><TEMPLATE><BACKUP_VMS>1,2</BACKUP_VMS></TEMPLATE></J>")
    group = ET.fromstring("<GROUP><USERS><ID>0</ID><ID>2</ID></USERS></GROUP>")
    zone = Mock(pool=lambda _kind: [job], read=lambda method, *_: group if "group" in method else job)
    zone.vm_records.return_value = [documents.vm(1, uid=5), documents.vm(2, uid=6)]
    protection.reclaim_vms(zone)
    assert [call.args[2].split('"')[1] for call in zone.call.call_args_list] == updates
