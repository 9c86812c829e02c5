# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rebuild a Debian package from its installed files, because a repository may have only its latest release.

With dpkg-repack, an edited configuration file would become the packaged one, which the next upgrade replaces unasked.
"""

from __future__ import annotations

import hashlib
import io
import os
import re
import shutil
import subprocess
import tarfile
import tempfile
from collections.abc import Callable
from pathlib import Path


def query(root: str, *arguments: str) -> str:
    """Return the output of dpkg-query. `root` is empty on a real host."""
    command = ["dpkg-query", f"--admindir={root}/var/lib/dpkg", *arguments]
    done = subprocess.run(command, env={**os.environ, "LC_ALL": "C"}, capture_output=True, check=True)
    return os.fsdecode(done.stdout)


def _add_content(archive: tarfile.TarFile, entry: tarfile.TarInfo, content: bytes) -> None:
    entry.size = len(content)
    archive.addfile(entry, io.BytesIO(content))


class _Package:
    def __init__(self, name: str, root: str) -> None:
        self.name, self.root = name, root
        self.status = query(root, "--status", name)
        listed = re.findall(r"(?m)^ (/.*) ([0-9a-f]{32})(?: obsolete)?$", self.status)
        self.conffiles = {path: checksum for path, checksum in listed if os.path.isfile(root + path)}

    def add_control(self, archive: tarfile.TarFile) -> None:
        names = query(self.root, "--control-list", self.name).split()
        files = {name: query(self.root, "--control-show", self.name, name) for name in names}
        files["control"] = re.sub(r"(?m)^(Status|Conffiles|Config-Version|Triggers-\w+):.*\n( .*\n)*", "", self.status)
        files["conffiles"] = "".join(f"{path}\n" for path in self.conffiles)
        for name, text in files.items():
            entry = tarfile.TarInfo(f"./{name}")
            entry.mode = 0o755 if text.startswith("#!") else 0o644
            _add_content(archive, entry, os.fsencode(text))

    def add_data(self, archive: tarfile.TarFile) -> None:
        listing = query(self.root, "--listfiles", self.name)
        diversions = dict(re.findall(r"(?m)^(/.*)(?:\n(?:locally diverted|diverted by \S+) to: (.*))?", listing))
        parents = {os.path.dirname(path) for path in diversions}
        for path, diverted in diversions.items():
            source = self.root + (diverted or path)
            if path in self.conffiles:
                content = Path(source).read_bytes()
                # An edited file must differ from the packaged one.
                if hashlib.md5(content, usedforsecurity=False).hexdigest() != self.conffiles[path]:
                    content += b"\n"
                _add_content(archive, archive.gettarinfo(os.path.realpath(source), f".{path}"), content)
            elif os.path.lexists(source):
                # A packaged directory, such as /lib, can be a link on the host.
                archive.add(os.path.realpath(source) if path in parents else source, f".{path}", recursive=False)


def _format_header(name: str, size: int) -> bytes:
    """Return the header of a member of an ar archive. See deb(5)."""
    return f"{name:<16}{0:<12}{0:<6}{0:<6}{100644:<8}{size:<10}`\n".encode()


def repack(name: str, target: Path, root: str = "") -> None:
    """Write an installed package to a file. Whoever installs it must then restore the edited configuration files."""
    package = _Package(name, root)
    parts: dict[str, Callable[[tarfile.TarFile], None]] = {"control": package.add_control, "data": package.add_data}
    with target.open("wb") as deb:
        deb.write(b"!<arch>\n" + _format_header("debian-binary", 4) + b"2.0\n")
        for part, fill in parts.items():
            with tempfile.TemporaryFile(dir=target.parent) as member:
                with tarfile.open(fileobj=member, mode="w:gz", compresslevel=1, format=tarfile.GNU_FORMAT) as archive:
                    fill(archive)
                size = member.tell()
                member.seek(0)
                deb.write(_format_header(f"{part}.tar.gz", size))
                shutil.copyfileobj(member, deb)
                deb.write(b"\n" * (size % 2))
