# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a host's CPU can run a VM. A host is ruled out only on evidence, never for missing data. No I/O."""

from __future__ import annotations

from dataclasses import dataclass
from xml.etree import ElementTree

PASSTHROUGH = "host-passthrough"
# KVM can provide these on a CPU that lacks them.
EMULATED_FEATURES = frozenset(("arat", "arch-capabilities", "tsc-deadline", "tsc_adjust", "umip", "x2apic"))


@dataclass(frozen=True)
class Processor:
    """A host's CPU as OpenNebula's probes report it, and the models that oned gives to VMs there."""

    name: str = ""
    # The models that libvirt does not rate as unusable.
    models: frozenset[str] = frozenset()
    # The CPU_MODEL of the host, or else of its cluster.
    default: str = ""
    evc_mode: str = ""
    emulated: bool = False
    features: frozenset[str] = frozenset()
    # The FEATURES in the CPU_MODEL of the host, or else of its cluster.
    default_features: str = ""

    def select_model(self, own: str | None) -> str:
        """Return the model that a VM boots with, as LibVirtDriverKVM.cc of 7.4.0 does. `own` is the VM's setting."""
        return self.evc_mode or (self.default if own is None else own)


def parse_processor(host: ElementTree.Element) -> Processor:
    """Read a host's document, to which its cluster's template has been added."""
    return Processor(
        name=host.findtext("TEMPLATE/MODELNAME", ""),
        models=frozenset(host.findtext("TEMPLATE/KVM_CPU_MODELS", "").split()),
        default=host.findtext("TEMPLATE/CPU_MODEL/MODEL", host.findtext("CLUSTER_TEMPLATE/CPU_MODEL/MODEL", "")),
        evc_mode=host.findtext("CLUSTER_TEMPLATE/EVC_MODE", ""),
        emulated=host.findtext("VM_MAD") == "qemu",
        features=frozenset(host.findtext("TEMPLATE/KVM_CPU_FEATURES", "").replace(",", " ").split()),
        default_features=host.findtext(
            "TEMPLATE/CPU_MODEL/FEATURES", host.findtext("CLUSTER_TEMPLATE/CPU_MODEL/FEATURES", "")
        ),
    )


def find_missing_model(own: str | None, source: Processor, target: Processor, keeps_state: bool) -> str:
    """Return the model that a VM needs and the target lacks, or an empty string.

    A VM that keeps its state, as in a live migration, also keeps its model. Any other boots with the target's.
    """
    # A list is empty before the first probe. On 7.4.0 it has ARM's models if the host has that emulator too.
    if source.models.isdisjoint(target.models):
        return ""
    current = source.select_model(own)
    model = current if keeps_state else target.select_model(own)
    if model == PASSTHROUGH:
        # On equal CPUs the lists may differ with libvirt's version, as during an update.
        older = source.name != target.name and not source.models <= target.models
        return model if keeps_state and older else ""
    # The lists prove nothing about a model that runs without being listed. Emulation boots with the features it has.
    if (model == current and model not in source.models) or (target.emulated and not keeps_state):
        return ""
    return "" if model in target.models else model


def find_missing_features(
    own_model: str | None, own: str | None, source: Processor, target: Processor, keeps_state: bool
) -> str:
    """Return a VM's model with the required features that the source lists and the target lacks, or an empty string."""
    host = source if keeps_state else target
    # oned ignores features without a model.
    if not (model := host.select_model(own_model)) or not target.features or (target.emulated and not keeps_state):
        return ""
    required = source.features.intersection((host.default_features if own is None else own).split(","))
    missing = required - target.features - EMULATED_FEATURES
    return f"{model} with {', '.join(sorted(missing))}" if missing else ""
