# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a host's processor, its KVM, its identity and the software that it already runs."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._network.ports import PACKAGED

from .findings import Finding
from .host_settings import Settings

Facts = Mapping[str, Any]
# dpkg's name for x86-64.
ARCHITECTURE = "amd64"
_EXTENSIONS = {"vmx": "VT-x", "svm": "AMD-V (SVM)"}


def check_architecture(name: str, facts: Facts, settings: Settings) -> Iterator[Finding]:
    """Report a host with OpenNebula's packages that is not x86-64."""
    found = facts.get("architecture") or ARCHITECTURE
    if found != ARCHITECTURE and any(settings.in_group(name, group) for group in PACKAGED):
        problem = "this collection needs x86-64 for front-ends, web hosts and nodes"
        yield Finding("architecture", found, name, problem, f"use a server with the {ARCHITECTURE} system")


def check_software(name: str, facts: Facts, _settings: Settings) -> Iterator[Finding]:
    """Report installed software that `site` would break or remove."""
    if facts.get("proxmox"):
        problem = "it is installed, and this collection would replace its QEMU and take over its network and firewall"
        fix = "back up its VMs, reinstall the host with Debian, and import them as docs/import.md describes"
        yield Finding("Proxmox VE", "", name, problem, fix)
    elif removed := " ".join(facts.get("removals") or ()):
        problem = f"apt would remove {removed}, because of a conflict with the cloud's packages"
        yield Finding("packages", "", name, problem, f"use another host, or run `sudo apt-get remove {removed}`")


def explain_emulation(facts: Facts) -> tuple[str, str] | None:
    """Return why a host lacks KVM and how to get it, or None if it has KVM."""
    kvm = facts.get("kvm")
    if not kvm or kvm["present"] or (facts.get("architecture") or ARCHITECTURE) != ARCHITECTURE:
        return None
    if kvm["platform"] == "container":
        return "the container has no /dev/kvm", "pass that device to it"
    if kvm["flag"]:
        extension = _EXTENSIONS[kvm["flag"]]
        cause = f"the CPU has {extension}, but /dev/kvm is missing, usually because the firmware has turned it off"
        return cause, f"enable {extension} in the firmware's setup (`sudo dmesg | grep -i kvm` shows the cause)"
    if kvm["platform"] == "vm":
        return "the host is a VM without nested virtualization", "enable that in its hypervisor"
    return "the CPU offers neither VT-x nor AMD-V", "enable virtualization in the firmware's setup"


def warn_about_emulation(nodes: Mapping[str, Facts]) -> list[str]:
    """Name the nodes that would emulate their VMs, by cause."""
    causes: dict[tuple[str, str], list[str]] = {}
    for name, facts in nodes.items():
        if explanation := explain_emulation(facts):
            causes.setdefault(explanation, []).append(name)
    return [
        f"{', '.join(names)}: VMs will be emulated and very slow: {cause}; {fix}."
        for (cause, fix), names in causes.items()
    ]


def check_kvm(found: Mapping[str, Facts], settings: Settings) -> Iterator[tuple[Finding, bool]]:
    """Yield a finding for each node that would emulate its VMs unasked, and whether it is an error.

    A server among nodes with KVM is one, because its cluster would keep the emulator's CPU model.
    """
    nodes = {name: facts for name, facts in found.items() if settings.in_group(name, "nodes")}
    accelerated = {settings.clusters.get(name) for name, facts in nodes.items() if facts.get("kvm", {}).get("present")}
    for name, facts in nodes.items():
        explanation, wanted = explain_emulation(facts), settings.emulation.get(name, "auto")
        if not explanation or wanted == "qemu":
            continue
        cause, fix = explanation
        mixed = facts["kvm"]["platform"] == "metal" and settings.clusters.get(name) in accelerated
        effect = "no VM could start" if wanted == "kvm" else "the node would emulate its VMs, very slowly"
        if mixed and wanted != "kvm":
            effect += ", and limit the CPU model of its whole cluster"
        fix += ", or accept emulation with kvm_node_emulation: qemu"
        yield Finding("KVM", "", name, f"{cause}, so {effect}", fix), mixed or wanted == "kvm"


def warn_about_clones(found: Mapping[str, Facts]) -> list[str]:
    """Warn about hosts with one machine ID. libvirt does not depend on it, but systemd does."""
    clones: dict[str, list[str]] = {}
    for name, facts in found.items():
        if facts.get("machine_id"):
            clones.setdefault(facts["machine_id"], []).append(name)
    return [
        f"Warning: {', '.join(names)} have the same /etc/machine-id, from which systemd derives DHCP client IDs and "
        "the MAC addresses of bridges and bonds. On all but one, run `sudo rm -f /var/lib/dbus/machine-id && "
        "systemd-id128 new | sudo tee /etc/machine-id`, and reboot."
        for names in clones.values()
        if len(names) > 1
    ]
