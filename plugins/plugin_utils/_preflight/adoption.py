# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the inventory against the OpenNebula and MariaDB that the hosts already have."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._api.model import endpoint_key
from ansible_collections.nebula.ha.plugins.module_utils._ceph.layout import CEPHFS_SOURCE
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.installation import DATASTORES
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.paths import ONE_AUTH
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.survey import ZoneSurvey

from .findings import Finding, format_value
from .host_settings import Settings

Facts = Mapping[str, Any]
# For each password comparison of preflight_facts: the variable, and the file that holds the password in use.
SECRETS_IN_USE = {
    "oneadmin_password_fits": ("one_oneadmin_password", "/var/lib/one/.one/one_auth"),
    "db_password_fits": ("one_db_password", "/etc/one/oned.conf"),
}
PROTECTION = "the collection's docs/adopt.md#protect-local-images-and-vms"
# The number of objects that a message names.
LISTED = 8


def _get_db_section(facts: Facts) -> Mapping[str, str]:
    return facts.get("opennebula", {}).get("database") or {}


def _uses_mariadb(facts: Facts) -> bool:
    section = _get_db_section(facts)
    return section.get("BACKEND", "mysql" if section else "").lower() == "mysql"


def uses_sqlite(facts: Facts) -> bool:
    """Return whether a host's zone is in SQLite. Beside a configured MariaDB, one.db is a leftover."""
    return bool(facts.get("opennebula", {}).get("sqlite")) and not _uses_mariadb(facts)


def find_remote_database(facts: Facts) -> str:
    """Return oned's database server if it is another host, otherwise an empty string."""
    server = _get_db_section(facts).get("SERVER", "localhost")
    local = ("", "localhost", "127.0.0.1", "::1", *(facts.get("addresses") or ()))
    return server if _uses_mariadb(facts) and server not in local else ""


def has_zone(facts: Facts) -> bool:
    """Return whether a host's oned has a database with a zone, wherever that is stored."""
    in_mariadb = facts.get("database", {}).get("populated") or facts.get("opennebula", {}).get("populated")
    return bool(in_mariadb or uses_sqlite(facts) or find_remote_database(facts))


def check_installations(found: Mapping[str, Facts], settings: Settings, known: set[str]) -> list[Finding]:
    """Return the errors of existing installations. `known` are the keys of SECRETS_IN_USE that fit on some host."""
    frontends = {name: facts for name, facts in found.items() if settings.in_group(name, "frontends")}
    findings: list[Finding] = []
    for name, facts in frontends.items():
        findings += _check_other_databases(name, facts, settings)
        if facts.get("opennebula", {}).get("ours"):
            if facts.get("database", {}).get("populated"):
                findings += _check_passwords(name, facts, settings, known)
        else:
            findings += _check_foreign_zone(name, frontends, settings, known)
    if settings.adopt:
        findings += _check_hidden_files(found, settings)
    return findings


def _check_other_databases(name: str, facts: Facts, settings: Settings) -> Iterator[Finding]:
    database = facts.get("database", {})
    others = sorted(set(database.get("names", ())) - {settings.database, _get_db_section(facts).get("DB_NAME")})
    if others and not database.get("ours"):
        fix = "choose a host without an existing MariaDB, or move those databases elsewhere"
        yield Finding("MariaDB", f"a server with {', '.join(others)}", name, "another application uses it", fix)


def _check_foreign_zone(
    name: str, frontends: Mapping[str, Facts], settings: Settings, known: set[str]
) -> Iterator[Finding]:
    """Check a front-end whose OpenNebula, if it has one, this collection has not configured yet."""
    facts = frontends[name]
    if not has_zone(facts):
        if facts.get("opennebula", {}).get("sqlite") and not any(map(has_zone, frontends.values())):
            problem = "oned.conf selects MariaDB, which has no zone, so the cloud would start empty"
            fix = 'set BACKEND = "sqlite" in /etc/one/oned.conf to keep that zone, or move the file away'
            yield Finding("OpenNebula", "a zone in /var/lib/one/one.db", name, problem, fix)
    elif not settings.adopt:
        database = _get_db_section(facts).get("DB_NAME", settings.database)
        value = "a zone on SQLite" if uses_sqlite(facts) else f"a zone in the database {database}"
        fix = (
            "set one_adopt: true to adopt the existing zone (nebula.ha.init writes such an inventory), choose "
            "another host, or back up and then delete that database"
        )
        yield Finding("OpenNebula", value, name, "this collection did not create it", fix)
    elif uses_sqlite(facts) and (others := [one for one in frontends if one != name and has_zone(frontends[one])]):
        # An adoption sets the new password in one zone, and writes it to one_auth on every front-end that has a zone.
        problem = f"there is also a zone on {', '.join(others)}, and separate zones cannot be merged"
        fix = "keep one zone in the group frontends. To give up this one, stop oned and move /var/lib/one/one.db away"
        yield Finding("OpenNebula", "a zone on SQLite", name, problem, fix)
    elif server := find_remote_database(facts):
        problem = "this collection requires a local MariaDB on each front-end"
        fix = "copy the database to this host first, and set the DB server in its oned.conf to localhost"
        yield Finding("MariaDB", server, name, problem, fix)
    elif facts.get("opennebula", {}).get("other_login"):
        problem = "it does not begin with oneadmin:, and this collection logs in only as oneadmin"
        fix = "write oneadmin:PASSWORD there. A cloud whose user 0 has another name cannot be adopted"
        yield Finding("OpenNebula", ONE_AUTH, name, problem, fix)
    else:
        yield from _check_passwords(name, facts, settings, known)
        yield from _check_database_names(name, facts, settings)
        yield from _check_server_names(name, facts, settings)


def _check_passwords(name: str, facts: Facts, settings: Settings, known: set[str]) -> Iterator[Finding]:
    """Report passwords that differ from the zone's, as with a second controller or a regenerated vault.

    In a deployed zone, a password that matches on another front-end is correct: this host's file will be repaired.
    An adoption replaces a weak password, also in a run that resumes an interrupted one.
    """
    nebula = facts.get("opennebula", {})
    for key, (variable, where) in SECRETS_IN_USE.items():
        unused = variable == "one_db_password" and uses_sqlite(facts)
        replaced = settings.adopt and _is_weak(facts, key)
        if nebula.get(key) is not False or unused or replaced or (key in known and nebula.get("ours")):
            continue
        if nebula.get("ours"):
            problem = f"the running zone uses a different password ({where}), which this run does not change"
            fix = "use the inventory and the vault of the controller that deployed the zone"
        else:
            problem = f"the zone uses a different password, stored in {where}"
            fix = f"store that password in the vault (ansible-vault edit group_vars/all/vault.yml) as {variable}"
            if key in known:
                fix = "give this front-end the same password as the others, also in its MariaDB, and restart its oned"
        yield Finding(variable, "", name, problem, fix)


def _is_weak(facts: Facts, key: str) -> bool:
    return bool(facts.get("opennebula", {}).get(key.replace("_fits", "_weak")))


def _check_database_names(name: str, facts: Facts, settings: Settings) -> Iterator[Finding]:
    section = _get_db_section(facts) if _uses_mariadb(facts) else {}
    wanted = {"USER": ("one_db_user", settings.database_user), "DB_NAME": ("one_db_name", settings.database)}
    for key, (variable, value) in wanted.items():
        if section.get(key, value) != value:
            problem = f"the zone uses {section[key]} (/etc/one/oned.conf)"
            yield Finding(variable, format_value("", value), name, problem, f"set it to {section[key]}")


def _check_server_names(name: str, facts: Facts, settings: Settings) -> Iterator[Finding]:
    for server in facts.get("opennebula", {}).get("servers") or ():
        place = endpoint_key(server["endpoint"])[1]
        if place in (settings.addresses.get(name), name.lower()) and server["name"] != name:
            problem = f"this host is named {server['name']} in the zone, and zone servers cannot be renamed"
            yield Finding("inventory", f"'{name}'", name, problem, f"rename it to {server['name']} in the inventory")


def _check_hidden_files(found: Mapping[str, Facts], settings: Settings) -> Iterator[Finding]:
    """Refuse shared storage that would hide local files, before the run has changed any host."""
    names = [
        name
        for name, facts in found.items()
        if facts.get("opennebula", {}).get("local_files")
        and (settings.in_group(name, "frontends") or settings.in_group(name, "nodes"))
    ]
    if settings.share and names:
        variable = "group ceph_hosts" if settings.share == CEPHFS_SOURCE else "one_datastore_source"
        problem = f"shared storage would hide the images and VMs in {DATASTORES}"
        fix = f"adopt the cloud without it, and then follow {PROTECTION}"
        yield Finding(variable, "", ", ".join(names), problem, fix)


def may_hold_virtual_ip(name: str, found: Mapping[str, Facts], settings: Settings) -> bool:
    """Return whether a front-end of an adopted zone may have the virtual IP from a Raft hook."""
    installed = [facts.get("opennebula", {}) for facts in found.values()]
    # An interrupted adoption may have removed the hooks before it has handed the address to keepalived.
    held = any(nebula.get("hook_address") == settings.floating or nebula.get("adopting") for nebula in installed)
    return settings.adopt and held and settings.in_group(name, "frontends")


def warn_about_weak_passwords(found: Mapping[str, Facts], settings: Settings) -> list[str]:
    """Announce the passwords that an adoption replaces."""
    zones = [facts for name, facts in found.items() if settings.in_group(name, "frontends") and has_zone(facts)]
    return [
        f"The password in {where} is weak. nebula.ha.site replaces it with {variable} from the vault."
        for key, (variable, where) in SECRETS_IN_USE.items()
        if settings.adopt and any(_is_weak(facts, key) and facts["opennebula"].get(key) is False for facts in zones)
    ]


def warn_about_hook_address(found: Mapping[str, Facts], settings: Settings) -> list[str]:
    """Warn if the inventory does not keep the address at which users reach an adopted zone."""
    hooked = {facts.get("opennebula", {}).get("hook_address") for facts in found.values() if has_zone(facts)}
    return [
        f"The zone's Raft hooks hold the virtual IP {address}, which is not one_virtual_ip. To keep it for users and "
        f"VMs, set one_virtual_ip: {address}."
        for address in sorted(filter(None, hooked - {settings.floating}))
        if settings.adopt
    ]


def load_zones(surveys: Mapping[str, Mapping[str, Any]]) -> dict[str, ZoneSurvey]:
    """Return the zone as each front-end sees it, from the `survey` that cloud_survey has returned there."""
    return {name: ZoneSurvey.load(survey["zone"]) for name, survey in surveys.items() if survey.get("zone")}


def check_federation(zones: Mapping[str, ZoneSurvey]) -> list[Finding]:
    """Refuse a zone that shares its users with other zones, because the roles configure a standalone one."""
    names = ", ".join(name for name, zone in zones.items() if zone.federated)
    problem, fix = "this collection supports only standalone zones", "deploy a new cloud, and move the VMs there"
    return [Finding("OpenNebula", "part of a federation", names, problem, fix)] if names else []


def check_login_tokens(zones: Mapping[str, ZoneSurvey]) -> list[Finding]:
    """Refuse a login token in one_auth, which an adoption would make oneadmin's password."""
    names = ", ".join(name for name, zone in zones.items() if zone.uses_token)
    problem, fix = "it has a login token instead of oneadmin's password", "write oneadmin:PASSWORD there"
    return [Finding("OpenNebula", ONE_AUTH, names, problem, fix)] if names else []


def warn_about_local_data(zones: Mapping[str, ZoneSurvey], frontends: Sequence[str]) -> list[str]:
    """Name the images that some front-ends lack, and the VMs whose disks are on their node."""
    holders: dict[str, list[str]] = {}
    for name, zone in zones.items():
        for image in zone.local_images:
            holders.setdefault(image, []).append(name)
    images: dict[str, list[str]] = {}
    for image, names in holders.items():
        if set(frontends) - set(names):
            images.setdefault(" and ".join(names), []).append(image)
    warnings = [
        f"These images are stored only on {place}: {shorten(own)}. No VM can start from them while another front-end "
        f"is the leader, and they are lost with that disk. To protect them, follow {PROTECTION}."
        for place, own in images.items()
    ]
    if vms := list(dict.fromkeys(vm for zone in zones.values() for vm in zone.local_vms)):
        warnings.append(
            f"These VMs are stored on their node's own disk: {shorten(vms)}. They cannot restart on another node, "
            f"and are lost with that disk. To protect them, follow {PROTECTION}."
        )
    return warnings


def shorten(names: Sequence[str]) -> str:
    """List the first names, and count the others."""
    return ", ".join(names[:LISTED]) + (f" and {len(names) - LISTED} more" if len(names) > LISTED else "")
