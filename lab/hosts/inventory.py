"""Read a lab from an Ansible inventory, using Ansible's own code so that templates are evaluated."""

from __future__ import annotations

import functools
import os
from pathlib import Path

from ansible.errors import AnsibleError
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import VaultSecret
from ansible.plugins.loader import init_plugin_loader
from ansible.template import Templar
from ansible.vars.manager import VariableManager

from lab.hosts import state
from lab.hosts.plan import BRIDGED, SHARED_KERNEL, Lab, LabError, make_lab


@functools.cache
def _plugins() -> None:
    init_plugin_loader()  # Ansible allows only one call per process


def read_lab(inventory: Path, *additions: Path) -> Lab:
    """Read the lab from an inventory and from further inventory files that add hosts to it."""
    if not inventory.exists():
        raise LabError(f"There is no inventory {inventory}: set --inventory to a directory with hosts.yml.")
    _plugins()
    loader = DataLoader()
    password = (inventory if inventory.is_dir() else inventory.parent) / ".vault-password"
    if password.exists():  # all of group_vars is read, so vault files must be decryptable
        loader.set_vault_secrets([("default", VaultSecret(password.read_bytes().strip()))])
    try:
        return _read(loader, inventory, additions)
    except AnsibleError as error:
        raise LabError(f"The inventory {inventory} cannot be read: {error}") from error


def _read(loader: DataLoader, inventory: Path, additions: tuple[Path, ...]) -> Lab:
    source = inventory / "hosts.yml" if inventory.is_dir() else inventory
    manager = InventoryManager(loader=loader, sources=[str(path) for path in (source, *additions)])
    variables = VariableManager(loader=loader, inventory=manager)
    names: set[str] = set()
    subnets: set[str] = set()
    sources: set[str] = set()
    floating: set[str] = set()
    dilations: set[str] = set()
    addresses: dict[str, str] = {}
    groups: dict[str, list[str]] = {}
    debian: dict[str, str] = {}
    kernels: dict[str, str] = {}
    networks: dict[str, str] = {}
    disks: dict[str, str] = {}
    for host in manager.hosts.values():  # in file order; get_hosts() sorts by group depth
        known = variables.get_vars(host=host, include_hostvars=True)
        templar = Templar(loader=loader, variables=known)
        if templar.template(known.get("ansible_connection", "ssh")) == "local":
            continue
        for variable in ("lab_name", "lab_subnet", "ansible_host"):
            if variable not in known:
                raise LabError(f"{variable} of host {host.name} is not set in the inventory {inventory}: set it.")
        names.add(str(templar.template(known["lab_name"])))
        subnets.add(str(templar.template(known["lab_subnet"])))
        sources.add(str(templar.template(known.get("lab_source", ""))))
        # The inventories of earlier releases have the former names one_floating_address and sunstones.
        floating.add(str(templar.template(known.get("one_virtual_ip", known.get("one_floating_address", "")))))
        dilations.add(str(templar.template(known.get("lab_time_dilation", 1))))
        addresses[str(host.name)] = str(templar.template(known["ansible_host"]))
        groups[str(host.name)] = [
            "one_web_hosts" if one.name == "sunstones" else str(one.name) for one in host.get_groups()
        ]
        kernels[str(host.name)] = str(templar.template(known.get("lab_kernel", SHARED_KERNEL)))
        disks[str(host.name)] = str(templar.template(known.get("lab_disks", 0)))
        networks[str(host.name)] = str(templar.template(known.get("lab_network", BRIDGED)))
        asked = os.environ.get("LAB_DEBIAN") or str(templar.template(known.get("lab_debian", "")))
        # A host keeps the Debian release that it was created with until it is destroyed.
        debian[str(host.name)] = asked or state.debian(str(templar.template(known["lab_name"])), str(host.name))
    if not addresses:
        raise LabError(
            f"The inventory {inventory} names no host for the lab: add hosts with an ansible_host inside lab_subnet."
        )
    for variable, values in (
        ("lab_name", names),
        ("lab_subnet", subnets),
        ("lab_source", sources),
        ("one_virtual_ip", floating),
        ("lab_time_dilation", dilations),
    ):
        if len(values) != 1:
            raise LabError(
                f"{variable} differs between hosts ({', '.join(sorted(values))}): set it once, in group_vars/all."
            )
    wanted = os.environ.get("ONE_SOURCE") or sources.pop()
    per_host = (debian, kernels, networks, disks)
    return make_lab(names.pop(), subnets.pop(), addresses, wanted, groups, floating.pop(), *per_host, dilations.pop())
