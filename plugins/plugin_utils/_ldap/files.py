# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render the configuration of OpenNebula's driver `ldap`, of the login guard and of the health check."""

from __future__ import annotations

import json
import os
from collections.abc import Sequence
from dataclasses import asdict
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._ldap.settings import (
    MEMBER_ATTRIBUTES,
    SETTINGS,
    Directory,
    Grant,
    split_server,
)

DRIVER_CONF = "/etc/one/auth/ldap_auth.conf"
DIRECTORY = os.path.dirname(SETTINGS)
HEADER = "# Written by nebula.ha.frontend\n"
_VERIFY_PEER = 1
# Active Directory's matching rule that follows nested groups.
_IN_CHAIN = ":1.2.840.113556.1.4.1941"


class Symbol(str):
    """A string that Ruby reads as a symbol."""

    __slots__ = ()


def to_yaml(value: Any) -> str:
    """Format a value as YAML in flow style and in ASCII, which Ruby reads alike in every locale."""
    if isinstance(value, Symbol):
        return f'!ruby/symbol "{value}"'
    if isinstance(value, str):
        return '"' + "".join(c if " " <= c <= "~" and c not in '"\\' else f"\\U{ord(c):08x}" for c in value) + '"'
    if isinstance(value, dict):
        return "{" + ", ".join(f"{to_yaml(Symbol(key))}: {to_yaml(item)}" for key, item in value.items()) + "}"
    return f"[{', '.join(map(to_yaml, value))}]" if isinstance(value, list) else json.dumps(value)


def _render_server(directory: Directory, server: str, ca_file: str, mapping_file: str) -> str:
    host, port, start_tls = split_server(server)
    default = directory.default_group
    settings = {
        "host": host,
        "port": port,
        "timeout": directory.timeout_s,
        # Without tls_options, net-ldap 0.19 and 0.20 check the host name but accept any issuer.
        "encryption": {
            "method": Symbol("start_tls" if start_tls else "simple_tls"),
            "tls_options": {"verify_mode": _VERIFY_PEER, **({"ca_file": ca_file} if directory.ca_certificate else {})},
        },
        "user": directory.bind_dn or None,
        "password": directory.bind_password or None,
        "base": directory.user_base,
        "group_base": directory.group_base or None,
        "user_field": directory.user_attribute,
        "rfc2307bis": directory.schema == "ipa",
        "group_field": MEMBER_ATTRIBUTES[directory.schema] + (_IN_CHAIN if directory.schema == "ad" else ""),
        "user_group_field": "uid" if directory.schema == "rfc2307" else "dn",
        # Each front-end would cache a generated mapping for five minutes, and rewrite it while other logins read it.
        "mapping_generate": False,
        # The driver appends this to /var/lib/one/, which may be a link to a deeper directory.
        "mapping_filename": "../" * 12 + mapping_file.lstrip("/"),
        "mapping_default": Grant(0, default).token if default else None,
    }
    return "".join(f"  :{key}: {to_yaml(value)}\n" for key, value in settings.items())


def _to_stored(directory: Directory) -> dict[str, Any]:
    """Leave out what only the driver needs. Until oned restarts, an earlier release's guard rejects unknown keys."""
    return {key: value for key, value in asdict(directory).items() if key != "group_base"}


def render_files(directories: Sequence[Directory]) -> dict[str, dict[str, str]]:
    """Return the contents by path, separately for `files` and for `secret_files`."""
    files, conf, order = {}, HEADER, []
    for number, directory in enumerate(directories, 1):
        ca_file, mapping_file = f"{DIRECTORY}/ca-{number}.crt", f"{DIRECTORY}/groups-{number}.yaml"
        if directory.ca_certificate:
            files[ca_file] = directory.ca_certificate
        tokens = {name: " ".join(grant.token for grant in grants) for name, grants in directory.grants.items()}
        files[mapping_file] = HEADER + "".join(f"{to_yaml(name)}: {to_yaml(tokens[name])}\n" for name in tokens)
        # The driver takes a nested list as replicas, of which the first one that responds decides.
        order.append([f"{server} ({number})" for server in directory.servers])
        for name, server in zip(order[-1], directory.servers, strict=False):
            conf += f"{to_yaml(name)}:\n{_render_server(directory, server, ca_file, mapping_file)}"
    stored = json.dumps([_to_stored(directory) for directory in directories], indent=2)
    return {"files": files, "secret_files": {SETTINGS: f"{stored}\n", DRIVER_CONF: f"{conf}:order: {to_yaml(order)}\n"}}
