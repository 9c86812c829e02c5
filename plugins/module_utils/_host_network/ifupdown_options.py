# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide where a line of an ifupdown stanza belongs when the interface's addresses move to another interface."""

from __future__ import annotations

import posixpath
import re
import shlex
from collections.abc import Sequence
from enum import Enum

from . import sysctl

HOOKS = ("pre-up", "up", "post-up", "pre-down", "down", "post-down")
# The commands that the managed block uses in place of options.
SET_MTU = "post-up ip link set dev $IFACE mtu "
ADD_VLAN = "pre-up test -d /sys/class/net/$IFACE || ip link add name $IFACE "
_DEVICE_OPTION = re.compile(r"mtu|hwaddress|slaves|(bond|bridge|vlan|ethernet|link|offload|hardware)-.*")
# The options of the families inet and inet6, and those of the packages resolvconf and vlan, and cloud-init's dns.
_IP_OPTION = re.compile(
    r"address|netmask|network|broadcast|gateway|metric|pointopoint|scope|accept-ra|autoconf|privext|preferred-lifetime"
    r"|dhcp|request-prefix|hostname|leasetime|vendor|client|(dad|ll)-(attempts|interval)|dns(-.*)?"
    r"|ip-(proxy-arp|rp-filter)"
)
_DEVICE_PROGRAMS = ("ethtool", "mii-tool", "tc", "brctl", "bridge", "ifenslave")
_IP_PROGRAMS = ("route", "arp", "arping", "resolvconf", "resolvectl")
_FIREWALL = re.compile(r"ip6?tables(-nft|-legacy)?|nft")
# Rules in other files, rules for devices, and patterns of interface names.
_OPAQUE_RULE = re.compile(r"-f|--file|include|netdev|bridge|physdev|.*\w[+*]")
_NEUTRAL_PROGRAMS = ("", "true", ":", "exit", "sleep", "modprobe", "echo", "printf", "logger", "test", "[", "for")
_SHELL_KEYWORDS = ("if", "then", "else", "fi", "do", "done", "!")
_IFACE = re.compile(r"\$\{?(IFACE|LOGICAL)\b")


class Place(Enum):
    """Where a line belongs."""

    DEVICE = "device"
    ADDRESS = "address"
    UNKNOWN = "unknown"
    # The line belongs with the address, but runs while the interface that gets the address does not exist.
    TOO_EARLY = "too early"


class _Effect(Enum):
    NONE = "none"
    DEVICE = "device"
    FLUSH = "flush"
    IP = "ip"
    # Rules name an interface without needing it.
    RULE = "rule"
    SYSCTL = "sysctl"
    UNKNOWN = "unknown"


def split_words(line: str) -> list[str]:
    """Split a line as ifupdown does, for which a no-break space is a letter."""
    return re.findall(r"\S+", line, re.ASCII)


def get_key(option: str) -> str:
    """Return an option's name. ifupdown's scripts make no difference between hyphens and underscores."""
    return split_words(option)[0].replace("_", "-")


def is_device_setting(option: str) -> bool:
    """Return whether a line is an option of the device, or one of the block's own commands."""
    return bool(_DEVICE_OPTION.fullmatch(get_key(option))) or option.startswith((SET_MTU, ADD_VLAN))


def rename(option: str, old: str, new: str) -> str:
    """Replace an interface's name in a line. A routing table may have the same name."""
    return re.sub(
        rf"(?<![\w.-])(?<!table )(?<!lookup ){re.escape(old)}(?![\w.-])", new, sysctl.rename(option, old, new)
    )


def locate(option: str, old: str, new: str) -> Place:
    """Return where a line of the interface `old` belongs once `new` has its addresses."""
    key = get_key(option)
    if is_device_setting(option) or key == "description":
        return Place.DEVICE
    if key not in HOOKS:
        return Place.ADDRESS if _IP_OPTION.fullmatch(key) else Place.UNKNOWN
    effects = set(map(_find_effect, _split_commands(option) or [["?"]])) - {_Effect.NONE}
    # ifup runs pre-up before the scripts that create bridges and bonds. ifdown runs post-down after it deletes them.
    outside = key in ("pre-up", "post-down")
    if effects <= {_Effect.DEVICE, _Effect.FLUSH} and (outside or effects == {_Effect.DEVICE}):
        return Place.DEVICE
    # $IFACE would put the period of a VLAN's name into a key that periods separate.
    if effects & {_Effect.DEVICE, _Effect.UNKNOWN} or ("." in new and re.search(rf"\.{_IFACE.pattern}", option)):
        return Place.UNKNOWN
    # A post-down that deletes a route or an address already fails on a NIC, which has lost both by then.
    needy = {_Effect.SYSCTL, _Effect.FLUSH, *([_Effect.IP] if key == "pre-up" else [])}
    named = _IFACE.search(option) or rename(option, old, "") != option
    return Place.TOO_EARLY if outside and named and effects & needy else Place.ADDRESS


def list_staying(iface: Sequence[str], options: Sequence[str], successor: str) -> list[str]:
    """Return the lines besides device settings that stay on an interface which gives up its IP settings.

    `iface` has the words of the stanza's first line. A stanza without an address and a successor keeps all commands.
    """
    others = [option for option in options if not is_device_setting(option)]
    if not successor and iface[-1] == "manual":
        return [option for option in others if not _IP_OPTION.fullmatch(get_key(option))]
    return [option for option in others if locate(option, iface[1].partition(":")[0], successor) is Place.DEVICE]


def uses_addresses_of(option: str, name: str) -> bool:
    """Return whether a line is a command that sets routes, rules or other IP settings for this interface."""
    if get_key(option) not in HOOKS:
        return False
    naming = [words for words in _split_commands(option) or [] if rename(" ".join(words), name, "") != " ".join(words)]
    return any(_find_effect(words) in (_Effect.IP, _Effect.RULE, _Effect.SYSCTL) for words in naming)


def _split_commands(option: str) -> list[list[str]] | None:
    """Return the words of each simple command in a hook, or None if it has unbalanced quotes or a substitution."""
    # ifup ignores the exit status of a command that begins with a hyphen.
    script = option[len(get_key(option)) :].strip().lstrip("-")
    lexer = shlex.shlex(re.sub(r"[12&]?>>?\s*(/dev/null|&[12])", " ", script), posix=True, punctuation_chars=True)
    lexer.whitespace_split = True
    commands: list[list[str]] = [[]]
    try:
        for word in lexer:
            if word in (";", "&&", "||", "|", "&"):
                commands.append([])
            elif commands[-1] or word not in _SHELL_KEYWORDS:
                commands[-1].append(word)
    except ValueError:
        return None
    return None if re.search(r"`|\$\(", script) else commands


def _find_effect(words: Sequence[str]) -> _Effect:
    program, arguments = posixpath.basename(words[0]) if words else "", words[1:]
    if any(re.fullmatch(r"[<>()&|;]+", word) for word in words):
        writes = program in ("echo", "printf") and words[-2] in (">", ">>")
        return _find_file_effect(words[-1]) if writes else _Effect.UNKNOWN
    if program in _DEVICE_PROGRAMS:
        return _Effect.DEVICE
    if program in _IP_PROGRAMS:
        return _Effect.IP
    if program in _NEUTRAL_PROGRAMS:
        return _Effect.NONE
    if _FIREWALL.fullmatch(program):
        return _Effect.UNKNOWN if any(map(_OPAQUE_RULE.fullmatch, " ".join(arguments).split())) else _Effect.RULE
    operands = [word for word in arguments if not word.startswith("-")]
    if program == "ip" and operands:
        return _find_ip_effect(operands)
    if program == "ifconfig":
        has_address = any(re.match(r"(?!0\.0\.0\.0)\d+\.\d+\.|inet6|(add|del)$", word) for word in operands)
        return _Effect.IP if has_address or ":" in "".join(operands[:1]) else _Effect.DEVICE
    if program == "sysctl" and operands and all("=" in word for word in operands):
        return _Effect.SYSCTL if any(map(sysctl.PER_INTERFACE.search, operands)) else _Effect.NONE
    return _Effect.UNKNOWN


def _find_file_effect(path: str) -> _Effect:
    if path.startswith("/proc/sys/"):
        return _Effect.SYSCTL if sysctl.PER_INTERFACE.search(path) else _Effect.NONE
    return _Effect.DEVICE if path.startswith(("/sys/", "/proc/irq/")) else _Effect.UNKNOWN


def _find_ip_effect(operands: Sequence[str]) -> _Effect:
    """Classify a call of ip, which takes any abbreviation, and tries its subjects in this order."""
    # The value of the option -family precedes the subject.
    subject, *arguments = operands[1:] if operands[0] in ("inet", "inet6") and operands[1:] else operands
    subjects = ("address", "route", "rule", "neighbor", "neighbour", "link", "nexthop", "token")
    subject = next((known for known in subjects if known.startswith(subject)), "")
    if subject == "link":
        # A port can have no second master, and no macvlan or similar interface on top.
        stacks = "add" in arguments and not {"vlan", "bond"}.intersection(arguments)
        return _Effect.UNKNOWN if stacks or {"master", "vrf", "netns"}.intersection(arguments) else _Effect.DEVICE
    if subject == "address" and arguments and "flush".startswith(arguments[0]):
        return _Effect.FLUSH
    return {"": _Effect.UNKNOWN, "rule": _Effect.RULE}.get(subject, _Effect.IP)
