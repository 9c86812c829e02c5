# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the files that an operator has added, changed or removed on a front-end, and apply them to another one.

Unchanged packaged files are left out, so that a front-end with a later patch release keeps its own drivers.
"""

from __future__ import annotations

import base64
import contextlib
import glob
import grp
import hashlib
import ipaddress
import os
import pwd
import re
import stat
from collections.abc import Iterator, Mapping
from typing import Any

from .._system import safe_paths
from .oned_conf import edit, parse

ONED_CONF = "/etc/one/oned.conf"
MONITORD_CONF = "/etc/one/monitord.conf"
TREES = ("/etc/one", "/var/lib/one/remotes")
# oneadmin's SSH client settings, and the LDAP driver's group mappings.
PATTERNS = ("/var/lib/one/.ssh/config", "/var/lib/one/*.yaml")

# By path: None for a removed file. Otherwise owner, group and mode, with `content`, `link`, or neither for a directory.
# pylint: disable-next=unsupported-binary-operation  # ansible-test 2.19 assumes Python 3.8
Files = dict[str, dict[str, Any] | None]


def _read_lines(path: str) -> Iterator[str]:
    with open(path, encoding="utf-8", errors="surrogateescape") as handle:
        yield from (line.rstrip("\n") for line in handle)


def _read_packages(root: str) -> tuple[set[str], dict[str, str]]:
    """Return the paths of OpenNebula's packages, and dpkg's MD5 sums of those that are regular files."""
    info = f"{glob.escape(root)}/var/lib/dpkg/info/opennebula*"
    paths = {line for path in glob.glob(f"{info}.list") for line in _read_lines(path)}
    sums = {f"/{line[34:]}": line[:32] for path in glob.glob(f"{info}.md5sums") for line in _read_lines(path)}
    for line in _read_lines(f"{root}/var/lib/dpkg/status"):
        if conffile := re.fullmatch(r" (/.*) ([0-9a-f]{32})", line):
            sums[conffile[1]] = conffile[2]
    return paths, {path: digest for path, digest in sums.items() if path in paths}


def _list_paths(root: str) -> Iterator[str]:
    for tree in TREES:
        for directory, directories, names in os.walk(root + tree):
            directories[:] = [name for name in directories if name != "__pycache__"]
            yield from (os.path.join(directory, name)[len(root) :] for name in directories + names)
    for pattern in PATTERNS:
        yield from (path[len(root) :] for path in glob.glob(glob.escape(root) + pattern))


def _describe(status: os.stat_result, **more: str) -> dict[str, Any]:
    owner = group = "root"
    with contextlib.suppress(KeyError):
        owner = pwd.getpwuid(status.st_uid).pw_name
    with contextlib.suppress(KeyError):
        group = grp.getgrgid(status.st_gid).gr_name
    return {"owner": owner, "group": group, "mode": stat.S_IMODE(status.st_mode), **more}


def collect(root: str) -> Files:
    """Read the customizations below `root`, which is empty on a real host. oned.conf is always included."""
    packaged, sums = _read_packages(root)
    trees = tuple(f"{tree}/" for tree in TREES)
    files: Files = {path: None for path in sums if path.startswith(trees) and not os.path.lexists(root + path)}
    for path in _list_paths(root):
        # The two files that are edited for each host are copied even if they are links.
        edited = path in (ONED_CONF, MONITORD_CONF)
        found = safe_paths.read_file(os.path.realpath(root + path) if edited else root + path)
        status = os.lstat(root + path)
        if found:
            content, status = found
            if path == ONED_CONF or hashlib.md5(content, usedforsecurity=False).hexdigest() != sums.get(path):
                files[path] = _describe(status, content=base64.b64encode(content).decode("ascii"))
        elif stat.S_ISLNK(status.st_mode) and (path in sums or path not in packaged):
            files[path] = _describe(status, link=os.readlink(root + path))
        elif stat.S_ISDIR(status.st_mode) and path not in packaged:
            files[path] = _describe(status)
    return files


def localize(path: str, content: bytes, address: str) -> bytes:
    """Replace what identifies the source host in a configuration file. The role frontend sets the other addresses."""
    if path not in (ONED_CONF, MONITORD_CONF):
        return content
    text = content.decode("utf-8", "surrogateescape")
    if path == ONED_CONF:
        text = edit(text, {"FEDERATION": {"SERVER_ID": -1}})
    elif any(entry.name.upper() == "NETWORK" and _is_specific(entry.get("ADDRESS")) for entry in parse(text)):
        text = edit(text, {"NETWORK": {"ADDRESS": address}})
    return text.encode("utf-8", "surrogateescape")


def _is_specific(address: str | None) -> bool:
    try:
        return not ipaddress.ip_address(address or "::").is_unspecified
    except ValueError:
        return True


def _resolve_access(entry: Mapping[str, Any]) -> safe_paths.Access:
    """Look up an entry's owner and group. One that does not exist here, such as the operator's, becomes root."""
    uid = gid = 0
    with contextlib.suppress(KeyError):
        uid = pwd.getpwnam(entry["owner"]).pw_uid
    with contextlib.suppress(KeyError):
        gid = grp.getgrnam(entry["group"]).gr_gid
    return safe_paths.Access(uid, gid, entry["mode"] & 0o777)


def apply(root: str, path: str, entry: Mapping[str, Any] | None, address: str, check_mode: bool) -> bool:
    """Give one path the state that it has on the source. Return whether that is a change."""
    target = root + path
    if entry is None:
        changed = safe_paths.read_status(target) is not None
        if changed and not check_mode:
            safe_paths.remove_file(target)
    elif "link" in entry:
        changed = not os.path.islink(target) or os.readlink(target) != entry["link"]
        if changed and not check_mode:
            safe_paths.replace_link(target, entry["link"])
    elif "content" in entry:
        content, access = localize(path, base64.b64decode(entry["content"]), address), _resolve_access(entry)
        found = safe_paths.read_file(target)
        changed = not found or (found[0], safe_paths.Access.from_status(found[1])) != (content, access)
        if changed and not check_mode:
            safe_paths.replace_file(target, content, access)
    else:
        changed = safe_paths.read_directory_access(target) != _resolve_access(entry)
        if changed and not check_mode:
            safe_paths.set_directory_access(target, _resolve_access(entry))
    return changed
