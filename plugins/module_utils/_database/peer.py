# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the database of another front-end over SSH as oneadmin.

The MariaDB credentials are the same on all front-ends. They are read from the local oned.conf and sent through the SSH
connection, never on a command line. No data passes through the controller.
"""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
import tempfile
import threading
from collections.abc import Iterator, Mapping
from typing import Any

from .._opennebula.oned_conf import ConfError, parse
from .._system.ssh_command import ssh_command as build_ssh
from .mariadb import NO_TLS


class PeerError(Exception):
    """The peer's database cannot be read."""


def peer_spec() -> dict[str, Any]:
    """Return the argument spec of the options that select the peer and its database."""
    return {
        "source": {"type": "str", "required": True},
        "database": {"type": "str"},
        "config": {"type": "path", "default": "/etc/one/oned.conf"},
        "user": {"type": "str", "default": "oneadmin"},
        "socket": {"type": "path", "default": "/run/mysqld/mysqld.sock"},
        "timeout": {"type": "int", "default": 3600},
    }


def defaults_file(values: Mapping[str, str]) -> str:
    """Build the MariaDB option file that the client tools on the peer read from stdin."""
    lines = ["[client]", f'user="{values["USER"]}"', f'password="{values["PASSWD"]}"']
    if values.get("SERVER"):
        lines.append(f'host="{values["SERVER"]}"')
    if values.get("PORT", "0").isdigit() and int(values.get("PORT", "0")):
        lines.append(f"port={values['PORT']}")
    return "\n".join([*lines, ""])


def database_values(path: str) -> dict[str, str]:
    """Return the DB section of oned.conf. Raise PeerError if it is incomplete or unusable."""
    try:
        with open(path, encoding="utf-8", errors="surrogateescape") as handle:
            entries = parse(handle.read())
    except OSError as error:
        raise PeerError(f"{path} cannot be read: {error.strerror}; install OpenNebula first.") from None
    except ConfError as error:
        raise PeerError(f"{path} cannot be read: {error}; fix the file first.") from None
    for entry in entries:
        if entry.name.upper() == "DB" and entry.is_vector:
            values = {item.key.upper(): item.value for item in entry.items}
            missing = [key for key in ("USER", "PASSWD", "DB_NAME") if not values.get(key)]
            if missing:
                raise PeerError(f"The DB section of {path} lacks {', '.join(missing)}: write it with oned_conf first.")
            bad = [key for key in ("USER", "PASSWD", "SERVER") if any(c in values.get(key, "") for c in '"\\\n')]
            if bad:
                raise PeerError(f"{', '.join(bad)} in the DB section of {path} must not contain quotes or backslashes.")
            return values
    raise PeerError(f"{path} has no DB section: write it with oned_conf first.")


def database_name(params: Mapping[str, Any], values: Mapping[str, str]) -> str:
    """Return the database name used on both hosts. Raise PeerError if it or `source` is unsafe in a command."""
    name = str(params["database"] or values["DB_NAME"])
    if not re.fullmatch(r"[0-9A-Za-z_$-]+", name):
        raise PeerError(f"database is '{name}': use letters, digits, _ and -.")
    if not re.fullmatch(r"[0-9A-Za-z.:_-]+", params["source"]) or params["source"].startswith("-"):
        raise PeerError(f"source is '{params['source']}': specify a host name or address.")
    return name


def ssh_command(params: Mapping[str, Any], program: str, find: Any) -> list[str]:
    """Build a non-interactive SSH command, with strict host key checking, that runs a MariaDB tool on the peer.

    The tool reads `defaults_file` from /dev/stdin. It is piped through cat, because sshd may provide stdin as a socket,
    which cannot be opened by name.
    """
    name, arguments = program.split(" ", 1)
    command = f"cat | {name} --defaults-extra-file=/dev/stdin {' '.join(NO_TLS)} {arguments}"
    ssh = list(build_ssh(connect_s=10, alive_s=5, strict=True, shared=False, program=find("ssh")))
    ssh += ["-l", params["user"], "--", params["source"], command]
    return [find("runuser"), "-u", params["user"], "--", *ssh] if os.geteuid() == 0 else ssh


def tail_stderr(stderr: bytes) -> str:
    """Return the last three lines of a command's stderr."""
    lines = [line.strip() for line in stderr.decode("utf-8", "replace").splitlines() if line.strip()]
    return "; ".join(lines[-3:]) or "no error output"


def stream_lines(command: list[str], input_text: str, seconds: float, where: str) -> Iterator[bytes]:
    """Stream a command's output lines; the caller may stop early. Raise PeerError if the command fails."""
    with tempfile.TemporaryFile() as stderr:
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=stderr)
        stdin: Any = process.stdin
        stdout: Any = process.stdout
        timer = threading.Timer(seconds, process.kill)
        timer.start()
        try:
            # If the command exits before reading its input, its exit status reports the failure.
            with contextlib.suppress(BrokenPipeError), stdin:
                stdin.write(input_text.encode("utf-8"))
            yield from stdout
            if process.wait() != 0:
                stderr.seek(0)
                raise PeerError(
                    f"The database of {where} cannot be read (exit status {process.returncode}): "
                    f"{tail_stderr(stderr.read())}."
                )
        finally:
            timer.cancel()
            process.kill()
            stdout.close()
            process.wait()
