# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finish a message: add no punctuation to text that the operator will copy, and pass on no control character."""

from __future__ import annotations

import re

_PROGRAMS = (
    "ansible-[a-z]+|apt|ceph|gluster|journalctl|mount|nebula[.-][a-z.-]+|pip|ssh|sudo|systemctl"
    "|one(?:host|image|template|vm|vnet|zone)"
)
# A command or a public key after a colon, or an option of ansible-playbook.
COMMAND = rf"(?:: (?:{_PROGRAMS}|ecdsa-\S+) (?!(?:failed|is|has|does|cannot)\b)|(?<!\S)-e \w+=)"
_ENDS_IN_COMMAND = re.compile(rf"{COMMAND}(?:(?![.,] )[^()`\n])*\Z")
# A suggested value of which a period could be a part, such as a path, an address or a URL.
_ENDS_IN_VALUE = re.compile(r"\b(?:write(?: it as| only)?|such as|as in) (?:\S+ or )?\S*[./:@=]\S*[\w/]\Z")


def ends_in_literal(text: str) -> bool:
    """Return whether a message ends in a command, a key or a value to copy."""
    return bool(_ENDS_IN_COMMAND.search(text) or _ENDS_IN_VALUE.search(text))


def end_sentence(text: str) -> str:
    """Add a period, unless the operator would copy it with the end of the message."""
    return text if ends_in_literal(text) else f"{text}."


def make_printable(text: str) -> str:
    """Keep users' text, such as the names of VMs, from controlling the terminal."""
    return "".join(char if char.isprintable() else "?" for char in text)
