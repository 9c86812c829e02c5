# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find attributes and settings that OpenNebula would accept, and then ignore or misread."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator

from ansible_collections.nebula.ha.plugins.module_utils._opennebula.overrides import Address
from ansible_collections.nebula.ha.plugins.module_utils._resources.attributes import Attributes, get_vectors
from ansible_collections.nebula.ha.plugins.module_utils._resources.viewer_group import VIEWER_GROUP

from .cloud import Cloud
from .findings import Finding
from .spelling import find_similar_key
from .vocabulary import ACCOUNTS, FLAGS, INTEGERS, RESOURCES, SETTINGS, SYNONYMS, Keys

# The packaged value of ipset_maxelem in OpenNebulaNetwork.conf.
_IPSET_SIZE = 65536
_SECONDS = {"s": 1, "m": 60, "min": 60, "h": 3600, "d": 86400}
_DURATION_KEY = re.compile("TIME|INTERVAL|PERIOD")
_TRUE_WORDS = ("true", "on", "1", "y", "enabled")
# Keys of vectors that are also common as free attributes of a resource.
_COMMON_WORDS = ("TYPE", "MODE", "MODEL", "ROLE", "DATA", "PORT", "SIZE", "SOURCE", "SERIAL", "UUID", "SHARED")


def check_settings(cloud: Cloud) -> Iterator[Finding]:
    """Find the settings whose value has the wrong type."""
    for variable in SETTINGS:
        for path, value in cloud.values.get(variable, {}).items():
            if error := _check_setting(variable, Address.parse(path), value):
                yield Finding(variable, "", None, *error)


def _check_setting(variable: str, address: Address, value: str | None) -> tuple[str, str] | None:
    """Return the problem and the fix. Only the values of integers and flags are shown, which are no secrets."""
    keys, name, path = SETTINGS[variable], address.name, address._replace(selector="").path
    if value is None:
        required = name == "PROBES_PERIOD" and path in INTEGERS[variable]
        return (f"the nodes' probes fail without {path}", "write a number of seconds") if required else None
    if name in keys and not address.key:
        return f"{name} is a vector", f"write {name}: {{KEY: value}} with a key out of {', '.join(sorted(keys[name]))}"
    if address.key and name in keys[""] - keys.keys():
        return f"{name} takes a single value, and has no key {address.key}", f"write {name}: value"
    if path in INTEGERS[variable] and not _is_read_as_meant(variable, address, value):
        return f"{address.path} is {value!r}, which is not a whole number", _advise_integer(path, value)
    if path in FLAGS[variable] and value.strip().lower() in _TRUE_WORDS:
        return f"{address.path} is {value!r}, which OpenNebula reads as NO", "write YES"
    return None


def _is_read_as_meant(variable: str, address: Address, value: str) -> bool:
    """Outside vectors, oned and monitord keep an integer's leading digits, or else 0 (7.4.0, Template::get)."""
    if (address.name, value.upper()) == ("LIVE_RESCHEDS", "NO"):
        return True
    # A division in Jinja gives 900.0.
    digits = value if address.key or variable == "one_kvm_settings" else value.removesuffix(".0")
    return re.fullmatch(r"\s*[-+]?[0-9]+", digits) is not None


def _advise_integer(path: str, value: str) -> str:
    if not _DURATION_KEY.search(path):
        return {"YES": "write 1", "NO": "write 0"}.get(value, "write digits only")
    match = re.fullmatch(rf"([0-9]+) ?({'|'.join(_SECONDS)})", value)
    return f"write {int(match[1]) * _SECONDS[match[2]]}, in seconds" if match else "write a number of seconds"


def warn_about_attributes(cloud: Cloud) -> Iterator[str]:
    """Warn about keys that resemble a known one, and any unknown key of an account. A name may be deliberate."""
    for variable, keys in SETTINGS.items():
        given = (Address.parse(path) for path, value in cloud.values.get(variable, {}).items() if value is not None)
        for vector, key in dict.fromkeys(pair for one in given for pair in (("", one.name), (one.name, one.key))):
            files = [other for other in SETTINGS if not vector and key in SETTINGS[other][""]]
            fix = f"move it to {files[0]}" if files and variable not in files else _suggest(keys, vector, key)
            if fix:
                yield f"{variable} has {f'{vector}/{key}'.lstrip('/')}, which OpenNebula does not read there; {fix}."
    # Such as the names in INHERIT_VNET_ATTR.
    configured = set(cloud.values.get("one_oned_settings", {}).values())
    used = set(re.findall(r"\$USER\[\s*(\w+)", str(cloud.values.get("one_templates", {})).upper()))
    for variable, keys in RESOURCES.items():
        for name, resource in cloud.values.get(variable, {}).items():
            deliberate = configured | _list_referenced(resource) | (used if variable == "one_users" else set())
            nested = [(vector, key) for vector in resource for one in get_vectors(resource, vector) for key in one]
            for vector, key in dict.fromkeys([*(("", key) for key in resource), *nested]):
                if key not in deliberate and (fix := _suggest(keys, vector, key) or _advise(variable, vector, key)):
                    path = f"{vector}/{key}".lstrip("/")
                    yield f"{variable}: {path} of {name} is only a free attribute. Unless you intend that, {fix}."
            for vector in keys.keys() & resource.keys() - deliberate:
                if not get_vectors(resource, vector):
                    yield f"{variable}: {vector} of {name} works only as a vector; write {vector}: {{KEY: value}}."


def _list_referenced(resource: Attributes) -> set[str]:
    """Return the names that a resource asks its user for, or uses as $NAME."""
    return set(re.findall(r"\$\{?(\w+)", str(resource).upper())).union(*get_vectors(resource, "USER_INPUTS"))


def _suggest(keys: Keys, vector: str, key: str) -> str:
    """Return the fix for a key that looks misspelled or misplaced, or an empty string."""
    if vector not in keys or key in keys[vector]:
        return ""
    parents = [name for name in keys if key in keys[name]]
    if parents and not vector:
        return "" if key in _COMMON_WORDS else f"move it below {' or '.join(parents)}"
    if "" in parents and (key in keys or key.startswith("NEBULA_HA_")):
        return f"move it out of {vector}"
    synonym = next((name for name, words in SYNONYMS.items() if key in words and name in keys[vector]), "")
    meant = synonym or find_similar_key(key, keys[vector])
    return f"write {meant}" if meant else ""


def _advise(variable: str, vector: str, key: str) -> str:
    """Return the fix for any other key of an account that OpenNebula ignores. It may be meant as a restriction."""
    keys = ACCOUNTS.get(variable, {})
    if vector not in keys or key in keys[vector]:
        return ""
    if re.search("READ|VIEWER|AUDIT", key):
        return f"remove it, and give read-only users GROUPS: [{VIEWER_GROUP}]"
    others = [other for other in ACCOUNTS if key in ACCOUNTS[other][vector]]
    return f"move it to {others[0]}" if others else "remove it, or write a note as DESCRIPTION"


def warn_about_port_ranges(cloud: Cloud) -> Iterator[str]:
    """Find security groups that overflow a NIC's ipset, which has an entry for each port of each network."""
    for name, group in cloud.values.get("one_security_groups", {}).items():
        entries: Counter[tuple[str, bool]] = Counter()
        for rule in get_vectors(group, "RULE"):
            if "RANGE" in rule and rule.keys() & {"IP", "NETWORK_ID"}:
                for ports in (item.split(":") for item in rule["RANGE"].split(",")):
                    entries[rule["RULE_TYPE"], ":" in rule.get("IP", "")] += int(ports[-1]) - int(ports[0]) + 1
        if (needed := max(entries.values(), default=0)) > _IPSET_SIZE:
            yield (
                f"The security group {name} has {needed} pairs of network and port, and VMs fail to start with more "
                f"than {_IPSET_SIZE}: remove RANGE from rules for all ports, and IP from rules for all addresses."
            )
