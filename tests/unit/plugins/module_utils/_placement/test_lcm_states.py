# SPDX-License-Identifier: Apache-2.0
"""The table of LCM states agrees with OpenNebula's list of states."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.nebula.ha.plugins.module_utils._placement.lcm_states import STATES, Kind, Recovery, look_up
from ansible_collections.nebula.ha.plugins.module_utils._placement.vm_pool import Guest

LINES = (Path(__file__).parents[3] / "fixtures" / "lcm_states.txt").read_text().splitlines()[1:]
UPSTREAM = {int(number): name for number, name in map(str.split, LINES)}


def test_table_has_exactly_the_states_of_opennebula() -> None:
    assert {number: row.name for number, row in STATES.items()} == UPSTREAM


def test_vm_is_in_an_operation_unless_it_is_idle_or_in_a_failure_state() -> None:
    for number, name in UPSTREAM.items():
        idle = name in ("LCM_INIT", "RUNNING", "UNKNOWN") or name.endswith("_FAILURE")
        assert Guest(1, "vm", 0, number, 0, 0).is_in_operation != idle, name


def test_retry_is_used_only_in_states_in_which_opennebula_repeats_the_action() -> None:
    for row in STATES.values():
        if {Recovery.RETRY, Recovery.RETRY_UNLESS_CRASHED} & {
            row.fenced,
            row.running,
            row.gone,
        } or "--retry" in row.remedy:
            assert row.name.startswith(("PROLOG", "BOOT", "EPILOG", "SHUTDOWN")), row.name
            assert row.name != "BOOT_UNDEPLOY"


def test_every_state_that_can_hold_a_vm_has_a_remedy() -> None:
    assert all("onevm recover" in row.remedy for row in STATES.values() if row.kind is not Kind.UP)


def test_state_of_a_later_release_is_left_to_an_operator() -> None:
    row = look_up(max(UPSTREAM) + 1)
    assert {row.fenced, row.running, row.gone} == {Recovery.MANUAL}
