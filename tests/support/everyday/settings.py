"""What the scenario adds to the inventory that `init` writes."""

from __future__ import annotations

import time

import yaml

from tests.support.guests.cloud import IMAGE, TEMPLATE
from tests.support.new_inventory import Operator

GROUP, OTHER_GROUP = "research", "sales"
GROUPS = {name: {"NETWORKS": ["lan"], "IMAGES": [IMAGE], "TEMPLATES": [TEMPLATE]} for name in (GROUP, OTHER_GROUP)}
BACKUP_PORT = 2222


def write_settings(operator: Operator) -> None:
    """Declare two tenants and backups. No scheduled backup falls into the scenario."""
    settings = {
        "one_groups": GROUPS,
        "one_image_mirrors": [str(operator.lab.gateway)],
        "one_gateway_uplinks": ["lan"],
        "one_backup_repository": f"sftp://backup@{operator.lab.gateway}:{BACKUP_PORT}//srv/backups",
        "one_backup_schedule": f"{(time.gmtime().tm_hour + 12) % 24}:00",
    }
    (operator.inventory / "group_vars/all/everyday.yml").write_text(yaml.safe_dump(settings))
