"""Owners get only the named operations."""

from ansible_collections.nebula.ha.plugins.module_utils._opennebula import oned_conf
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.vm_operations import MANAGE, grant, revoke

TEXT = 'VM_ADMIN_OPERATIONS = "migrate, resched,\n    backup, restore"\nVM_MANAGE_OPERATIONS = "hold,\n    exec"\n'
OPERATIONS = ["backup", "restore"]


def test_operations_move_once():
    after = grant(TEXT, OPERATIONS, [])
    assert [entry.value for entry in oned_conf.parse(after)] == ["migrate, resched", "hold, exec, backup, restore"]
    assert grant(after, OPERATIONS, []) == after


def test_operators_own_list_stays():
    assert grant(TEXT, OPERATIONS, [MANAGE]) == TEXT


def test_revoked_operations_need_the_right_admin_again():
    after = revoke(grant(TEXT, OPERATIONS, []), OPERATIONS, [])
    assert [entry.value for entry in oned_conf.parse(after)] == ["migrate, resched, backup, restore", "hold, exec"]
