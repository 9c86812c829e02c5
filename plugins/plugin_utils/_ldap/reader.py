# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the variable `one_ldap`. Errors name the key, and never quote a password."""

from __future__ import annotations

import difflib
import re
import ssl
from collections.abc import Callable, Mapping
from dataclasses import fields
from typing import Any, TypeVar

from ansible_collections.nebula.ha.plugins.module_utils._inventory import variables
from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError
from ansible_collections.nebula.ha.plugins.module_utils._inventory.redaction import describe
from ansible_collections.nebula.ha.plugins.module_utils._ldap.client import create_context
from ansible_collections.nebula.ha.plugins.module_utils._ldap.settings import Directory

Value = TypeVar("Value")
KEYS = tuple(field.name for field in fields(Directory))
SCHEMAS = ("ad", "ipa", "rfc2307", "rfc2307bis")
DEFAULT_TIMEOUT_S = 5
# A login may try every server, and the proxies in front of the web interface wait for a minute.
MAX_LOGIN_S = 50
_PORTS = {"ldap": 389, "ldaps": 636}
_SERVER = re.compile(r"(?i:(?P<scheme>ldaps?)://)?(?P<host>[^\s:/@\[\]]+|\[[0-9A-Fa-f:]+\])(?::(?P<port>\d+))?/?")
_ATTRIBUTE = r"[A-Za-z][A-Za-z0-9-]*"
_RDN = rf"\s*({_ATTRIBUTE})\s*=\s*((?:\\.|[^\\,])*?(?:\\.|[^\\,\s]))\s*(?:,|$)"
_CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----([A-Za-z0-9+/=\s]+)-----END CERTIFICATE-----")


def read_directories(value: Any) -> list[Directory]:
    """Read one directory or a list of them, or raise InvalidValueError."""
    entries = [] if variables.empty(value) else [value] if isinstance(value, Mapping) else value
    if not isinstance(entries, (list, tuple)) or not all(isinstance(entry, Mapping) for entry in entries):
        raise InvalidValueError("it is not a mapping or a list of mappings", "write it as in docs/tenants.md")
    found = []
    for number, entry in enumerate(entries, 1):
        try:
            found.append(_read_directory(entry))
        except InvalidValueError as error:
            where = f"in directory {number}, " if len(entries) > 1 else ""
            raise InvalidValueError(where + error.problem, error.fix) from None
    if len({directory.base.lower() for directory in found}) < len(found):
        raise InvalidValueError("two directories have the same base", "list replicas in the servers of one directory")
    seconds = sum(directory.timeout_s * len(directory.servers) for directory in found)
    if seconds > MAX_LOGIN_S:
        problem = f"a login could wait {seconds} s for all servers, and the limit is {MAX_LOGIN_S} s"
        raise InvalidValueError(problem, "lower timeout_s, or list fewer servers")
    return found


def _read_directory(entry: Mapping[Any, Any]) -> Directory:
    given = {str(key).strip().lower(): value for key, value in entry.items()}
    for key in sorted(given.keys() - set(KEYS)):
        near = difflib.get_close_matches(key, KEYS, n=1)
        # A missing space after the colon makes a password part of the key.
        problem = f"{describe(re.split('[:= ]', key)[0])} is not a known key"
        raise InvalidValueError(problem, f"write '{near[0]}: VALUE'" if near else f"choose from {', '.join(KEYS)}")

    def read(key: str, reader: Callable[[Any], Value], default: Value | None = None) -> Value:
        if variables.empty(given.get(key)):
            if default is None:
                raise InvalidValueError(f"{key} is not set", "add it, as in docs/tenants.md")
            return default
        try:
            return reader(given[key])
        except InvalidValueError as error:
            shown = "is invalid" if key in ("bind_password", "ca_certificate") else f"is {describe(given[key])}"
            raise InvalidValueError(f"{key} {shown}: {error.problem}", error.fix) from None

    schema = read("schema", _read_schema)
    directory = Directory(
        servers=read("servers", _read_servers),
        ca_certificate=read("ca_certificate", _read_certificates, ""),
        schema=schema,
        base=read("base", read_dn),
        bind_dn=read("bind_dn", variables.text, ""),
        bind_password=read("bind_password", _read_password, ""),
        user_attribute=read("user_attribute", _read_attribute, "sAMAccountName" if schema == "ad" else "uid"),
        groups=read("groups", _read_groups, {}),
        group_admins=read("group_admins", _read_groups, {}),
        default_group=read("default_group", variables.text, ""),
        timeout_s=read("timeout_s", variables.number, DEFAULT_TIMEOUT_S),
    )
    _check_directory(directory)
    return directory


def _check_directory(directory: Directory) -> None:
    if bool(directory.bind_dn) != bool(directory.bind_password):
        raise InvalidValueError(
            "only one of bind_dn and bind_password is set", "set both, or neither to search anonymously"
        )
    if not directory.cloud_groups:
        raise InvalidValueError("no user could log in", "set groups or default_group")
    if directory.default_group == "oneadmin":
        problem = "default_group is 'oneadmin': every account in the directory would administer the cloud"
        raise InvalidValueError(problem, "map a directory group to oneadmin in groups")
    for name in directory.grants:
        if directory.schema != "ipa" and not f",{name}".endswith(f",{directory.base.lower()}"):
            raise InvalidValueError(
                f"the group {name} is outside the base", "set a base that contains users and groups"
            )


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
        match = _SERVER.fullmatch(server)
        if match is None:
            raise InvalidValueError("it is not a list of servers", "write each as ldaps://ldap.example.org")
        scheme = (match["scheme"] or ("ldap" if match["port"] in ("389", "3268") else "ldaps")).lower()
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
    if not isinstance(value, Mapping) or any("=" in str(group) or variables.empty(group) for group in value):
        raise InvalidValueError("it does not map cloud groups to DNs", fix)
    return {
        variables.text(group): [read_dn(name) for name in (names if isinstance(names, (list, tuple)) else [names])]
        for group, names in value.items()
    }
