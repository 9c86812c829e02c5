"""The users of molecule/tenants/vars/main.yml and of lab/services, at the API."""

from __future__ import annotations

import dataclasses
import xml.etree.ElementTree as ET

from lab.services import PASSWORD
from tests.support.guests.cloud import ALL, ALL_OWNERS, Site

VARIABLES = "--extra-vars=@molecule/tenants/vars/main.yml"
# Each permanent VM's owner and template. research has a quota of one more VM.
VMS = {"research-1": ("alice", "research"), "research-2": ("alice", "research"), "sales-1": ("bob", "sales")}
POOL_ARGUMENTS = {"user": (), "group": (), "datastore": (), "vm": (ALL_OWNERS, ALL, ALL, ALL)}


def log_in(site: Site, user: str) -> Site:
    return dataclasses.replace(site, session=f"{user}:{PASSWORD}")


def list_ids(site: Site, kind: str) -> dict[str, int]:
    """Return the IDs of the objects that the site's user can see, by name."""
    pool = ET.fromstring(site.call(f"one.{kind}pool.info", *POOL_ARGUMENTS.get(kind, (ALL_OWNERS, ALL, ALL))))
    return {one.findtext("NAME", ""): int(one.findtext("ID", "")) for one in pool if one.findtext("NAME")}


def instantiate(user: Site, template: str, name: str, extra_template: str = "") -> int:
    """Create a VM on hold."""
    number = list_ids(user, "template")[template]
    return int(user.call("one.template.instantiate", number, name, True, extra_template, False))


def forget(site: Site, user: str) -> None:
    """Delete a directory user from the cloud, so that no cached session can stand in for the directory."""
    if (number := list_ids(site, "user").get(user)) is not None:
        site.call("one.user.delete", number)
