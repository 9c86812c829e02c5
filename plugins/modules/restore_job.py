#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a restore as a systemd unit, and wait for it."""

from __future__ import annotations

DOCUMENTATION = r"""
module: restore_job
short_description: Run a restore or an import that outlives the connection, and show its progress
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Starts a command as a transient systemd unit and waits for it, without a time limit. If the same command is already
    running, the module waits for that one.
  - The last line of the command's standard error is its progress while it runs, and its error if it fails.
extends_documentation_fragment:
  - nebula.ha.long_wait
  - nebula.ha.attributes
  - nebula.ha.internal
attributes:
  check_mode:
    support: none
  diff_mode:
    support: none
  idempotent:
    support: none
    details:
      - The module reports a change whenever it has run the command.
options:
  argv:
    description: The command and its arguments.
    type: list
    elements: str
    required: true
  kind:
    description: What the command does, for the unit's name and for messages.
    type: str
    choices: [restore, import]
    default: restore
"""

EXAMPLES = r"""
- name: Restore a VM
  nebula.ha.restore_job:
    argv: [/usr/local/sbin/nebula-backup, restore-vm, web1]
    report_s: 30
"""

RETURN = r"""
stdout:
  description: The command's standard output.
  returned: when the command has ended
  type: str
"""

import hashlib
import os
import shlex
import shutil
import time
from collections.abc import Sequence
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.long_wait import Reporter, long_wait_spec

DIRECTORY = Path("/run/nebula-restore")
DESCRIPTIONS = {"restore": "Restore from a backup", "import": "Import a VM"}
POLL_S = 1.0
TAIL = 2**20


class Job:
    """A command, its unit, and the directory with its output and exit status."""

    def __init__(self, module: AnsibleModule, argv: Sequence[str]) -> None:
        self._module = module
        self._command = shlex.join(argv)
        name = hashlib.sha256(self._command.encode()).hexdigest()[:8]
        self.unit = f"nebula-{module.params['kind']}-{name}.service"
        self._directory = DIRECTORY / name

    def is_running(self) -> bool:
        """Return whether the unit has yet to end."""
        query = ["systemctl", "show", "--value", "--property=ActiveState", self.unit]
        return self._module.run_command(query, check_rc=True)[1].strip() not in ("inactive", "failed")

    def start(self) -> None:
        """Start the unit. The command is in a script, because systemd would expand $ in its arguments."""
        DIRECTORY.mkdir(0o700, exist_ok=True)
        if self._directory.exists():
            shutil.rmtree(self._directory)
        self._directory.mkdir()
        script, here = self._directory / "script", shlex.quote(str(self._directory))
        script.write_text(f"{self._command} >{here}/output 2>{here}/progress\necho $? >{here}/status\n", "utf-8")
        description = DESCRIPTIONS[self._module.params["kind"]]
        options = [f"--unit={self.unit}", f"--description={description}", "--collect", "--quiet"]
        self._module.run_command(["systemd-run", *options, "/bin/sh", str(script)], check_rc=True)

    def read(self, name: str) -> str:
        """Return the end of one of the job's files, or an empty string."""
        try:
            with (self._directory / name).open("rb") as file:
                file.seek(max(file.seek(0, os.SEEK_END) - TAIL, 0))
                return file.read().decode(errors="replace").strip()
        except FileNotFoundError:
            return ""

    def read_last_line(self) -> str:
        """Return the command's progress or error."""
        return self.read("progress").rpartition("\n")[2]


def main() -> None:
    """Start the command unless it is running, and wait."""
    module = AnsibleModule(
        argument_spec={
            **long_wait_spec(),
            "argv": {"type": "list", "elements": "str", "required": True},
            "kind": {"type": "str", "choices": ["restore", "import"], "default": "restore"},
        }
    )
    job, reporter, kind = Job(module, module.params["argv"]), Reporter(module), module.params["kind"]
    if not module.params["resume"] and not job.is_running():
        job.start()
    while job.is_running():
        reporter.report_if_due(job.read_last_line() or f"The {kind} is running", {"unit": job.unit})
        time.sleep(POLL_S)
    status, output = job.read("status"), job.read("output")
    if not status:
        module.fail_json(msg=f"The {kind} was interrupted. Run the playbook again to continue it.", stdout=output)
    if status != "0":
        killed = int(status) > 128 or not job.read_last_line()
        cause = f"The {kind} ended with exit status {status}." if killed else job.read_last_line()
        module.fail_json(msg=cause, stdout=output)
    module.exit_json(changed=True, stdout=output)


if __name__ == "__main__":
    main()
