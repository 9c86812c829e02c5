# SPDX-License-Identifier: Apache-2.0
"""The calls that set an account's quotas."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._resources.account_plan import plan_quotas
from ansible_collections.nebula.ha.plugins.module_utils._resources.account_pools import parse_accounts
from ansible_collections.nebula.ha.plugins.module_utils._resources.account_reader import declared_user_groups

CPU = "<CPU>4</CPU><CPU_USED>2</CPU_USED>"


def plan(stored, **group):
    quotas = f"<QUOTAS><ID>100</ID><VM_QUOTA>{stored and f'<VM>{stored}</VM>'}</VM_QUOTA></QUOTAS>"
    pool = parse_accounts("GROUP", f"<GROUP_POOL><GROUP><ID>100</ID><NAME>red</NAME></GROUP>{quotas}</GROUP_POOL>")
    return list(plan_quotas("group", pool["red"], declared_user_groups({"red": group})["red"], {}))


@pytest.mark.parametrize("key", ["QUOTA", "VM_QUOTA", "vm"])
def test_quota_is_set_under_each_of_its_names(key):
    (step,) = plan(CPU, **{key: {"CPU": 8}})
    assert (step.method, step.after) == ("group.quota", {"QUOTA": [{"CPU": "8"}]})


@pytest.mark.parametrize("stored", ["", f"{CPU}<VCPU_USED>2</VCPU_USED>"])
def test_generic_limit_is_set_once(stored):
    (step,) = plan(stored, QUOTA={"VCPU": 16})
    assert "VCPU" in step.arguments[1]
    assert plan("<VCPU>16</VCPU><VCPU_USED>2</VCPU_USED>", QUOTA={"VCPU": 16}) == []


def test_generic_limit_without_a_counter_is_reported_and_the_others_are_set():
    problem, step = plan(CPU, QUOTA={"VCPU": 16, "CPU": 8})
    assert "does not count its VCPU" in problem.message and not problem.fatal
    assert "VCPU" not in step.arguments[1] and step.after == {"QUOTA": [{"CPU": "8"}]}
