# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The command nebula-vm-failover. Each subcommand imports only what it needs, because the agent locks its memory."""

from __future__ import annotations

import argparse
import os
import pwd
import sys
import threading

from ...module_utils._opennebula.paths import ONE_AUTH
from ..lib import resident
from ..lib.journal import ERROR, log
from .config import CALL_TIMEOUT_S, CONFIG, Config

# The exit status for an invalid command line, and for `reaches` without an answer.
USAGE = 2
SHUTDOWN_TIMEOUT_S = 180


def _seconds(text: str) -> int:
    if not text.isdecimal():
        raise argparse.ArgumentTypeError(f"{text!r} is not a whole number of seconds")
    return int(text)


def parse_arguments(arguments: list[str]) -> argparse.Namespace:
    """Parse the command line."""
    parser = argparse.ArgumentParser("nebula-vm-failover", description="Keep VMs running. Run this as oneadmin.")
    commands = parser.add_subparsers(dest="command", metavar="COMMAND", help="without one, run the HA manager")
    status = commands.add_parser("status", help="show which VMs are protected, and which are down")
    status.add_argument("--json", action="store_true", help="print JSON")
    status.add_argument("--peer-timeout", type=float, help="seconds to wait for other front-ends (internal)")
    pause = commands.add_parser("pause", help="stop fencing and restarting in the whole cloud, and disarm watchdogs")
    pause.add_argument("--for", dest="seconds", type=_seconds, help="resume after this time, unless already paused")
    resume = commands.add_parser("resume", help="end a pause or a shutdown")
    resume.add_argument("--timed", action="store_true", help="only end a pause that was set with --for")
    shutdown = commands.add_parser("shutdown", help="power off all VMs until the cloud has booted again")
    shutdown.add_argument(
        "--timeout",
        type=_seconds,
        default=SHUTDOWN_TIMEOUT_S,
        metavar="SECONDS",
        help="power off the remaining VMs hard after this time (default: %(default)s)",
    )
    for command in (pause, resume, shutdown):
        command.add_argument("--dry-run", action="store_true", help="only show what would change")
    commands.add_parser("is-off", help="confirm that a node is powered off").add_argument("node")
    correct = commands.add_parser("correct", help="record a VM where it runs, and correct the hosts' used capacity")
    correct.add_argument("vm", type=int, metavar="ID")
    correct.add_argument("--keep", metavar="NODE", help="first destroy the VM's copies on all other nodes")
    finish = commands.add_parser("finish-network", help="apply the security groups and VLAN tags of running VMs again")
    finish.add_argument("vms", nargs="+", type=int, metavar="ID")
    reaches = commands.add_parser("reaches", help="check a node for the leader (internal)")
    reaches.add_argument("address")
    reaches.add_argument("hung", nargs="?", choices=["hung"])
    commands.add_parser("agent", help="run the node agent (internal)")
    commands.add_parser("relieve", help="carry out the agent's measures against gray failures (internal)")
    commands.add_parser("guard", help="run the Ceph guard (internal)").add_argument(
        "stopped", nargs="?", choices=["stopped"]
    )
    return parser.parse_args(arguments)


def main(arguments: list[str]) -> int:
    """Run a service or a subcommand."""
    options, path = parse_arguments(arguments), os.environ.get("VM_FAILOVER_CONFIG", CONFIG)
    if options.command == "guard":
        from . import guard

        guard.main(path, stopped=bool(options.stopped))
        return 0
    try:
        config = Config.read(path)
    except OSError as error:
        print(f"Cannot read the configuration: {error}. Run this as oneadmin.", file=sys.stderr)
        return USAGE
    threading.excepthook = resident.exit_with_thread
    if options.command == "reaches":
        from .observe.monitor import responds

        try:
            return 0 if responds(options.address, config.agent_port, bool(options.hung)) else 1
        except OSError as error:
            # Python's exit status for an exception is 1, which would confirm the node's failure.
            print(f"Cannot check {options.address}: {error}", file=sys.stderr)
            return USAGE
    if options.command == "relieve":
        from . import relief

        return relief.main(config)
    if options.command == "agent":
        from .agent import service

        service.main(config)
        return 0
    return _run_on_frontend(options, config)


def _become_owner(path: str) -> None:
    """Switch from root, as which UPS daemons run their hooks, to oneadmin, who has the SSH keys and owns `path`."""
    owner = os.stat(path).st_uid
    if os.geteuid() == 0 and owner != 0:
        user = pwd.getpwuid(owner)
        os.initgroups(user.pw_name, user.pw_gid)
        os.setgid(user.pw_gid)
        os.setuid(owner)


def _run_on_frontend(options: argparse.Namespace, config: Config) -> int:
    from ...module_utils._api.client import CallError, Client, CredentialsError, read_session

    auth = os.environ.get("VM_FAILOVER_AUTH", ONE_AUTH)
    try:
        if options.command is None:
            from .service import HaManager

            resident.start(limit_s=60, watchdog=resident.Watchdog.LOOP)
            manager = HaManager(config, lambda: read_session(auth))
            threading.Thread(target=manager.serve_status, daemon=True).start()
            manager.run()
        oned = Client(config.endpoint, read_session(auth), CALL_TIMEOUT_S)
        if options.command == "status":
            from . import status

            _become_owner(auth)
            return status.show(config, oned, options.json, options.peer_timeout or status.PEER_TIMEOUT_S)
        from . import commands

        if options.command == "is-off":
            return commands.is_off(config, oned, options.node)
        _become_owner(auth)
        if options.command == "finish-network":
            return commands.finish_networks(config, oned, options.vms)
        if options.command == "correct":
            return commands.correct(config, oned, options.vm, options.keep)
        if options.command == "shutdown":
            return commands.shut_down(config, oned, options.timeout, options.dry_run)
        if options.command == "pause":
            return commands.pause_ha(config, oned, options.dry_run, options.seconds)
        return commands.resume_ha(config, oned, options.dry_run, options.timed)
    except (CredentialsError, CallError) as error:
        log(str(error), ERROR)
        return 1
