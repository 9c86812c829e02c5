# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Format a proposal as the inventory's YAML files, and as text for the user."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import yaml
from ansible_collections.nebula.ha.plugins.module_utils._inventory.redaction import redact
from ansible_collections.nebula.ha.plugins.module_utils._monitoring.settings import MEMORY_MB, runs_servers
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import map_host_groups

from .addresses import list_ranges
from .model import Proposal, Reference, Setting

WIDTH = 120
_TEMPLATE = re.compile(r"\{[{%#]|^#jinja2:")


class _Dumper(yaml.SafeDumper):
    """Write Ansible's subclasses of the basic types as plain YAML, and keep Ansible from templating strings."""

    def ignore_aliases(self, data: Any) -> bool:
        return True

    def represent_data(self, data: Any) -> yaml.Node:
        if isinstance(data, Reference):
            return self.represent_scalar("tag:yaml.org,2002:str", str(data), style='"')
        if isinstance(data, str):
            tag = "!unsafe" if _TEMPLATE.search(data) else "tag:yaml.org,2002:str"
            return self.represent_scalar(tag, data)
        if isinstance(data, Mapping):
            return self.represent_dict(dict(data.items()))
        if isinstance(data, (list, tuple)):
            return self.represent_list(list(data))
        kind = next((kind for kind in (bool, int, float) if isinstance(data, kind)), None)
        return super().represent_data(kind(data) if kind else None if data is None else str(data))


def _dump(name: str, value: Any) -> list[str]:
    """Return the lines of one variable, with its innermost collections on one line each."""
    style = None if isinstance(value, (Mapping, list, tuple)) else False
    text = yaml.dump({name: value}, Dumper=_Dumper, default_flow_style=style, sort_keys=False, width=10**6)
    return str(text).splitlines()


def _comment(text: str, first: str = "# ", further: str = "# ") -> list[str]:
    words = " ".join("".join(char if char.isprintable() else " " for char in text).split())
    return textwrap.wrap(
        words, WIDTH, initial_indent=first, subsequent_indent=further, break_long_words=False, break_on_hyphens=False
    )


def _dump_settings(settings: Mapping[str, Setting], gap: bool = False) -> Iterator[str]:
    commented = False
    for name, setting in settings.items():
        if gap and (setting.comment or commented):
            yield ""
        commented = bool(setting.comment)
        yield from (*_comment(setting.comment), *_dump(name, setting.value))


def render_hosts(proposal: Proposal) -> str:
    """Return hosts.yml."""
    lines = ["---", *_comment(f"{proposal.summary} Names become host names. docs/layouts.md explains the groups.")]
    lines += ["all:", "  hosts:"]
    for name, member in proposal.members.items():
        lines.append(f"    {_dump(name, None)[0].removesuffix(' null')}")
        lines += [f"      {line}" for line in _dump_settings(member.variables)]
    lines.append("")
    for group, names in proposal.groups.items():
        hosts: dict[str, dict[str, object]] = {"hosts": {name: {} for name in names}}
        flow = yaml.dump(hosts, Dumper=_Dumper, default_flow_style=True, sort_keys=False, width=10**6)
        lines.append(f"{group}: {flow.strip()}")
    return "\n".join([*lines, ""])


def render_cloud(proposal: Proposal) -> str:
    """Return group_vars/all/cloud.yml."""
    lines = ["---", "# Written by nebula.ha.init. Edit it freely: inventories/example shows all settings."]
    if proposal.questions:
        lines += ["#", "# To check:"]
        lines += [line for text in proposal.questions for line in _comment(redact(text), "# - ", "#   ")]
    return "\n".join([*lines, "", *_dump_settings(proposal.settings, gap=True), ""])


def render_secrets(proposal: Proposal) -> str:
    """Return the vault's plain text."""
    return "\n".join(["---", *(line for name, value in proposal.secrets.items() for line in _dump(name, value)), ""])


def describe(proposal: Proposal) -> list[str]:
    """Return what the user confirms."""
    lines, groups = [proposal.summary, ""], map_host_groups(proposal.groups)
    for name, member in proposal.members.items():
        lines.append(f"{name} ({member.host.address.ip} on {member.host.interface}): {', '.join(groups.get(name, ()))}")
        if disks := member.variables.get("one_ceph_disks"):
            lines += [f"  {disks.comment}", *(f"    {disk}" for disk in disks.value)]
        if interfaces := member.variables.get("one_interfaces"):
            lines.append(f"  {interfaces.comment}")
    values = {name: setting.value for name, setting in proposal.settings.items()}
    lines += ["", f"Subnet:     {values['one_subnet']}"]
    if values.get("one_storage_subnet"):
        lines.append(f"Storage:    {values['one_storage_subnet']}")
    if values.get("one_virtual_ip"):
        lines.append(f"Virtual IP: {values['one_virtual_ip']}")
    lines += [f"VMs:        {first} to {last}" for first, last in list_ranges(values.get("one_networks", {}))]
    lines.append(
        "A scan cannot see devices that are off, or a DHCP server's pool: check that these addresses are yours."
    )
    lines += ["", _describe_monitoring({**values, **proposal.secrets})]
    if proposal.questions:
        lines += ["", "To check:", *(f"- {redact(text)}" for text in proposal.questions)]
    return lines


def _describe_monitoring(values: Mapping[str, Any]) -> str:
    if not runs_servers(values):
        return "Monitoring is off. For the status page and graphs, pass -e one_monitoring=true"
    text = f"Monitoring is on, with the status page and graphs. It takes {MEMORY_MB} MiB of memory on each front-end."
    has_receiver = values.get("one_alert_email") or values.get("one_alert_webhook")
    return text if has_receiver else f"{text} For alerts, set one_alert_email or one_alert_webhook."


def format_problems(problems: Sequence[str]) -> str:
    """Return the problems as a numbered list."""
    return "\n".join(["No inventory was written.", *(f"{n}. {redact(text)}" for n, text in enumerate(problems, 1))])
