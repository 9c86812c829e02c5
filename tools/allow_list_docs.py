# SPDX-License-Identifier: Apache-2.0
"""Generate the tables of docs/allow-list.md from the allow-list."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

from plugins.daemons.lib.user_input.calls import is_read
from plugins.module_utils._allow_list.forms import Form
from plugins.module_utils._allow_list.table import ATTRIBUTES, METHODS

PAGE = Path(__file__).resolve().parent.parent / "docs" / "allow-list.md"
HEADING = "\n## Methods\n"
TITLES = {
    "document": "All objects, and OneFlow's documents",
    "vm": "VMs, templates and virtual routers",
    "guest": "A guest's updates through OneGate",
    "image": "Images",
    "network": "Networks",
    "vntemplate": "Network templates",
    "secgroup": "Security groups",
    "vmgroup": "VM groups",
    "user": "Users",
    "group": "Groups",
    "backupjob": "Backup jobs",
    "restore": "Options of a restore",
    "marketapp": "Marketplace apps",
    "quota": "Quotas",
}
# A section shows only where it differs from its base, or else from what all objects have.
BASES, COMMON = {"guest": "vm", "vntemplate": "network", "group": "user"}, "document"


def _group(pairs: Iterable[tuple[str, str]]) -> dict[str, list[str]]:
    groups: dict[str, list[str]] = {}
    for key, value in pairs:
        groups.setdefault(key, []).append(value)
    return groups


def _merge(groups: Mapping[str, Iterable[str]]) -> dict[str, list[str]]:
    """Return the keys for each distinct list of values."""
    return _group((" ".join(sorted(values)), key) for key, values in groups.items())


def _list_methods() -> Iterator[str]:
    names = {name.removeprefix("one."): method for name, method in METHODS.items()}
    writes = ((name.partition("."), method.is_for_oneflow) for name, method in names.items() if not is_read(name))
    kinds = _group((f"`{kind}`" + " (only OneFlow)" * is_flows, verb) for (kind, _dot, verb), is_flows in writes)
    yield "| Object | Methods besides reads |\n|---|---|"
    for verbs, same in sorted(_merge(kinds).items(), key=lambda row: row[1]):
        yield f"| {', '.join(sorted(same))} | `{verbs}` |"


def _format_paths(paths: Iterable[str]) -> str:
    vectors = _merge(_group((vector, key) for vector, _slash, key in (path.rpartition("/") for path in paths)))
    cells = []
    for keys, names in vectors.items():
        cells += [f"`{keys}`"] * ("" in names)
        if named := ",".join(filter(None, names)):
            cells.append(f"`{named}=[{keys}]`")
    return ", ".join(sorted(cells, key=lambda cell: ("=[" in cell, cell)))


def _list_attributes(paths: Mapping[str, Form]) -> Iterator[str]:
    def is_shown(path: str, form: Form) -> bool:
        # A vector without a wildcard has only the listed keys anyway.
        return not form.is_reserved or "/" not in path or f"{path.partition('/')[0]}/*" in paths

    rows = _group((form.description, path) for path, form in paths.items() if is_shown(path, form))
    yield "| Attributes | Value |\n|---|---|"
    for description, same in sorted(rows.items()):
        text = "".join(f"\\{letter}" if letter in "\\|<>$*_" else letter for letter in description)
        yield f"| {_format_paths(same)} | {text} |"


def render(page: str) -> str:
    """Return the page with current tables."""
    parts = [page.partition(HEADING)[0] + HEADING, *_list_methods()]
    for section in sorted(ATTRIBUTES, key=list(TITLES).index):
        paths = ATTRIBUTES[section]
        base = ATTRIBUTES[BASES.get(section, COMMON)] if section != COMMON and "*" in paths else {}
        parts.append(f"\n## {TITLES[section]}: `{section}`\n")
        parts += [f"As `{BASES[section]}`, except:\n"] if section in BASES else []
        parts += _list_attributes({path: form for path, form in paths.items() if base.get(path) != form})
    return "\n".join([*parts, ""])
