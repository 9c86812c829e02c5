# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compute the collection's settings in kvmrc, the configuration of OpenNebula's KVM driver. No I/O.

Shell scripts source the file. Ruby scripts read its assignments as plain text, and pass MIGRATE_OPTIONS to a shell.
"""

from __future__ import annotations

import re
import shlex

from .._system.text_file import replace_block

BEGIN, END = (f"# {mark} migration and shutdown, written by nebula.ha.kvm_node" for mark in ("BEGIN", "END"))
OPTIONS = re.compile(r"^[ \t]*(?:export[ \t]+)?MIGRATE_OPTIONS=(.*)$", re.MULTILINE)
PLAIN_WORD = re.compile(r"[\w.,:/=+-]+")
AUTO_CONVERGE = "--auto-converge"
# For a VM with FEATURES/MIGRATE_AUTO_CONVERGE, the driver of 7.4 adds the option itself, and virsh rejects an option
# that is given twice. The shell therefore looks at its own command line; the brackets keep the pattern from matching
# itself.
AUTO_CONVERGE_ONCE = f"$(grep -qas 'converge-[i]nitial' /proc/$$/cmdline || echo {AUTO_CONVERGE})"
# The packaged SHUTDOWN_TIMEOUT.
DRIVER_SHUTDOWN_S = 180
# While the cloud shuts down, this file on each node raises the time after which the driver destroys a guest.
SHUTDOWN_FILE = "/run/one/nebula-shutdown"


class OptionsError(ValueError):
    """The operator's MIGRATE_OPTIONS need a shell to be understood."""


def parse_options(text: str) -> list[str]:
    """Return the words of the operator's own MIGRATE_OPTIONS."""
    value = "".join(OPTIONS.findall(replace_block(text, BEGIN, END, ""))[-1:])
    try:
        words = " ".join(shlex.split(value, comments=True)).split()
    except ValueError:
        raise OptionsError(value) from None
    if not all(map(PLAIN_WORD.fullmatch, words)):
        raise OptionsError(value)
    return words


def configure(text: str, auto_converge: bool, bandwidth_mb: int) -> str:
    """Return kvmrc with the collection's block at its end. An option that the operator has set is not repeated."""
    lines = [f"if [ -r {SHUTDOWN_FILE} ]; then", f"    . {SHUTDOWN_FILE}", "fi"]
    if auto_converge or bandwidth_mb:
        own = parse_options(text)
        names = {word.partition("=")[0] for word in own}
        words = [*own, *(["--bandwidth", str(bandwidth_mb)] if bandwidth_mb and "--bandwidth" not in names else [])]
        adds = auto_converge and AUTO_CONVERGE not in names
        lines += [
            "# The driver of OpenNebula 6 reads only values without blanks, and so ignores the second assignment.",
            f"MIGRATE_OPTIONS={'${IFS}'.join([*words, *[AUTO_CONVERGE] * adds])}",
            f'MIGRATE_OPTIONS="{" ".join([*words, *[AUTO_CONVERGE_ONCE] * adds])}"',
        ]
    return replace_block(replace_block(text, BEGIN, END, ""), BEGIN, END, "\n".join(lines))


def build_shutdown_command(seconds: int) -> str:
    """Return a command for a node after which its driver waits this long for a guest, until that time has passed."""
    line = f"[ \\$(date +%s) -gt $(($(date +%s) + {seconds})) ] || export SHUTDOWN_TIMEOUT={seconds}"
    return f'echo "{line}" >{SHUTDOWN_FILE}'
