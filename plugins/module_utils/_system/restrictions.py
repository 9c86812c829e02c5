# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the settings with which an administrator has turned off something that `site` needs. Changes nothing."""

from __future__ import annotations

import glob
import os
import re
from typing import Any

from .facts import read
from .prerequisites import EDITED_FILES, KERNEL_MODULES, ONEADMIN, UNITS


def find_restrictions(root: str) -> dict[str, Any]:
    """Return the restrictions of the system below a root directory, by kind. A kind without any is left out."""
    root = root.rstrip("/")
    sources = _read_files(root, "/etc/apt/sources.list", "/etc/apt/sources.list.d/*.list")
    found = {
        "masked_units": [unit for unit in UNITS if os.path.realpath(f"{root}/etc/systemd/system/{unit}") == os.devnull],
        "blocked_modules": _find_blocked_modules(root),
        # access(2) refuses even root an immutable file.
        "immutable_files": [
            one for one in EDITED_FILES if os.path.exists(root + one) and not os.access(root + one, os.W_OK)
        ],
        "cdrom_sources": [
            path for path, text in sources.items() if re.search(r"(?m)^\s*deb\s+(\[.*?\]\s+)?cdrom:", text)
        ],
        "sudoers_without_includes": _lacks(root, "/etc/sudoers", r"(?m)^\s*[@#]include(dir\s+\S*sudoers\.d|\s)"),
        "hosts_without_localhost": _lacks(root, "/etc/hosts", r"(?m)^\s*127\.[\d.]+[^#\n]*\slocalhost(\s|#|$)")
        and _lacks(root, "/etc/nsswitch.conf", r"(?m)^hosts:.*\b(myhostname|resolve)\b"),
        "pam_access_rule": _find_denying_rule(root),
    }
    return {kind: value for kind, value in found.items() if value}


def _read_files(root: str, *patterns: str) -> dict[str, str]:
    paths = (path for pattern in patterns for path in sorted(glob.glob(glob.escape(root) + pattern)))
    return {path.removeprefix(root): read(path) for path in paths}


def _lacks(root: str, path: str, pattern: str) -> bool:
    return os.path.exists(root + path) and not re.search(pattern, read(root + path))


def _find_blocked_modules(root: str) -> dict[str, str]:
    """Return the file that blocks each needed module. `blacklist` does not, because it only disables aliases."""
    built_in = read(f"{root}/lib/modules/{os.uname().release}/modules.builtin")
    return {
        name: path
        for path, text in _read_files(root, "/etc/modprobe.d/*.conf").items()
        for spelled in re.findall(r"(?m)^\s*install\s+(\S+)\s+(?:\S*/)?(?:false|true)\s*$", text)
        if (name := spelled.replace("-", "_")) in KERNEL_MODULES and f"/{name}.ko" not in built_in
    }


def _find_denying_rule(root: str) -> str:
    """Return the rule of access.conf(5) that certainly denies oneadmin's SSH logins, or an empty string."""
    stack = "\n".join(_read_files(root, "/etc/pam.d/sshd", "/etc/pam.d/common-account").values())
    if not re.search(r"(?m)^\s*account\s+requi\w+\s+pam_access\.so(?!.*accessfile)", stack):
        return ""
    rules = "\n".join(_read_files(root, "/etc/security/access.conf", "/etc/security/access.d/*.conf").values())
    for rule in re.finditer(r"(?m)^([-+])\s*:([^:\n]+):(.+)", rules):
        named, excepted = (set(re.findall(r"[^\s,()]+", part)) for part in rule[2].partition("EXCEPT")[::2])
        origins = rule[3].split()
        if named & {"ALL", ONEADMIN.name} and ONEADMIN.name not in excepted:
            if rule[1] == "+" and origins != ["LOCAL"]:
                return ""
            if rule[1] == "-" and origins in (["ALL"], ["ALL", "EXCEPT", "LOCAL"]):
                return rule[0].strip()
    return ""
