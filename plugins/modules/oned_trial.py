#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start oned with the operator's staged settings, and keep them or roll them back."""

from __future__ import annotations

DOCUMENTATION = r"""
module: oned_trial
short_description: Start oned with staged settings, and keep them or roll them back
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Applies the C(overrides) that M(nebula.ha.oned_conf) has staged in oned.conf, monitord.conf and vmm_exec_kvm.conf.
  - A rollback restores the earlier values, starts oned with them, and fails with the settings' names and oned's errors.
extends_documentation_fragment:
  - nebula.ha.attributes
  - nebula.ha.internal
attributes:
  check_mode:
    support: none
  diff_mode:
    support: none
  idempotent:
    support: none
options:
  state:
    description:
      - V(started) applies the settings and starts oned, which must be stopped. It rolls back if oned does not start.
      - V(finished) keeps the settings, or rolls them back if there is a O(problem).
    type: str
    choices: [started, finished]
    required: true
  problem:
    description: What is wrong with the started oned.
    type: str
    default: ""
  wait:
    description: Seconds to wait for each start.
    type: int
    default: 120
  directory:
    description: OpenNebula's configuration directory.
    type: path
    default: /etc/one
  log_directory:
    description: OpenNebula's log directory.
    type: path
    default: /var/log/one
"""

EXAMPLES = r"""
- name: Start oned with the staged settings
  nebula.ha.oned_trial:
    state: started
"""

RETURN = r"""
settings:
  description: The changed settings, by variable.
  returned: success
  type: str
  sample: LOG/DEBUG_LEVEL in one_oned_settings
"""

import os
import time
from collections.abc import Callable

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._inventory.redaction import redact
from ansible_collections.nebula.ha.plugins.module_utils._opennebula import staging
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.oned_conf import ConfError
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.overrides import FILES
from ansible_collections.nebula.ha.plugins.module_utils._system import systemd
from ansible_collections.nebula.ha.plugins.module_utils._system.journal import excerpt, read_tail
from ansible_collections.nebula.ha.plugins.module_utils._system.text_file import read_or_empty, rewrite_text

UNIT = "opennebula"
LOGS = ("oned.log", "monitor.log")
EXITS = "oned exits during its start."
DRIVER_TIMEOUT = "Driver initialization time out"


def edit_files(module: AnsibleModule, edit: Callable[[str], str]) -> None:
    """Apply one of staging's functions to all files. If it fails for one, none is written."""
    paths = [os.path.realpath(os.path.join(module.params["directory"], file.name)) for file in FILES]
    texts = {path: read_or_empty(path) for path in paths}
    for path, after in {path: edit(text) for path, text in texts.items()}.items():
        if after != texts[path]:
            rewrite_text(path, after, keep_time=not staging.affects_oned(texts[path], after))


def describe_pending(directory: str) -> str:
    """Name the settings on trial and their variables."""
    found = {file.variable: staging.list_pending(read_or_empty(os.path.join(directory, file.name))) for file in FILES}
    return "; ".join(f"{', '.join(paths)} in {variable}" for variable, paths in found.items() if paths)


def start(module: AnsibleModule) -> str:
    """Start oned. Return why it is not running, or an empty string."""
    unit = systemd.unit_state(module, UNIT)
    if systemd.needs_daemon_reload(unit):
        systemd.run_systemctl(module, "daemon-reload")
    systemd.start_unit(module, UNIT, unit, None)
    deadline = time.monotonic() + module.params["wait"]
    first = unit
    while (unit := systemd.unit_state(module, UNIT)).get("ActiveState") != "active":
        # systemd resets its count of restarts at some point after a manual start.
        first = min(first, unit, key=lambda state: int(state.get("NRestarts") or 0))
        if systemd.crashed(first, unit):
            return EXITS
        if time.monotonic() >= deadline:
            return f"oned has not started after {module.params['wait']} s. {unit.get('StatusText', '')}".strip()
        time.sleep(systemd.PAUSE)
    return ""


def read_log_errors(module: AnsibleModule) -> dict[str, list[str]]:
    """Return the errors at the end of oned's and monitord's logs, by path."""
    paths = [os.path.join(module.params["log_directory"], name) for name in LOGS]
    return {path: [line for line in read_tail(path).splitlines() if "[E]" in line] for path in paths}


def describe_errors(module: AnsibleModule, since: float, known: dict[str, list[str]]) -> str:
    """Quote the journal from a given time on, and the logged errors that are not yet known."""
    journalctl = module.get_bin_path("journalctl", required=True)
    # Without systemd's own lines, which --unit would add.
    command = [journalctl, f"_SYSTEMD_UNIT={UNIT}.service", f"--since=@{since:.0f}", "--lines=200", "--output=cat"]
    sources = {f"'journalctl --unit {UNIT}'": module.run_command(command)[1]}
    for path, lines in read_log_errors(module).items():
        sources[path] = "\n".join(line.partition("[E]: ")[2] for line in lines if line not in known[path])
    return "".join(f"\nFrom {name}:\n{redact(excerpt(text))}" for name, text in sources.items() if excerpt(text))


def run(module: AnsibleModule) -> None:
    """Carry out one half of the trial."""
    settings = describe_pending(module.params["directory"])
    problem = module.params["problem"]
    since, known = time.time() - 1, read_log_errors(module)
    if module.params["state"] == "started":
        edit_files(module, staging.apply)
        problem = start(module)
    elif not problem:
        edit_files(module, staging.confirm)
    if not problem:
        module.exit_json(changed=bool(settings), settings=settings)
    errors = describe_errors(module, since, known)
    timed_out = any(
        DRIVER_TIMEOUT in line and line not in known[path]
        for path, lines in read_log_errors(module).items()
        for line in lines
    )
    if timed_out:
        problem = "A driver of oned did not start in time."
    advice = (
        "Correct or remove the new ones."
        if problem == EXITS
        else "The new ones may be valid, because a busy host also causes such a timeout. Check the host's load, "
        "and run the playbook again. Change them only if this also happens on an idle host."
    )
    # The files come first, so that systemd's next attempt succeeds even if this module is killed.
    edit_files(module, staging.roll_back)
    systemd.run_systemctl(module, "stop", UNIT)
    remaining = start(module)
    outcome = (
        f"The earlier values do not help, so the cause lies elsewhere: {remaining}"
        if remaining
        else f"oned runs with the earlier values again. {advice}"
    )
    module.fail_json(changed=True, msg=f"The change of {settings} was rolled back: {problem} {outcome}{errors}\n")


def main() -> None:
    """Run the trial, and report a file that cannot be edited."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["started", "finished"], "required": True},
            "problem": {"type": "str", "default": ""},
            "wait": {"type": "int", "default": 120},
            "directory": {"type": "path", "default": "/etc/one"},
            "log_directory": {"type": "path", "default": "/var/log/one"},
        }
    )
    try:
        run(module)
    except (ConfError, OSError) as error:
        module.fail_json(msg=f"Cannot edit the files in {module.params['directory']}: {error}.")


if __name__ == "__main__":
    main()
