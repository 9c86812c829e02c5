# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the extra variables that Ansible has read differently from how they were typed."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from ansible.parsing.splitter import parse_kv

# The escape sequences that ansible-core 2.19 turns into other characters in KEY=VALUE, even within quotes.
_ESCAPE = re.compile(r"\\([abfnrtv]|x[0-9a-fA-F]{2}|u[0-9a-fA-F]{4})")


def check_arguments(arguments: Iterable[str]) -> Iterator[str]:
    """Yield an error for each damaged argument of -e. It shows no value, which may be a secret."""
    for argument in arguments:
        if argument.startswith(("@", "{", "[")):
            continue
        found = parse_kv(argument)
        name = next((key for key in found if key != "_raw_params"), "NAME")
        example = f"""Write it as JSON: -e '{{"{name}": "VALUE"}}'"""
        if "_raw_params" in found:
            yield f"Ansible has dropped words of -e {name}=..., where a space ends a value. {example}."
        elif _ESCAPE.search(argument.replace("\\\\", "")):
            yield f"Ansible has taken a backslash in -e {name}=... as an escape. {example}, with doubled backslashes."
