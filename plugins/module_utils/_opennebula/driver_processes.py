# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell from a host's processes whether one of OpenNebula's drivers may still work on a VM. No I/O.

A driver runs on the front-end that led when the operation began. It sends its commands to a shell on the node, which
continues when that front-end fails. Not all commands name their VM, so in doubt a process counts for every VM.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

COMMAND = "ps -U oneadmin -ww -o pid=,ppid=,etimes=,args="
_LINE = re.compile(r"^ *([0-9]{1,18}) +([0-9]{1,18}) +([0-9]{1,18}) +(.*)$", re.MULTILINE)
_DRIVER = re.compile(r"/mads/one_(?:vmm_exec|tm|datastore)\.rb\b")
_THREADS = re.compile(r" (?:-t|--threads)[ =]?([0-9]{1,9})\b")
DEFAULT_THREADS = 15
_SHELL = re.compile(r"(?:\S*/)?(?:ba)?sh (?:-s\b|-c .*\b(?:ba)?sh -s\b|-c if \[ -x \S*/vmm/)")
# A VM's directory, its libvirt domain, and the RBD image of a disk. POOL/one-ID is an image of the datastore instead.
_VM = re.compile(r"/datastores/+\d+/+(\d+)\b|(?<![\w/-])one-(\d+)(?![\w-])|\bone-(?:\d+|sys)-(\d+)-\d+")


@dataclass(frozen=True)
class Process:
    """A process of oneadmin, with its age in seconds."""

    pid: int
    parent: int
    age: int
    command: str


def parse_processes(text: str) -> list[Process]:
    """Parse the output of COMMAND."""
    return [Process(int(pid), int(parent), int(age), command) for pid, parent, age, command in _LINE.findall(text)]


def _list_children(parent: Process, processes: Sequence[Process]) -> list[Process]:
    return [one for one in processes if one.parent == parent.pid and one is not parent]


def _list_descendants(root: Process, processes: Sequence[Process]) -> Iterator[Process]:
    seen, queue = {root.pid}, [root]
    while queue:
        children = [one for one in _list_children(queue.pop(), processes) if one.pid not in seen]
        seen.update(one.pid for one in children)
        queue += children
        yield from children


def _find_vms(processes: Sequence[Process]) -> set[str]:
    return {number for one in processes for groups in _VM.findall(one.command) for number in groups if number}


def has_drivers(processes: Sequence[Process]) -> bool:
    """Return whether a front-end's VM driver is among its processes."""
    return any(_DRIVER.search(one.command) and "one_vmm_exec" in one.command for one in processes)


def are_drivers_idle(processes: Sequence[Process]) -> bool:
    """Return whether a front-end's drivers are among its processes, and none of them runs an action."""
    drivers = [one for one in processes if _DRIVER.search(one.command)]
    return bool(drivers) and not any(_list_children(driver, processes) for driver in drivers)


def works_on_frontend(processes: Sequence[Process], vm: int, node: str) -> bool:
    """Return whether a driver may be carrying out an action for a VM on a node, or may have one in its queue."""
    for driver in (one for one in processes if _DRIVER.search(one.command)):
        actions, threads = _list_children(driver, processes), _THREADS.search(driver.command)
        # A thread has no process between two steps, so the queue may be in use before all threads are seen.
        if actions and 2 * len(actions) >= (int(threads[1]) if threads else DEFAULT_THREADS):
            return True
        # Without --parallel, this driver queues an action behind any other for the same node.
        serial = "one_vmm_exec" in driver.command and {"-p", "--parallel"}.isdisjoint(driver.command.split())
        for action in actions:
            named = _find_vms([action])
            if str(vm) in named or ((serial or not named) and node in re.split(r"[\s:@]", action.command)):
                return True
    return False


def _list_busy_shells(processes: Sequence[Process]) -> Iterator[tuple[Process, list[Process]]]:
    """Yield each of the drivers' shells on a node that runs commands, with those commands."""
    by_pid = {one.pid: one for one in processes}
    for shell in processes:
        parent = by_pid.get(shell.parent)
        if not _SHELL.match(shell.command) or (parent and not parent.command.startswith("sshd")):
            continue
        # The idle shell of a front-end that lost power stays until TCP gives up.
        if commands := [one for one in _list_descendants(shell, processes) if not _SHELL.match(one.command)]:
            yield shell, commands


def are_shells_idle(processes: Sequence[Process]) -> bool:
    """Return whether a node has listed its processes, and no driver runs a command there."""
    return bool(processes) and not any(_list_busy_shells(processes))


def works_on_node(processes: Sequence[Process], vm: int, inherited_s: float) -> bool:
    """Return whether a driver's shell may be working on a VM whose operation began over `inherited_s` seconds ago."""
    for shell, commands in _list_busy_shells(processes):
        named = _find_vms(commands)
        if str(vm) in named or (not named and shell.age >= inherited_s):
            return True
    return False
