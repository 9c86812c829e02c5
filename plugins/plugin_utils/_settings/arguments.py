# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the extra variables that Ansible has read differently from how they were typed."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from ansible.parsing.splitter import parse_kv, split_args

# The escape sequences that ansible-core 2.19 turns into other characters in KEY=VALUE, even within quotes.
_ESCAPE = re.compile(r"\\([abfnrtv]|x[0-9a-fA-F]{2}|u[0-9a-fA-F]{4})")


def check_arguments(arguments: Iterable[str]) -> Iterator[str]:
    """Yield an error for each damaged argument of -e. It shows no value, which may be a secret."""
    for argument in arguments:
        if argument.startswith(("@", "{", "[")):
            continue
        name = "NAME"
        for word in split_args(argument):
            found = parse_kv(word)
            name = next((key for key in found if key != "_raw_params"), name)
            example = f"""Write it as JSON: `-e '{{"{name}": "VALUE"}}'`"""
            if found.get("_raw_params", "").strip():
                yield f"Ansible has dropped words of `-e {name}=...`, where a space ends a value. {example}."
                break
            if _ESCAPE.search(word.replace("\\\\", "")):
                problem = f"Ansible has taken a backslash in `-e {name}=...` as an escape"
                yield f"{problem}. {example}, with doubled backslashes."
                break
