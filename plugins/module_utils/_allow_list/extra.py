# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the operator's additions to the allow-list."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from .._inventory.errors import InvalidValueError
from .forms import BY_NAME
from .table import ATTRIBUTES

_EXAMPLE = "{vm/DISK/FS: word, one.vm.exec: text}"


def read_extra(value: Any) -> dict[str, str]:
    """Return a form's name for each method or attribute, spelled as in a refusal. Report all errors at once."""
    if not isinstance(value, Mapping):
        raise InvalidValueError("it does not map methods and attributes to forms", f"write it like {_EXAMPLE}")
    extra = {_spell(str(subject).strip()): str(form).strip().lower() for subject, form in value.items()}
    faults = [f"{subject} is neither a method nor an attribute" for subject in extra if not _is_subject(subject)]
    faults += [f"{subject} has an unknown form" for subject, form in extra.items() if form not in BY_NAME]
    if faults:
        fix = f"write it like {_EXAMPLE}, with a kind from {', '.join(ATTRIBUTES)} and a form from {', '.join(BY_NAME)}"
        raise InvalidValueError(", and ".join(faults), fix)
    return extra


def _spell(subject: str) -> str:
    section, slash, path = subject.partition("/")
    return section.lower() + slash + path.upper()


def _is_subject(subject: str) -> bool:
    attribute = rf"({'|'.join(ATTRIBUTES)})/[\w.-]+(/([\w.-]+|\*))?"
    return re.fullmatch(rf"one(\.\w+){{2}}|{attribute}", subject, re.ASCII) is not None
