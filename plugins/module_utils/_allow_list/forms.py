# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The forms of the values in the allow-list. Text is judged as oned stores it: without white space at its ends."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import NamedTuple

# What ends a word in a shell, or a value in libvirt's XML.
SYNTAX = r"""[\x00-\x1f`$;|&<>'"\\]"""
_PATH_SYNTAX = SYNTAX + r"|\.\./"
_NEVER, _ALWAYS = "(?!)", ""
# A value that begins so could end a CDATA section, once a variable has put it behind another.
_CLOSING = r"\]?>"


class Form(NamedTuple):
    """The values that an attribute or a parameter may have."""

    # Completes "must be".
    description: str
    pattern: str
    # A value outside the form that contains this is refused in the recording mode too.
    danger: str = _PATH_SYNTAX
    # Whether a tenant may not remove or empty a stored value.
    is_kept: bool = False
    may_be_empty: bool = True
    # What the sender of a value outside the form can do, if that is better than an addition to the list.
    advise: Callable[[str], str] = lambda _value: ""

    def admits(self, value: str) -> bool:
        """Return whether a value has this form. Clients send empty values for whatever is not set."""
        if not value:
            return self.may_be_empty
        return re.fullmatch(self.pattern, value, re.ASCII | re.DOTALL) is not None

    def is_dangerous(self, value: str) -> bool:
        """Return whether a value outside this form is known to do harm."""
        return re.search(self.danger, value) is not None

    @property
    def is_reserved(self) -> bool:
        """Whether no value has this form."""
        return self.pattern == _NEVER


def choice(words: str) -> Form:
    """Return the form of these words, in any case."""
    return Form(f"one of {', '.join(words.split())}", f"(?i:{'|'.join(map(re.escape, words.split()))})")


def _list_of(item: str, separator: str = " *, *") -> str:
    """Bound a list's length, because the gate checks it before it knows the caller."""
    return f"{item}(?:{separator}{item}){{0,4095}},?"


# OpenNebula or this collection reads the attribute, so it is no tag.
RESERVED = Form("left to administrators", _NEVER, _NEVER)
FORBIDDEN = RESERVED._replace(danger=_ALWAYS)
FIXED = FORBIDDEN._replace(is_kept=True)
# oned checks VLANs against the group's rules, but not their removal.
VLAN = Form("VLAN IDs, as in 100 or 100-110,120", _list_of("[0-9]{1,8}", "[,-]"), rf"{SYNTAX}|\A\Z", is_kept=True)
# oned overwrites or ignores the value, so the gate leaves it out.
DERIVED = Form("left to OpenNebula", _NEVER)
# oned would prefer the value to its own. The gate leaves it out of a copy of a VM's device, and refuses it elsewhere.
FROM_STORAGE = DERIVED._replace(advise=lambda _value: "Choose an image or a datastore that has this setting")
FROM_LEASE = DERIVED._replace(advise=lambda _value: "An address without a lease is unsafe, so ask for one with IP6")
REMOVED = (DERIVED, FROM_STORAGE, FROM_LEASE)

TEXT = Form("text", ".*")
# The gate does not know these values when a VM's variable reads them.
SHARED_TEXT = Form("text that does not begin with > or ]>", f"(?!{_CLOSING}).*", _ALWAYS)
NAME = Form(
    "a name without quotes or any of $ ; | & < > \\ ^",
    # The context driver uses an image's name as a file's.
    r"""(?!\.\.?\Z)[^\x00-\x1f`$;|&<>'"\\^]{1,256}""",
    rf"`|\$\(|\A{_CLOSING}",
)
# Variables can read a remark, like the values that are unknown to the gate.
REMARK = Form(
    "up to 256 characters in one line, without ^ or a leading >", rf"(?!{_CLOSING})[^\x00-\x1f^]{{1,256}}", _NEVER
)
# oned stores these without any escaping (7.4.0, ScheduledAction::to_xml), and later makes a snapshot's name of them.
_UNSTORABLE = rf"[<&]|(?:\A|,) *{_CLOSING}"
ARGUMENTS = Form(
    "IDs or a snapshot's name of up to 256 characters, without < & ^ or a leading >",
    rf"(?!.*?(?:{_UNSTORABLE}))(?:[0-9]{{1,9}},)?[^\x00-\x1f^]{{1,256}}",
    _UNSTORABLE,
    advise=lambda _value: "A scheduled snapshot needs another name",
)
BASE64 = Form("Base64", r"[A-Za-z0-9+/=\r\n]+")

_NUMBER = "[0-9]{1,18}"
NUMBER = Form("a whole number", _NUMBER)
ID = Form("a whole number or -1", f"-1|{_NUMBER}")
NUMBERS = Form("whole numbers with commas", _list_of(_NUMBER))
DECIMAL = Form("a number", rf"{_NUMBER}(?:\.[0-9]{{0,20}})?|\.{_NUMBER}")
LIMIT = Form("a number, -1 or -2", f"-[12](?:\\.0*)?|{DECIMAL.pattern}")
YES_NO = choice("yes no true false on off 1 0")
COUNT = Form("a whole number up to 256, or auto", "1?[0-9]{1,2}|2[0-4][0-9]|25[0-6]|(?i:auto)")
# oned divides by the product of two, which must not overflow to 0.
FACTOR = Form("a whole number up to 9999", "[0-9]{1,4}", _ALWAYS)
# The driver puts these on virsh's command line, where a space would add arguments.
PERCENTAGES = Form("one or two percentages, as in 20,10", "[0-9]{1,3}(?:, ?[0-9]{1,3})?", rf"{SYNTAX}|\s")
TIME = Form("seconds, optionally after + or -", f"[-+]?{_NUMBER}")
PORTS = Form("ports and ranges, as in 22,8000:8080", _list_of("[0-9]{1,5}(?::[0-9]{1,5})?", ","))
# A node's own services, such as Ceph and migrations, use higher ports.
CONSOLE_PORT = Form("a port from 5900 to 6699", "(?:59|6[0-6])[0-9]{2}")

_WORD = r"\w[\w.:+@-]{0,127}"
WORD = Form("a word of letters, digits and _ . : + @ -", _WORD)
WORDS = Form("words of letters, digits and _ . : + @ -, with commas or spaces", _list_of(_WORD, "[ ,]+"))
ACCOUNT = Form("a name of letters, digits and _ . + @ -", r"(?u:\w[\w.+@-]{0,127})", NAME.danger)
CHECKSUM = Form("hexadecimal digits", "[0-9A-Fa-f]{1,128}|-")
DEVICE = Form("a device such as vda", "(?:hd|sd|vd|xvd)[a-z]{1,3}")
CONSOLE_PASSWORD = Form("text without spaces, quotes or any of $ & < > \\", r"""[^\x00-\x20`$&<>'"\\]+""", "['<]")
# oned writes these into a CDATA section of the domain, which the driver passes on standard input.
KERNEL_OPTIONS = Form("options in one line, without any of ` $ < > \\ ^", r"[^\x00-\x1f`$<>\\^]+", "[<`]")
FILE_SYSTEM = choice("ext2 ext3 ext4 xfs btrfs vfat ntfs swap")
FORMAT = choice("raw qcow2")._replace(
    advise=lambda value: f"For a file system, write FS={value.lower()} instead" * FILE_SYSTEM.admits(value)
)

_ADDRESS = "[0-9A-Fa-f:.]{2,45}"
ADDRESS = Form("an IP or MAC address", _ADDRESS)
ADDRESSES = Form("IP addresses with spaces or commas", _list_of(_ADDRESS, "[ ,]+"))
PREFIX = Form("an address, a prefix or its length", f"{_ADDRESS}(?:/[0-9]{{1,3}})?|/?[0-9]{{1,3}}")
ROUTES = Form("routes, as in 10.1.0.0/16 via 10.0.0.1", _list_of(f"{_ADDRESS}(?:/[0-9]{{1,3}})? +via +{_ADDRESS}"))

# Without a network, a NIC is an interface of the node itself, which no filter covers.
NETWORK_MODE = choice("auto network manual")._replace(description="auto if the NIC names no network, and never dummy")

FIRMWARE = Form("BIOS, UEFI or a file below /usr/share", r"(?i:BIOS|UEFI)|/usr/share(?:/\w[\w.-]*){1,32}")
_NOT_IN_URL = r"""\x00-\x20`$|<>'"\\^{}"""


def _advise_source(value: str) -> str:
    is_url = re.match("https?://", value)
    found = re.search(f"[{_NOT_IN_URL}]" if is_url else r"[^\w/.+@-]|(?<=/)[.+@-]", value, re.ASCII)
    if not (found and (is_url or value.startswith("/"))):
        return ""
    name = "space" if found[0] == " " else found[0] if found[0].isprintable() else "control character"
    return f"Write each {name} in the URL as %{ord(found[0]):02X}" if is_url else f"Remove the {name} from the path"


SOURCE = Form(
    "an HTTP or HTTPS URL, or the path of an upload",
    rf"https?://[^{_NOT_IN_URL}]+|(?:/\w[\w.+@-]*){{1,32}}",
    r"""[\x00-\x1f`'"]|\$\(""",
    advise=_advise_source,
)
_FILE_KEY = r"""IMAGE(?:_ID|_UID|_UNAME)? *= *(?:\w+|"[^\x00-\x1f`$;|&<>'"\\^]+")"""
FILES = Form(
    "images, as in $FILE[IMAGE_ID=7]",
    rf"(?:\$FILE\[ *{_FILE_KEY}(?: *, *{_FILE_KEY})? *\][\s,]*){{1,256}}",
    r"[`;|&<>']|\$\(",
)
# oned expands the variables, so nothing may touch one that could form a delimiter with its value.
EXPRESSION = Form(
    "an expression with a space or a quote on both sides of each variable",
    r"""[^$]*(?:(?<=[ "=(&|])\$\w+(?:\[(?:[\w ,=]|"[^"$]*")*\])?(?=[ ")&|]|\Z)[^$]*){0,256}""",
    r"\]\n*[$\]>]|\$[\w\n]*[$\]>]",
)
# oned escapes a search for the database, but assumes that no term is empty (7.4.0, VirtualMachinePoolAPI::info).
_EMPTY_TERM = r"(?:\A|&)\s*=+(?![^\s&])"
SEARCH = Form("a search in one line, in which no term is only =", rf"(?!.*?{_EMPTY_TERM})[^\x00-\x1f]+", _EMPTY_TERM)

# The forms that an operator can name, from the narrowest.
BY_NAME = {"number": DECIMAL, "word": WORD, "words": WORDS, "base64": BASE64, "name": NAME, "text": TEXT}
