# SPDX-License-Identifier: Apache-2.0
"""When an uninstallation is refused, and how uninstall_erase is read."""

from __future__ import annotations

import pytest

from plugins.module_utils._uninstall.refusals import KINDS, HostState, find_refusals, parse_erase


@pytest.mark.parametrize(
    ("value", "kinds"),
    [
        *((empty, []) for empty in ([], "", None)),
        *((every, list(KINDS)) for every in ("all", ["ALL"], "ceph, all")),
        ("adoption,all", [*KINDS, "adoption"]),
        ("ceph other_pools", ["ceph", "other_pools"]),
        *((two, ["database", "images"]) for two in ("images,database", "[database, 'images']", ["database images"])),
    ],
)
def test_erase_option_is_read_as_people_type_it(value, kinds):
    assert parse_erase(value) == (kinds, [])


@pytest.mark.parametrize(
    ("value", "fix"),
    [(True, "write all"), ("ceph,disks", "'disks'"), ("database", "add images"), ("adoption", "only with backups")],
)
def test_invalid_erase_option_erases_nothing(value, fix):
    kinds, (error,) = parse_erase(value)
    assert not kinds
    assert fix in error


@pytest.mark.parametrize(
    ("state", "discardable"),
    [
        (HostState(running=["one-4"]), False),
        (HostState(foreign=True), False),
        (HostState(watchdog_at_risk=True), False),
        (HostState(network_unconfirmed=True), False),
        (HostState(other_mounts=["/var/lib/one/datastores/100"]), False),
        (HostState(stopped=["one-4"]), True),
        (HostState(vms=["4"], log_index=7), True),
        (HostState(database_error="no socket"), True),
    ],
)
def test_only_vms_that_do_not_run_can_be_discarded(state, discardable):
    hosts = {"one1": HostState(), "one2": state}
    assert len(find_refusals(hosts, KINDS, discard_vms=False)) == 1
    assert len(find_refusals(hosts, KINDS, discard_vms=True)) == (0 if discardable else 1)


def test_vms_of_an_outdated_follower_do_not_count():
    hosts = {"one1": HostState(vms=["4"], log_index=7), "one2": HostState(log_index=9)}
    assert find_refusals(hosts, (), discard_vms=False) == []


@pytest.mark.parametrize(("pools", "message"), [(["photos"], "not created (photos)"), (None, "Cannot list Ceph's")])
def test_other_or_unknown_pools_are_erased_only_with_their_own_consent(pools, message):
    hosts = {"one1": HostState(ceph_monitor=True, other_pools=pools), "one2": HostState(ceph_monitor=True)}
    (refusal,) = find_refusals(hosts, KINDS, discard_vms=True)
    assert message in refusal
    assert find_refusals(hosts, ["ceph", "other_pools"], False) == find_refusals(hosts, ["images"], False) == []


def test_one_monitor_that_lists_no_other_pool_is_enough():
    hosts = {"one1": HostState(ceph_monitor=True, other_pools=[]), "one2": HostState(ceph_monitor=True)}
    assert find_refusals(hosts, KINDS, discard_vms=False) == []
