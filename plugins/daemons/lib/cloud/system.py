# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run commands as root or oneadmin, on this host or over SSH."""

from __future__ import annotations

import contextlib
import os
import pwd
import shlex
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import IO, Any

from ....module_utils._system.ssh_command import ssh_command

SERVICE_USER = "oneadmin"
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
CONNECT_S = 10
SSH = ssh_command(connect_s=CONNECT_S, shared=False)
# The timeout of commands that move no data.
QUICK_S = 600
MIB = 2**20
# The bytes at the end of a command's output that are searched for its error or its progress.
TAIL = 2**16
# Staging leaves a tenth of a file system free, but needs no more than this many MiB.
MAX_RESERVE_MB = 10240


class CloudError(Exception):
    """An operation failed. The message is written for the operator."""


class UnresponsiveError(CloudError):
    """A command timed out, or a server cannot be reached. Repeating it at once would only cost time."""


@dataclass(frozen=True)
class Command:
    """A command line with its user and additional environment. `title` names it in errors."""

    arguments: Sequence[str]
    as_oneadmin: bool = False
    environment: Mapping[str, str] = field(default_factory=dict, repr=False)
    title: str = ""
    # The exit statuses that are no failure.
    statuses: Sequence[int] = (0,)


def remote(host: str, script: str) -> Command:
    """Return the command that runs a shell script on a host as oneadmin."""
    return Command([*SSH, "--", host, script], as_oneadmin=True, title=f"SSH to {host}")


def run(*pipeline: Command, timeout: float = QUICK_S, given: bytes = b"") -> bytes:
    """Run commands as a pipeline and return the output. Raise CloudError unless all succeed.

    For commands whose duration depends on the amount of data, see transfer.py.
    """
    with start(pipeline, given) as running:
        if late := running.wait(timeout):
            raise running.unresponsive(late, f"timed out after {timeout:g} s")
        return running.result()


@dataclass(frozen=True)
class Stage:
    """A started command of a pipeline, with the file that gets its error output."""

    command: Command
    process: subprocess.Popen[bytes]
    log: IO[bytes]

    @property
    def title(self) -> str:
        """The command's name in errors."""
        return self.command.title or self.command.arguments[0]

    def read_errors(self) -> str:
        """Summarize the error output so far."""
        return summarize(_read_tail(self.log).decode(errors="replace"))


@dataclass(frozen=True)
class Pipeline:
    """Started commands, with the file that gets the last one's output."""

    stages: Sequence[Stage]
    output: IO[bytes]

    def wait(self, timeout: float) -> Stage | None:
        """Wait for all commands. Return the last that is still running after the timeout."""
        deadline = time.monotonic() + timeout
        for stage in reversed(self.stages):
            try:
                stage.process.wait(max(deadline - time.monotonic(), 0))
            except subprocess.TimeoutExpired:
                return stage
        return None

    def unresponsive(self, stage: Stage, symptom: str) -> UnresponsiveError:
        """Return the error for a command that does not end. The cause may be in another command's error output."""
        causes = "; ".join(filter(None, (one.read_errors() for one in reversed(self.stages))))
        return UnresponsiveError(f"{stage.title} {symptom}{': ' if causes else ''}{causes}")

    def peek(self) -> bytes:
        """Return the end of the output so far."""
        return _read_tail(self.output)

    def result(self) -> bytes:
        """Return the output of the ended commands. Raise CloudError unless all have succeeded."""
        failures = [
            f"{stage.title} failed: {stage.read_errors() or f'exit status {stage.process.returncode}'}"
            for stage in reversed(self.stages)
            if stage.process.returncode not in stage.command.statuses
        ]
        if failures:
            raise CloudError("; ".join(failures))
        self.output.seek(0)
        return self.output.read()


@contextlib.contextmanager
def start(pipeline: Sequence[Command], given: bytes = b"") -> Iterator[Pipeline]:
    """Start commands as a pipeline, and kill those that still run when the block ends."""
    with contextlib.ExitStack() as stack:
        source, output, *logs = (stack.enter_context(tempfile.TemporaryFile()) for _file in range(len(pipeline) + 2))
        source.write(given)
        source.seek(0)
        stream: IO[bytes] | None = source
        stages = []
        for command, log in zip(pipeline, logs, strict=False):
            process = stack.enter_context(_start(command, stream, output if log is logs[-1] else subprocess.PIPE, log))
            stack.callback(process.kill)
            # Otherwise a producer would not notice that its consumer has ended.
            if stream is not None:
                stream.close()
            stream = process.stdout
            stages.append(Stage(command, process, log))
        yield Pipeline(stages, output)


def _read_tail(file: IO[bytes]) -> bytes:
    # A process shares the file's offset and may still write.
    return os.pread(file.fileno(), TAIL, max(os.fstat(file.fileno()).st_size - TAIL, 0))


def _start(command: Command, stdin: Any, stdout: Any, stderr: Any) -> subprocess.Popen[bytes]:
    switches = command.as_oneadmin and os.geteuid() == 0
    user = pwd.getpwnam(SERVICE_USER) if switches else pwd.getpwuid(os.geteuid())
    identity: dict[str, Any] = {"user": user.pw_uid, "group": user.pw_gid, "extra_groups": []} if switches else {}
    environment = {"PATH": PATH, "HOME": user.pw_dir, "LC_ALL": "C.UTF-8", **command.environment}
    try:
        return subprocess.Popen(
            command.arguments, stdin=stdin, stdout=stdout, stderr=stderr, env=environment, cwd="/", **identity
        )
    except OSError as error:
        raise CloudError(f"Cannot run {command.arguments[0]}: {error.strerror}") from None


def summarize(output: str) -> str:
    """Return the last distinct lines of error output, without stack traces."""
    lines = (
        line.strip() for line in output.splitlines() if not line.startswith(("\t", "github.com/", "main.", "runt"))
    )
    return " ".join([*dict.fromkeys(filter(None, lines))][-4:])[-500:].rstrip(".")


def is_reachable(host: str) -> bool:
    """Return whether oneadmin can log in on a host."""
    try:
        run(remote(host, "true"))
    except CloudError:
        return False
    return True


def probe_port(host: str, port: int) -> str:
    """Return why a TCP connection fails, or an empty string."""
    try:
        socket.create_connection((host, port), CONNECT_S).close()
    except (OSError, UnicodeError) as error:
        return f"cannot connect to {host} port {port}: {getattr(error, 'strerror', None) or error}"
    return ""


def spare_mb(host: str, path: str) -> int:
    """Return how many MiB may be staged in a directory of a host, or of this host if `host` is empty."""
    arguments = ["stat", "--file-system", "--format=%S %b %a", path]
    output = run(remote(host, shlex.join(arguments)) if host else Command(arguments))
    block, total, available = map(int, output.split()[-3:])
    return available * block // MIB - min(total * block // MIB // 10, MAX_RESERVE_MB)


def require_space(host: str, path: str, needed_mb: int, purpose: str) -> None:
    """Raise CloudError unless a directory has room for temporary data."""
    spare = spare_mb(host, path)
    if spare < needed_mb:
        where = f"{path} on {host}" if host else path
        raise CloudError(f"{purpose} needs {needed_mb} MiB in {where}, which can spare {max(spare, 0)} MiB")
