# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Convert one attribute value from the form that people write to the form that OpenNebula reads."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Callable, Mapping
from fractions import Fraction
from typing import Any

from .._inventory.errors import InvalidValueError
from .._network.vm_filter import read_dhcp_mode
from .attributes import PERMISSIONS
from .secret_attributes import is_secret

# Attributes that hold a list in one string. Of a repeated attribute, oned reads only the first occurrence.
SEPARATORS = {
    **dict.fromkeys(("DNS", "SEARCH_DOMAIN", "FILES", "FILES_DS", "INIT_SCRIPTS"), " "),
    **dict.fromkeys(("BRIDGE_LIST", "CEPH_HOST", "SAFE_DIRS", "RESTRICTED_DIRS"), " "),
    **dict.fromkeys(("SECURITY_GROUPS", "LABELS", "CVLANS", "VLAN_TAGGED_ID", "ROUTES", "BOOT"), ","),
    **dict.fromkeys(("HOST_AFFINED", "HOST_ANTI_AFFINED", "RANGE"), ","),
    "SSH_PUBLIC_KEY": "\n",
}
# YAML 1.1 reads digits with colons as a number in base 60, and digits after a leading zero as octal.
_WITH_COLONS = ("MAC", "IP6", "GATEWAY6", "SHORT_ADDRESS")
_PCI_IDS = ("PCI/VENDOR", "PCI/DEVICE", "PCI/CLASS")
# YAML 1.1 reads no, on and off as booleans. These attributes take a word, for which YES or NO would be wrong.
WORD_FIXES = {
    **dict.fromkeys(("GRAPHICS/KEYMAP", "GRAPHICS/PASSWD", "CONTEXT/PASSWORD"), "put the value in quotes"),
    **dict.fromkeys(("CONTEXT/USERNAME", "DISK/IMAGE", "NIC/NETWORK", "UNAME", "GNAME"), "put the value in quotes"),
    "CONTEXT/SET_HOSTNAME": "write a host name in quotes, or $NAME",
    "DISK/DISCARD": "write unmap or ignore",
    "DISK/CACHE": "write a mode such as none or writeback",
}
# Common modes that could also be octal 0620, 0670 and 0674. Read as decimal, they never grant more than those.
_USE_ONLY_MODES = (400, 440, 444)
_NOT_XML = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")
_MIB = {"K": Fraction(1, 1024), "M": Fraction(1), "G": Fraction(1024), "T": Fraction(1024**2)}


def read_value(path: str, value: Any) -> str:
    """Convert the value of an attribute such as MEMORY or AR/SIZE. An error's problem continues that name."""
    vector, _slash, name = path.rpartition("/")
    if name in SEPARATORS and isinstance(value, (list, tuple)):
        value = SEPARATORS[name].join(_to_string(item).strip() for item in value if item not in (None, ""))
    text = _to_string(value)
    if not isinstance(value, str):
        _check_unquoted(path, name, value)
    # Address ranges and NICs override attributes of their network. Other vectors, such as CONTEXT, are free-form.
    overrides = vector in ("AR", "NIC", "NIC_ALIAS") or path == "NIC_DEFAULT/SECURITY_GROUPS"
    convert = _CONVERTERS.get(path) or (_NETWORK_CONVERTERS.get(name) if overrides else None)
    if convert is None:
        return text
    try:
        return convert(text.strip())
    except InvalidValueError as error:
        raise InvalidValueError(f"is {text!r}, which is {error.problem}", error.fix) from None


def takes_one_value(name: str) -> bool:
    """Return whether oned would ignore a second occurrence of an attribute."""
    return name in _CONVERTERS or name in ("BRIDGE", "PHYDEV", "GATEWAY6", "PATH", "DATASTORE", "UNAME", "GNAME")


def _to_string(value: Any) -> str:
    if isinstance(value, bool):
        return "YES" if value else "NO"
    if not isinstance(value, (str, int, float)):
        raise InvalidValueError("is not a string or a number", "write a single value in quotes")
    text = str(value)
    if _NOT_XML.search(text):
        raise InvalidValueError(
            "contains a control character or invalid UTF-8", "use single quotes, and save the file as UTF-8"
        )
    if "]]>" in text:
        raise InvalidValueError(
            "contains ]]>, which oned cannot store", "write ]] >, or encode a script as START_SCRIPT_BASE64"
        )
    # XML parsers, and therefore oned, normalize line endings.
    return re.sub("\r\n?", "\n", text)


def _check_unquoted(path: str, name: str, value: float) -> None:
    if isinstance(value, bool) and path in WORD_FIXES:
        raise InvalidValueError("was read by YAML as a boolean", WORD_FIXES[path])
    if name in _WITH_COLONS or (path in _PCI_IDS and len(str(value)) != len("8086")):
        raise InvalidValueError(f"was read by YAML as the number {value}", "put the value in quotes")
    if isinstance(value, float) and is_secret(name, str(value)):
        raise InvalidValueError("was read by YAML as a decimal number", "put the value in quotes")
    if path == PERMISSIONS and isinstance(value, int) and 0 <= value <= 0o777 and value not in _USE_ONLY_MODES:
        raise InvalidValueError(
            f"is {value}, which is also how YAML reads 0{value:03o}",
            f"write the three digits in quotes, such as '{value:03o}'",
        )


def _read_permissions(text: str) -> str:
    if not re.fullmatch("(0o?)?[0-7]{3}", text):
        raise InvalidValueError("not a mode", "write three digits from 0 to 7 in quotes, such as '644'")
    return text[-3:]


def _read_mebibytes(text: str) -> str:
    match = re.fullmatch(r"([0-9]+(?:\.[0-9]{1,2})?)\s*(?:([KMGT])(?:I?B)?)?", text.upper())
    size = Fraction(match[1]) * _MIB[match[2] or "M"] if match else None
    if size is None or size.denominator != 1:
        raise InvalidValueError("not a whole number of MiB", "write a size such as 4096 or 4G")
    return str(size)


def _read_memory(text: str) -> str:
    size = _read_mebibytes(text)
    if size == "0":
        raise InvalidValueError("too small", "write a size such as 4096 or 4G")
    return size


def _read_integer(text: str) -> str:
    if not re.fullmatch(r"[0-9]+(\.0)?", text):
        raise InvalidValueError("not a whole number", "write digits only")
    return str(Fraction(text))


def _read_cpu(text: str) -> str:
    if not re.fullmatch(r"[0-9]*\.?[0-9]+", text) or not float(text):
        raise InvalidValueError("not a positive number", "write a number such as 2 or 0.5")
    return text


def _read_flag(text: str) -> str:
    if text.lower() in ("yes", "true", "on", "1"):
        return "YES"
    if text.lower() in ("no", "false", "off", "0"):
        return "NO"
    raise InvalidValueError("not a boolean", "write true or false")


def _read_netmask(text: str) -> str:
    try:
        return str(ipaddress.IPv4Network(f"0.0.0.0/{text.lstrip('/')}").netmask)
    except ValueError:
        raise InvalidValueError(
            "not an IPv4 netmask", "write a mask such as 255.255.255.0, or a length such as 24"
        ) from None


def _read_ipv4(text: str) -> str:
    try:
        return str(ipaddress.IPv4Address(text))
    except ValueError:
        raise InvalidValueError("not an IPv4 address", "write one address without a prefix length") from None


def _read_ipv6(text: str) -> str:
    try:
        ipaddress.IPv6Address(text)
    except ValueError:
        raise InvalidValueError(
            "not an IPv6 address", "write one address without a prefix length, such as '2001:db8::'"
        ) from None
    return text


def _read_mac(text: str) -> str:
    if not re.fullmatch(r"[0-9a-f]{1,2}([:-][0-9a-f]{1,2}){5}", text.lower()):
        raise InvalidValueError("not a MAC address", "write it in quotes, such as '02:00:00:10:20:00'")
    return ":".join(octet.zfill(2) for octet in re.split("[:-]", text.lower()))


def _read_words(text: str) -> str:
    return " ".join(re.findall(r"[^\s,;]+", text))


def _read_security_groups(text: str) -> str:
    """Read IDs and names. Only a name can contain spaces."""
    groups: list[str] = []
    for item in filter(None, (item.strip() for item in re.split("[,;]", text))):
        groups += [str(int(word)) for word in item.split()] if re.fullmatch(r"[0-9\s]+", item) else [item]
    return ",".join(groups)


def _read_driver(text: str) -> str:
    """Correct the case of a built-in driver's name. Any other name may be a custom driver."""
    built_in = ("dummy", "bridge", "fw", "802.1Q", "vxlan", "ovswitch", "ovswitch_vxlan")
    if not re.fullmatch(r"\w+([.-]\w+)*", text, re.ASCII):
        raise InvalidValueError("not a driver's name", f"choose one of {', '.join(built_in)}")
    return next((driver for driver in built_in if driver.lower() == text.lower()), text)


def _read_dhcp(text: str) -> str:
    if (mode := read_dhcp_mode(text)) is None:
        raise InvalidValueError("not a DHCP mode", "write true, false or site")
    return mode


_NETWORK_CONVERTERS: Mapping[str, Callable[[str], str]] = {
    "NETWORK_MASK": _read_netmask,
    "MAC": _read_mac,
    "SECURITY_GROUPS": _read_security_groups,
    "VN_MAD": _read_driver,
    **dict.fromkeys(("DNS", "SEARCH_DOMAIN"), _read_words),
    **dict.fromkeys(("VLAN_ID", "OUTER_VLAN_ID", "MTU", "GUEST_MTU"), _read_integer),
}
_CONVERTERS: Mapping[str, Callable[[str], str]] = {
    **_NETWORK_CONVERTERS,
    PERMISSIONS: _read_permissions,
    "CPU": _read_cpu,
    "DHCP": _read_dhcp,
    "MEMORY": _read_memory,
    "AR/TYPE": str.upper,
    **dict.fromkeys(("AR/IP", "GATEWAY", "AR/GATEWAY"), _read_ipv4),
    **dict.fromkeys(("AR/IP6", "AR/GLOBAL_PREFIX", "AR/ULA_PREFIX"), _read_ipv6),
    **dict.fromkeys(("MEMORY_MAX", "SIZE", "DISK/SIZE"), _read_mebibytes),
    **dict.fromkeys(("VCPU", "VCPU_MAX", "AR/SIZE", "AR/PREFIX_LENGTH"), _read_integer),
    **dict.fromkeys(("AUTOMATIC_VLAN_ID", "AUTOMATIC_OUTER_VLAN_ID", "PERSISTENT", "AR/SHARED"), _read_flag),
    **dict.fromkeys(("CONTEXT/NETWORK", "NEBULA_HA_STRICT"), _read_flag),
    **dict.fromkeys(("VMGROUP/VMGROUP_NAME", "VMGROUP/ROLE"), str.strip),
}
