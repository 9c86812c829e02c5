"""Tenants' backup jobs. test_retention.py covers the locks."""

import xml.etree.ElementTree as ET
from unittest.mock import Mock

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.owners import protection

from tests.unit.plugins.daemons.backup import documents
from tests.unit.plugins.daemons.backup.oned import REFUSAL


@pytest.mark.parametrize(("user", "updates"), [(5, ["1"]), (2, [])])
def test_only_an_administrators_job_keeps_other_users_vms(user, updates):
    job = ET.fromstring(f"<J><ID>3</ID><UID>{user}</UID><TEMPLATE><BACKUP_VMS>1,2</BACKUP_VMS></TEMPLATE></J>")
    group = ET.fromstring("<GROUP><USERS><ID>0</ID><ID>2</ID></USERS></GROUP>")
    zone = Mock(pool=lambda _kind: [job], read=lambda method, *_: group if "group" in method else job)
    zone.vm_records.return_value = [documents.vm(1, uid=5), documents.vm(2, uid=6)]
    protection.reclaim_vms(zone)
    assert [call.args[2].split('"')[1] for call in zone.call.call_args_list] == updates


def test_job_of_own_vms_keeps_its_lock_and_a_refusal_does_not_stop_the_rest():
    job = "<J><ID>{0}</ID><UID>5</UID><LOCK/><TEMPLATE><BACKUP_VMS>{0}</BACKUP_VMS></TEMPLATE></J>"
    zone = Mock(read=lambda *_: ET.Element("GROUP"), call=Mock(side_effect=REFUSAL))
    zone.pool.return_value = [ET.fromstring(job.format(vm)) for vm in (1, 2, 3)]
    zone.vm_records.return_value = [documents.vm(1, uid=5), documents.vm(2, uid=6), documents.vm(3, uid=6)]
    protection.reclaim_vms(zone)
    assert [call.args[1] for call in zone.call.call_args_list] == [2, 3]
