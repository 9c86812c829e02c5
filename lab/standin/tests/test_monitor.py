"""Host monitoring: what is probed, when and by which server, and how the results change hosts and VMs."""

from __future__ import annotations

import os
import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import pytest

from lab.standin.oned import probe
from lab.standin.oned.api import Caller
from lab.standin.oned.cloud import DISABLED, ERROR, INIT, MONITORED, OFFLINE, Host
from lab.standin.oned.guests import POWEROFF, RUNNING, UNKNOWN, Change, Guest, HistoryRecord
from lab.standin.oned.log import Log
from lab.standin.oned.monitor import IDLE_S, Monitor, Times
from lab.standin.oned.probe import ProbeError, Report
from lab.standin.tests.zone import Oned, leader_of, wait_for
from tests.contract.compare import tokens
from tests.contract.recording import load

PROBE_OUTPUT = (Path(__file__).parent / "recorded/probe.txt").read_text()
HOST = Host(
    4, "kvm1", INIT, "kvm", "kvm", [(name, "") for name in ("IM_MAD", "VM_MAD", "RESERVED_CPU", "RESERVED_MEM")]
)
INTERVAL, LOST, RETRY, RENEW = 60, 180, 195, 600
ONEADMIN = Caller(0, 0, "oneadmin", "oneadmin")


def shape(document: str) -> list[tuple[str, str]]:
    return [(token.kind, token.text if token.kind in {"start", "end"} else "") for token in tokens(document)]


def test_monitored_host_xml_has_the_recorded_structure() -> None:
    report = probe.read(PROBE_OUTPUT)
    document = report.into(HOST).render().replace("<MONITORING/>", report.measured(4, 1795277283))
    recorded = load()["ha3-kvm1.host.info.02-monitored"].answer
    assert recorded is not None
    assert shape(document) == shape(recorded.payload)


def test_probe_output_is_parsed_and_stored() -> None:
    report = probe.read(PROBE_OUTPUT)
    assert (report.cpu, report.memory, report.disks) == (200, 24684084, (258020, 69969, 33930))
    assert report.template["KVM_MACHINES"] == "pc-i440fx-7.2 pc pc-q35-5.2"
    assert report.template["HOSTNAME"] == "kvm1"
    smt = probe.read(PROBE_OUTPUT.replace("\n0,0,0\n1,1,0\n", "\n0,0,0\n1,0,0\n"))
    assert "<CPUS><![CDATA[0:-1,1:-1]]></CPUS>" in smt.into(HOST).numa
    two = probe.read(PROBE_OUTPUT.replace("\n1,1,0\n", "\n1,1,1\n")).into(HOST).numa
    assert re.findall(r"<NODE_ID><!\[CDATA\[(\d)", two) == ["0", "1"]
    back = Host.read(report.into(HOST).render())
    assert (back.state, back.cpu, back.numa) == (MONITORED, 200, report.into(HOST).numa)


@pytest.mark.parametrize("cut", ["== capabilities", "== disks", "MemTotal", "<arch>"])
def test_truncated_probe_output_is_an_error(cut: str) -> None:
    with pytest.raises(ProbeError, match="cannot be read"):
        probe.read(PROBE_OUTPUT.partition(cut)[0])


@pytest.mark.parametrize("missing", ["lspci", "virsh"])
def test_probe_fails_on_a_node_without_lspci_or_virsh(tmp_path: Path, missing: str) -> None:
    for tool in {"lspci", "virsh"} - {missing}:
        (tmp_path / tool).write_text("#!/bin/sh\n")
        (tmp_path / tool).chmod(0o755)
    done = subprocess.run(
        ["/bin/sh", "-s"], input=probe.SCRIPT, env={"PATH": str(tmp_path)}, capture_output=True, text=True, check=False
    )
    assert (done.returncode, done.stderr) == (1, f"{missing} is not there\n")


def test_monitoring_ssh_rejects_unknown_host_keys_and_never_prompts(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Check a real ssh's effective options, with a user configuration that allows prompts and unknown host keys."""
    config = tmp_path / "config"
    config.write_text("Host *\n  StrictHostKeyChecking no\n  BatchMode no\n  ControlMaster auto\n")
    command = [*probe.COMMAND[:1], "-F", str(config), "-G", *probe.COMMAND[1:], "kvm1"]
    options = subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()
    assert {"user oneadmin", "batchmode yes", "stricthostkeychecking true", "controlmaster false"} <= set(options)
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(ProbeError, match="ssh cannot be run"):
        probe.probe_node("kvm1")


def test_probe_timeout_equals_that_of_opennebulas_driver():
    """A shorter probe timeout would fail a slow node that OpenNebula can monitor."""
    config = Path(__file__).parents[1] / "packages/payload/opennebula/etc/one/monitord.conf"
    assert {float(seconds) for seconds in re.findall(r"-w (\d+)", config.read_text())} == {probe.TIMEOUT_S}


class Cloud:
    """A fake zone, with its clock and its nodes."""

    def __init__(self, tmp_path: Path) -> None:
        self.term: int | None = 1
        self.clock = 1000.0
        self.known = {4: HOST}
        self.vms: dict[int, Guest] = {}
        self.answers: dict[str, str | None] = {"kvm1": PROBE_OUTPUT}
        self.probed: list[tuple[float, str]] = []
        self.records = 0
        self.monitor = self.server(tmp_path)

    def server(self, tmp_path: Path) -> Monitor:
        log = Log(tmp_path / "oned.log", 0, 3)
        return Monitor(self, log, self.ask, Times.of(INTERVAL), lambda: self.clock, lambda look: look())

    def ask(self, name: str) -> Report:
        self.probed.append((self.clock, name))
        answer = self.answers.get(name)
        if answer is None:
            raise ProbeError("silent")
        return probe.read(answer)

    def leading(self) -> int | None:
        return self.term

    def guests(self) -> list[Guest]:
        return list(self.vms.values())

    def change_guest(self, oid: int, change: Change) -> Guest | None:
        new = change(self.vms[oid])
        self.vms[oid] = new or self.vms[oid]
        return new

    def hosts(self) -> list[Host]:
        return list(self.known.values())

    def change_host(self, oid: int, change: Callable[[Host], Host | None]) -> None:
        new = change(self.known[oid])
        if new is not None:
            self.known[oid] = new
            self.records += 1

    def run(self, seconds: float) -> None:
        end = self.clock + seconds
        while self.clock < end:
            self.monitor.round()
            # The first monitoring round rescheduled the probes, so only a second one returns the time to the next.
            self.clock = min(end, self.clock + self.monitor.round())

    def state(self) -> int:
        return self.known[4].state


@pytest.fixture
def cloud(tmp_path: Path) -> Cloud:
    return Cloud(tmp_path)


def test_monitoring_intervals_match_the_real_oned() -> None:
    assert Times.of(INTERVAL) == Times(INTERVAL, LOST, RETRY, RENEW)


def test_new_node_is_monitored_at_once_and_probes_rarely_write_raft_records(cloud: Cloud) -> None:
    cloud.run(3600)
    assert cloud.state() == MONITORED
    assert len(cloud.probed) == 3600 / INTERVAL
    assert cloud.records == 3600 / RENEW
    assert len(cloud.monitor.measured(4)) == len(cloud.probed)


def test_unresponsive_new_node_enters_error_state_and_is_retried(cloud: Cloud) -> None:
    cloud.answers = {}
    cloud.run(2.5 * RETRY)
    assert [when - 1000 for when, _ in cloud.probed] == [0, RETRY, 2 * RETRY]
    assert (cloud.state(), cloud.records) == (ERROR, 1)
    assert re.search(r"<ERROR><!\[CDATA\[.* : Error monitoring Host kvm1 \(4\): \]\]>", cloud.known[4].render())
    cloud.answers = {"kvm1": PROBE_OUTPUT}
    cloud.run(RETRY)
    assert cloud.state() == MONITORED
    assert "<ERROR>" not in cloud.known[4].render()


def test_unresponsive_node_enters_error_state_after_timeout(cloud: Cloud) -> None:
    cloud.run(1)
    cloud.answers = {}
    cloud.run(LOST - 2)
    assert cloud.state() == MONITORED
    cloud.run(INTERVAL)
    assert cloud.state() == ERROR


def test_monitoring_leaves_disabled_and_offline_hosts_in_their_state(cloud: Cloud) -> None:
    cloud.run(1)
    cloud.known[4] = cloud.known[4].set_status(1)
    cloud.run(2 * RENEW)
    cloud.answers = {}
    cloud.run(2 * RENEW)
    assert cloud.state() == DISABLED
    probed = len(cloud.probed)
    cloud.known[4] = cloud.known[4].set_status(2)
    cloud.run(2 * RENEW)
    assert (cloud.state(), len(cloud.probed)) == (OFFLINE, probed)
    cloud.answers = {"kvm1": PROBE_OUTPUT}
    cloud.known[4] = cloud.known[4].set_status(0)
    assert cloud.state() == INIT
    cloud.monitor.round()
    assert cloud.state() == MONITORED


def test_vm_states_follow_probe_results(tmp_path: Path) -> None:
    """A missing VM becomes POWEROFF, and a VM on a lost node becomes UNKNOWN."""
    cloud = Cloud(tmp_path)
    history = (HistoryRecord(4, "kvm1", 1),)
    cloud.vms = {oid: Guest(oid, ONEADMIN, f"vm{oid}", RUNNING, [], [], history) for oid in (7, 8)}
    cloud.monitor.round()
    assert [guest.state for guest in cloud.guests()] == [RUNNING, POWEROFF]
    cloud.answers["kvm1"] = None
    for _look in range(4):
        cloud.clock += INTERVAL
        cloud.monitor.round()
    assert [guest.state for guest in cloud.guests()] == [UNKNOWN, POWEROFF]
    cloud.answers["kvm1"] = PROBE_OUTPUT
    cloud.clock += RETRY
    cloud.monitor.round()
    assert [guest.state for guest in cloud.guests()] == [RUNNING, POWEROFF]


def test_host_is_not_probed_with_an_unknown_driver_or_by_a_follower(cloud: Cloud) -> None:
    cloud.known[5] = Host(5, "kvm9", INIT, "nosuch", "nosuch", [])
    cloud.run(1)
    assert {name for _, name in cloud.probed} == {"kvm1"}
    cloud.term = None
    cloud.probed.clear()
    assert cloud.monitor.round() == IDLE_S
    assert not cloud.probed
    cloud.term = 2
    cloud.monitor.round()
    assert [name for _, name in cloud.probed] == ["kvm1"]


def test_deleted_host_loses_monitoring_data(cloud: Cloud) -> None:
    cloud.run(1)
    assert cloud.monitor.measured(4)
    cloud.known.clear()
    assert cloud.monitor.round() == IDLE_S
    assert not cloud.monitor.measured(4)


def test_only_the_current_leader_monitors_nodes(
    trio: list[Oned], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The probes use a fake ssh. The contract test covers real SSH and its keys."""
    fake_ssh = tmp_path / "ssh"
    fake_ssh.write_text(f"#!/bin/sh\necho $PPID >>{tmp_path}/asked\ncat >/dev/null\ncat {tmp_path}/answer\n")
    fake_ssh.chmod(0o755)
    (tmp_path / "answer").write_text(PROBE_OUTPUT)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setenv("STANDIN_MONITOR_MS", "300")
    for server in trio:
        server.stop()
        server.spawn()
    leader = wait_for("a leader", lambda: leader_of(trio))
    others = [server for server in trio if server is not leader]

    def state(server: Oned, *numbers: int) -> bool:
        return any(f"<STATE>{number}</STATE>" in server.call("one.host.info", 0, False)[1] for number in numbers)

    def probing_pids() -> set[str]:
        return set((tmp_path / "asked").read_text().split())

    assert others[0].call("one.host.allocate", "kvm1", "kvm", "kvm", -1) == [True, 0, 0]
    wait_for("state MONITORED on every server", lambda: all(state(server, MONITORED) for server in trio))
    wait_for("more than one measurement", lambda: leader.call("one.host.monitoring", 0)[1].count("<MONITORING>") > 1)
    assert "<MONITORING><TIMESTAMP>" in leader.call("one.host.info", 0, False)[1]
    assert leader.process is not None
    assert probing_pids() == {str(leader.process.pid)}

    def times(server: Oned) -> list[int]:
        return [int(text) for text in re.findall(r"<TIMESTAMP>(\d+)<", server.call("one.hostpool.monitoring", -1)[1])]

    # Each server returns only its own monitoring data, which shows which one probes.
    assert times(leader)
    assert [times(server) for server in others] == [[], []]
    killed = time.time()
    leader.kill()
    second = wait_for("a new leader", lambda: leader_of(others))
    wait_for("the node's time advances", lambda: max(times(second), default=0) > killed + 1)
    last = re.findall(r"<MONITORING><TIMESTAMP>(\d+)<", second.call("one.host.info", 0, False)[1])
    assert int(last[0]) > killed
    (tmp_path / "answer").write_text("")
    wait_for("state ERROR on both servers", lambda: all(state(server, ERROR) for server in others))
    assert probing_pids() == {str(leader.process.pid), str(second.process.pid)}
