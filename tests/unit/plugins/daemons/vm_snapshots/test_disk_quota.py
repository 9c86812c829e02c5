# SPDX-License-Identifier: Apache-2.0
"""A disk snapshot, which oned has charged, must leave room for the snapshots of whole VMs."""

from functools import partial
from xml.etree.ElementTree import fromstring

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_snapshots import disk_quota, driver

from .records import CLONE, FILE, VOLATILE, answer, build_vm, tag

LACK = "The {}'s quota {} lacks 1 MiB. Delete a snapshot.\n"


@pytest.mark.parametrize("kind", ["user", "group"])
@pytest.mark.parametrize(
    ("disk", "left", "system_left", "quota"),
    [
        (CLONE, 100, 0, ""),
        (CLONE, 99, 10, "SIZE of datastore 100"),
        (FILE, 0, 10, ""),
        (FILE, 100, 9, "SYSTEM_DISK_SIZE"),
        ({**CLONE, "DATASTORE_ID": 101}, 0, 0, ""),
    ],
)
def test_only_the_disks_own_quota_refuses_its_snapshot(monkeypatch, capsys, kind, disk, left, system_left, quota):
    datastores = tag("DATASTORE", ID=100, SIZE=400 + left, SIZE_USED=400) + tag(
        "DATASTORE", ID=101, SIZE=1, SIZE_USED=2
    )
    system = tag("VM", SYSTEM_DISK_SIZE=20 + system_left, SYSTEM_DISK_SIZE_USED=20)
    owner = {f"{kind[0].upper()}ID": 4}
    vm = build_vm([FILE, disk], **owner)
    vm.find("TEMPLATE").remove(vm.find("TEMPLATE/SNAPSHOT"))
    account = fromstring(tag(kind.upper(), ID=4, DATASTORE_QUOTA=datastores, VM_QUOTA=system))
    answers = {"vm": vm, kind: account, "vmpool": [vm, build_vm([CLONE, VOLATILE], ID=8, **owner)]}
    monkeypatch.setattr(driver, "ask", partial(answer, answers))
    assert (disk_quota.main(["7", "1"]), capsys.readouterr().err) == (
        (1, LACK.format(kind, quota)) if quota else (0, "")
    )


def test_only_the_groups_living_vms_with_snapshots_are_read(monkeypatch):
    vm, other = (build_vm([CLONE], ID=number, GID=4) for number in (7, 8))
    vm.find("TEMPLATE").remove(vm.find("TEMPLATE/SNAPSHOT"))
    group = fromstring(tag("GROUP", ID=4, DATASTORE_QUOTA=tag("DATASTORE", ID=100, SIZE=100)))
    answers = {"vm": vm, "group": group, "vmpool": [vm, other, build_vm(ID=9, GID=5), build_vm(ID=10, GID=4, STATE=6)]}
    results = {}
    monkeypatch.setattr(driver, "ask", lambda *call: results.setdefault(call[0], answer(answers, *call)))
    assert disk_quota.main(["7", "0"]) == 0
    assert results["one.vmpool.infoset"] == [other]
