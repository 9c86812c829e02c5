# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a command on this host, with a time limit. For pipelines and other users, see cloud/system.py."""

from __future__ import annotations

import subprocess
from collections.abc import Callable, Collection, Mapping
from typing import NamedTuple

TIMEOUT_S = 60.0
# For a caller that judges the exit status itself. A negative one is that of a signal.
ANY_STATUS = range(-255, 256)


class Done(NamedTuple):
    """An ended command. `data` is its output."""

    returncode: int
    data: bytes
    stderr: str

    @property
    def stdout(self) -> str:
        """The output as text."""
        return self.data.decode(errors="replace")


def run(
    *command: str,
    stdin: str | bytes = b"",
    timeout: float | None = TIMEOUT_S,
    accepted: Collection[int] = (),
    harmless: str = "",
    env: Mapping[str, str] | None = None,
    error: Callable[[str], Exception] | None = None,
) -> Done:
    """Run a command. It fails unless its exit status is 0 or `accepted`, or its error output contains `harmless`.

    Raise TimeoutError or another OSError, with one line that names the command but not its arguments. If `error` is
    given, raise that instead, and for a failed command with its whole error output.
    """
    given = stdin.encode(errors="replace") if isinstance(stdin, str) else stdin
    try:
        ended = subprocess.run(command, input=given, env=env, capture_output=True, timeout=timeout, check=False)
    except subprocess.TimeoutExpired:
        raise (error or TimeoutError)(f"{command[0]} timed out after {timeout:g} s") from None
    except OSError as failure:
        raise (error or OSError)(f"{command[0]} cannot be run: {failure.strerror}") from None
    done = Done(ended.returncode, ended.stdout, ended.stderr.decode(errors="replace"))
    if not done.returncode or done.returncode in accepted or (harmless and harmless in done.stderr):
        return done
    if not (cause := done.stderr.strip()):
        raise (error or OSError)(f"{command[0]} failed with exit status {done.returncode}")
    raise error(cause) if error else OSError(f"{command[0]} failed: {' '.join(cause.split())}")
