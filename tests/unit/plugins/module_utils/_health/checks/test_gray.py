# SPDX-License-Identifier: Apache-2.0
"""Health begins with a faulty link or disk, and gives no remedy for its effects."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.holds import CUT, DETOUR, MTU
from ansible_collections.nebula.ha.plugins.module_utils._gray.model import (
    Disk,
    Link,
    Part,
    Path,
    Port,
    Survey,
    Suspect,
    Symptom,
)
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import KINDS, gray
from ansible_collections.nebula.ha.plugins.module_utils._health.reports import page
from ansible_collections.nebula.ha.plugins.module_utils._health.reports.terminal import cloud_lines, format_problems

from ..clouds import Case, Scenario, all_of, assert_catalog_is_covered, assert_reported, probe_fails, probe_returns
from .test_ceph_cluster import HOSTS as CEPH_HOSTS
from .test_ceph_cluster import cluster, stop_osd

HOSTS = ("node1", "node2", "lb1")
SLOW = Disk(2, "/dev/sdb", "S3Z9", 400.0, 9, 5.0, 0.1)


def measures(path, *pairs, network="management", ports=()):
    def inject(scenario):
        scenario.cloud.settings["networks"] = {name: dict.fromkeys(HOSTS, "") for name in ("management", network)}
        for name in HOSTS:
            paths = {other: path for other in HOSTS if {name, other} in map(set, pairs)}
            link = Link("eth0", 1500, paths, ports=ports if name == "node1" else ())
            probe_returns(name, "gray", survey=Survey(100.0, {network: link}).as_dict())(scenario)

    return inject


def unreachable(name):
    return lambda scenario: scenario.results.update({name: {"unreachable": True, "msg": "timed out"}})


def evaluate(*injections):
    scenario = Scenario()
    all_of(*injections)(scenario)
    return scenario.evaluate().as_dict()


OWN = (HOSTS[:2], HOSTS[::2])
LOSSY = Path(0.36, 20, lost=50)
CASES = {
    "loss": Case(
        measures(LOSSY, *OWN),
        {"link_faulty": ["node1"]},
        "degraded",
        ("node1", "degraded", "faulty link"),
        ["link of node1 (eth0) loses packets: 36%"],
    ),
    "size": Case(
        measures(Path(largest=1400), *OWN),
        {"link_faulty": ["node1"]},
        "degraded",
        ("node2", "healthy", ""),
        ["1400 bytes, not 1500"],
    ),
    "repaired": Case(
        probe_returns(
            "node1", "gray", done={}, suspects=[Suspect(Part.LINK, ("node1",), Symptom.SIZE, ("management",)).as_dict()]
        ),
        {"link_faulty": ["node1"]},
        "degraded",
        ("node1", "degraded", "faulty link"),
        ["That has ceased for now."],
    ),
    "cut": Case(
        measures(Path(silent_s=9.0, outages=1), HOSTS[:2]),
        {"link_faulty": ["node1"]},
        "degraded",
        ("node2", "degraded", "faulty link"),
        ["between node1 (eth0) and node2 (eth0) passes no packets"],
    ),
    "all paths": Case(measures(LOSSY, *OWN, HOSTS[1:]), {"link_faulty": [None]}, "degraded", ("node1", "healthy", "")),
    "stopped OSD": Case(
        all_of(
            lambda scenario: scenario.groups.update(node1=("nodes", "ceph_hosts")),
            probe_returns(
                "node1",
                "gray",
                done={"disk 2": "osd.2 is stopped"},
                suspects=[Suspect(Part.DISK, ("node1",), Symptom.SLOW, disk=SLOW, peers_ms=4.0).as_dict()],
            ),
        ),
        {"disk_slow": ["node1"]},
        "degraded",
        ("node1", "degraded", "slow disk"),
        ["/dev/sdb of node1 (osd.2, serial number S3Z9)"],
    ),
    "member of a bond": Case(
        measures(Path(), ports=(Port("eno1"), Port("eno2", errors=0.2))),
        {"link_faulty": ["node1"]},
        "degraded",
        ("node1", "degraded", "faulty link"),
        ["The port eno2 of node1 receives 20.0% of its frames with CRC errors."],
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_fault_is_reported(case):
    assert_reported(CASES[case])


def test_cases_cover_the_catalog():
    assert_catalog_is_covered(CASES, gray.KINDS)


def mitigates(name, **done):
    suspects = [Suspect(Part.LINK, ("node1",), Symptom.LOSS, ("management",)).as_dict()]
    return lambda scenario: scenario.probes(name)["gray"].update(done=done, suspects=suspects)


def test_report_has_the_cause_then_each_measure_and_the_commands():
    others = (mitigates(name, resend="packets to node1 are resent") for name in HOSTS[1:])
    health = evaluate(measures(LOSSY, *OWN), mitigates("node1", resend="packets to <all> are resent"), *others)
    cause, *lines, step = format_problems(health["problems"])[1:]
    assert cause.endswith("36% of round trips fail. Congestion is a possible cause.")
    assert sorted(map(str.strip, lines)) == [
        "On lb1 and node2, packets to node1 are resent.",
        "On node1, packets to <all> are resent.",
    ]
    assert all(f"maintain -e maintain_host=node1 -e maintain_{name}=true" in step for name in ("bad_link", "done"))
    assert "<p>On node1, packets to &lt;all&gt; are resent.</p>" in page._problems(health["problems"])


def test_report_of_a_host_that_is_taken_out_names_its_port_and_no_command():
    lossy = measures(LOSSY, *OWN, ports=(Port("eno1", flaps=4),))
    (fault,) = evaluate(lossy, mitigates("node1", vms="VMs migrate"))["problems"]
    assert fault["sentence"].endswith("fail. The port eno1 of node1 has lost its carrier 4 times.")
    assert "maintain" not in fault["next_step"]


@pytest.mark.parametrize("checks", [(), ("OSD_FLAGS",)], ids=["failed OSD", "maintenance"])
def test_host_in_maintenance_is_not_to_be_taken_out_again(checks):
    def change(responses):
        stop_osd(responses)
        responses["health"]["checks"] = {
            one: {"severity": "HEALTH_WARN", "summary": {"message": "x"}} for one in checks
        }

    def lose(scenario):
        scenario.cloud.settings["networks"] = {"management": dict.fromkeys(CEPH_HOSTS, "")}
        for name in set(CEPH_HOSTS) - {host}:
            survey = Survey(100.0, {"management": Link("eth0", 1500, {host: LOSSY})})
            probe_returns(name, "gray", survey=survey.as_dict())(scenario)

    (host,) = (one["machine"] for one in evaluate(cluster(stop_osd))["problems"] if one["code"] == "ceph_osd_down")
    abandoned = probe_returns(host, "processes", abandoned=["ceph-osd@1"])
    fault, *others = evaluate(cluster(change), lose, abandoned)["problems"]
    assert ("maintain_bad_link" in fault["next_step"], "maintain_done" in fault["next_step"]) == (not checks, True)
    assert ["effect_of" in one for one in others if one["code"] == "ceph_osd_down"] == [bool(checks)]


@pytest.mark.parametrize(("abandoned", "is_out"), [(["keepalived"], True), ([], False)])
def test_load_balancer_that_is_out_of_service_is_not_to_be_taken_out_again(abandoned, is_out):
    stopped = probe_returns("lb1", "units", units={"keepalived": "inactive"})
    lossy = measures(LOSSY, HOSTS[::2], HOSTS[1:])
    step = evaluate(lossy, stopped, probe_returns("lb1", "processes", abandoned=abandoned))["problems"][0]["next_step"]
    assert ("maintain_bad_link" in step, "maintain_done" in step) == (not is_out, True)


def test_effects_are_known_codes():
    assert KINDS.keys() >= gray.STORAGE_EFFECTS | gray.MANAGEMENT_EFFECTS | gray.STOPPED_STORAGE | gray.STOPPED_SERVICES


def test_effect_follows_its_cause_without_a_remedy():
    health = evaluate(measures(Path(largest=1400), *OWN), unreachable("node1"))
    assert [(one["code"], one.get("effect_of")) for one in health["problems"]] == [
        ("link_faulty", None),
        ("machine_unreachable", "link:node1"),
    ]
    assert "power" not in "\n".join(cloud_lines(health))


def test_another_dead_host_is_a_second_failure():
    health = evaluate(measures(LOSSY, *OWN), unreachable("fe3"))
    (dead,) = (one for one in health["problems"] if one["code"] == "machine_unreachable")
    assert "power" in dead["next_step"]


def test_host_that_dies_behind_a_detour_is_a_second_failure():
    cut = Suspect(Part.PATH, HOSTS[:2], Symptom.CUT, ("management",)).as_dict()
    detour = probe_returns("node1", "gray", done={"detour": "traffic goes through lb1"}, suspects=[cut])
    fault, dead = evaluate(detour, unreachable("node2"))["problems"]
    assert fault["measures"] == ["On node1, traffic goes through lb1."] and "power" in dead["next_step"]


def mitigated(path, *kinds):
    """Break the path between node1 and lb1, with measures on node1. Without a `path`, the fault has ceased."""
    suspect = Suspect(Part.PATH, ("lb1", "node1"), Symptom.CUT, ("management",)).as_dict()
    done = {f"{kind} 10.0.0.4": "something is done" for kind in kinds}
    return all_of(measures(path or Path(), HOSTS[::2]), probe_returns("node1", "gray", done=done, suspects=[suspect]))


SILENT = Path(silent_s=9.0, outages=1)


@pytest.mark.parametrize(
    ("fault", "host", "is_effect"),
    [
        (mitigated(SILENT), "node2", True),
        (mitigated(SILENT, DETOUR, CUT), "node2", True),
        (mitigated(SILENT, DETOUR), "node2", False),
        (mitigated(SILENT, DETOUR), "node1", False),
        (mitigated(Path(largest=1400), MTU), "node2", False),
        (mitigated(None), "node2", False),
    ],
)
def test_fault_that_is_bypassed_or_has_ceased_explains_no_hung_storage(fault, host, is_effect):
    _link, share = evaluate(fault, probe_fails(host, "share", "timed out"))["problems"]
    assert ("effect_of" in share, "storage servers" in share["next_step"]) == (is_effect, not is_effect)


@pytest.mark.parametrize("abandoned", [["keepalived"], ["ceph-osd@1"], []])
def test_stopped_unit_is_an_effect_only_if_a_mitigation_stopped_it(abandoned):
    stopped = probe_returns("lb1", "units", units={"keepalived": "inactive"})
    health = evaluate(mitigated(SILENT, DETOUR), stopped, probe_returns("lb1", "processes", abandoned=abandoned))
    assert ("effect_of" in health["problems"][1]) == ("keepalived" not in abandoned)


def test_migration_network_explains_nothing():
    health = evaluate(measures(LOSSY, *OWN, network="migration"), unreachable("node1"))
    assert [one.get("effect_of") for one in health["problems"]] == [None, None]


def test_no_vm_counts_as_protected_during_a_fault():
    entry = {
        "sentence": "1 of 1 VM is protected.",
        "total": 1,
        "protected": 1,
        "down": 0,
        "vms": [{"state": "protected"}],
    }
    found = gray.discount_protection(
        None, [gray.Fault(Suspect(Part.LINK, ("a",), Symptom.LOSS, ("management",)))], entry
    )
    assert (found["protected"], found["vms"][0]["state"], "protected" in found["sentence"]) == (0, "unprotected", False)
