# SPDX-License-Identifier: Apache-2.0
"""Planned work is told from faults. The host fe3 is a front-end, a node and a Ceph host."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._health.reports.terminal import cloud_lines
from ansible_collections.nebula.ha.plugins.plugin_utils._health.next_steps import Start, next_lines

from .._api.zones import down
from .checks.test_ceph_cluster import cluster
from .checks.test_vms import DOWN, WEB, status
from .clouds import GROUPS, Scenario, all_of, haproxy_servers, host, host_pool, probe_fails, probe_returns, server
from .messages import assert_well_formed

LINE = (
    "fe3 is in maintenance since 2027-01-15 08:00 UTC. "
    "To end the maintenance: nebula.ha.maintain -e maintain_host=fe3 -e maintain_done=true"
)
UNDOING = ("systemctl", "onehost enable", "nebula.ha.site", "nebula.ha.recover")


def record(**values):
    return probe_returns("fe1", "hosts", planned=values)


def stop_ceph(*hosts, noout="fe3"):
    def change(responses):
        nodes = responses["osd tree"]["nodes"]
        stopped = {osd for node in nodes if node["name"] in hosts for osd in node["children"]}
        for node in (node for node in nodes if node["id"] in stopped):
            node["status"] = "down"
        responses["quorum_status"]["quorum_names"].remove("fe3")
        warning = {"severity": "HEALTH_WARN", "summary": {"message": "1 of them"}}
        flags = {**warning, "detail": [{"message": f"host {noout} has flags noout"}]}
        responses["health"]["checks"] = {"PG_DEGRADED": warning, "OSD_FLAGS": flags}

    return cluster(change)


def stop_oned(number):
    return lambda scenario: scenario.responses.__setitem__(number - 1, down(number - 1))


def pool(state):
    return host_pool(host("node1", 0), host("node2", 1), host("fe3", 2, state))


MARKED = record(maintenance="fe3=1800000000 gone=1")
STOPPED = all_of(
    stop_oned(3),
    stop_ceph("fe3"),
    pool("DISABLED"),
    haproxy_servers("lb1", server("web", "fe3", "down")),
    status(WEB.unprotected("quorum", "runs on node1, without which the front-ends have no quorum")),
)


def report(*changes):
    scenario = Scenario({**GROUPS, "fe3": (*GROUPS["fe3"], "nodes")})
    all_of(*changes)(scenario)
    found = scenario.evaluate().as_dict()
    assert_well_formed(found, cloud_lines(found), "machine")
    return found


def list_shown(found):
    return [problem["code"] for problem in found["problems"] if "planned" not in problem]


@pytest.mark.parametrize("work", [all_of(), lambda scenario: scenario.unreachable("fe3")], ids=["running", "off"])
def test_maintenance_is_one_line_and_no_advice_undoes_it(work):
    found = report(STOPPED, MARKED, work)
    lines = [*cloud_lines(found), *next_lines(found, Start("ansible-playbook", "/"))]
    assert (lines[1], list_shown(found), found["headline"]) == (LINE, [], "in maintenance")
    assert lines[0].startswith("Cloud OpenNebula is in maintenance") and lines[2].startswith("0 of 1 VM is protected")
    steps = [problem["next_step"] for problem in found["problems"]]
    assert [line for line in (*lines, *steps) if any(command in line for command in UNDOING)] == []


def test_gates_and_alerts_see_the_same_problems_as_without_the_record():
    def select(found):
        problems = [(one["code"], one["severity"], one["machine"], one.get("effect_of")) for one in found["problems"]]
        return problems, [found[key] for key in ("healthy", "state", "codes", "may_settle", "protection")]

    unmarked = report(STOPPED)
    assert select(report(STOPPED, MARKED)) == select(unmarked)
    assert (unmarked["healthy"], list_shown(unmarked)) == (False, [one["code"] for one in unmarked["problems"]])


@pytest.mark.parametrize(
    ("fault", "codes"),
    [
        (probe_fails("cache1", "cache"), ["cache_dead"]),
        (probe_fails("fe2", "web"), ["web_down"]),
        (probe_fails("fe3", "libvirt"), ["hypervisor_down"]),
        (stop_ceph("fe2", "fe3"), ["ceph_osd_down", "ceph_degraded"]),
        (status(DOWN), ["vm_down"]),
    ],
)
def test_second_fault_is_still_named(fault, codes):
    found = report(STOPPED, MARKED, fault)
    assert (list_shown(found), found["headline"], cloud_lines(found)[1]) == (codes, "degraded", LINE)


def test_failure_of_a_host_that_still_has_vms_is_not_planned():
    stayed = status(replace(WEB, node="fe3").unprotected("disabled", "runs on fe3, which is disabled"))
    found = report(STOPPED, MARKED, stayed, lambda scenario: scenario.unreachable("fe3"))
    assert (list_shown(found), found["headline"]) == (["machine_unreachable", "vm_unprotected"], "degraded")


def test_advice_that_the_maintenance_does_not_explain_is_kept():
    local = status(WEB.unprotected("local_disks", "has local disks"))
    assert list_shown(report(STOPPED, MARKED, stop_ceph("fe3", noout="fe1"), local)) == ["ceph_noout", "vm_unprotected"]


def test_remedy_of_a_second_fault_warns_that_site_would_undo_the_work():
    found = report(STOPPED, MARKED, lambda scenario: scenario.unreachable("cache1"))
    (step,) = (one["next_step"] for one in found["problems"] if "planned" not in one)
    assert step.startswith("End the maintenance of fe3 before you run nebula.ha.site.")


def test_host_in_maintenance_is_named_as_a_cause_of_a_lost_quorum():
    found = report(STOPPED, MARKED, stop_oned(2), lambda scenario: scenario.unreachable("fe2", "fe3"))
    causes = {one["machine"]: one for one in found["problems"] if one.get("fault") and "planned" not in one}
    assert (found["headline"], set(causes)) == ("no service", {"fe2", "fe3"})
    assert LINE.endswith(causes["fe3"]["next_step"])


def test_record_of_a_node_that_was_enabled_by_hand_hides_nothing():
    found = report(STOPPED, MARKED, pool("MONITORED"))
    assert (found["planned"], list_shown(found)) == ([], [one["code"] for one in found["problems"]])


@pytest.mark.parametrize(
    ("pause", "when"),
    [
        ("operator 1800000000", " since 2027-01-15 08:00 UTC"),
        ("timed 1800000000", " until 2027-01-15 08:00 UTC"),
        ("shutdown 1800000000 fe1=0a", " for a shutdown since 2027-01-15 08:00 UTC"),
        ("YES", ""),
        ("operator " + "9" * 30, ""),
    ],
)
def test_paused_ha_is_one_line_and_does_not_read_healthy(pause, when):
    vms = status(WEB.unprotected("paused", "would not be restarted, because HA is paused"), paused=True)
    found = report(vms, record(pause=pause))
    summary, line, protection = cloud_lines(found)[:3]
    assert (list_shown(found), found["healthy"], "healthy" in summary) == ([], True, False)
    assert line.startswith(f"HA is paused{when}: ") and line.endswith("nebula-vm-failover resume")
    assert protection.startswith("0 of 1 VM is protected")


def test_vm_that_is_down_during_a_pause_is_a_fault():
    found = report(status(DOWN, paused=True))
    assert (list_shown(found), found["headline"]) == (["vm_down"], "degraded")
