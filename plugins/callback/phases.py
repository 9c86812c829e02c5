# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A stdout callback that shows a playbook run as numbered phases."""

from __future__ import annotations

DOCUMENTATION = """
name: phases
type: stdout
short_description: Show plays as numbered phases with their durations
version_added: 0.1.0
description:
  - Each play is shown as a phase with its number, name, duration and the number of changes and changed hosts.
  - Consecutive plays with the same play variable C(nebula_phase) are one phase of that name.
  - A phase in which no task runs is shown as skipped.
  - Successful tasks are not listed. On a terminal, the phase's line shows the running task.
  - A failure is reported in one message that names the host, the task and the cause.
  - A run that fails ends with the errors of its failed hosts and the next step. A failure of a task with the variable
    C(nebula_explained) is not among them, because a message or an earlier error explains it.
  - Messages of C(ansible.builtin.debug) tasks are printed verbatim at the end of their play. Identical messages from
    several hosts are printed once. The messages of the last phase appear after the summary.
  - With the task variable C(nebula_progress), a message is printed at once, unless it repeats the previous one.
  - An unreachable host that tasks ignore is reported once in a phase.
  - C(--diff) shows differences, and C(-v) lists every task that made a change.
author:
  - Nebula HA contributors (@nebula-ha)
"""

import shutil
import sys
import time
from collections.abc import Callable, Collection, Iterable, Mapping
from itertools import groupby
from typing import Any

from ansible import constants as C
from ansible import context
from ansible.plugins.callback import CallbackBase

NAME_WIDTH = 44
OUTPUT_LINES = 20
PHASE = "nebula_phase"
PROGRESS = "nebula_progress"
EXPLAINED = "nebula_explained"
# Ansible's message for a task that fails only by its own condition, until or failed_when.
NO_REASON = "Unknown error."
NEXT_STEP = "Next step: correct the cause of this error, then run the playbook again."


def identify_phase(play: Any) -> object:
    """Return a value that the plays and serial batches of one phase share."""
    return play.vars.get(PHASE) or play._uuid


def has_tasks(play: Any) -> bool:
    """Return whether a play belongs in the output. The one that only loads the hosts' variables does not."""
    return bool(play.get_tasks() or play.get_roles())


def name_task(result: Any) -> str:
    """Return a task's name without its role, which ansible-core 2.22 adds to `task_name`."""
    return str(result.task.name or result.task_name)


def phase_line(number: int, total: int, name: str, outcome: str) -> str:
    """Format the line of a finished phase, padded with dots up to the duration column."""
    head = "[%d/%d] %s " % (number, total, name)
    return head.ljust(NAME_WIDTH, ".") + " " + outcome


def outcome_text(
    seconds: float, changed: int, hosts: Collection[str], failed: Collection[str], check_mode: bool = False
) -> str:
    """Format a phase's duration, changes and failed hosts."""
    verb = "would change" if check_mode else "changed"
    text = "%6.1f s  " % seconds
    if changed:
        text += "%s %d on %s" % (verb, changed, count(len(hosts), "host"))
    else:
        text += "nothing to change" if check_mode else "nothing changed"
    if failed:
        text += ", failed on " + ", ".join(sorted(failed))
    return text


def count(number: int, noun: str) -> str:
    return "%d %s%s" % (number, noun, "" if number == 1 else "s")


def message_lines(message: object) -> list[str]:
    """Split a debug message into lines. A list yields one line per element."""
    if isinstance(message, (list, tuple)):
        return [str(line) for line in message]
    return str(message).rstrip("\n").split("\n")


def cause_lines(result: Mapping[str, Any]) -> list[str]:
    """Return why a task failed: the module's message, then any command output that it does not already contain."""
    if "censored" in result:
        return ["the result is hidden, because it may contain a secret (no_log)"]
    lines = message_lines(result.get("msg") or NO_REASON)
    if "".join(lines).endswith(NO_REASON):
        attempts = result.get("attempts")
        lines = ["it gave up after %s" % count(attempts, "attempt") if attempts else "its result is not as expected"]
    for key in ("module_stderr", "stderr", "module_stdout", "stdout"):
        text = str(result.get(key) or "").strip()
        if text and text not in "\n".join(lines):
            lines.extend("  " + line for line in text.split("\n")[-OUTPUT_LINES:])
    return lines


def failure_lines(
    host: str, task: str, result: Mapping[str, Any], item: Any = None, ignored: bool = False
) -> list[str]:
    """Format a task failure as one summary line, followed by the remaining lines of the cause."""
    cause = cause_lines(result)
    where = " for %s" % item if item is not None else ""
    ending = " (ignored)" if ignored else ""
    return ['%s: the task "%s" failed%s: %s%s' % (host, task, where, cause[0], ending)] + cause[1:]


def merge_errors(errors: Mapping[str, list[str]]) -> list[str]:
    """Format each host's error lines, which begin with its name. Hosts with the same error share one copy."""
    hosts: dict[str, list[str]] = {}
    for host, lines in errors.items():
        hosts.setdefault("\n".join(lines).removeprefix(host), []).append(host)
    return [", ".join(sorted(names)) + text for text, names in hosts.items()]


class CallbackModule(CallbackBase):
    """The phases callback. One instance handles all playbooks, plays and serial batches of a run."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "nebula.ha.phases"

    def __init__(self, *args: Any, clock: Callable[[], float] = time.monotonic, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._clock = clock
        self._live = sys.stdout.isatty()
        self._run_started = clock()
        self._total = 0
        self._number = 0
        self._skipped = 0
        self._play: object = None
        self._phase: object = None
        self._name = ""
        self._line_open = False  # the phase's line is unterminated and nothing was printed after it
        self._messages: list[list[str]] = []
        # The lines of each host's last failure, and the hosts whose failure nothing but a summary has followed.
        self._errors: dict[str, list[str]] = {}
        self._visible: set[str] = set()
        self._failed_items: dict[str, list[str]] = {}
        self._all_changed = 0
        self._all_hosts: set[str] = set()
        self._reset(clock())

    def _reset(self, now: float) -> None:
        self._started = now
        self._changed = 0
        self._hosts: set[str] = set()
        self._failed: set[str] = set()
        self._unreachable: set[str] = set()
        self._progress: list[str] = []
        self._ran = False
        self._messages = []

    @property
    def _check_mode(self) -> bool:
        return bool(context.CLIARGS.get("check"))

    # Output

    def _show_status(self, detail: str = "") -> None:
        """Show the running phase. The line is updated in place on a terminal, and otherwise printed once."""
        head = "[%d/%d] %s " % (self._number, self._total, self._name)
        if self._live:
            text = head + ("- %s (%.0f s)" % (detail, self._clock() - self._started) if detail else "")
            width = shutil.get_terminal_size().columns - 1
            self._display.display("\r\033[K" + text[:width], newline=False, screen_only=True)
            self._line_open = True
        elif not self._line_open and not detail:
            self._display.display(head, newline=False, screen_only=True)
            self._line_open = True

    def _print(self, lines: Iterable[str], color: str | None = None) -> None:
        """Print complete lines, first clearing or ending an unterminated status line."""
        if self._line_open:
            self._display.display("\r\033[K" if self._live else "", newline=not self._live, screen_only=True)
            self._line_open = False
        for line in lines:
            self._display.display(line, color=color)

    def _finish_phase(self) -> None:
        if self._phase is None:
            return
        outcome = outcome_text(
            self._clock() - self._started, self._changed, self._hosts, self._failed, self._check_mode
        )
        color = C.COLOR_ERROR if self._failed else C.COLOR_CHANGED if self._changed else C.COLOR_OK
        if not self._ran:
            outcome, color = " skipped", C.COLOR_SKIP
            self._skipped += 1
        line = phase_line(self._number, self._total, self._name, outcome)
        if self._live:
            self._display.display("\r\033[K", newline=False, screen_only=True)
            self._display.display(line, color=color)
        elif self._line_open:
            begun = len("[%d/%d] %s " % (self._number, self._total, self._name))
            self._display.display(line[begun:], color=color)
        else:
            self._display.display(line, color=color)
        self._line_open = False
        self._phase = None
        self._all_changed += self._changed
        self._all_hosts |= self._hosts

    # Playbook events

    def v2_playbook_on_start(self, playbook: Any) -> None:
        self._total += len(list(groupby(filter(has_tasks, playbook.get_plays()), identify_phase)))
        if self._check_mode and not self._number:
            self._print(["Check mode: nothing is changed. The output shows what a real run would change."])

    def v2_playbook_on_play_start(self, play: Any) -> None:
        if not has_tasks(play):
            return
        if play._uuid == self._play:
            return  # the next batch of a serial play
        self._play, identity = play._uuid, identify_phase(play)
        if identity == self._phase:
            self._print_messages()
            return
        self._finish_phase()
        self._print_messages()
        self._visible.clear()
        self._phase = identity
        self._number += 1
        self._name = play.vars.get(PHASE) or play.get_name().strip() or "play"
        self._reset(self._clock())
        self._show_status()

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        self._show_status(task.get_name())

    def v2_playbook_on_handler_task_start(self, task: Any) -> None:
        self._show_status(task.get_name())

    def v2_playbook_on_vars_prompt(self, varname: str, **kwargs: Any) -> None:
        self._print([])

    def v2_runner_retry(self, result: Any) -> None:
        self._show_status("%s, retrying on %s" % (name_task(result), result.host.name))

    def v2_runner_on_ok(self, result: Any) -> None:
        self._ran = True
        self._warn(result)
        if result.task.vars.get(PROGRESS):
            self._print_progress(message_lines(result.result.get("msg", "")))
        elif result.task.action in C._ACTION_DEBUG and "results" not in result.result:
            self._queue_message(result.result)
        if result.is_changed():
            self._changed += 1
            self._hosts.add(result.host.name)
            if self._display.verbosity:
                verb = "would change" if self._check_mode else "changed"
                self._print(['%s: "%s" %s' % (result.host.name, name_task(result), verb)], color=C.COLOR_CHANGED)

    def v2_runner_item_on_ok(self, result: Any) -> None:
        if result.task.action in C._ACTION_DEBUG:
            self._queue_message(result.result)

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self._ran = True
        self._warn(result)
        host, explained = result.host.name, result.task.vars.get(EXPLAINED)
        lines = self._failed_items.pop(host, [])
        if not result.result.get("results"):  # failed loop items were already reported individually
            lines = failure_lines(host, name_task(result), result.result, ignored=ignore_errors)
            self._print_error(lines, C.COLOR_ERROR, after_messages=not explained)
        if not ignore_errors:
            self._failed.add(host)
            self._keep_error(host, [] if explained else lines)

    def v2_runner_item_on_failed(self, result: Any) -> None:
        item = self._get_item_label(result.result)
        ignored = bool(result.task.ignore_errors)
        lines = failure_lines(result.host.name, name_task(result), result.result, item, ignored)
        self._failed_items.setdefault(result.host.name, []).extend(lines)
        self._print_error(lines, C.COLOR_ERROR)

    def v2_runner_on_unreachable(self, result: Any) -> None:
        self._ran = True
        host, ignored = result.host.name, result.task.ignore_unreachable
        if ignored and host in self._unreachable:
            return
        self._unreachable.add(host)
        reason = " ".join(message_lines(result.result.get("msg") or "no reason was given"))
        lines = ["%s could not be reached: %s" % (host, reason)]
        self._print_error(lines, C.COLOR_UNREACHABLE, after_messages=not ignored)
        if not ignored:
            self._failed.add(host)
            self._keep_error(host, lines)

    def v2_on_file_diff(self, result: Any) -> None:
        changes = result.result.get("results") or [result.result]
        for change in changes:
            if isinstance(change, dict) and change.get("diff") and change.get("changed"):
                text = self._get_diff(change["diff"])
                if text:
                    self._print(['%s: "%s"' % (result.host.name, name_task(result))], color=C.COLOR_CHANGED)
                    self._print([text.rstrip("\n")])

    def v2_playbook_on_stats(self, stats: Any) -> None:
        self._finish_phase()
        hosts = sorted(stats.processed)
        failed_hosts = [host for host in hosts if stats.failures.get(host) or stats.dark.get(host)]
        total = self._clock() - self._run_started
        summary = "%s in %.1f s, %s" % (
            count(self._number - self._skipped, "phase"),
            total,
            outcome_text(0, self._all_changed, self._all_hosts, failed_hosts, self._check_mode).split("s  ", 1)[1],
        )
        self._print([summary], color=C.COLOR_ERROR if failed_hosts else C.COLOR_OK)
        self._print_messages()
        errors = {host: lines for host, lines in self._errors.items() if lines and host in failed_hosts}
        if not self._visible.issuperset(errors):
            self._print(["", *merge_errors(errors)], color=C.COLOR_ERROR)
        if errors:
            self._print([NEXT_STEP])

    # Errors

    def _print_error(self, lines: list[str], color: str, after_messages: bool = True) -> None:
        if after_messages:
            self._print_messages()
        self._print(lines, color=color)

    def _keep_error(self, host: str, lines: list[str]) -> None:
        """Keep a host's error for the end of the run. It replaces an earlier one, which a rescue has handled."""
        self._errors[host] = lines
        self._visible.add(host)

    # Task messages and warnings

    def _queue_message(self, result: dict[str, Any]) -> None:
        """Queue a debug message for the end of the play, unless another host has queued the same one."""
        if "msg" in result:
            lines = message_lines(result["msg"])
        else:
            self._clean_results(result, "debug")
            lines = ["%s: %s" % (key, value) for key, value in sorted(result.items()) if not key.startswith("_")]
        if lines and lines not in self._messages:
            self._messages.append(lines)

    def _print_progress(self, lines: list[str]) -> None:
        if lines != self._progress:
            self._progress = lines
            self._visible.clear()
            self._print(lines)

    def _print_messages(self) -> None:
        for lines in self._messages:
            self._visible.clear()
            self._print(lines)
        self._messages = []

    def _warn(self, result: Any) -> None:
        """Print a task's warnings, starting on a new line."""
        if result.warnings or result.deprecations:
            self._print([])
        self._handle_warnings(result.result)
