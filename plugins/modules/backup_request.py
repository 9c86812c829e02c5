#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Request a backup from the leader's service, and wait for it."""

from __future__ import annotations

DOCUMENTATION = r"""
module: backup_request
short_description: Request a backup, and show its progress
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Asks the backup service on the leader for a backup, and waits for it. The backup continues if the wait ends.
  - The time between progress messages grows from O(report_s) to ten minutes.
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
      - Every call makes a backup.
options:
  command:
    description: The path of C(nebula-backup).
    type: path
    required: true
  timeout:
    description: Seconds to wait. V(0) waits until the backup has ended.
    type: int
    default: 0
"""

EXAMPLES = r"""
- name: Create a backup
  nebula.ha.backup_request:
    command: /usr/local/sbin/nebula-backup
    report_s: 60
"""

RETURN = r"""
msg:
  description: The result.
  returned: always
  type: str
"""

import math
import uuid

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.long_wait import long_wait_spec
from ansible_collections.nebula.ha.plugins.module_utils._backup.schedule import COMPLETED

LONGEST_WAIT_S = 600


def main() -> None:
    """Wait for the backup until the next progress message is due."""
    own = {"command": {"type": "path", "required": True}, "timeout": {"type": "int", "default": 0}}
    module = AnsibleModule(argument_spec={**long_wait_spec(), **own})
    resume, timeout, report_s = (module.params[name] for name in ("resume", "timeout", "report_s"))
    request, waited = resume.get("request") or uuid.uuid4().hex[:12], int(resume.get("waited", 0))
    limits = [math.ceil(max(report_s, min(waited / 4, LONGEST_WAIT_S))), timeout - waited]
    wait = min((limit for limit in limits if limit > 0), default=0)
    argv = [module.params["command"], "run", f"--request={request}", f"--timeout={wait}"]
    status, output, error = module.run_command(argv)
    line = output.strip().rpartition("\n")[2]
    if status:
        module.fail_json(msg=error.strip() or f"nebula-backup ended with exit status {status}.")
    if line.startswith(COMPLETED):
        module.exit_json(changed=True, msg=line)
    if 0 < timeout <= waited + wait:
        module.fail_json(msg=f"Timed out after {timeout} s waiting for the backup, which continues. {line}")
    module.exit_json(changed=False, progress=line, resume={"request": request, "waited": waited + wait})


if __name__ == "__main__":
    main()
