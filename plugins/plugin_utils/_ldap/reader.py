# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the variable `one_ldap`. Errors name the key, and never quote a password."""

from __future__ import annotations

import re
import ssl
from collections.abc import Callable, Iterator, Mapping
from typing import Any, TypeVar

from ansible_collections.nebula.ha.plugins.module_utils._inventory import variables
from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError
from ansible_collections.nebula.ha.plugins.module_utils._inventory.redaction import describe
from ansible_collections.nebula.ha.plugins.module_utils._ldap.client import create_context
from ansible_collections.nebula.ha.plugins.module_utils._ldap.settings import MEMBER_ATTRIBUTES, Directory, is_within

from .keys import KEYS, explain_unknown_key

Value = TypeVar("Value")
REQUIRED = ("schema", "servers", "base")
SCHEMAS = tuple(sorted(MEMBER_ATTRIBUTES))
DEFAULT_TIMEOUT_S = 5
# A login may try every server, and the proxies in front of the web interface wait for a minute.
MAX_LOGIN_S = 50
_PORTS = {"ldap": 389, "ldaps": 636}
# The standard ports, with those of Active Directory's global catalog.
_SCHEMES = {"389": "ldap", "3268": "ldap", "636": "ldaps", "3269": "ldaps"}
_SERVER = re.compile(r"(?i:(?P<scheme>ldaps?)://)?(?P<host>[^\s:/@\[\]]+|\[[0-9A-Fa-f:]+\])(?::(?P<port>\d+))?/?")
_ATTRIBUTE = r"[A-Za-z][A-Za-z0-9-]*"
_RDN = rf"\s*({_ATTRIBUTE})\s*=\s*((?:\\.|[^\\,])*?(?:\\.|[^\\,\s]))\s*(?:,|$)"
_CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----([A-Za-z0-9+/=\s]+)-----END CERTIFICATE-----")


def read_directories(value: Any) -> list[Directory]:
    """Read one directory or a list of them, or raise the first InvalidValueError."""
    found, errors = parse_directories(value)
    if errors:
        raise errors[0]
    return found


def parse_directories(value: Any) -> tuple[list[Directory], list[InvalidValueError]]:
    """Return the valid directories, and all errors."""
    entries = [] if variables.empty(value) else [value] if isinstance(value, Mapping) else value
    if not isinstance(entries, (list, tuple)) or not all(isinstance(entry, Mapping) for entry in entries):
        return [], [InvalidValueError("it is not a mapping or a list of mappings", "write it as in docs/tenants.md")]
    found, errors = [], []
    for number, entry in enumerate(entries, 1):
        directory, own = _read_directory(entry)
        where = f"in directory {number}, " if len(entries) > 1 else ""
        errors += [InvalidValueError(where + error.problem, error.fix) for error in own]
        found += [] if own else [directory]
    if len({directory.base.lower() for directory in found}) < len(found):
        fix = "list replicas in the servers of one directory"
        errors.append(InvalidValueError("two directories have the same base", fix))
    seconds = sum(directory.timeout_s * len(directory.servers) for directory in found)
    if seconds > MAX_LOGIN_S:
        problem = f"a login could wait {seconds} s for all servers, and the limit is {MAX_LOGIN_S} s"
        errors.append(InvalidValueError(problem, "lower timeout_s, or list fewer servers"))
    return found, errors


def _read_directory(entry: Mapping[Any, Any]) -> tuple[Directory, list[InvalidValueError]]:
    given = {str(key).strip().lower(): value for key, value in entry.items()}
    unknown = [explain_unknown_key(key, given) for key in given if key not in KEYS]
    misspelled, errors = {key for key, _error in unknown}, [error for _key, error in unknown]

    def read(key: str, reader: Callable[[Any], Value], default: Value) -> Value:
        if not variables.empty(given.get(key)):
            try:
                return reader(given[key])
            except InvalidValueError as error:
                shown = "is invalid" if key in ("bind_password", "ca_certificate") else f"is {describe(given[key])}"
                errors.append(InvalidValueError(f"{key} {shown}: {error.problem}", error.fix))
        elif key in REQUIRED and key not in misspelled:
            errors.append(InvalidValueError(f"{key} is not set", "add it, as in docs/tenants.md"))
        return default

    schema = read("schema", _read_schema, "")
    directory = Directory(
        servers=read("servers", _read_servers, []),
        ca_certificate=read("ca_certificate", _read_certificates, ""),
        schema=schema,
        base=read("base", read_dn, ""),
        bind_dn=read("bind_dn", variables.text, ""),
        bind_password=read("bind_password", _read_password, ""),
        user_attribute=read("user_attribute", _read_attribute, "sAMAccountName" if schema == "ad" else "uid"),
        groups=read("groups", _read_groups, {}),
        group_admins=read("group_admins", _read_groups, {}),
        default_group=read("default_group", variables.text, ""),
        timeout_s=read("timeout_s", variables.number, DEFAULT_TIMEOUT_S),
        group_base=read("group_base", read_dn, ""),
    )
    return directory, errors or [InvalidValueError(*conflict) for conflict in _find_conflicts(directory)]


def _find_conflicts(directory: Directory) -> Iterator[tuple[str, str]]:
    """Yield the problem and fix of each combination of valid values that cannot work."""
    if bool(directory.bind_dn) != bool(directory.bind_password):
        yield "only one of bind_dn and bind_password is set", "set both, or neither to search anonymously"
    if not directory.cloud_groups:
        yield "no user could log in", "set groups or default_group"
    if directory.default_group == "oneadmin":
        problem = "default_group is 'oneadmin': every account in the directory would administer the cloud"
        yield problem, "remove it, and map a directory group to oneadmin in groups"
    outside = [name for name in directory.grants if not is_within(name, directory.group_base or directory.base)]
    if outside and directory.schema != "ipa":
        parents = (outside[0][part.end() :] for part in re.finditer(_RDN, outside[0]))
        common = next((parent for parent in parents if all(is_within(name, parent) for name in directory.grants)), "")
        fix = f"correct its DN, or write 'group_base: {common}'" if common else "correct its DN"
        yield f"the group {outside[0]} is outside {'group_base' if directory.group_base else 'the base'}", fix
    for name, (grant, *others) in directory.grants.items():
        if directory.schema == "ad" and name.startswith("cn=domain users,") and not directory.grants_only_default(name):
            fix = "map a group to which the users were added"
            if not (others or grant.admin or grant.group == "oneadmin" or directory.default_group):
                fix += f", or remove it and write 'default_group: {grant.group}' for all users without a mapped group"
            yield f"{name} is a primary group, whose users Active Directory does not list as members", fix


def read_dn(value: Any) -> str:
    """Read a DN, without the spaces around its separators, as servers return it."""
    given = variables.text(value)
    parts = list(re.finditer(_RDN, given))
    if not parts or "".join(part[0] for part in parts) != given:
        raise InvalidValueError(
            f"{describe(given)} is not a DN", 'write it in quotes, as "ou=groups,dc=example,dc=org"'
        )
    return ",".join(f"{part[1]}={part[2]}" for part in parts)


def _read_schema(value: Any) -> str:
    if variables.word(value) not in SCHEMAS:
        raise InvalidValueError("it is not a valid choice", f"choose one of {', '.join(SCHEMAS)}")
    return variables.word(value)


def _read_servers(value: Any) -> list[str]:
    found = []
    for server in variables.texts(value):
        # The reader of lists drops the bracket that ends an IPv6 address without a port.
        match = _SERVER.fullmatch(server) or _SERVER.fullmatch(f"{server}]")
        if match is None:
            raise InvalidValueError("it is not a list of servers", "write each as ldaps://ldap.example.org")
        scheme = (match["scheme"] or _SCHEMES.get(match["port"], "ldaps")).lower()
        if (usual := _SCHEMES.get(match["port"], scheme)) != scheme:
            fix = f"write {usual}://{match['host']}:{match['port']}, which also uses TLS"
            raise InvalidValueError(f"port {match['port']} does not serve {scheme}://", fix)
        host = variables.host_name(variables.address(match["host"])).lower()
        found.append(
            f"{scheme}://{f'[{host}]' if ':' in host else host}:{variables.port(match['port'] or _PORTS[scheme])}"
        )
    if not found:
        raise InvalidValueError("it names no server", "write each as ldaps://ldap.example.org")
    return list(dict.fromkeys(found))


def _read_certificates(value: Any) -> str:
    """Extract the certificates, so that a private key in the same file never reaches a host."""
    bodies = ["".join(body.split()) for body in _CERTIFICATE.findall(str(value))]
    fix = "give the content of a PEM file, as \"{{ lookup('file', inventory_dir ~ '/ldap-ca.crt') }}\""
    if not bodies:
        raise InvalidValueError("it contains no PEM certificate", fix)
    try:
        if len(bodies) != str(value).count("BEGIN CERTIFICATE"):
            raise ValueError
        blocks = (f"{ssl.PEM_HEADER}\n{body}\n{ssl.PEM_FOOTER}" for body in bodies)
        found = "".join(ssl.DER_cert_to_PEM_cert(ssl.PEM_cert_to_DER_cert(block)) for block in blocks)
        create_context(found)
    except (ValueError, ssl.SSLError):
        raise InvalidValueError("a certificate is damaged", "copy the whole file again") from None
    return found


def _read_password(value: Any) -> str:
    if not isinstance(value, str):
        raise InvalidValueError("it is not a string", "put it in quotes")
    variables.text(value)
    # A YAML block or a vault-encrypted file ends with a line break.
    return str(value).rstrip("\r\n")


def _read_attribute(value: Any) -> str:
    if not re.fullmatch(_ATTRIBUTE, variables.text(value)):
        raise InvalidValueError("it is not an attribute's name", "write one such as uid or mail")
    return variables.text(value)


def _read_groups(value: Any) -> dict[str, list[str]]:
    fix = 'write the cloud\'s group first, as in research: "cn=research,ou=groups,dc=example,dc=org"'
    if isinstance(value, Mapping) and any("=" in str(group) and names is None for group, names in value.items()):
        raise InvalidValueError("YAML has split a DN at its commas", "put each DN in quotes")
    if not isinstance(value, Mapping) or any("=" in str(group) or variables.empty(group) for group in value):
        raise InvalidValueError("it does not map cloud groups to DNs", fix)
    return {variables.text(group): _read_group_dns(names) for group, names in value.items()}


def _read_group_dns(value: Any) -> list[str]:
    names = [read_dn(name) for name in (value if isinstance(value, (list, tuple)) else [value])]
    parts = [name for name in names if re.fullmatch(_RDN, name)]
    if len(parts) > 1:
        raise InvalidValueError("YAML has split a DN at its commas", "put each DN in quotes")
    if parts:
        fix = f'write all of it, as "{parts[0]},ou=groups,dc=example,dc=org"'
        raise InvalidValueError(f"{parts[0]} is only a part of a DN", fix)
    return names
