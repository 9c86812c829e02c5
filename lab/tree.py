"""Hash the files of a checkout, to detect whether a snapshot or a test result is from the same code."""

from __future__ import annotations

import hashlib
import os
import subprocess
from collections.abc import Sequence
from pathlib import Path


def hash_tree(root: Path, pathspecs: Sequence[str] = ()) -> str:
    """Hash the name, mode and content of every file that git does not ignore, committed or not."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", *pathspecs]
    names = subprocess.run(command, cwd=root, capture_output=True, check=True).stdout.split(b"\0")
    digest = hashlib.sha256()
    for name in sorted(set(names)):
        path = root / os.fsdecode(name)
        if path.is_symlink() or path.is_file():
            content = bytes(path.readlink()) if path.is_symlink() else path.read_bytes()
            digest.update(b"%s\0%d %d\0%s" % (name, path.lstat().st_mode, len(content), content))
    return digest.hexdigest()
