# SPDX-License-Identifier: Apache-2.0
"""A host with a bad link leaves service with Ceph first, and stays out."""

import pytest

from tests.unit.roles.simulated_hosts import ROOT, run_play

PLAY = (ROOT / "playbooks/maintain.yml").read_text().replace("become: true", "become: false")
HOSTS = ("fe1", "fe2", "fe3")
FAILURE = {"failed": True, "msg": "Timed out."}
RESULTS = {
    "ping": [{"ping": "pong"}],
    "alert_silence": [{"silenced": True}],
    "evacuation": [{"moved": {}, "stays": {}}],
    "cpu_model_info": [{"virt_type": "kvm", "cpu": {}}],
    "host_names": [{"errors": {}, "ids": {}, "renamed": {}}],
    **{module: [{"errors": {}, "messages": []}] for module in ("cpu_model", "host")},
}


def maintain(tmp_path, *options, status=0, balancers=HOSTS, web=HOSTS, on_host=(), **results):
    """Return the module calls and the output of a run for fe1, in a hyperconverged cloud."""
    groups = {"nodes": HOSTS, "ceph_hosts": HOSTS, "balancers": balancers, "one_web_hosts": web}
    (tmp_path / "more.ini").write_text("".join("\n".join((f"[{name}]", *hosts, "")) for name, hosts in groups.items()))
    options = (f"--inventory={tmp_path / 'more.ini'}", "-emaintain_host=fe1 maintain_bad_link=true", *options)
    known = {"all": {**RESULTS, **results}, "fe1": dict(on_host)}
    variables = {"one_monitoring": True, "one_virtual_ip": "192.0.2.10"}
    calls = run_play(tmp_path, PLAY, {host: {} for host in HOSTS}, known, *options, status=status, **variables)
    return [call for call in calls if call[1] != "ping" or call[0] == "fe1"], (tmp_path / "output").read_text()


def list_stopped(calls):
    return [given["names"][0] for _host, module, given in calls if module == "units_stopped"]


def test_ceph_stops_first_and_only_other_hosts_are_asked_before(tmp_path):
    calls, output = maintain(tmp_path, units_stopped=[{"relays": True}])
    assert [(host, module) for host, module, _given in calls if module != "alert_silence"] == [
        ("fe2", "stat"),
        ("fe2", "zone_health"),
        ("fe2", "ceph_maintenance"),
        *[("fe1", "units_stopped")] * 2,
        ("fe1", "leader_operations"),
        ("fe2", "zone_health"),
        ("fe1", "units_stopped"),
        ("fe2", "zone_health"),
        ("fe2", "maintenance_record"),
        ("fe2", "evacuation"),
    ]
    assert list_stopped(calls) == ["ceph.target", "keepalived.service", "opennebula.service"]
    assert [given["kill"] for _host, module, given in calls if module == "units_stopped"] == [False, False, True]
    assert (
        "opennebula-fireedge.service"
        in [given for _host, module, given in calls if module == "units_stopped"][1]["names"]
    )
    zone = {(given["until"], given["stopping"]) for _host, module, given in calls if module == "zone_health"}
    assert zone == {("leader", "http://fe1:2633/RPC2")}
    assert (calls[-2][2]["partial"], calls[-1][2]["duration"]) == (True, 14400)
    assert "fe1 is out of service. Keep it connected" in output
    assert "run: nebula.ha.maintain -e maintain_host=fe1 -e maintain_done=true" in output


@pytest.mark.parametrize("check", ["zone_health", "ceph_maintenance"])
def test_nothing_stops_while_the_others_need_the_host(tmp_path, check):
    calls, _output = maintain(tmp_path, status=2, **{check: [FAILURE]})
    assert [module for _host, module, _given in calls if module in (check, "units_stopped")] == [check]


def test_election_of_cephs_monitors_is_outlasted_and_the_only_balancer_and_web_host_keep_serving(tmp_path):
    election = {"failed": True, "msg": "`ceph osd set-group noout fe1` timed out after 60 s"}
    calls, _output = maintain(tmp_path, balancers=["fe1"], web=["fe1"], ceph_maintenance=[election, {}])
    assert list_stopped(calls) == ["ceph.target", "opennebula.service"]


def test_vm_that_cannot_migrate_is_reported_and_nothing_starts_again(tmp_path):
    calls, output = maintain(tmp_path, status=2, evacuation=[{"moved": {}, "stays": {"gpu (7)": "uses a PCI device"}}])
    assert len(list_stopped(calls)) == 3
    assert [given.get("duration", module) for _host, module, given in calls[-2:]] == ["evacuation", 10]
    assert "gpu (7) uses a PCI device" in output and "fe1 IS PARTLY OUT OF SERVICE" in output


def test_check_mode_shows_a_vm_that_would_stay(tmp_path):
    _calls, output = maintain(tmp_path, "--check", evacuation=[{"moved": {}, "stays": {"gpu (7)": "is locked"}}])
    assert "gpu (7) is locked" in output and "is out of service" not in output


def test_unreachable_host_is_reported_with_the_way_back(tmp_path):
    calls, output = maintain(tmp_path, status=2, on_host={"down": True})
    assert "evacuation" not in [module for _host, module, _given in calls]
    assert "fe1 is unreachable" in output and "-e maintain_done=true" in output


def test_same_command_with_maintain_done_returns_the_host(tmp_path):
    calls, _output = maintain(
        tmp_path, "-emaintain_done=true", unit_info=[{"enabled": ["opennebula-fireedge.service"]}]
    )
    started = [given["name"] for _host, module, given in calls if module == "unit_started"]
    assert (started, list_stopped(calls)) == (
        ["ceph.target", "opennebula", "keepalived", "opennebula-fireedge.service"],
        [],
    )


@pytest.mark.parametrize(
    ("variables", "words"),
    [
        ("maintain_host=all maintain_reboot=true maintain_update=true", ["name one host", "reboot is", "update is"]),
        ("maintain_bad_link=perhaps", ["maintain_bad_link", "perhaps"]),
        ("secrets_rotation_began=20270103T120000Z", ["First finish the rotation"]),
    ],
)
def test_refusal_precedes_any_change(tmp_path, variables, words):
    calls, output = maintain(tmp_path, f"-e{variables}", status=2)
    assert (calls, [word for word in words if word not in output]) == ([], [])
