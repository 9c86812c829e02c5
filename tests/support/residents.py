# SPDX-License-Identifier: Apache-2.0
"""Find the resident programs of a lab host, and freeze one."""

from __future__ import annotations

import json
from collections.abc import Callable

from tests.support.status import TIMEOUT_S
from tests.support.zone.api import wait_for

Shell = Callable[[str], str]

# A service that systemd keeps running, and whose main process has the runtime's tree open. Not by its heartbeat, which
# a new program may lack.
LIST = """
for unit in $(systemctl list-units --type=service --state=running --plain --no-legend | cut -d' ' -f1); do
    if [ "$(systemctl show --value --property=Restart "$unit")" = always ] &&
        ls -l "/proc/$(systemctl show --value --property=MainPID "$unit")/fd" | grep -q 'nebula-ha/runtime/.*/entries$'
    then echo "${unit%.service}"; fi
done
"""
# The longest limit of a heartbeat while its process is frozen, and the time for one more status.
NOTICED_S = 120 + 60


def list_residents(shell: Shell) -> list[str]:
    return shell(LIST).split()


def freeze(shell: Shell, unit: str) -> str:
    """Stop a unit's main process until it is `restarted` or `named` by health, and return which, or nothing."""
    show = f"systemctl show --value --property=MainPID {unit}"
    pid = int(shell(show))

    def observe() -> str:
        if int(shell(show)) not in (0, pid):
            return "restarted"
        problems = json.loads(shell(f"nebula-ha status --json --timeout={TIMEOUT_S} || [ $? -le 3 ]"))["problems"]
        return "named" if any(one["code"] == "program_hung" and unit in one["sentence"] for one in problems) else ""

    shell(f"kill -s STOP {pid}")
    try:
        return wait_for(observe, bool, NOTICED_S, every=5)
    finally:
        shell(f'[ "$({show})" != {pid} ] || kill -s CONT {pid}')
