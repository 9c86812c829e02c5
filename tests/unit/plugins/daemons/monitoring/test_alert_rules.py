"""promtool evaluates the rules on the metrics that the exporter produces for a simulated cloud."""

import json
import subprocess

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.daemons.monitoring.graphs import GRAPHS
from ansible_collections.nebula.ha.plugins.module_utils._health.vm_protection import VmStatus
from ansible_collections.nebula.ha.plugins.module_utils._monitoring import config
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.unit.plugins.daemons.monitoring.timeline import FILES, ROOT, STEP_S, Timeline, down, vms
from tests.unit.plugins.module_utils._health.checks.test_gray import HOSTS, LOSSY, OWN, measures, mitigates
from tests.unit.plugins.module_utils._health.clouds import DAY, NOW, all_of, login_fails, probe_fails, probe_returns

PROMTOOL = ROOT / ".cache/prometheus/usr/bin/promtool"
FIRING = 'count by (alertname, host, code) (ALERTS{alertstate="firing",alertname!="NebulaHeartbeat"})'


def promtool(*arguments, text=None):
    done = subprocess.run([PROMTOOL, *arguments], input=text, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def convert(history, instance="fe1"):
    """Return promtool's input series for the metrics of each step."""
    steps = [dict(line.rsplit(" ", 1) for line in text.splitlines() if line[0] != "#") for text in history]
    found = []
    for series in dict.fromkeys(series for step in steps for series in step):
        name, _brace, labels = series.rstrip("}").partition("{")
        values = " ".join(step.get(series, "stale") for step in steps)
        found.append({"series": f'{name}{{cloud="One",instance="{instance}",{labels}}}', "values": values})
    return found


@pytest.fixture
def expect(tmp_path):
    def check(series, firing, alerts=(), query=FIRING):
        """Assert which alerts fire when: `firing` maps a time in seconds to the label sets of the firing alerts."""
        queries = [
            {"expr": query, "eval_time": f"{at}s", "exp_samples": [{"labels": one, "value": 1} for one in labels]}
            for at, labels in firing.items()
        ]
        case = {
            "interval": f"{STEP_S}s",
            "input_series": series,
            "promql_expr_test": queries,
            "alert_rule_test": alerts,
        }
        document = {"rule_files": [str(FILES / "rules.yml")], "evaluation_interval": "5s", "tests": [case]}
        (tmp_path / "test.yml").write_text(json.dumps(document))
        promtool("test", "rules", tmp_path / "test.yml")

    return check


@pytest.fixture
def cloud(tmp_path):
    return Timeline(tmp_path)


def test_host_failure_fires_a_single_alert_until_the_host_has_recovered(cloud, expect):
    cloud.run(20, vms(VmStatus(7, "web", "node1"))).run(20, down("node1"))
    cloud.record("node1", "Restarting web (7) on node2", "web (7)")
    cloud.run(560, down("node1")).run(300, probe_fails("node1", "libvirt")).run(200)
    failed = ['{alertname="NebulaHostFailed",host="node1"}']
    expect(convert(cloud.history), {40: [], **dict.fromkeys(range(60, 940, 40), failed), 980: [], 1090: []})


def test_restarted_prometheus_ignores_stale_series(cloud, expect):
    """Prometheus marks a series as stale only if it is running when the series ends."""
    series = convert(cloud.run(60, down("node1")).run(200).history)
    series = [{**one, "values": one["values"].replace("stale", "_")} for one in series]
    recorded = {"series": 'nebula:host_failed{cloud="One",host="node2"}', "values": "1"}
    expect([*series, recorded], {100: ['{alertname="NebulaHostFailed",host="node1"}'], 160: []})


def test_lasting_outage_alerts_but_an_election_does_not(cloud, expect):
    cloud.run(60, login_fails("login")).run(60).run(120, login_fails("login"))
    outage = ['{alertname="NebulaOutage",code="web_login_refused"}']
    expect(convert(cloud.history), {55: [], 100: [], 200: outage})


def test_alert_includes_message_and_action(cloud, expect):
    cloud.run(100, probe_fails("node2", "libvirt", "timed out")).run(
        100, probe_fails("node2", "libvirt", 'a "b" {{ c }} \\')
    )
    message = 'libvirt on node2 does not respond: a "b" {{ c }} \\.'
    alert = {
        "exp_labels": {"cloud": "One", "host": "node2", "code": "hypervisor_down", "severity": "warning"},
        "exp_annotations": {
            "summary": message,
            "description": f"{message}\n  On node2: systemctl restart libvirtd [hypervisor_down]\n",
        },
    }
    expect(
        convert(cloud.history), {170: []}, [{"eval_time": "190s", "alertname": "NebulaProblem", "exp_alerts": [alert]}]
    )


def test_alerts_of_a_faulty_link_and_of_its_outage_begin_with_the_link(cloud, expect):
    cloud.config.probes["settings"]["networks"] = {"management": dict.fromkeys(HOSTS, "")}
    cloud.run(200, measures(LOSSY, *OWN), mitigates("node1", vms="VMs migrate"), login_fails("connect"))
    cause = "The management link of node1 (eth0) loses packets: 36% of round trips fail."
    action = "Check the cable, the transceiver, the NIC and the switch port of node1, and each member of a bond."
    effect = "Login at https://10.0.0.100/ fails (tested from fe1): the request failed."

    def alert(name, summary, description, **labels):
        annotations = {"summary": summary[:120], "description": description}
        expected = {"exp_labels": {"cloud": "One", **labels}, "exp_annotations": annotations}
        return {"eval_time": "195s", "alertname": name, "exp_alerts": [expected]}

    message, lines = f"{cause} Congestion is a possible cause.", f"  On node1, VMs migrate.\n  {action}"
    outage = f"{cause} Effect: {effect}"
    fault = {"host": "node1", "code": "link_faulty", "subject": "link:node1", "severity": "warning"}
    alerts = [
        alert("NebulaProblem", message, f"{message}\n{lines}\n  Effect: {effect} [link_faulty]\n", **fault),
        alert(
            "NebulaOutage",
            outage,
            f"{outage}\n  {action} [web_unreachable]\n",
            code="web_unreachable",
            severity="fatal",
        ),
    ]
    expect(convert(cloud.history), {}, alerts)


@pytest.mark.parametrize(("days", "alerted"), [(31, False), (29, True)])
def test_certificate_alert_fires_a_month_before_expiry(cloud, expect, days, alerted):
    cloud.run(10, probe_returns("lb1", "certificate", not_after=NOW + days * DAY))
    alert = ['{alertname="NebulaAdvice",host="lb1",code="certificate_aging"}']
    expect(convert(cloud.history * 370), {3500: [], 3650: alert * alerted})


def test_password_guessing_raises_one_warning_at_once(cloud, expect):
    guessing = probe_returns("fe1", "api_gate", guessing=[{"address": "192.0.2.7", "user": "alice", "count": 20}])
    firing = {10: [], 50: ['{alertname="NebulaPasswordGuessing",alertstate="firing",severity="warning"}']}
    query = 'count by (alertname, alertstate, severity) (ALERTS{code="password_guessing"})'
    expect(convert(cloud.run(20).run(60, guessing).history), firing, query=query)


def test_recording_allow_list_raises_no_alert(cloud, expect):
    cloud.run(10, probe_returns("fe1", "api_gate", allow_list="record"))
    series = convert(cloud.history * 370)
    expect(series, {3650: ['{code="allow_list_recording"}']}, query="count by (code) (nebula:problem)")
    expect(series, {3650: []})


def test_each_vm_that_stays_down_fires_its_own_alert(cloud, expect):
    first, second = (VmStatus(one, "db", "node1", "down", "restart", "keeps failing", "Fix it.") for one in (1, 2))
    series = convert(cloud.run(200, vms(first)).run(200, vms(first, second)).history)
    firing = {190: ['{subject="db (1)"}'], 390: ['{subject="db (1)"}', '{subject="db (2)"}']}
    expect(series, firing, query='count by (subject) (ALERTS{alertstate="firing",code="vm_down"})')


def test_restart_of_a_failed_vm_raises_an_alert(cloud, expect):
    cloud.record("node1", "Restarting web (7) on node1", "web (7)")
    expect(convert(cloud.run(400).history), {60: ['{alertname="NebulaVmRestarted",host="node1"}'], 350: []})


def test_alerts_use_the_metrics_of_the_longest_running_frontend(cloud, expect, tmp_path_factory):
    """A front-end that has just booted would report its own recovery as a new problem."""
    cloud.run(60, down("fe2")).run(300, probe_fails("fe2", "web"))
    booted = Timeline(tmp_path_factory.mktemp("fe2")).run(300, probe_fails("fe2", "web"))
    series = convert(cloud.history) + convert([""] * 6 + booted.history, "fe2")
    expect(series, {350: ['{alertname="NebulaHostFailed",host="fe2"}']})


def test_heartbeat_alert_stops_and_a_quorum_alert_fires_when_quorum_is_lost(cloud, expect):
    series = convert(cloud.run(60).run(100, down("fe2", "fe3")).history)
    expect(series, {50: [], 150: ['{alertname="NebulaQuorumLost",host="fe1"}']})
    expect(series, {50: ["{}"], 150: []}, query='count(ALERTS{alertname="NebulaHeartbeat"})')


FRONTENDS = ("fe1", "fe2", "fe3")


def sends(*integrations, undelivered=(), hosts=FRONTENDS):
    return all_of(
        *(probe_returns(host, "monitoring", integrations=integrations, undelivered=undelivered) for host in hosts)
    )


def rejects_mail(*hosts):
    return all_of(*(probe_returns(host, "mail", error="the server rejects the login") for host in hosts))


@pytest.mark.parametrize(
    ("faults", "beats"),
    [
        ((sends("email"), rejects_mail(*FRONTENDS)), False),
        ((sends("email", hosts=FRONTENDS[:2]), rejects_mail("fe1", "fe2"), down("fe3")), False),
        ((sends("email", "slack", undelivered=["slack"]), rejects_mail(*FRONTENDS)), False),
        ((sends("webhook", undelivered=["webhook"]),), False),
        ((sends("email"), rejects_mail("fe1", "fe2")), True),
        ((sends("email", "slack"), rejects_mail(*FRONTENDS)), True),
        ((sends("webhook", undelivered=["heartbeat"]),), True),
        ((sends(),), True),
    ],
)
def test_heartbeat_alert_stops_only_while_no_alert_can_be_delivered(cloud, expect, faults, beats):
    series = convert(cloud.run(60, sends("email")).run(60, *faults).run(60, sends("email")).history)
    firing = {50: ["{}"], 80: ["{}"] * beats, 115: ["{}"] * beats, 130: ["{}"]}
    expect(series, firing, query='count(ALERTS{alertname="NebulaHeartbeat"})')


def test_stopped_exporters_and_a_full_disk_raise_alerts(expect):
    disk = '{cloud="One",job="nebula-node",instance="node1",mountpoint="/"}'
    values = {
        'up{cloud="One",job="nebula-health",instance="fe1"}': 0,
        f"node_filesystem_avail_bytes{disk}": 4,
        f"node_filesystem_size_bytes{disk}": 100,
        f"node_filesystem_readonly{disk}": 0,
    }
    series = [{"series": name, "values": f"{value}+0x70"} for name, value in values.items()]
    expect(series, {100: [], 650: ['{alertname="NebulaMonitoringDown"}', '{alertname="NebulaDiskFull",host="node1"}']})


@settings(max_examples=15)
@given(name=st.text(st.sampled_from('"\\\n\r\0{}<,=ä\u2028a'), min_size=1))
def test_any_vm_name_gives_valid_metrics(tmp_path_factory, name):
    cloud = Timeline(tmp_path_factory.mktemp("state"))
    cloud.record("node2", f"Restarting {name}", name)
    vm = VmStatus(7, name, "node1").unprotected("capacity", "does not fit")
    promtool("check", "metrics", text=cloud.run(10, vms(vm)).run(40, down("node1"), vms(vm)).history[-1])


def test_prometheus_accepts_its_configuration(tmp_path):
    targets = config.list_targets("One", {"fe1": "10.0.0.1", "node1": "10.0.0.2"}, ["fe1"], 2640)
    assert [one["targets"][0] for one in targets] == [
        "10.0.0.1:2642",
        "10.0.0.1:2640",
        "10.0.0.1:2644",
        "10.0.0.2:2644",
    ]
    (tmp_path / "targets.json").write_text(json.dumps(targets))
    (tmp_path / "rules.yml").symlink_to(FILES / "rules.yml")
    text = json.dumps(config.configure_prometheus("fe1", "10.0.0.1", ["10.0.0.1"]))
    (tmp_path / "prometheus.yml").write_text(text.replace(config.DIRECTORY, str(tmp_path)))
    promtool("check", "config", tmp_path / "prometheus.yml")


def test_the_dashboard_has_the_graphs_of_the_status_page(tmp_path):
    panels = json.loads((FILES / "dashboard.json").read_text())["panels"]
    queries = {panel["title"]: panel["targets"][0]["expr"] for panel in panels}
    assert {graph.title: graph.query for graph in GRAPHS}.items() <= queries.items()
    rules = [{"record": f"q{number}", "expr": query} for number, query in enumerate(queries.values())]
    (tmp_path / "rules.yml").write_text(yaml.safe_dump({"groups": [{"name": "graphs", "rules": rules}]}))
    promtool("check", "rules", tmp_path / "rules.yml")
