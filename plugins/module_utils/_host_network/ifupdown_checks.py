# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the lines of ifupdown's files that a change would misplace or lose."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from collections.abc import Set as AbstractSet
from fnmatch import fnmatchcase

from .declaration import Problem
from .ifupdown_options import Place, get_key, list_staying, locate, uses_addresses_of
from .ifupdown_stanzas import MAIN, Stanza, is_class
from .links import BOND, Link, Links

_METHODS = ("static", "manual", "auto", "dhcp")


def check_move(stanza: Stanza, successor: str) -> Iterator[Problem]:
    """Report the lines that can neither stay on an interface nor follow its addresses, if they have a successor."""
    name, staying = stanza.interface, list_staying(stanza.words, stanza.options, successor)
    change = f"the addresses of {name} move to {successor}" if successor else f"{name} gives up its addresses"
    later = f"remove the line, run site, and add it to the right stanza in the marked block of {MAIN}"
    if stanza.words[2] not in ("inet", "inet6") or stanza.words[3] not in _METHODS:
        yield Problem(f"{change}, and site does not understand {stanza.cite()}", "configure the host by hand")
        return
    for option in stanza.options:
        place = Place.DEVICE if option in staying else locate(option, name, successor)
        if place is Place.UNKNOWN:
            yield Problem(f"{change}, and site does not know where {stanza.cite(option)} belongs", later)
        elif place is Place.TOO_EARLY and successor:
            hook = "up" if get_key(option) == "pre-up" else "down"
            problem = f"{change}, which may not exist when {stanza.cite(option)} runs"
            yield Problem(problem, f"write {hook} instead of {get_key(option)}, or {later}")


def check_takeover(stanza: Stanza) -> Problem | None:
    """Return why a stanza cannot be copied into the block."""
    for option in stanza.options:
        if get_key(option).startswith("ovs-"):
            problem = f"{stanza.cite(option)} gives {stanza.interface} to Open vSwitch, which site does not configure"
            return Problem(problem, "use another interface, or configure the host by hand")
        if option.endswith("\\"):
            return Problem(f"{stanza.cite(option)} has a space after its backslash", "remove the space")
    return None


def check_selector(stanza: Stanza, names: AbstractSet[str], links: Links) -> Iterator[Problem]:
    """Report a line that starts one of these interfaces in a way that the block cannot reproduce."""
    keyword, *listed = stanza.words
    group = keyword.replace("allow-", "")
    for name in sorted(names):
        if keyword == "mapping":
            found = any(fnmatchcase(name, pattern) for pattern in listed)
        else:
            # Besides names, these lines take NAME=STANZA and /PATTERN=STANZA.
            mapped = any("=" in word and fnmatchcase(name, word.partition("=")[0].lstrip("/")) for word in listed)
            custom = group not in ("auto", "hotplug") and links.get(group, Link()).kind != BOND
            found = is_class(keyword) and (mapped or (custom and name in listed))
        if found:
            problem = f"{name} cannot be managed: site does not understand {stanza.cite()}"
            yield Problem(problem, f"start {name} with `auto {name}` and its own stanza, or configure the host by hand")


def check_references(stanza: Stanza, moves: Mapping[str, str]) -> Iterator[Problem]:
    """Report the commands of other interfaces that rely on the addresses of an interface which gives them up."""
    for old, new in moves.items():
        for option in stanza.options if stanza.interface != old else ():
            if uses_addresses_of(option, old):
                problem = f"{stanza.cite(option)} names {old}, whose addresses move to {new}"
                yield Problem(problem, f"write {new} there, and restart {stanza.interface} after site")
