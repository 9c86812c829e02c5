# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Save a front-end's database and configuration before its adoption changes anything."""

from __future__ import annotations

import contextlib
import os
import shutil
import sqlite3
import tarfile
import time
from typing import Any

from .._database.mariadb import NO_TLS
from .original import MARKER

CONF = "etc/one/oned.conf"
SQLITE = "var/lib/one/one.db"
FILES = ("etc/one", "var/lib/one/.one", "var/lib/one/.ssh", "var/lib/one/remotes")
DUMP = 'file=$1; shift; mariadb-dump "$@" | gzip --fast >"$file"'


def save_state(module: Any, root: str, directory: str, sqlite: bool, accounts: str) -> None:
    """Write a new directory below `directory`, then link MARKER to it. The link never names an incomplete one."""
    partial = os.path.join(directory, "adoption.partial")
    os.makedirs(directory, mode=0o700, exist_ok=True)
    shutil.rmtree(partial, ignore_errors=True)
    os.mkdir(partial, 0o700)
    try:
        if sqlite:
            _copy_sqlite(os.path.join(root, SQLITE), os.path.join(partial, "one.db"))
        else:
            _dump_mariadb(module, os.path.join(partial, "database.sql.gz"))
            with open(os.path.join(partial, "account.sql"), "w", encoding="utf-8") as handle:
                handle.write(accounts)
        shutil.copyfile(os.path.join(root, CONF), os.path.join(partial, "oned.conf"))
        with tarfile.open(os.path.join(partial, "files.tar.gz"), "w:gz", compresslevel=1) as archive:
            for name in FILES:
                if os.path.exists(os.path.join(root, name)):
                    archive.add(os.path.realpath(os.path.join(root, name)), name)
        for name in os.listdir(partial):
            with open(os.path.join(partial, name), "rb") as written:
                os.fsync(written.fileno())
        target = os.path.join(directory, time.strftime("adoption-%Y%m%dT%H%M%SZ", time.gmtime()))
        os.rename(partial, target)
    finally:
        # A dump that filled the disk must not keep it full.
        shutil.rmtree(partial, ignore_errors=True)
    os.symlink(target, os.path.join(root, MARKER))


def _copy_sqlite(source: str, target: str) -> None:
    """Copy the database with SQLite's backup API, which gives a consistent copy while oned writes."""
    try:
        with contextlib.closing(sqlite3.connect(source)) as live, contextlib.closing(sqlite3.connect(target)) as copy:
            # oned's writes wait for the copy, and fail after 2.5 s. So the lock is never held while waiting for a disk:
            # the file is read into the page cache first, and the caller syncs the copy.
            shutil.copyfile(source, os.devnull)
            copy.execute("PRAGMA synchronous = OFF")
            live.backup(copy)
    except sqlite3.Error as error:
        raise OSError(f"{source}: {error}") from error


def _dump_mariadb(module: Any, target: str) -> None:
    options = [*NO_TLS, f"--socket={module.params['socket']}", "--single-transaction"]
    # The role database has not raised the client's limit yet.
    options += ["--max-allowed-packet=1G", module.params["database"]]
    code, _out, error = module.run_command(["bash", "-o", "pipefail", "-c", DUMP, "dump", target, *options])
    if code != 0:
        raise OSError(error.strip())
