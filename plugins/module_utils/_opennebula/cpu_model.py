# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide a cluster's CPU_MODEL, which oned gives to every VM whose template and host set none."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from .._resources.attributes import Vector

VARIABLE = "kvm_node_cpu_model"
AUTO, NONE = "auto", "none"
# YAML turns yes, no, on, off and null into other types, which arrive here as strings.
KEYWORDS = {
    **dict.fromkeys((AUTO, "true", "yes", "on"), AUTO),
    **dict.fromkeys((NONE, "false", "no", "off", ""), NONE),
}
# Repeats MODEL inside CPU_MODEL, so that a model that an operator has set or edited can be told from ours.
MARKER = "NEBULA_HA"
# The same for FEATURES.
FEATURES_MARKER = "NEBULA_HA_FEATURES"

# Best first. AMD's models lead because an AMD CPU may also run Intel's, but not the reverse. Variants with TSX and
# EPYC-Rome with XSAVES are avoided where libvirt has others, because microcode and kernel updates disable both.
# Icelake-Server-v7 has TSX. Icelake-Server-noTSX, which is v2, hides the CPU's immunities, unlike Cascadelake's.
X86_64_V3 = (
    *("EPYC-Turin", "EPYC-Genoa", "EPYC-Milan", "EPYC-Rome-v4", "EPYC-Rome", "EPYC-IBPB", "EPYC"),
    *("GraniteRapids", "SapphireRapids", *(f"Icelake-Server-v{version}" for version in (6, 5, 4, 3))),
    *("Cascadelake-Server-v5", "Cascadelake-Server-noTSX", "Icelake-Server-noTSX"),
    *("Skylake-Server-noTSX-IBRS", "SierraForest", "Skylake-Client-noTSX-IBRS"),
    *("Broadwell-noTSX-IBRS", "Broadwell-noTSX", "Haswell-noTSX-IBRS", "Haswell-noTSX"),
)
X86_64_V2 = (
    *("IvyBridge-IBRS", "IvyBridge", "SandyBridge-IBRS", "SandyBridge"),
    *("Westmere-IBRS", "Westmere", "Nehalem-IBRS", "Nehalem"),
)
# The models that tell a guest that the CPU is immune to Meltdown, L1TF and MDS.
IMMUNE = ("GraniteRapids", "SapphireRapids", "SierraForest", "Icelake-Server-v", "Cascadelake-Server")
# What lets a guest on Intel drop a mitigation, or use a cheaper one (QEMU's docs/system/cpu-models-x86.rst.inc).
# Features that depend on the kernel's setting for TSX are left out.
MITIGATION_FEATURES = (
    *("arch-capabilities", "rdctl-no", "ibrs-all", "mds-no", "pschange-mc-no"),
    *("md-clear", "spec-ctrl", "ssbd", "stibp", "pcid"),
)


@dataclass(frozen=True)
class Node:
    """A node of this run that is in the cluster or about to join it."""

    name: str
    setting: str
    models: tuple[str, ...]
    vendor: str = ""
    # Why `models` is unknown.
    error: str = ""
    joining: bool = False
    # The CPU features that VMs can use.
    features: tuple[str, ...] = ()


@dataclass(frozen=True)
class Cluster:
    """A cluster as oned reports it."""

    name: str
    cpu_model: Vector = field(default_factory=dict)
    # Overrides CPU_MODEL on 7.4.
    evc_mode: str = ""
    has_vms: bool = False
    # Whether vmm_exec_kvm.conf has a CPU_MODEL, which the cluster's would override.
    driver_default: bool = False
    # Hosts of the cluster that this run does not cover.
    others: tuple[str, ...] = ()


@dataclass
class Plan:
    """The cluster's new CPU_MODEL, the errors of nodes that must not be registered, and messages for the operator."""

    cpu_model: Vector
    errors: dict[str, str] = field(default_factory=dict)
    messages: list[str] = field(default_factory=list)


def select_best(nodes: Sequence[Node]) -> str:
    """Return the best model that all nodes share, or an empty string."""
    shared = (model for model in X86_64_V3 + X86_64_V2 if all(model in node.models for node in nodes))
    return next(shared, "") if nodes else ""


def select_features(nodes: Sequence[Node]) -> str:
    """Return the mitigation features that all nodes share, if they all have Intel CPUs."""
    if not nodes or any(node.vendor != "Intel" for node in nodes):
        return ""
    return ",".join(name for name in MITIGATION_FEATURES if all(name in node.features for node in nodes))


def plan_cluster(cluster: Cluster, nodes: Sequence[Node]) -> Plan:
    """Plan one cluster. A model name in any node's setting wins over `none`, and `none` over `auto`."""
    plan = Plan(cluster.cpu_model)
    current = cluster.cpu_model.get("MODEL", "")
    settings = {_normalize(node.setting, nodes) for node in nodes}
    named = sorted(settings - {AUTO, NONE})
    probed = [node for node in nodes if not node.error]
    wanted: str | None = None
    if len(named) > 1:
        error = f"{VARIABLE} differs within the cluster {cluster.name} ({', '.join(named)}). Set one value per cluster."
        plan.errors = {node.name: error for node in nodes if _normalize(node.setting, nodes) in named}
    elif named and named[0] != current:
        plan.errors = {
            node.name: _describe_lack(cluster, node, named[0], probed) for node in _lacking(probed, named[0])
        }
        wanted = None if plan.errors else named[0]
    elif named and any(_list_missing(cluster.cpu_model, node) for node in probed):
        wanted = current
    elif NONE in settings and not named:
        if current and cluster.cpu_model.get(MARKER) == current:
            plan.cpu_model = _without_ours(cluster.cpu_model)
            plan.messages.append(f"New CPU model for VMs in the cluster {cluster.name}: QEMU's default.")
        return plan
    elif not (current or cluster.evc_mode or cluster.driver_default):
        wanted = select_best(probed)
    elif not (named or cluster.evc_mode or cluster.others) and probed == list(nodes):
        plan.messages += _advise_immune(cluster, select_best(nodes))
    if wanted is not None:
        _adopt(plan, cluster, nodes, wanted, explicit=bool(named))
    _check_nodes(plan, cluster, nodes)
    return plan


def _normalize(setting: str, nodes: Sequence[Node]) -> str:
    """Return AUTO, NONE, or a model name in libvirt's spelling."""
    spellings = {model.lower(): model for node in nodes for model in node.models}
    return {**spellings, **KEYWORDS}.get(setting.strip().lower(), setting.strip())


def _own_features(cpu_model: Vector) -> list[str]:
    """Return the FEATURES, unless an operator has set or edited them."""
    features = cpu_model.get("FEATURES", "")
    return features.split(",") if features and features == cpu_model.get(FEATURES_MARKER) else []


def _list_missing(cpu_model: Vector, node: Node) -> list[str]:
    return [name for name in _own_features(cpu_model) if name not in node.features]


def _without_ours(cpu_model: Vector) -> Vector:
    ours = ("MODEL", MARKER, FEATURES_MARKER, *(["FEATURES"] if _own_features(cpu_model) else []))
    return {key: value for key, value in cpu_model.items() if key not in ours}


def _advise_immune(cluster: Cluster, best: str) -> list[str]:
    """Recommend a better model than an earlier release has selected. Only the operator changes a cluster's model."""
    current = cluster.cpu_model.get("MODEL", "")
    if cluster.cpu_model.get(MARKER) != current or "FEATURES" in cluster.cpu_model or current not in X86_64_V3:
        return []
    if current.startswith(IMMUNE) or not best.startswith(IMMUNE):
        return []
    message = (
        f"With the CPU model {current}, guests in the cluster {cluster.name} turn on mitigations that its CPUs do not "
        f"need. Set {VARIABLE}: {best}; a VM gets it at its next power-on. To keep the model, set it to {current}."
    )
    return [message]


def _lacking(nodes: Sequence[Node], model: str) -> list[Node]:
    return [node for node in nodes if model not in node.models]


def _adopt(plan: Plan, cluster: Cluster, nodes: Sequence[Node], model: str, explicit: bool) -> None:
    """Set the model, or explain why not."""
    unchecked = [*cluster.others, *(node.name for node in nodes if node.error and not node.joining)]
    unasked = cluster.has_vms and not explicit
    if all(node.error for node in nodes) or (unasked and (unchecked or not model)):
        return
    if unchecked:
        plan.messages.append(
            f"The CPU model of the cluster {cluster.name} was not set, because this run could not check "
            f"{', '.join(unchecked)}. Run nebula.ha.site with all hosts of the cluster."
        )
    elif not model:
        plan.messages.append(
            f"The nodes of the cluster {cluster.name} share no x86-64-v2 CPU model, so VMs get qemu64, on which RHEL 9 "
            f"and current Windows do not boot. Move older nodes to their own cluster, or set {VARIABLE}: none."
        )
    elif unasked:
        plan.messages.append(
            f"VMs in the cluster {cluster.name} get the CPU model qemu64 unless their template sets one, and RHEL 9 "
            f"and current Windows do not boot on it. Set {VARIABLE}: {model}, which all nodes support; a VM gets it "
            f"at its next power-on. To keep qemu64, set {VARIABLE}: none."
        )
    else:
        plan.cpu_model = {**_without_ours(cluster.cpu_model), "MODEL": model, MARKER: model}
        # A named model gets no features, because it may be meant for older nodes that will join.
        features = "" if explicit or "FEATURES" in plan.cpu_model else select_features(nodes)
        if features:
            plan.cpu_model = {**plan.cpu_model, "FEATURES": features, FEATURES_MARKER: features}
        plan.messages.append(
            f"New CPU model for VMs in the cluster {cluster.name}: {model}."
            + (" A VM gets it at its next power-on." if cluster.has_vms else "")
            + (" It is below x86-64-v3, which RHEL 10 needs." if model in X86_64_V2 else "")
            + (f" The cluster's EVC_MODE ({cluster.evc_mode}) overrides it." if cluster.evc_mode else "")
        )


def _check_nodes(plan: Plan, cluster: Cluster, nodes: Sequence[Node]) -> None:
    """Refuse joining nodes that lack the cluster's model. Members are only reported, because they may have VMs."""
    model = cluster.evc_mode or plan.cpu_model.get("MODEL", "")
    probed = [node for node in nodes if not node.error]
    for node in _lacking(nodes, model) if model else ():
        if node.joining:
            plan.errors.setdefault(node.name, _describe_lack(cluster, node, model, probed))
        elif node.name not in plan.errors:
            plan.messages.append(f"Warning: {_describe_lack(cluster, node, model, probed)}")
    for node in (node for node in probed if model in node.models):
        if lacks := _list_missing(plan.cpu_model, node):
            message = (
                f"{node.name} lacks the CPU features {', '.join(lacks)}, so VMs of the cluster {cluster.name} could "
                f"not start on it or migrate to it. Update its microcode, move it to another cluster "
                f"(kvm_node_cluster), or set {VARIABLE}: {select_best(probed)} and power-cycle any running VMs."
            )
            if node.joining:
                plan.errors.setdefault(node.name, message)
            else:
                plan.messages.append(f"Warning: {message}")
    vendors = sorted({node.vendor for node in nodes if node.vendor})
    if len(vendors) > 1:
        groups = (f"{vendor}: {', '.join(node.name for node in nodes if node.vendor == vendor)}" for vendor in vendors)
        plan.messages.append(
            f"Warning: the cluster {cluster.name} mixes CPU vendors ({'; '.join(groups)}). Live migration between them "
            "can crash a VM with any CPU model. Keep each vendor in its own cluster (kvm_node_cluster)."
        )


def _describe_lack(cluster: Cluster, node: Node, model: str, probed: Sequence[Node]) -> str:
    if node.error:
        return f"Cannot check that {node.name} supports the CPU model {model}: {node.error}. Repair libvirt there."
    best = select_best(probed) or "qemu64"
    return (
        f"{node.name} does not support the CPU model {model}, so VMs of the cluster {cluster.name} could not start on "
        f"it or migrate to it. Move it to another cluster (kvm_node_cluster), or set {VARIABLE}: {best} and "
        "power-cycle any running VMs."
    )
