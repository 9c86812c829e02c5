# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the operator's settings for OpenNebula's configuration files, and find those that are refused. No I/O.

A setting is addressed by its path: NAME, NAME/KEY, VM_MAD[kvm]/KEY for one of several vectors, or
VM_RESTRICTED_ATTR[NIC/MAC] for one of several values.
"""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from .._inventory.errors import InvalidValueError
from .._resources.values import WORD_FIXES
from . import rebalancing
from .oned_conf import RECORD_PREFIX

# Values by path. None removes a setting.
# pylint: disable-next=unsupported-binary-operation  # ansible-test 2.19 assumes Python 3.8
Values = dict[str, str | None]

_PATH = re.compile(r"(\w+)(?:\[([^\]\n]+)\])?(?:/(\w+))?", re.ASCII)
QUOTA_ATTRIBUTE = "QUOTA_VM_ATTRIBUTE"
_REPEATED_VALUE = re.compile(rf"\w+_ATTR|{QUOTA_ATTRIBUTE}")
_REPEATED_VECTOR = re.compile(r"VM_MAD|IM_MAD|\w+_MAD_CONF")
# YAML reads 077 as 63 and 52:54 as 3174.
_QUOTED = {"DEFAULT_UMASK": "177", "MAC_PREFIX": "02:00"}
_PORT = "the firewall opens only the packaged ports"
_PATHS = "the storage and the HA manager use the packaged path"


class ConfFile(NamedTuple):
    """A file below /etc/one, its variable, and why the settings in `fixed` must keep their packaged values."""

    name: str
    variable: str
    fixed: Mapping[str, str]


FILES = (
    ConfFile(
        "oned.conf",
        "one_oned_settings",
        {
            "FEDERATION": "the zone assigns the server's identity",
            "GRPC_PORT": _PORT,
            "VNC_PORTS/START": _PORT,
            "DATASTORE_LOCATION": _PATHS,
            "SCRIPTS_REMOTE_DIR": _PATHS,
            "LOG/USE_VMS_LOCATION": "the VMs' logs are collected from /var/log/one",
            rebalancing.SAVED: "one_rebalance keeps its earlier values there",
        },
    ),
    ConfFile("monitord.conf", "one_monitord_settings", {"NETWORK/PORT": _PORT}),
    ConfFile("vmm_exec/vmm_exec_kvm.conf", "one_kvm_settings", {}),
)


class Address(NamedTuple):
    """The parts of a path. Absent ones are empty."""

    name: str
    selector: str = ""
    key: str = ""

    @classmethod
    def parse(cls, path: str) -> Address:
        """Split a path. Names and keys are case-insensitive, as in oned."""
        match = _PATH.fullmatch(path.strip())
        if not match or path.strip()[0].isdigit() or (match[3] or "A")[0].isdigit():
            name = re.split(r"[=\s]", path.strip())[0]
            raise InvalidValueError(f"'{name}' does not begin a valid entry", "write each setting as NAME: VALUE")
        return cls(match[1].upper(), match[2] or "", (match[3] or "").upper())

    @property
    def path(self) -> str:
        return self.name + (f"[{self.selector}]" if self.selector else "") + (f"/{self.key}" if self.key else "")

    def overlaps(self, other: Address) -> bool:
        """Return whether both address the same setting, or one contains the other."""
        return all(not mine or not theirs or mine == theirs for mine, theirs in zip(self, other, strict=False))


def read_settings(given: Any) -> Values:
    """Convert a variable to values by path. The result is valid input. Errors never quote a value."""
    if isinstance(given, str):
        try:
            given = json.loads(given)
        except ValueError:
            given = None
    if not isinstance(given, Mapping):
        raise InvalidValueError("it is not a mapping", "write each setting as NAME: VALUE on a line of its own")
    values: Values = {}
    for path, nested in given.items():
        for address, value in _expand(Address.parse(str(path)), nested):
            if values.setdefault(address.path, value) != value:
                raise InvalidValueError(f"{address.path} has two different values", "remove one")
    return values


def _expand(address: Address, value: Any) -> Iterator[tuple[Address, str | None]]:
    name = address.name
    if address.path == QUOTA_ATTRIBUTE and value is None:
        yield address, None
    elif _REPEATED_VALUE.fullmatch(name):
        yield from _expand_repeated(address, value)
    elif address.selector and not _REPEATED_VECTOR.fullmatch(name):
        raise InvalidValueError(f"{name} occurs only once", "remove the brackets after it")
    elif _REPEATED_VECTOR.fullmatch(name) and not address.selector:
        for vector in value if isinstance(value, (list, tuple)) else [value]:
            keys = {str(key).upper(): item for key, item in vector.items()} if isinstance(vector, Mapping) else {}
            if not keys.get("NAME") or address.key:
                raise InvalidValueError(f"{name} can occur several times", "write a list of mappings, each with NAME")
            yield from _expand(Address.parse(f"{name}[{_read_value(address, keys['NAME'])}]"), vector)
    elif isinstance(value, Mapping) and not address.key:
        for key, item in value.items():
            yield from _expand(Address.parse(f"{address.path}/{str(key).strip()}"), item)
    elif address.selector and not address.key:
        raise InvalidValueError(f"{address.path} is a vector", "write its keys as a mapping")
    else:
        if address.selector:
            yield address._replace(key="NAME"), address.selector
        yield address, None if value is None else _read_value(address, value)


def _expand_repeated(address: Address, value: Any) -> Iterator[tuple[Address, str | None]]:
    if address.key or (value is None and not address.selector):
        raise InvalidValueError(f"{address.name} can occur several times", "write a list of the values to add")
    if address.selector:
        if value not in (None, address.selector):
            raise InvalidValueError(f"{address.path} can only be removed", "set it to null")
        yield address, value and _read_value(address, value)
        return
    for item in value if isinstance(value, (list, tuple)) else [value]:
        text = _read_value(address, item)
        # oned looks for a quota's attribute as it is spelled here, among names in upper case.
        for attribute in re.findall(r"[^\s,]+", text.upper() if address.name == QUOTA_ATTRIBUTE else text):
            yield Address.parse(f"{address.name}[{attribute}]"), attribute


def _read_value(address: Address, value: Any) -> str:
    path = address.path
    if not isinstance(value, (str, int, float)):
        raise InvalidValueError(f"{path} takes a single value", "write one string in quotes")
    if path in _QUOTED and not isinstance(value, str):
        raise InvalidValueError(f"YAML may have misread {path} as a number", f'write it in quotes: "{_QUOTED[path]}"')
    if isinstance(value, bool):
        if path in WORD_FIXES:
            raise InvalidValueError(f"{path} was read by YAML as a boolean", WORD_FIXES[path])
        return "YES" if value else "NO"
    text = str(value).replace("\r\n", "\n").rstrip("\n")
    for forbidden, word in (("\\", "a backslash"), ("]]>", "]]>"), (RECORD_PREFIX, RECORD_PREFIX)):
        if forbidden in text:
            raise InvalidValueError(f"{path} contains {word}, which its file cannot hold", "remove that")
    if re.search("[\x00-\x08\x0b-\x1f\ud800-\udfff]", text):
        raise InvalidValueError(f"{path} contains a control character or is not UTF-8", "type the value again")
    return text


def list_managed(edits: Mapping[str, Any]) -> list[Address]:
    """List the settings that an entry of the module oned_conf's `files` always writes."""
    found = []
    for name, value in (edits.get("settings") or {}).items():
        keys = value if isinstance(value, Mapping) else [""]
        found += [Address(name.upper(), "", key.upper()) for key in keys]
    for section in edits.get("sections") or []:
        if not section.get("only_if"):
            selector = section.get("value") or (section.get("key") or {}).get("NAME", "")
            found += [Address(section["name"].upper(), selector, key.upper()) for key in section.get("values") or [""]]
    if edits.get("rebalancing"):
        found += map(Address.parse, rebalancing.SETTINGS)
    return found


def find_refused(edits: Mapping[str, Any]) -> list[str]:
    """Return a message for each of an entry's `overrides` that the collection writes or relies on."""
    unknown = ConfFile("", "overrides", {})
    file = next((file for file in FILES if os.path.basename(file.name) == os.path.basename(edits["path"])), unknown)
    managed = "nebula.ha manages that setting (docs/settings.md names the variables to use instead)"
    reasons = {Address.parse(path): reason for path, reason in file.fixed.items()}
    reasons.update(dict.fromkeys(list_managed(edits), managed))
    sections = edits.get("sections") or []
    # Both sides may add the same repeated value.
    added = {(one["name"], one.get("value")) for one in sections if one.get("state", "present") == "present"}
    # A conditional edit leaves every value alone except the one that it replaces.
    replaced = {
        (Address(one["name"], (one.get("key") or {}).get("NAME", ""), key), value)
        for one in sections
        for key, value in (one.get("only_if") or {}).items()
    }
    messages = []
    for path, value in (edits.get("overrides") or {}).items():
        address = Address.parse(path)
        reason = next((reason for other, reason in reasons.items() if other.overlaps(address)), "")
        if (address, value) in replaced:
            reason = "a workaround replaces that value (docs/upstream.md)"
        if reason and not (value and (address.name, value) in added):
            messages.append(f"{file.variable} sets {path}: {reason}; remove it.")
    return messages
