# SPDX-License-Identifier: Apache-2.0
"""Generate the lists of docs/allow-list.md from the allow-list."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from itertools import groupby
from pathlib import Path

from plugins.daemons.lib.user_input.calls import is_read
from plugins.module_utils._allow_list import forms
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
# Short names for the forms that many attributes have.
TERMS = {
    "address": forms.ADDRESS,
    "count": forms.COUNT,
    "expression": forms.EXPRESSION,
    "ID": forms.ID,
    "integer": forms.NUMBER,
    "integers": forms.NUMBERS,
    "name": forms.NAME,
    "prefix": forms.PREFIX,
    "reserved": forms.RESERVED,
    "routes": forms.ROUTES,
    "switch": forms.YES_NO,
    "word": forms.WORD,
    "words": forms.WORDS,
}
_SHORT = {form.description: term for term, form in TERMS.items()}
# A vector shows only where it differs from an earlier one. A range is like its network.
LIKE = {"NIC_ALIAS": "NIC/", "AR": "", "SUNSTONE": "FIREEDGE/"}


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


def _escape(text: str) -> str:
    return "".join(f"\\{letter}" if letter in "\\|<>$*_`" else letter for letter in text)


def _describe(form: Form) -> str:
    if form in forms.REMOVED:
        return "removed" if form == forms.DERIVED else "removed from copies"
    return _SHORT.get(form.description) or _escape(form.description.removeprefix("one of "))


def _list_terms() -> Iterator[str]:
    yield "| Term | Value |\n|---|---|"
    yield from (f"| {term} | {_escape(form.description)} |" for term, form in TERMS.items())


def _is_like_vm(paths: Mapping[str, Form], vector: str) -> bool:
    keys = (path for path in {*paths, *ATTRIBUTES["vm"]} if path.startswith(f"{vector}/"))
    return all(paths.get(key) == ATTRIBUTES["vm"].get(key) for key in keys)


def _list_attributes(paths: Mapping[str, Form], base: Mapping[str, Form]) -> Iterator[str]:
    """Yield an alphabetical index, with single values first. Neighbors with one vector and form share a line."""
    rows = {}
    for path, form in paths.items():
        vector, _slash, key = path.rpartition("/")
        if base.get(path) == form:
            continue
        if vector in LIKE and paths.get(LIKE[vector] + key) == form:
            rows[vector, "~", f"{vector}/*"] = f"as in `{LIKE[vector][:-1]}`" if LIKE[vector] else "as in the network"
        elif vector == "SCHED_ACTION" and paths is not ATTRIBUTES["vm"] and _is_like_vm(paths, vector):
            rows[vector, "~", f"{vector}/*"] = "as in `vm`"
        elif vector == "NIC_DEFAULT" and not form.is_reserved:
            rows[vector, key, path] = "as in `NIC`"
        # A vector without a wildcard has only the listed keys anyway.
        elif not (vector and form.is_reserved and form not in forms.REMOVED) or f"{vector}/*" in paths:
            rows[vector, key.replace("*", "~"), path] = _describe(form)
    if "USER_TEMPLATE/*" in paths and not base.get("USER_TEMPLATE/*"):
        rows["USER_TEMPLATE", "~", "USER_TEMPLATE/*"] = "as for a tag of that name"
    for (_, text), same in groupby(sorted(rows), lambda row: (row[0], rows[row])):
        yield f"- {', '.join(f'`{path}`' for _vector, _key, path in same)}: {text}"


def render(page: str) -> str:
    """Return the page with current tables."""
    parts = [page.partition(HEADING)[0] + HEADING, *_list_methods(), "\n## Terms\n", *_list_terms()]
    for section in sorted(ATTRIBUTES, key=list(TITLES).index):
        paths = ATTRIBUTES[section]
        base = ATTRIBUTES[BASES.get(section, COMMON)] if section != COMMON and "*" in paths else {}
        parts.append(f"\n## {TITLES[section]}: `{section}`\n")
        parts += [f"As `{BASES[section]}`, except:\n"] if section in BASES else []
        parts += _list_attributes(paths, base)
    return "\n".join([*parts, ""])
