"""A fourth host for the cloud that `init` proposes."""

from __future__ import annotations

from pathlib import Path

import yaml

from lab.hosts import disks, machines
from lab.hosts.inventory import read_lab
from tests.support.drift.play import ROOT
from tests.support.guests import cloud
from tests.support.new_inventory import Operator

NEW = "one4"
GROUPS = ("nodes", "ceph_hosts")


def add_fourth_host(operator: Operator, inventory: Path) -> None:
    larger = read_lab(inventory, ROOT / "molecule/first-install/fourth.yml")
    machines.create(larger, inventory, [larger.host(NEW)])
    cloud.provide(larger)
    path = operator.inventory / "hosts.yml"
    groups = yaml.safe_load(path.read_text())
    groups["all"]["hosts"][NEW] = {"ansible_host": str(larger.host(NEW).address), "one_ceph_disks": [disks.path_of(1)]}
    for group in GROUPS:
        groups[group]["hosts"][NEW] = {}
    path.write_text(yaml.safe_dump(groups, sort_keys=False))


def forget_fourth_host(operator: Operator) -> None:
    path = operator.inventory / "hosts.yml"
    groups = yaml.safe_load(path.read_text())
    for group in ("all", *GROUPS):
        del groups[group]["hosts"][NEW]
    path.write_text(yaml.safe_dump(groups, sort_keys=False))
