# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the resources that an inventory declares, and collect all errors in them."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from .._inventory.errors import InvalidValueError
from .._punctuation import end_sentence
from .address_ranges import check_ranges
from .attributes import Attributes, Value
from .networks import check_driver
from .template_syntax import looks_like_template, parse_template
from .values import SEPARATORS, read_value, takes_one_value

NAME = re.compile(r"[A-Z][A-Z0-9_]*")
_FORBIDDEN_IN_NAMES = "\"#$&'/:;<>\\{|}"
_MAX_NAME_BYTES = 128
# YAML reads DISK: [ IMAGE = "debian" ] as a list of strings, which oned would store and ignore.
_VECTORS = (
    *("AR", "BACKUP_CONFIG", "CONTEXT", "CPU_MODEL", "DISK", "FEATURES", "GRAPHICS", "INPUT", "NIC", "NIC_ALIAS"),
    *("NIC_DEFAULT", "OS", "PCI", "RAW", "ROLE", "SCHED_ACTION", "TOPOLOGY", "TPM", "USER_INPUTS", "VIDEO", "VMGROUP"),
)


def declared(value: Any) -> dict[str, Attributes]:
    """Return each resource's attributes by name, or raise one InvalidValueError with all errors and no secrets.

    Reading the result again gives the same result: the role's filter and the module both call this.
    """
    if not isinstance(value, Mapping):
        raise InvalidValueError(
            "it is not a mapping", "write it in a YAML file, each name with its attributes below it"
        )
    resources: dict[str, Attributes] = {}
    errors: list[InvalidValueError] = []
    for name, given in value.items():
        reader = _ResourceReader(str(name).strip())
        attributes = reader.read(given or {})
        errors += reader.errors
        if attributes is not None:
            resources[reader.name] = attributes
    if errors:
        raise combine_errors(errors)
    return resources


def combine_errors(errors: list[InvalidValueError]) -> InvalidValueError:
    """Join errors into one, each on its own line."""
    lines = [end_sentence(str(error)) for error in errors[:-1]]
    return InvalidValueError("\n   ".join([*lines, errors[-1].problem]), errors[-1].fix)


class _ResourceReader:
    """Read one resource, continuing after errors."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.errors: list[InvalidValueError] = []

    def read(self, given: Any) -> Attributes | None:
        """Return the attributes, or None for a resource that is not to be managed."""
        given = self._parse_text(given)
        if not isinstance(given, Mapping):
            fix = "write them below the name, as ATTRIBUTE: value or in OpenNebula's syntax after a |"
            self._report(f"{self.name} is not a mapping of attributes", fix)
            return None
        items = dict(self._items(given))
        if "TEMPLATE" in items:
            items["TEMPLATE"] = self._parse_text(items["TEMPLATE"])
        if isinstance(items.get("TEMPLATE"), Mapping) or list(items) == ["MANAGED"]:
            # one-deploy nests the attributes below "template", next to a "managed" flag.
            if str(items.pop("MANAGED", True)).strip().lower() in ("false", "no", "off", "0"):
                return None
            items.update(self._items(items.pop("TEMPLATE", {})))
        self._check_name(items.pop("NAME", self.name))
        read = {name: self._read_attribute(name, value) for name, value in items.items()}
        attributes = {name: values for name, values in read.items() if values}
        self.errors += [*check_driver(self.name, attributes), *check_ranges(self.name, attributes)]
        return attributes

    def _parse_text(self, given: Any) -> Any:
        """Convert a string in OpenNebula's template syntax to a mapping, and return anything else unchanged."""
        if not (isinstance(given, str) and looks_like_template(given)):
            return given
        try:
            return {name: values if values[1:] else values[0] for name, values in parse_template(given).items()}
        except InvalidValueError as error:
            self._report(f"{self.name} {error.problem}", error.fix)
            return {}

    def _report(self, problem: str, fix: str) -> None:
        self.errors.append(InvalidValueError(problem, fix))

    def _check_name(self, attribute: Any) -> None:
        name = self.name
        size = len(name.encode(errors="replace"))
        if not 0 < size <= _MAX_NAME_BYTES or any(char in _FORBIDDEN_IN_NAMES or char < " " for char in name):
            fix = f"use 1 to {_MAX_NAME_BYTES} characters, and none of {_FORBIDDEN_IN_NAMES}"
            self._report(f"oned does not accept the name {name!r}", fix)
        if str(attribute).strip() != name:
            self._report(f"NAME of {name} differs from its key", "remove NAME, because the key is the name")

    def _items(self, given: Mapping[Any, Any]) -> Iterator[tuple[str, Any]]:
        seen: set[str] = set()
        for key, value in given.items():
            name = str(key).strip().upper()
            if not NAME.fullmatch(name):
                # A typo such as {PASSWORD:secret} or {PASSWORD: sec,ret!} turns a secret into a key without a value.
                shown = "an attribute without a value" if value is None else f"the attribute {name}"
                self._report(
                    f"{self.name} has {shown}, whose name is invalid",
                    "write NAME: value, with letters, digits and _ in the name, and quote a value that has commas",
                )
            elif _is_empty(value):
                continue
            elif name in seen:
                self._report(f"{self.name} has {name} twice", "remove one, because names are case-insensitive")
            else:
                seen.add(name)
                yield name, value

    def _read_attribute(self, name: str, given: Any) -> list[Value]:
        repeated = isinstance(given, (list, tuple)) and name not in SEPARATORS
        items = [item for item in given if not _is_empty(item)] if repeated else [given]
        if name in _VECTORS and any(isinstance(item, str) and looks_like_template(item) for item in items):
            self._report(
                f"{name} of {self.name} mixes OpenNebula's syntax with YAML",
                f"write {name}: {{KEY: value, KEY: value}}, or the whole resource in OpenNebula's syntax after a |",
            )
            return []
        single = takes_one_value(name)
        if single and len(items) > 1:
            self._report(f"{name} of {self.name} has {len(items)} values, but oned reads only one", "keep one")
        values: list[Value] = [
            {key: self._read_string(f"{name}/{key}", value) for key, value in self._items(item)}
            if isinstance(item, Mapping) and not single
            else self._read_string(name, item)
            for item in items
        ]
        return [value for value in values if value]

    def _read_string(self, path: str, given: Any) -> str:
        try:
            return read_value(path, given)
        except InvalidValueError as error:
            self._report(f"{path} of {self.name} {error.problem}", error.fix)
            # The placeholder keeps later checks from also reporting the attribute as missing.
            return "?"


def _is_empty(value: Any) -> bool:
    if isinstance(value, (list, tuple)):
        return all(map(_is_empty, value))
    return not value.strip() if isinstance(value, str) else value in (None, {})
