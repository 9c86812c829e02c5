"""A host failure and its symptoms form one incident, which hides no unrelated problems."""

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib import events
from ansible_collections.nebula.ha.plugins.daemons.monitoring.evaluator import Evaluator
from ansible_collections.nebula.ha.plugins.module_utils._health.vm_protection import VmStatus

from tests.unit.plugins.daemons.monitoring.timeline import Timeline, down, vms
from tests.unit.plugins.module_utils._health.checks.test_gray import HOSTS, LOSSY, OWN, measures
from tests.unit.plugins.module_utils._health.clouds import DAY, NOW, probe_fails, probe_returns
from tests.unit.plugins.module_utils._health.test_causes import stop_oned

WEB = VmStatus(7, "web", "node1")
MOVED = VmStatus(7, "web", "node2")
EXPOSED = MOVED.unprotected("capacity", "would find too little spare capacity")


@pytest.fixture
def cloud(tmp_path):
    return Timeline(tmp_path).run(20, vms(WEB))


def uncovered(cloud):
    return [line.split('"')[1] for line in cloud.series("nebula_problem") if 'covered="false"' in line]


def test_faulty_link_is_one_alert_with_its_effects_and_no_host_failure(cloud):
    cloud.config.probes["settings"]["networks"] = {"management": dict.fromkeys(HOSTS, "")}
    cloud.run(60, measures(LOSSY, *OWN), down("node1"))
    assert (uncovered(cloud), cloud.series("nebula_host_failed")) == (["link_faulty"], [])
    assert "Effect: node1" in cloud.series("nebula_problem")[0]


@pytest.mark.parametrize("fault_is_first", [True, False])
@pytest.mark.parametrize(("apart_s", "is_own_alert"), [(60, False), (170, True), (3600, True)])
def test_problem_has_its_own_alert_unless_it_began_with_a_faulty_link(cloud, fault_is_first, apart_s, is_own_alert):
    cloud.config.probes["settings"]["networks"] = {"management": dict.fromkeys(HOSTS, "")}
    fault, hang = measures(LOSSY, *OWN), probe_fails("node2", "share", "timed out")
    link, share = cloud.run(apart_s, fault if fault_is_first else hang).run(600, fault, hang).series("nebula_problem")
    assert ("share_silent" in uncovered(cloud), "Effect:" in link) == (is_own_alert, not is_own_alert)
    for words in ('message="The shared storage', "Check the storage servers", "this cause: The management link"):
        assert (words in share) == is_own_alert


def test_alert_of_a_stopped_oned_keeps_its_labels_when_the_quorum_is_lost(cloud):
    (alone,) = cloud.run(600, lambda scene: stop_oned(scene, "fe2")).series("nebula_problem")
    first, *_others = cloud.run(10, lambda scene: stop_oned(scene, "fe2", "fe3")).series("nebula_problem")
    assert first.partition("message=")[0] == alone.partition("message=")[0]


def test_brief_host_outage_is_not_reported_as_a_host_failure(cloud):
    assert cloud.run(30, down("node1")).series("nebula_host_failed") == []
    assert cloud.run(10).run(30, down("node1")).series("nebula_host_failed") == []


def test_host_failure_alert_lists_the_hosts_vms_its_fencing_and_the_vm_restarts(cloud):
    cloud.run(10, down("node1"), vms(WEB)).record("node1", "node1 was fenced")
    cloud.run(10, down("node1"), vms(MOVED)).record("node2", "Restarting web (7) on node2", "web (7)")
    (incident,) = cloud.run(20, down("node1"), vms(MOVED)).series("nebula_host_failed")
    for words in ("These VMs ran on it: web (7).", "node1 was fenced.", "on node2.", "Check its power"):
        assert words in incident
    assert (uncovered(cloud), cloud.series("nebula_vm_restarted")) == ([], [])


@pytest.mark.parametrize("restarted", [False, True])
def test_host_failure_alert_lists_the_right_vms_if_they_migrated_after_the_last_probe(cloud, restarted):
    cloud.record("node1", "node1 was fenced")
    if restarted:
        cloud.record("node1", "Restarting db (8) on node2", "db (8)")
    cloud.run(40, down("node1"), vms(MOVED, VmStatus(8, "db", "node2" if restarted else "node1")))
    assert "These VMs ran on it: db (8)." in cloud.series("nebula_host_failed")[0]


def test_host_failure_alert_falls_back_to_the_last_known_vm_status(cloud):
    """A front-end that regains its link causes an election, during which no host reports the VMs."""
    cloud.run(30, down("node1"), vms(MOVED, VmStatus(8, "db", "node1")))
    (incident,) = cloud.run(10, down("node1"), vms(), probe_fails("fe1", "protection")).series("nebula_host_failed")
    assert "These VMs ran on it: db (8)." in incident


def test_host_failure_alert_omits_vms_started_on_the_host_during_its_recovery(cloud):
    cloud.run(60, down("node1")).run(120, probe_fails("node1", "libvirt"))
    cloud.record("node1", "Restarting new (9) on node1", "new (9)")
    (incident,) = cloud.run(10, probe_fails("node1", "libvirt")).series("nebula_host_failed")
    assert "These VMs ran on it: web (7)." in incident


def test_host_failure_alert_lists_a_moved_vm_that_is_still_down(cloud):
    cloud.run(40, down("node1"), vms(VmStatus(7, "web", "node2", "down", "restart", "keeps failing", "Fix it.")))
    assert "These VMs ran on it: web (7)." in cloud.series("nebula_host_failed")[0]


def test_fenced_host_is_reported_despite_a_quick_reboot(cloud):
    cloud.record("node1", "node1 was fenced")
    cloud.record("node1", "Restarting web (7) on node2", "web (7)")
    (incident,) = cloud.run(40, vms(MOVED)).series("nebula_host_failed")
    assert "These VMs ran on it: web (7)." in incident
    assert "node1 responds again" in incident
    assert cloud.run(60, vms(MOVED)).series("nebula_host_failed") == []
    assert cloud.run(300, vms(MOVED)).history[-30:] == [cloud.history[-1]] * 30


def test_host_failure_alert_lasts_until_the_host_has_recovered(cloud):
    cloud.run(60, down("node1")).run(300, probe_fails("node1", "libvirt"))
    assert (len(cloud.series("nebula_host_failed")), uncovered(cloud)) == (1, [])
    assert cloud.run(50).series("nebula_host_failed") == []


def test_problem_that_remains_after_a_failed_host_returns_gets_its_own_alert(cloud):
    cloud.run(60, down("node1")).run(900, probe_fails("node1", "libvirt"))
    assert (cloud.series("nebula_host_failed"), uncovered(cloud)) == ([], ["hypervisor_down"])


def test_host_failure_alert_hides_neither_another_hosts_problem_nor_a_vm_that_stays_down(cloud):
    lost = VmStatus(7, "web", "node1", "down", "node_failed", "is on node1", "Bring node1 back.")
    cloud.run(60, down("node1"), vms(lost), probe_fails("cache1", "cache"))
    assert sorted(uncovered(cloud)) == ["cache_dead", "vm_down"]
    assert "Bring node1 back." in cloud.series("nebula_host_failed")[0]


def test_host_failure_alert_does_not_hide_an_earlier_problem_of_that_host(cloud):
    """A problem from before the host's failure stays unresolved, although the failed host no longer reports it."""
    cloud.run(120, probe_fails("node1", "libvirt")).run(60, down("node1"))
    assert uncovered(cloud) == ["hypervisor_down"]
    assert uncovered(cloud.run(10)) == []


def test_vm_down_problem_persists_while_the_ha_status_is_unknown(cloud):
    lost = VmStatus(7, "web", "node1", "down", "restart", "keeps failing", "Fix it.")
    cloud.run(10, vms(lost)).run(60, vms(), probe_fails("fe1", "protection"))
    assert sorted(uncovered(cloud)) == ["ha_status_unknown", "vm_down"]
    assert uncovered(cloud.run(10, vms(WEB))) == []


def test_urgent_certificate_expiry_alert_does_not_resolve_the_earlier_warning(cloud):
    for days in (20, 3):
        cloud.run(10, probe_returns("lb1", "certificate", not_after=NOW + days * DAY))
    assert sorted(uncovered(cloud)) == ["certificate_aging", "certificate_ending"]
    assert uncovered(cloud.run(10)) == []


@pytest.mark.parametrize(("dead", "blamed"), [("node1", "node1"), ("cache1", "")])
def test_problem_seen_just_before_a_host_failure_is_attributed_to_that_host_if_its_role_matches(cloud, dead, blamed):
    cloud.run(10, vms(EXPOSED)).run(60, down(dead), vms(EXPOSED))
    assert f'code="vm_unprotected",severity="advice",host="{blamed}"' in cloud.history[-1]


def test_vm_restart_long_after_its_host_failed_is_reported_separately(cloud):
    cloud.run(600, down("node1"), vms(MOVED)).record("node2", "Restarting web (7) on node2", "web (7)")
    assert len(cloud.run(10, down("node1"), vms(MOVED)).series("nebula_vm_restarted")) == 1


def test_host_failure_alert_omits_fencing_from_before_monitoring_started(tmp_path):
    cloud = Timeline(tmp_path)
    cloud.events.append(events.Event(NOW - DAY, "node1", "node1 was fenced"))
    (incident,) = cloud.run(10, vms(WEB)).run(40, down("node1")).series("nebula_host_failed")
    assert ("web (7)" in incident, "fenced" in incident) == (True, False)


def test_isolated_frontend_reports_no_host_failures(cloud):
    cloud.run(120, down("fe2", "fe3", "node1", "node2"))
    assert cloud.series("nebula_host_failed") == cloud.series("nebula_problem") == []
    assert 'host="fe1"' in cloud.series("nebula_isolated")[0]
    assert cloud.run(10, down("node1")).series("nebula_host_failed") == []


def test_host_failure_alert_survives_a_restart_of_the_exporter(cloud):
    cloud.record("node1", "node1 was fenced")
    before = cloud.run(60, down("node1")).series("nebula_host_failed")
    cloud.evaluator = Evaluator(cloud.config)
    assert cloud.run(10, down("node1")).series("nebula_host_failed") == before != []


def test_exporter_ignores_its_damaged_state_file(cloud):
    cloud.config.state.write_text('{"incidents": 1}')
    cloud.evaluator = Evaluator(cloud.config)
    assert len(cloud.run(40, down("node1")).series("nebula_host_failed")) == 1


def test_event_file_keeps_only_recent_events_and_write_errors_are_only_logged(tmp_path, capsys):
    path = tmp_path / "events.json"
    path.write_text("")
    for number in range(events.KEPT + 1):
        events.record(path, "node1", str(number))
    assert [one.message for one in events.read(path)] == [str(number + 1) for number in range(events.KEPT)]
    events.record(tmp_path / "missing" / "events.json", "node1", "lost")
    assert "Cannot record" in capsys.readouterr().err
