# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The hosts that nebula.ha.init has read, and the inventory that it proposes for them."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from ipaddress import IPv4Address, IPv4Interface
from typing import Any


@dataclass(frozen=True)
class Host:
    """A host from the command line."""

    # The address or DNS name that the user gave.
    target: str
    # The result of preflight_facts under `facts`.
    facts: Mapping[str, Any]
    # The host's own name, which may be invalid or shared with other hosts.
    hostname: str
    # The address in the subnet that all hosts share, with its interface and the default gateway in that subnet.
    address: IPv4Interface
    interface: str
    gateway: str = ""
    # The result of init_facts under `facts`.
    hardware: Mapping[str, Any] = field(default_factory=dict)
    # What the role has read from an existing OpenNebula. Empty on a blank host.
    survey: Mapping[str, Any] = field(default_factory=dict)
    # The ansible_* variables with which the host was reached.
    connection: Mapping[str, Any] = field(default_factory=dict, repr=False)
    # Why the module host_network could not put the address on a bridge.
    bridge_problems: Sequence[Mapping[str, str]] = ()


@dataclass(frozen=True)
class Request:
    """What the user has asked for, and what the hosts' facts do not show."""

    # The collection's variables among the extra variables, normalized.
    given: Mapping[str, Any] = field(default_factory=dict, repr=False)
    vm_range: Sequence[IPv4Address] = ()
    # The addresses that responded to the scan.
    used: Collection[str] = ()
    public_key: str = ""


class ProposalError(Exception):
    """No inventory can be written. Each problem is a message with its fix."""

    def __init__(self, *problems: str) -> None:
        super().__init__(*problems)
        self.problems = problems


class Reference(str):
    """An expression that names a variable of the vault. Ansible renders it, unlike all other text."""

    __slots__ = ()


@dataclass(frozen=True)
class Setting:
    """A variable's value, and the comment above it."""

    value: Any
    comment: str = ""


@dataclass
class Member:
    """A host in the inventory. Its `ansible_host` and `one_address` are derived from `host`."""

    host: Host
    variables: dict[str, Setting] = field(default_factory=dict)


@dataclass
class Proposal:
    """An inventory, with what the user must know about it."""

    # One sentence on the layout, which also heads hosts.yml.
    summary: str = ""
    # By inventory name.
    members: dict[str, Member] = field(default_factory=dict)
    groups: dict[str, list[str]] = field(default_factory=dict)
    # For group_vars/all/cloud.yml.
    settings: dict[str, Setting] = field(default_factory=dict)
    # For the vault. The role `secrets` generates the others.
    secrets: dict[str, Any] = field(default_factory=dict, repr=False)
    # What could not be decided, or should be checked. Shown, and written at the top of cloud.yml.
    questions: list[str] = field(default_factory=list)
    # Why no inventory can be written, each with its fix.
    problems: list[str] = field(default_factory=list)
    # The new front-ends whose services leave less than the usual share of the memory to VMs.
    cramped: list[str] = field(default_factory=list)
    # IPv4 addresses that the virtual IP must avoid although they may not respond, such as the VMs' ranges.
    reserved: set[str] = field(default_factory=set)
