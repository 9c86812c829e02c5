# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the names of a host's NICs when a new kernel or udev would derive others. See systemd.link(5)."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

# Without the collection's header: the network configuration needs these files after `uninstall` too.
_LINK = """\
# Keeps the name that this NIC had before an upgrade of Debian. After a replacement, enter the new NIC here.
[Match]
{match}

[Link]
Name={name}
AlternativeNamesPolicy=database onboard slot path
"""
_DERIVED = ("ID_NET_NAME_ONBOARD", "ID_NET_NAME_SLOT", "ID_NET_NAME_PATH")


@dataclass(frozen=True)
class Nic:
    """A network interface with a device."""

    name: str
    # Empty if the address is random. A bond's ports have another one in use.
    permanent_address: str
    udev: Mapping[str, str]
    # Whether the .link file that applies to it has Name=, and no NamePolicy= that would take precedence.
    is_named: bool = False


def plan_pins(nics: Sequence[Nic]) -> tuple[dict[str, str], list[str]]:
    """Return the .link files to write by their names, and why some NICs cannot get one."""
    files, problems = {}, []
    addresses, paths = [nic.permanent_address for nic in nics], [nic.udev.get("ID_PATH") for nic in nics]
    for nic in nics:
        if nic.is_named or nic.name not in (nic.udev.get(key) for key in _DERIVED):
            continue
        link, path, match = nic.udev.get("ID_NET_LINK_FILE", ""), nic.udev.get("ID_PATH"), ""
        if nic.permanent_address and addresses.count(nic.permanent_address) == 1:
            match = f"PermanentMACAddress={nic.permanent_address}"
        elif path and paths.count(path) == 1:
            match = f"Path={path}"
        # Only the first matching file applies, so a new one would hide the operator's.
        if link and not link.endswith("/99-default.link"):
            problems.append(f"the name of {nic.name} could change: set Name={nic.name} and no NamePolicy in {link}")
        elif match:
            files[f"10-pinned-{nic.name}.link"] = _LINK.format(match=match, name=nic.name)
        else:
            problems.append(f"the name of {nic.name} could change: pin it with a file in /etc/systemd/network")
    return files, problems


def _run(*command: str) -> str:
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=True).stdout


def _parse_settings(text: str) -> dict[str, str]:
    return {key.strip(): value.strip() for key, _sign, value in (line.partition("=") for line in text.splitlines())}


def read_nics(root: Path) -> list[Nic]:
    """List the host's NICs. Without udev, as in a container, nothing renames them."""
    if not (root / "run/udev/data").is_dir():
        return []
    nics = []
    for link in json.loads(_run("ip", "-json", "link")):
        device = root / "sys/class/net" / link["ifname"]
        if not (device / "device").exists():
            continue
        udev = _parse_settings(_run("udevadm", "info", "--query=property", f"--path={device}"))
        file = Path(udev.get("ID_NET_LINK_FILE", ""))
        settings = _parse_settings(file.read_text(encoding="utf-8", errors="replace")) if file.is_file() else {}
        # 1 is NET_ADDR_RANDOM. ip shows the permanent address only if another is in use.
        is_random = (device / "addr_assign_type").read_text(encoding="ascii").strip() == "1"
        address = link.get("permaddr") or ("" if is_random else link.get("address", ""))
        nics.append(Nic(link["ifname"], address, udev, bool(settings.get("Name")) and not settings.get("NamePolicy")))
    return nics
