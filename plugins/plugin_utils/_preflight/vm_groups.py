# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the declared VM groups against the nodes and the templates that refer to them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from ansible_collections.nebula.ha.plugins.module_utils._resources.attributes import Attributes, Value, get_vectors
from ansible_collections.nebula.ha.plugins.module_utils._resources.vm_group_reader import HOST_RULES, ROLE, split_list

from .cloud import Cloud
from .findings import Finding

GROUPS, TEMPLATES = "one_vm_groups", "one_templates"


def check_vm_groups(cloud: Cloud) -> list[Finding]:
    """Find unknown nodes in the groups, and references from templates that no VM could use."""
    groups = cloud.values.get(GROUPS, {})
    findings = [finding for name, group in groups.items() for finding in _check_hosts(name, group, cloud)]
    for name, template in cloud.values.get(TEMPLATES, {}).items():
        references = template.get("VMGROUP", ())
        if len(references) > 1:
            problem = f"{name} has {len(references)} VMGROUP values, but a VM can be in only one group"
            findings.append(Finding(TEMPLATES, "", None, problem, "keep one"))
        findings += [finding for reference in references for finding in _check_reference(name, reference, groups)]
    return findings


def warn_about_vm_groups(cloud: Cloud) -> list[str]:
    """Warn about references to undeclared groups, which work only if somebody has created the group."""
    return [
        f"The template {name} refers to the VM group {reference['VMGROUP_NAME']}, which is not in {GROUPS}: "
        "its VMs cannot be created unless that group exists."
        for name, template in cloud.values.get(TEMPLATES, {}).items()
        for reference in get_vectors(template, "VMGROUP")
        if "VMGROUP_NAME" in reference
        and "VMGROUP_UID" not in reference
        and reference["VMGROUP_NAME"] not in cloud.values.get(GROUPS, {})
    ]


def _check_hosts(name: str, group: Attributes, cloud: Cloud) -> Iterator[Finding]:
    nodes = cloud.staying("nodes")
    for role in get_vectors(group, ROLE):
        for key in HOST_RULES:
            unknown = [host for host in split_list(role.get(key, "")) if host not in nodes and not host.isdecimal()]
            if unknown:
                problem = f"{key} of the role {role['NAME']} of {name} names the unknown node {', '.join(unknown)}"
                fix = f"choose from the group nodes ({', '.join(nodes) or 'empty'}), or write an ID from onehost list"
                yield Finding(GROUPS, "", None, problem, fix)


def _check_reference(name: str, reference: Value, groups: Mapping[str, Attributes]) -> Iterator[Finding]:
    if isinstance(reference, str) or ROLE not in reference or not {"VMGROUP_NAME", "VMGROUP_ID"} & set(reference):
        problem = f"VMGROUP of {name} does not name both a group and a role"
        yield Finding(TEMPLATES, "", None, problem, "write VMGROUP: {VMGROUP_NAME: web, ROLE: app}")
        return
    group = reference.get("VMGROUP_NAME", "")
    if group in groups and reference.get("VMGROUP_UID", "0") == "0":
        roles = [role["NAME"] for role in get_vectors(groups[group], ROLE)]
        if reference[ROLE] not in roles:
            problem = f"VMGROUP of {name} names the role {reference[ROLE]}, which the VM group {group} does not have"
            yield Finding(TEMPLATES, "", None, problem, f"choose from {', '.join(roles)}, or add the role to {GROUPS}")
