# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Propose the variables that keep an adopted cloud's names, passwords, addresses, packages and storage."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from ipaddress import ip_address
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._api.model import endpoint_key
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.installation import DATASTORES
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.survey import LOCAL_DRIVERS, ZoneSurvey

from .._preflight.adoption import PROTECTION, SECRETS_IN_USE, shorten, uses_sqlite
from .._preflight.cloud import SOFT_MOUNT_OPTIONS
from .._settings.role_specs import ROLES, load_options
from .clock import add_time_zone
from .model import Host, Proposal, Setting

UPSTREAM = re.compile(r"https?://(downloads|enterprise)\.opennebula\.(io|org|systems)/")
# The mount options that the role datastore sets itself, or that preflight rejects.
DROPPED_OPTIONS = ("defaults", "rw", "hard", "_netdev", "nofail", "x-systemd.automount", *SOFT_MOUNT_OPTIONS)
# The datastores whose transfer driver the role datastore sets, and the drivers that it can set.
SYSTEM_AND_IMAGES, SHARED_DRIVERS = (0, 1), ("shared", "qcow2")
# Packages whose services the collection leaves as they are, on the hosts that have them.
UNMANAGED = ("opennebula-form", "opennebula-ks", "opennebula-prometheus", "opennebula-provision")


def add_settings(proposal: Proposal, existing: Sequence[Host], zone: ZoneSurvey, given: Mapping[str, Any]) -> None:
    """Add the cloud's variables and secrets. `existing` are its front-ends, and `given` the user's variables."""
    proposal.settings["one_adopt"] = Setting(True, "Take over the existing cloud: see docs/adopt.md.")
    _add_names(proposal, existing, zone)
    add_time_zone(proposal, existing[:1], given)
    _add_passwords(proposal, existing)
    _add_addresses(proposal, existing[0], zone, given)
    if not given.get("one_source"):
        _add_repository(proposal, existing[0])
    if not given.get("one_datastore_source"):
        _add_storage(proposal, zone)
    _review_services(proposal)
    if zone.networks:
        proposal.questions.append(
            f"The virtual networks ({shorten(zone.networks)}), images and templates stay as they are, and need no "
            "entry in this inventory."
        )
    proposal.questions.append("No VM is restarted automatically yet: set up fencing as docs/vm-ha.md describes.")


def _add_names(proposal: Proposal, existing: Sequence[Host], zone: ZoneSurvey) -> None:
    first = existing[0]
    database = {} if uses_sqlite(first.facts) else first.facts["opennebula"]["database"]
    found = {
        "one_zone_name": zone.name,
        "one_db_name": database.get("DB_NAME"),
        "one_db_user": database.get("USER"),
    }
    options = load_options(ROLES / "one")
    for variable, value in found.items():
        if value and value != options[variable]["default"]:
            proposal.settings[variable] = Setting(value, "As in the existing cloud.")
    if uses_sqlite(first.facts):
        proposal.questions.append("nebula.ha.site will convert the database from SQLite to MariaDB.")


def _add_passwords(proposal: Proposal, existing: Sequence[Host]) -> None:
    """Keep the passwords in use. The survey omits a weak one, for which the role secrets then generates a new one."""
    for variable, where in SECRETS_IN_USE.values():
        used = {host.survey["secrets"].get(variable) for host in existing} - {None}
        if len(used) > 1:
            proposal.problems.append(f"The password in {where} differs between the front-ends: use the same on all.")
        elif used:
            proposal.secrets[variable] = used.pop()
        elif variable == "one_oneadmin_password" or not uses_sqlite(existing[0].facts):
            proposal.questions.append(
                f"The password in {where} is weak. nebula.ha.site will replace it with {variable} from the vault."
            )


def _add_addresses(proposal: Proposal, first: Host, zone: ZoneSurvey, given: Mapping[str, Any]) -> None:
    hooked = first.facts["opennebula"]["hook_address"]
    if hooked and (given.get("one_virtual_ip") or hooked) == hooked:
        comment = "The zone's virtual IP, which keepalived takes over from the Raft hooks."
        proposal.settings["one_virtual_ip"] = Setting(hooked, comment)
    proposal.questions.append(
        "Users will reach the web interface and the API at the virtual IP, with TLS. A firewall will close the "
        "front-ends' own ports, except to one_trusted_sources."
    )
    gate = first.survey["gate_endpoint"]
    hosts = [proposal.members[name].host for name in proposal.groups["frontends"]]
    own = {hooked, "localhost", *proposal.groups["frontends"], *(host.hostname for host in hosts)}
    own.update(*(host.facts["addresses"] for host in hosts))
    if gate and endpoint_key(gate)[1] not in map(str.lower, own):
        comment = "As in the existing cloud. It must lead to port 5030 of the virtual IP."
        proposal.settings["frontend_onegate_endpoint"] = Setting(gate, comment)
    addresses = {one for host in zone.other_hosts for one in host.addresses if not ip_address(one).is_loopback}
    if addresses:
        comment = "The hosts that do not run KVM. They are not managed, but must reach the front-ends."
        proposal.settings["one_trusted_sources"] = Setting(sorted(addresses), comment)


def _add_repository(proposal: Proposal, first: Host) -> None:
    uri = first.survey["repository"]
    if token := first.survey["secrets"].get("one_enterprise_token"):
        proposal.secrets["one_enterprise_token"] = token
    if not uri:
        proposal.questions.append(
            f"{first.target} has no apt source for OpenNebula, so packages will come from OpenNebula's public "
            "repository. For another one, set one_source."
        )
    elif not UPSTREAM.match(uri):
        proposal.settings["one_source"] = Setting(re.sub("^file:/+", "/", uri), "The hosts' apt source for OpenNebula.")
        proposal.questions.append("Unless the repository has its signing key as key.asc, set one_source_key.")


def _add_storage(proposal: Proposal, zone: ZoneSurvey) -> None:
    """Declare the shared storage only if that changes neither a mount nor the way in which VMs' disks are stored."""
    mounts = [member.host.survey["mount"] for member in proposal.members.values() if member.host.survey]
    drivers = {store.tm_mad for store in zone.datastores if store.id in SYSTEM_AND_IMAGES}
    new = [name for name in proposal.groups["frontends"] if not proposal.members[name].host.survey]
    same = all(mounts) and len({mount["source"].rstrip("/") for mount in mounts}) == 1
    if same and len(drivers) == 1 and drivers <= set(SHARED_DRIVERS):
        mount = mounts[0]
        proposal.settings["one_datastore_source"] = Setting(mount["source"], f"The hosts' mount at {DATASTORES}.")
        proposal.settings["one_datastore_fstype"] = Setting(mount["fstype"])
        if options := ",".join(option for option in mount["options"] if option not in DROPPED_OPTIONS):
            proposal.settings["one_datastore_options"] = Setting(options)
        if drivers != {SHARED_DRIVERS[0]}:
            proposal.settings["datastore_tm_mad"] = Setting(drivers.pop(), "The datastores' transfer driver.")
        if new:
            proposal.questions.append(f"Before nebula.ha.site, export {mount['source']} to {' and '.join(new)} too.")
        return
    proposal.settings["one_allow_local_images"] = Setting(True, f"The datastores stay as they are. See {PROTECTION}.")
    if shared := [store.name for store in zone.datastores if store.tm_mad not in (*LOCAL_DRIVERS, "-", "")]:
        proposal.questions.append(
            f"The storage of the datastores {', '.join(shared)} stays under your control."
            + (f" Before nebula.ha.site, give {' and '.join(new)} the same access to it as the others." if new else "")
        )


def _review_services(proposal: Proposal) -> None:
    for name in proposal.groups["frontends"]:
        host = proposal.members[name].host
        if packages := [package for package in UNMANAGED if package in host.facts["opennebula"]["packages"]]:
            proposal.questions.append(f"{name}: {', '.join(packages)} will not be managed or made highly available.")
        if services := host.survey.get("services"):
            proposal.questions.append(
                f"{name}: the adoption may replace the configuration of {', '.join(services)}. Save what you need."
            )
