# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The command line of nebula-ha."""

from __future__ import annotations

import argparse
import contextlib
import os
import re
import signal
import sys
import time
from collections.abc import Sequence
from datetime import date, datetime, timedelta
from typing import NamedTuple, NoReturn

# The exit status if the command cannot run. argparse's 2 would mean that the cloud is down.
FAILED = 3
UNIT_S = {"": 1, "s": 1, "m": 60, "min": 60, "h": 3600, "d": 86400, "w": 604800}
UNIT_S |= {word + end: UNIT_S[word[0]] for word in ("second", "minute", "hour", "day", "week") for end in ("", "s")}
# As in systemd.time(7), where M is a month and m a minute.
UNIT_S |= dict.fromkeys(("M", "month", "months"), 2629800) | dict.fromkeys(("y", "year", "years"), 31557600)
MAX_S = 3650 * 86400
MAX_ENTRIES = 10000
STATUS_NICE = -5
# The keys of usage.MEASURES, which each completion would otherwise import.
MEASURES = ("cpu", "memory", "disk", "iops", "network", "space")
RESULTS = ("ok", "failed", "refused", "login_failed", "unknown", "unlisted")


class Program(NamedTuple):
    """A host command that is also a subcommand."""

    path: str
    summary: str
    requirement: str
    user: str = ""


PROGRAMS = {
    "backup": Program("/usr/local/sbin/nebula-backup", "make, list and restore backups", "one_backup_repository"),
    "vm-failover": Program(
        "/usr/local/bin/nebula-vm-failover", "inspect, pause and resume VM failover", "vm_failover_mode", "oneadmin"
    ),
    "vm-filter": Program(
        "/usr/local/sbin/nebula-vm-filter", "load this node's VM filter", "one_vm_isolation and a node"
    ),
}


class Parser(argparse.ArgumentParser):
    """A parser that exits with FAILED."""

    def error(self, message: str) -> NoReturn:
        """Report an invalid command line."""
        self.exit(FAILED, f"{self.format_usage()}{self.prog}: {message}\n")


def parse_duration(text: str) -> float:
    """Convert a duration such as 90, 30m or 2d to seconds."""
    found = re.fullmatch(r"(\d+(?:\.\d+)?) *([A-Za-z]*)", text.strip())
    if found and re.fullmatch(r"(19|20)\d{6}", found[0]):
        raise argparse.ArgumentTypeError(f"{text!r} is not a duration but a date: write one such as 2h or 7d")
    seconds = float(found[1]) * UNIT_S.get(found[2], UNIT_S.get(found[2].lower(), 0)) if found else 0
    if not 1 <= seconds <= MAX_S:
        raise argparse.ArgumentTypeError(f"{text!r} is not a duration from 1s to 3650d, such as 30s, 15m, 2h or 7d")
    return seconds


def parse_time(text: str) -> float:
    """Convert an age, or a date or time of day, to a Unix time. Without an offset, it is local."""
    typed, today = text.strip().lower(), date.today()
    # A long number without a unit may be a year, a time of day or a date. Ages such as 3600 are whole minutes.
    if not re.fullmatch(r"[\d.]{4,}", typed) or (re.fullmatch(r"\d{4,7}", typed) and int(typed) % 60 == 0):
        with contextlib.suppress(argparse.ArgumentTypeError):
            return time.time() - parse_duration(re.sub(r"(?i)ago\s*$", "", text))
    typed = re.sub(r"(?<!\S)(?=\d:)", "0", typed)
    typed = re.sub(r"^(?=\d\d:)", "today ", typed)
    typed = typed.replace("today", str(today)).replace("yesterday", str(today - timedelta(days=1)))
    # fromisoformat takes any character after the date as a separator, even a digit or the sign of an offset.
    if re.match(r"(\d{4}-\d\d-\d\d|(19|20)\d{6})($|[ t_])", typed):
        with contextlib.suppress(ValueError, OverflowError):
            return datetime.fromisoformat(re.sub(r" ?(z|utc)$", "+00:00", typed)).timestamp()
    raise argparse.ArgumentTypeError(f"{text!r} is not a time such as 2h, yesterday, 14:30 or '2027-01-31 14:30'")


def _parse_vm(text: str) -> int:
    if not text.isdecimal():
        raise argparse.ArgumentTypeError(f"{text!r} is not the ID of a VM. The log has no names")
    return int(text)


def _parse_limit(text: str) -> int:
    if not text.isdecimal() or not 1 <= int(text) <= MAX_ENTRIES:
        raise argparse.ArgumentTypeError(f"{text!r} is not a number from 1 to {MAX_ENTRIES}")
    return int(text)


def build_parser() -> Parser:
    """Describe the command line. The shell's completion reads the help text."""
    parser = Parser("nebula-ha", description="See what the cloud is doing. Run this as root on any front-end.")
    commands = parser.add_subparsers(dest="command", metavar="COMMAND", required=True)
    status = commands.add_parser(
        "status",
        help="show the cloud, and each problem with its remedy",
        epilog="Exit status: 0 healthy, 1 degraded, 2 no service, 3 unknown.",
    )
    status.add_argument(
        "--watch",
        nargs="?",
        const=10,
        type=parse_duration,
        metavar="SECONDS",
        help="repeat after a pause (default: 10)",
    )
    status.add_argument(
        "--timeout", type=parse_duration, metavar="SECONDS", help="time for the checks (default: 4, then 30 if needed)"
    )
    status.add_argument("--fresh", action="store_true", help="run the checks even if recent results show no problem")
    top = commands.add_parser(
        "top",
        help="rank the VMs by what they use",
        epilog="MEMORY is what the VM occupies on its host, and SPACE the allocated size of its disks. DISK, IOPS "
        "and NETWORK add both directions, which --json separates.",
    )
    top.add_argument(
        "--sort", default="cpu", choices=MEASURES, metavar="COLUMN", help=f"one of {', '.join(MEASURES)} (default: cpu)"
    )
    top.add_argument("--limit", type=_parse_limit, metavar="N", help="VMs to show (default: 20, or all with --json)")
    events = commands.add_parser("events", help="show what the cloud did lately")
    audit = commands.add_parser("audit", help="show who did what: changes, refusals and failed logins")
    audit.add_argument("--user", metavar="NAME", help="only the calls of this user or server account")
    audit.add_argument("--vm", type=_parse_vm, metavar="ID", help="only calls on this VM")
    audit.add_argument("--result", choices=RESULTS, metavar="RESULT", help=f"one of {', '.join(RESULTS)}")
    audit.add_argument("--since", default=0, type=parse_time, metavar="TIME", help="such as 2h, today or 2027-01-31")
    audit.add_argument("--until", type=parse_time, metavar="TIME", help="the end of the period (default: now)")
    audit.add_argument("--limit", default=100, type=_parse_limit, metavar="N", help="entries to show (default: 100)")
    unlisted = commands.add_parser(
        "unlisted",
        help="list users' objects with unlisted values, and templates that tenants cannot use",
        epilog="Exit status: 0 none, 1 some, 3 unknown.",
    )
    unlisted.add_argument("--all", action="store_true", help="also list the objects of administrators")
    report = commands.add_parser("report", help="pack logs and settings, without secrets, for a bug report")
    report.add_argument("--output", metavar="FILE", help="a new .tar.gz file (default: in the current directory)")
    for command in (status, top, events, audit, unlisted):
        command.add_argument("--json", action="store_true", help="print JSON")
    for command in (events, report):
        command.add_argument(
            "--since", default="24h", type=parse_duration, metavar="AGE", help="such as 30m or 7d (default: 24h)"
        )
    for name, program in PROGRAMS.items():
        commands.add_parser(name, help=program.summary)
    return parser


def build_command(program: Program, arguments: Sequence[str], is_root: bool) -> list[str]:
    """Return the command line of a host command."""
    # Without a subcommand, nebula-vm-failover would start a second HA manager.
    if all(word.startswith("-") for word in arguments):
        return [program.path, "--help"]
    prefix = ["/usr/sbin/runuser", "-u", program.user, "--"] if program.user and is_root else []
    return [*prefix, program.path, *arguments]


def _fail(message: str) -> int:
    print(f"nebula-ha: {message}", file=sys.stderr)
    return FAILED


def _run(options: argparse.Namespace) -> int:
    """Import the subcommands and run one. The imports are late, because each completion runs --help."""
    if options.command in ("status", "top"):
        # On a busy host, the imports would wait for a CPU four times as long as they run.
        with contextlib.suppress(PermissionError):
            os.nice(STATUS_NICE)
    from ..lib.health.config import Config
    from . import protocol

    if options.command == "top":
        from .top import show_top

        return show_top(Config.read(protocol.CONFIG), options)
    if options.command == "status" and not (options.fresh or options.timeout):
        # The hosts respond while the checks are being imported.
        options.stored = protocol.request_stored(Config.read(protocol.CONFIG))
    from . import commands

    return commands.run(options)


def main(arguments: Sequence[str]) -> int:
    """Run a subcommand."""
    if not arguments or arguments[0] == "help":
        arguments = [*arguments[1:], "--help"]
    if program := PROGRAMS.get(arguments[0]):
        if not os.path.exists(program.path):
            return _fail(f"{program.path} is not installed on this host. It needs {program.requirement}.")
        command = build_command(program, arguments[1:], os.geteuid() == 0)
        os.execv(command[0], command)
    options = build_parser().parse_args(arguments)
    if os.geteuid() != 0:
        return _fail(f"only root can ask the hosts: sudo nebula-ha {options.command}")
    try:
        return _run(options)
    except KeyboardInterrupt:
        return 128 + signal.SIGINT
    except BrokenPipeError:
        # Python's own exit would flush the output again.
        os._exit(128 + signal.SIGPIPE)
    except (OSError, ValueError) as error:
        return _fail(str(error))
