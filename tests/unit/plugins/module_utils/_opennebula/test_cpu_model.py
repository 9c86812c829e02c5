# SPDX-License-Identifier: Apache-2.0
"""Selection of a cluster's default CPU model."""

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.cpu_model import Cluster, Node, plan_cluster

EMULATED = Node("tcg", "auto", ("qemu64", "Nehalem", "Westmere"), joining=True)
HASWELL = Node("haswell", "auto", (*EMULATED.models, "Haswell", "Haswell-noTSX"), "Intel", joining=True)
ICELAKE = replace(HASWELL, name="icelake", models=(*HASWELL.models, "Icelake-Server", "Icelake-Server-noTSX"))
MILAN = replace(HASWELL, name="milan", vendor="AMD", models=(*HASWELL.models, "EPYC", "EPYC-Milan"))
PENRYN = replace(HASWELL, name="penryn", models=("qemu64", "Penryn"))
BROKEN = Node("broken", "auto", (), error="libvirt is down", joining=True)
NEW, RUNNING = Cluster("default"), Cluster("default", has_vms=True)


def managed_model(model):
    return {"MODEL": model, "NEBULA_HA": model}


def registered(node, setting="auto"):
    return replace(node, joining=False, setting=setting)


@pytest.mark.parametrize(
    ("nodes", "model", "remark"),
    [
        ([ICELAKE], "Icelake-Server-noTSX", ""),
        ([MILAN], "EPYC-Milan", ""),
        ([ICELAKE, HASWELL], "Haswell-noTSX", ""),
        ([ICELAKE, MILAN], "Haswell-noTSX", "mixes CPU vendors (AMD: milan; Intel: icelake)"),
        ([MILAN, EMULATED], "Westmere", "RHEL 10"),
    ],
)
def test_new_cluster_gets_the_best_cpu_model_that_all_nodes_support(nodes, model, remark):
    plan = plan_cluster(NEW, nodes)
    assert (plan.cpu_model, plan.errors) == (managed_model(model), {})
    text = " ".join(plan.messages)
    assert remark in text if remark else text.endswith(f"default: {model}.")


def test_nodes_without_a_common_cpu_model_are_accepted_with_a_warning():
    plan = plan_cluster(NEW, [ICELAKE, PENRYN])
    assert (plan.cpu_model, plan.errors) == ({}, {})
    assert "share no x86-64-v2" in plan.messages[0]


def test_cpu_model_is_only_suggested_for_a_cluster_with_vms():
    plan = plan_cluster(RUNNING, [registered(ICELAKE), HASWELL])
    assert (plan.cpu_model, plan.errors) == ({}, {})
    assert "kvm_node_cpu_model: Haswell-noTSX" in plan.messages[0]
    assert plan_cluster(replace(RUNNING, others=("haswell",)), [registered(ICELAKE)]).messages == []


@pytest.mark.parametrize(
    "cluster",
    [
        replace(NEW, cpu_model=managed_model("Westmere")),
        replace(NEW, cpu_model={"MODEL": "Westmere"}),
        replace(NEW, evc_mode="Westmere"),
        replace(RUNNING, driver_default=True),
        replace(NEW, driver_default=True),
    ],
)
def test_existing_cpu_model_is_kept_although_a_better_one_is_supported(cluster):
    plan = plan_cluster(cluster, [ICELAKE])
    assert (plan.cpu_model, plan.errors, plan.messages) == (cluster.cpu_model, {}, [])


@pytest.mark.parametrize(
    ("node", "text"), [(HASWELL, "kvm_node_cpu_model: Haswell-noTSX"), (BROKEN, "libvirt is down")]
)
def test_node_lacking_the_clusters_cpu_model_is_refused_if_new_and_reported_if_registered(node, text):
    cluster = replace(RUNNING, cpu_model=managed_model("Icelake-Server-noTSX"))
    plan = plan_cluster(cluster, [registered(ICELAKE), node])
    assert (plan.cpu_model, list(plan.errors)) == (cluster.cpu_model, [node.name])
    assert text in plan.errors[node.name]
    reported = plan_cluster(cluster, [registered(ICELAKE), registered(node)])
    assert (reported.errors, reported.messages) == ({}, [f"Warning: {plan.errors[node.name]}"])


@pytest.mark.parametrize("setting", ["auto", "Westmere"])
def test_no_cpu_model_is_set_while_a_node_of_the_cluster_is_unchecked(setting):
    node = registered(ICELAKE, setting)
    for plan in (plan_cluster(replace(NEW, others=("broken",)), [node]), plan_cluster(NEW, [node, registered(BROKEN)])):
        assert plan.cpu_model == {}
        assert "could not check broken" in plan.messages[0]


def test_explicit_cpu_model_is_set_even_on_a_cluster_with_vms_and_keeps_its_cpu_features():
    cluster = replace(RUNNING, cpu_model={"MODEL": "Westmere", "FEATURES": "pcid"})
    plan = plan_cluster(cluster, [registered(ICELAKE, " haswell-notsx"), registered(HASWELL)])
    assert plan.cpu_model == {**managed_model("Haswell-noTSX"), "FEATURES": "pcid"}
    assert "next power-on" in plan.messages[0]


@pytest.mark.parametrize(
    ("settings", "failed"),
    [
        (("Icelake-Server", "auto"), ["haswell"]),
        (("Haswel", "Haswel"), ["icelake", "haswell"]),
        (("Westmere", "Nehalem"), ["icelake", "haswell"]),
    ],
)
def test_unsupported_or_conflicting_cpu_models_are_errors_and_change_nothing(settings, failed):
    plan = plan_cluster(RUNNING, [registered(ICELAKE, settings[0]), registered(HASWELL, settings[1])])
    assert (plan.cpu_model, list(plan.errors)) == ({}, failed)


@pytest.mark.parametrize("setting", ["none", "None", "False", "off", ""])
def test_setting_none_removes_the_managed_cpu_model_but_keeps_the_operators(setting):
    nodes = [replace(PENRYN, setting=setting), ICELAKE]
    edited = {**managed_model("Westmere"), "MODEL": "Haswell"}
    plans = [plan_cluster(replace(NEW, cpu_model=found), nodes) for found in ({}, managed_model("Westmere"), edited)]
    assert [(plan.cpu_model, plan.errors) for plan in plans] == [({}, {}), ({}, {}), (edited, {})]


# Ice Lake with the libvirt of Debian 13, and of Debian 12, which has no versioned models and insists on MPX.
VERSIONED = replace(ICELAKE, models=(*ICELAKE.models, *(f"Icelake-Server-v{number}" for number in range(1, 8))))
WITHOUT_MPX = replace(HASWELL, features=("arch-capabilities", "rdctl-no", "md-clear", "taa-no", "avx512f"))
FEATURES = "arch-capabilities,rdctl-no,md-clear"
WITH_FEATURES = {**managed_model("Haswell-noTSX"), "FEATURES": FEATURES, "NEBULA_HA_FEATURES": FEATURES}
OLDER = replace(HASWELL, name="older", features=("md-clear",))


def test_ice_lake_gets_the_newest_model_without_tsx():
    assert plan_cluster(NEW, [VERSIONED]).cpu_model == managed_model("Icelake-Server-v6")


def test_new_cluster_gets_the_mitigation_features_that_all_nodes_share():
    assert plan_cluster(NEW, [WITHOUT_MPX]).cpu_model == WITH_FEATURES
    assert plan_cluster(NEW, [WITHOUT_MPX, OLDER]).cpu_model["FEATURES"] == "md-clear"
    assert "FEATURES" not in plan_cluster(NEW, [replace(MILAN, features=WITHOUT_MPX.features)]).cpu_model
    assert plan_cluster(replace(NEW, cpu_model={"FEATURES": "vmx"}), [WITHOUT_MPX]).cpu_model["FEATURES"] == "vmx"


def test_node_without_the_features_joins_only_once_the_model_is_named():
    cluster = replace(RUNNING, cpu_model=WITH_FEATURES)
    plan = plan_cluster(cluster, [registered(WITHOUT_MPX), OLDER])
    assert plan.cpu_model == WITH_FEATURES
    assert "lacks the CPU features arch-capabilities, rdctl-no," in plan.errors["older"]
    assert "kvm_node_cpu_model: Haswell-noTSX" in plan.errors["older"]
    named = registered(WITHOUT_MPX, "Haswell-noTSX")
    assert plan_cluster(cluster, [named]).cpu_model == WITH_FEATURES
    plan = plan_cluster(cluster, [named, OLDER])
    assert (plan.cpu_model, plan.errors) == (managed_model("Haswell-noTSX"), {})
    assert plan_cluster(cluster, [registered(WITHOUT_MPX, "none")]).cpu_model == {}


def test_running_cluster_keeps_its_model_and_is_told_of_a_better_one():
    cluster = replace(RUNNING, cpu_model=managed_model("Icelake-Server-noTSX"))
    plan = plan_cluster(cluster, [registered(VERSIONED)])
    assert plan.cpu_model == cluster.cpu_model
    assert "Set kvm_node_cpu_model: Icelake-Server-v6;" in plan.messages[0]
    assert plan_cluster(cluster, [registered(VERSIONED, "Icelake-Server-noTSX")]).messages == []
    assert plan_cluster(replace(cluster, cpu_model={"MODEL": "Haswell-noTSX"}), [registered(VERSIONED)]).messages == []
