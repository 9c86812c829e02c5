# SPDX-License-Identifier: Apache-2.0
"""VMs move only to hosts that support their CPU model."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.protection import Setup, evaluate
from ansible_collections.nebula.ha.plugins.module_utils._health.vm_protection import summarize_protection
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import (
    CPU_MODEL,
    SUSPENDED,
    evacuate,
    parse_guests,
    parse_nodes,
    place,
)

from tests.support.ha_manager.states import ACT_POLICY, GIB, NAMES, cloud, report, vm


def cpu(name, models):
    return f"<MODELNAME>{name}</MODELNAME><KVM_CPU_MODELS>{models}</KVM_CPU_MODELS>"


def model(name):
    return f"<CPU_MODEL><MODEL>{name}</MODEL></CPU_MODEL>"


def features(names, name="EPYC"):
    return f"<CPU_MODEL><MODEL>{name}</MODEL><FEATURES>{names}</FEATURES></CPU_MODEL>"


PKU, NO_PKU = (f"<KVM_CPU_FEATURES>{names}</KVM_CPU_FEATURES>" for names in ("aes,pku,x2apic", "aes"))
NEW, OLD = cpu("EPYC 7313", "kvm64 EPYC EPYC-Milan"), cpu("EPYC 7251", "kvm64 EPYC")
MILAN, EPYC, HOST = model("EPYC-Milan"), model("EPYC"), model("host-passthrough")


def hosts(cluster, *templates, driver="kvm"):
    """Return node1 and so on. Each has more free memory than the one before."""
    items = "".join(
        f"<HOST><ID>{n}</ID><NAME>node{n}</NAME><STATE>2</STATE><CLUSTER_ID>0</CLUSTER_ID><VM_MAD>{driver}</VM_MAD>"
        f"<HOST_SHARE><MAX_MEM>{8 * n * GIB}</MAX_MEM><MAX_CPU>800</MAX_CPU></HOST_SHARE>"
        f"<TEMPLATE>{template}</TEMPLATE></HOST>"
        for n, template in enumerate(templates, 1)
    )
    clusters = f"<CLUSTER_POOL><CLUSTER><ID>0</ID><TEMPLATE>{cluster}</TEMPLATE></CLUSTER></CLUSTER_POOL>"
    return parse_nodes(f"<HOST_POOL>{items}</HOST_POOL>", clusters)


def guest(template="", number=1):
    history = "<HISTORY_RECORDS><HISTORY><HID>1</HID></HISTORY></HISTORY_RECORDS>"
    head = f"<ID>{number}</ID><STATE>3</STATE><LCM_STATE>3</LCM_STATE>"
    return parse_guests(f"<VM>{head}<TEMPLATE>{template}</TEMPLATE>{history}</VM>")[0]


# The VM's template, the hosts, and whether the VM can fail over and live-migrate.
CASES = {
    "no model": ("", hosts("", NEW, OLD), True, True),
    "the cluster's model": ("", hosts(MILAN, NEW, OLD), False, False),
    "a shared model": ("", hosts(EPYC, NEW, OLD), True, True),
    "the VM's newer model": (MILAN, hosts(EPYC, NEW, OLD), False, False),
    "the VM's older model": (EPYC, hosts(MILAN, NEW, OLD), True, True),
    "the VM's empty model": (model(""), hosts(MILAN, NEW, OLD), True, True),
    "the source's model": ("", hosts(EPYC, NEW + MILAN, OLD), True, False),
    "the target's older model": ("", hosts(MILAN, NEW, OLD + EPYC), True, False),
    "the target's unusable model": ("", hosts(EPYC, OLD, OLD + MILAN), False, True),
    "EVC overrides the VM": (MILAN, hosts("<EVC_MODE>EPYC</EVC_MODE>", NEW, OLD), True, True),
    "passthrough to an older CPU": (HOST, hosts("", NEW, OLD), True, False),
    "passthrough to a newer CPU": ("", hosts(HOST, OLD, NEW), True, True),
    "passthrough to an older libvirt": (HOST, hosts("", NEW, cpu("EPYC 7313", "kvm64 EPYC")), True, True),
    "a target without a list": ("", hosts(MILAN, NEW, ""), True, True),
    "a list for another architecture": ("", hosts(MILAN, NEW, cpu("EPYC 7313", "cortex-a57")), True, True),
    "a model that runs unlisted": (model("qemu64"), hosts("", NEW, OLD), True, True),
    "the cluster's feature": (EPYC, hosts(features("aes,pku"), PKU, NO_PKU), False, False),
    "the VM's feature": (features("pku"), hosts("", PKU, NO_PKU), False, False),
    "the VM's shared feature": (features("aes"), hosts(features("pku"), PKU, NO_PKU), True, True),
    "the source's feature": ("", hosts(EPYC, PKU + features("pku"), NO_PKU), True, False),
    "a feature without a model": ("", hosts(features("pku", ""), PKU, NO_PKU), True, True),
    "emulated and unlisted features": ("", hosts(features("x2apic,hypervisor"), PKU, NO_PKU), True, True),
    "a target without features": ("", hosts(features("pku"), PKU, ""), True, True),
    "emulation": ("", hosts(MILAN, NEW, OLD, driver="qemu"), True, False),
}


@pytest.mark.parametrize("case", CASES)
def test_cpu_model_decides_whether_a_vm_can_move(case):
    template, nodes, fails_over, migrates = CASES[case]
    one = guest(template)
    plans = (
        (place(nodes[0], nodes, [one]), fails_over),
        (evacuate("node1", nodes, [one]), migrates),
        (place(nodes[0], nodes, [replace(one, vm_state=SUSPENDED)]), migrates),
    )
    for plan, moves in plans:
        assert (len(plan.moves), [*plan.causes.values()]) == ((1, []) if moves else (0, [CPU_MODEL]))


def test_emptier_node_with_an_older_cpu_gets_only_the_vms_that_it_can_run():
    nodes = hosts(MILAN, NEW, NEW, OLD)
    plan = place(nodes[0], nodes, [guest(), guest(EPYC, 2)])
    assert [(one.id, target.name) for one, target in plan.moves] == [(1, "node2"), (2, "node3")]


@pytest.mark.parametrize(
    ("other", "cause", "summary"), [(NEW, "", "may fail"), (OLD, CPU_MODEL, "node1 must not fail")]
)
def test_vm_is_protected_only_if_another_node_supports_its_model(other, cause, summary):
    state = replace(cloud(vm(), node1=report(running=[1])), nodes=hosts(MILAN, NEW, other))
    vms = evaluate(state, ACT_POLICY, Setup(NAMES)).vms
    assert [one.cause for one in vms] == [cause]
    assert summary in summarize_protection(vms)
