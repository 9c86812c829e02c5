# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stage, apply, confirm and roll back the operator's settings in a configuration file. No I/O.

The state is stored in comments at the top of the file, so that it changes atomically with the settings:

- `original`: what each overridden setting was before, to which it returns when it leaves the inventory.
- `staged`: the change that awaits this front-end's restart. An oned that starts before then does not see it.
- `unconfirmed`: the change that undoes an applied one, until oned has been seen to work.

A change consists of `values` and the next `original`. Values are source text by path, and None for an absent setting.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from typing import Any

from . import oned_conf
from .oned_conf import RECORD, RECORD_PREFIX, ConfError, Entry
from .overrides import QUOTA_ATTRIBUTE, Address, Values

ORIGINAL = "original"
STAGED = "staged"
UNCONFIRMED = "unconfirmed"


def _split(text: str) -> tuple[str, dict[str, Any]]:
    """Return the file without its records, and the records."""
    try:
        return RECORD.sub("", text), {match[1]: json.loads(match[2]) for match in RECORD.finditer(text)}
    except ValueError:
        raise ConfError(f"a line that begins with '{RECORD_PREFIX}' is damaged; delete it") from None


def _join(body: str, records: Mapping[str, Any]) -> str:
    lines = (f"{RECORD_PREFIX}{kind}: {json.dumps(records[kind], sort_keys=True)}\n" for kind in sorted(records))
    return "".join(line for line in lines if not line.endswith(": {}\n")) + body


def _select(body: str, address: Address) -> list[Entry]:
    return [
        entry
        for entry in oned_conf.parse(body)
        if entry.name.upper() == address.name
        and (not address.selector or address.selector == (entry.get("NAME") if address.key else entry.value))
    ]


def _find_span(body: str, address: Address) -> slice | None:
    """Locate the source text of a value."""
    entries = _select(body, address)
    if not entries:
        return None
    entry = entries[0]
    if len(entries) > 1 and (address.key or not address.selector):
        raise ConfError(f"{address.name} occurs {len(entries)} times (line {entry.line}); remove the duplicates")
    if entry.is_vector != bool(address.key):
        form = "a mapping of its keys" if entry.is_vector else "a single value"
        raise ConfError(f"{address.name} (line {entry.line}) must be set to {form}")
    if not address.key:
        return slice(entry.value_start, entry.end)
    return next((slice(item.value_start, item.end) for item in entry.find(address.key)), None)


def _read_source(body: str, path: str) -> str | None:
    span = _find_span(body, Address.parse(path))
    return body[span] if span else None


def _decode(source: str | None) -> str | None:
    return source[1:-1].replace('\\"', '"') if source and source[0] == '"' else source


def _write_source(body: str, address: Address, source: str | None) -> str:
    span = _find_span(body, address)
    if source is not None and span:
        return body[: span.start] + source + body[span.stop :]
    if source is None and not span:
        return body
    # The editor places a new setting. Its value is replaced afterwards, because the editor rejects quotes.
    value = None if source is None else "0"
    key = {"NAME": address.selector} if address.selector else {}
    if not address.key and address.selector:
        return oned_conf.edit_section(body, oned_conf.Section(address.name, {}, {}, address.selector, bool(value)))
    if not address.key:
        body = oned_conf.set_value(body, address.name, value)
    elif source is None and ((key and address.key == "NAME") or len(_select(body, address)[0].items) == 1):
        return oned_conf.edit_section(body, oned_conf.Section(address.name, key, {}, None, False))
    else:
        body = oned_conf.set_keys(body, address.name, {} if address.key in key else {address.key: value}, key)
    return body if source is None else _write_source(body, address, source)


def _switch(body: str, records: Mapping[str, Any], change: Mapping[str, Any]) -> tuple[str, dict[str, Any]]:
    """Make a change. Return the new body and the change that undoes it."""
    undo = {
        "values": {path: _read_source(body, path) for path in change["values"]},
        ORIGINAL: records.get(ORIGINAL, {}),
    }
    # Removals come last, so that a vector whose keys are exchanged stays in its place.
    for path, source in sorted(change["values"].items(), key=lambda item: item[1] is None):
        body = _write_source(body, Address.parse(path), source)
    return body, undo


def stage(text: str, wanted: Values, managed: Sequence[Address] = ()) -> str:
    """Record the change that leads to the wanted settings. A setting that has become managed is not restored."""
    if not wanted and not RECORD.search(text):
        return text
    body, records = _split(text)
    recorded = {
        path: source
        for path, source in records.get(ORIGINAL, {}).items()
        if not any(Address.parse(path).overlaps(other) for other in managed)
    }
    # Earlier releases recorded this setting as a single value. Restoring that would remove a wanted line.
    if QUOTA_ATTRIBUTE in recorded.keys() - wanted.keys() and _decode(written := _read_source(body, QUOTA_ATTRIBUTE)):
        recorded[f"{QUOTA_ATTRIBUTE}[{_decode(written)}]"] = None
        if replaced := recorded.pop(QUOTA_ATTRIBUTE):
            recorded[f"{QUOTA_ATTRIBUTE}[{_decode(replaced)}]"] = replaced
    values = {path: old for path, old in recorded.items() if path not in wanted and old != _read_source(body, path)}
    original = {path: source for path, source in recorded.items() if path in wanted}
    for path, value in wanted.items():
        current = _read_source(body, path)
        if _decode(current) != value:
            values[path] = None if value is None else '"' + value.replace('"', '\\"') + '"'
            original.setdefault(path, current)
    new = {ORIGINAL: recorded, STAGED: {"values": values, ORIGINAL: original}} if values else {ORIGINAL: original}
    return text if {kind: record for kind, record in new.items() if record} == records else _join(body, new)


def apply(text: str) -> str:
    """Make the staged change, if there is one."""
    body, records = _split(text)
    if STAGED not in records:
        return text
    body, undo = _switch(body, records, records[STAGED])
    return _join(body, {ORIGINAL: records[STAGED][ORIGINAL], UNCONFIRMED: undo})


def confirm(text: str) -> str:
    """Keep the applied change, if there is one."""
    body, records = _split(text)
    return _join(body, records) if records.pop(UNCONFIRMED, None) else text


def roll_back(text: str) -> str:
    """Undo the unconfirmed change, if there is one."""
    body, records = _split(text)
    if UNCONFIRMED not in records:
        return text
    return _join(_switch(body, records, records[UNCONFIRMED])[0], {ORIGINAL: records[UNCONFIRMED][ORIGINAL]})


def list_pending(text: str) -> list[str]:
    """List the paths of the settings that are staged or unconfirmed."""
    records = _split(text)[1]
    return [path for kind in (STAGED, UNCONFIRMED) for path in records.get(kind, {}).get("values", {})]


def affects_oned(before: str, after: str) -> bool:
    """Return whether two versions of a file differ in more than their records."""
    return bool(RECORD.sub("", before) != RECORD.sub("", after))
