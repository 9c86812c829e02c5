"""Sample times, states and snapshots for the tests of backup planning."""

import time

from ansible_collections.nebula.ha.plugins.daemons.backup import vm_plan
from ansible_collections.nebula.ha.plugins.daemons.backup.restic import Snapshot
from ansible_collections.nebula.ha.plugins.daemons.backup.state import State

DAY, HOUR = 86400, 3600
START = int(time.mktime((2026, 6, 10, 2, 0, 0, 0, 0, -1)))
NOW = START + 2 * HOUR
DONE = State(since=START - 9 * DAY, finished=START + 60, vms_run=START, control_run=START, saved=START + 50)
SUPPORT = vm_plan.Support(volatile=False, ceph_on_files=True)


def snapshot(name, days, *tags):
    return Snapshot(name, NOW - days * DAY, ("cloud=a", *tags))
