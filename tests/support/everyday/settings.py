"""What the scenario adds to the inventory that `init` writes."""

from __future__ import annotations

import time

from lab.hosts.plan import Lab
from tests.support.guests.cloud import IMAGE, TEMPLATE

GROUP, OTHER_GROUP = "research", "sales"
VIEWERS = "nebula-ha-viewers"
GROUPS = {name: {"NETWORKS": ["lan"], "IMAGES": [IMAGE], "TEMPLATES": [TEMPLATE]} for name in (GROUP, OTHER_GROUP)}
BACKUP_PORT = 2222


def propose_backups(lab: Lab) -> dict[str, object]:
    """Name the server of the fixture backup_server. No scheduled backup falls into the scenario."""
    return {
        "one_backup_repository": f"sftp://backup@{lab.gateway}:{BACKUP_PORT}//srv/backups",
        "one_backup_schedule": f"{(time.gmtime().tm_hour + 12) % 24}:00",
    }


def propose_tenants(lab: Lab) -> dict[str, object]:
    return {
        "one_groups": {**GROUPS, VIEWERS: {}},
        "one_image_mirrors": [str(lab.gateway)],
        "one_gateway_uplinks": ["lan"],
        **propose_backups(lab),
    }


def propose_random_faults(lab: Lab) -> dict[str, object]:
    """Add room for the template that each API write of a tenant creates."""
    return {**propose_tenants(lab), "api_gate_objects_per_user": 100000}
