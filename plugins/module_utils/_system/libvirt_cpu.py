# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask libvirt which CPU models a VM can start with on this host."""

from __future__ import annotations

import re
from collections.abc import Callable
from xml.etree import ElementTree
from xml.sax.saxutils import escape

PASSTHROUGH = "host-passthrough"
# Runs virsh with arguments and standard input. Returns the exit status, output and error output.
Virsh = Callable[[list[str], str], tuple[int, str, str]]


class LibvirtError(Exception):
    """libvirt did not report its capabilities."""


def parse_capabilities(text: str) -> tuple[str, list[str]]:
    """Return the CPU vendor and the usable models in the output of `virsh domcapabilities`."""
    try:
        root = ElementTree.fromstring(text)
    except ElementTree.ParseError as error:
        raise LibvirtError(f"virsh domcapabilities printed invalid XML: {error}") from None
    models = [model.text or "" for model in root.findall("cpu/mode[@name='custom']/model[@usable='yes']")]
    if root.find(f"cpu/mode[@name='{PASSTHROUGH}'][@supported='yes']") is not None:
        models.append(PASSTHROUGH)
    return root.findtext("cpu/mode[@name='host-model']/vendor", ""), models


def passes_start_check(virsh: Virsh, model: str) -> bool:
    """Return whether KVM or the physical CPU has all features of libvirt's definition of a model.

    `usable` reflects QEMU's definition, but libvirt checks its own when a KVM guest starts. In libvirt 9.0, Skylake to
    Icelake require MPX, which Ice Lake CPUs lack (https://gitlab.com/libvirt/libvirt/-/issues/304).
    """
    cpu = f"<cpu><arch>x86_64</arch><model>{escape(model)}</model></cpu>"
    commands = (["hypervisor-cpu-compare", "--virttype", "kvm"], ["cpu-compare"])
    return any(virsh([*command, "--file", "/dev/stdin"], cpu)[0] == 0 for command in commands)


def probe_models(virsh: Virsh, virt_type: str) -> tuple[str, list[str]]:
    """Return the CPU vendor, which is empty under emulation, and the models that VMs can start with."""
    status, output, error = virsh(["domcapabilities", "--virttype", virt_type, "--arch", "x86_64"], "")
    if status != 0:
        raise LibvirtError(f"virsh domcapabilities failed: {' '.join(error.split()) or f'exit status {status}'}")
    vendor, models = parse_capabilities(output)
    if virt_type != "kvm":
        return "", models
    # Versioned models, such as EPYC-Rome-v4, exist only in releases of libvirt that trust `usable`.
    return vendor, [
        model
        for model in models
        if model == PASSTHROUGH or re.search(r"-v\d+$", model) or passes_start_check(virsh, model)
    ]


def probe_features(virsh: Virsh, virt_type: str) -> list[str]:
    """Return the CPU features that VMs can use and migrate with, or none if libvirt cannot tell.

    `virsh domcapabilities` lists only those that differ from some model, so libvirt has to expand that.
    """
    options = ["--virttype", virt_type, "--arch", "x86_64"]
    _status, capabilities, _error = virsh(["domcapabilities", *options], "")
    expand = ["hypervisor-cpu-baseline", *options, "--features", "--migratable", "--file", "/dev/stdin"]
    status, output, _error = virsh(expand, capabilities) if capabilities else (1, "", "")
    return [] if status else re.findall(r"<feature policy='require' name='([\w.-]+)'/>", output)
