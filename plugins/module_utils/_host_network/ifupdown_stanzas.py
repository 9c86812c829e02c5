# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse ifupdown's files."""

from __future__ import annotations

import re
from dataclasses import dataclass, replace

from .ifupdown_options import split_words
from .quoting import quote

MAIN = "/etc/network/interfaces"
BEGIN, END = "# BEGIN nebula.ha.host_network", "# END nebula.ha.host_network"
KEYWORD = re.compile(r"iface|mapping|auto|allow-.+|source|source-dir.*|rename|no-auto-down|no-scripts")
_BLANKS = " \t\r\v\f"


@dataclass(frozen=True)
class Stanza:
    """The words of a stanza's first line, its options, and the numbers of all these lines."""

    words: tuple[str, ...]
    options: tuple[str, ...] = ()
    lines: tuple[int, ...] = ()
    # The keywords auto and allow-* that stand alone among the options, and so apply to the stanza's interface.
    classes: tuple[str, ...] = ()
    path: str = ""

    @property
    def interface(self) -> str:
        """The interface that an iface stanza configures, also through an alias such as eth0:1."""
        return self.words[1].partition(":")[0] if self.words[0] == "iface" and len(self.words) > 1 else ""

    @property
    def is_alias(self) -> bool:
        """Whether this is the iface stanza of an alias."""
        return bool(self.interface) and self.interface != self.words[1]

    def cite(self, option: str = "") -> str:
        """Quote an option, or else the first line, with the file's path."""
        return f"{quote(option or ' '.join(self.words))} in {self.path}"


def is_class(keyword: str) -> bool:
    """Return whether a keyword lists the interfaces that start together, as auto and allow-hotplug do."""
    return keyword == "auto" or keyword.startswith("allow-")


def parse(content: str) -> list[Stanza]:
    """Split a file into stanzas, as ifupdown 0.8 does. An option outside any stanza becomes a stanza of its own."""
    stanzas: list[Stanza] = []
    joined = ""
    numbers: tuple[int, ...] = ()
    closed = True
    for index, line in enumerate([*content.split("\n"), ""]):
        if not numbers and line.lstrip(_BLANKS)[:1] in ("", "#"):
            # The lines below the managed block are not part of it.
            closed = closed or line == END
            continue
        joined, numbers = joined + line, (*numbers, index)
        if joined.endswith("\\"):
            joined = joined[:-1]
            continue
        if words := tuple(split_words(joined)):
            last = None if closed else stanzas[-1]
            bare = len(words) == 1 and words[0].startswith(("auto", "allow-", "no-"))
            if last is None or (KEYWORD.fullmatch(words[0]) and not bare):
                stanzas.append(Stanza(words, (), numbers))
                closed = words[0] not in ("iface", "mapping")
            elif bare and is_class(words[0]):
                stanzas[-1] = replace(last, classes=last.classes + words, lines=last.lines + numbers)
            else:
                options = (*last.options, joined.strip(_BLANKS))
                stanzas[-1] = replace(last, options=options, lines=last.lines + numbers)
        joined, numbers = "", ()
    return stanzas
