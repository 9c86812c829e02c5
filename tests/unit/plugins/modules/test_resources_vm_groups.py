# SPDX-License-Identifier: Apache-2.0
"""Declared VM groups converge in one run, as far as oned allows."""

from ansible_collections.nebula.ha.plugins.module_utils._resources.comparison import KINDS, parse_one
from ansible_collections.nebula.ha.plugins.module_utils._resources.vm_group_plan import plan_group
from ansible_collections.nebula.ha.plugins.module_utils._resources.vm_group_reader import declared_groups

from .test_resources_convergence import maria, server, values, zone  # noqa: F401

APP = {"NAME": "app", "POLICY": "ANTI_AFFINED"}


def test_vm_group_is_created_with_host_names_resolved_to_ids_and_can_be_extended(zone):  # noqa: F811
    assert zone.call("vmgrouppool.info", -2, -1, -1) == "<VM_GROUP_POOL></VM_GROUP_POOL>"
    group = {"ROLE": [APP, {"NAME": "db", "HOST_AFFINED": ["node1", 77]}], "NEBULA_HA_STRICT": True}
    assert zone.declare("vm_groups", group, check=True)["changed"]
    assert "the zone has no host node1" in zone.declare("vm_groups", group)["msg"]
    assert zone.read("vm_groups") is None
    host = zone.call("host.allocate", "node1", "dummy", "dummy", -1)
    stored = zone.converge("vm_groups", group)
    assert values(stored, "ROLES/ROLE/HOST_AFFINED") == [f"{host},77"]
    assert [(item.tag, item.text) for item in stored.find("TEMPLATE")] == [("NEBULA_HA_STRICT", "YES")]

    stored = zone.converge("vm_groups", {"ROLE": [APP, "cache"], "ANTI_AFFINED": ["app", "cache"], "PERMISSIONS": 644})
    assert values(stored, "ROLES/ROLE/NAME") == ["app", "db", "cache"]
    assert values(stored, "TEMPLATE/ANTI_AFFINED") + values(stored, "PERMISSIONS/OTHER_U") == ["app, cache", "1"]


def test_vm_group_policies_and_rules_change_in_an_order_that_oned_accepts(zone):  # noqa: F811
    zone.converge("vm_groups", {"ROLE": [APP, "db", "cache"], "AFFINED": "db, cache"})
    roles = [{**APP, "POLICY": "NONE"}, {**APP, "NAME": "db"}, "cache"]
    stored = zone.converge("vm_groups", {"ROLE": roles, "AFFINED": "app, cache"})
    assert values(stored, "ROLES/ROLE/POLICY") == ["NONE", "ANTI_AFFINED"]


def test_template_references_a_declared_vm_group_with_its_owner_uid(zone):  # noqa: F811
    template = {"VMGROUP": {"VMGROUP_NAME": zone.name, "ROLE": "app"}}
    runs = [zone.declare("templates", template, vm_groups={zone.name: {"ROLE": APP}}) for _run in range(2)]
    assert [result["changed"] for result in runs] == [True, False]
    assert values(zone.read("templates"), "TEMPLATE/VMGROUP/VMGROUP_UID") == ["0"]


def test_vm_group_role_lists_its_member_vms(zone):  # noqa: F811
    zone.converge("vm_groups", {"ROLE": [APP, "db"]})
    template = f'CPU = 1\nMEMORY = 64\nVMGROUP = [ VMGROUP_NAME = "{zone.name}", ROLE = "app" ]'
    first, second = (zone.call("vm.allocate", template, True) for _vm in range(2))
    assert values(zone.read("vm_groups"), "ROLES/ROLE/VMS") == [f"{first},{second}"]


def test_vm_group_with_vms_gets_only_the_changes_that_oned_accepts():
    roles = "<ROLE><ID>0</ID><NAME>app</NAME><VMS>4,7</VMS></ROLE><ROLE><ID>1</ID><NAME>db</NAME></ROLE>"
    found = parse_one(KINDS["vm_groups"], f"<VM_GROUP><ROLES>{roles}</ROLES><TEMPLATE/></VM_GROUP>")
    wanted = {"ROLE": [APP, {"NAME": "db", "POLICY": "AFFINED"}, "cache"], "NEBULA_HA_STRICT": True}
    plan = plan_group(declared_groups({"web": wanted})["web"], found)
    assert [role["NAME"] for _old, role in (*plan.before, *plan.after)] == ["db", "cache"]
    assert not plan.update_template
    role, group = plan.warnings
    assert "the role app" in role and "NEBULA_HA_STRICT" in group and "VMs (4, 7)" in group
