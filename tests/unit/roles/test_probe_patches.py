# SPDX-License-Identifier: Apache-2.0
"""The patches of a node's probes, loaded by minimal classes with OpenNebula's interface."""

from __future__ import annotations

import os
import subprocess

import pytest
import yaml

from tests.unit.roles.simulated_hosts import ROOT

LIBRARY = ROOT / "roles/patches/files/remotes/im/lib"
# `intervals` prints P for each interval of 5 s in which the probe runs, and a dot for each other.
CLIENT = """
class VirtualMachineDB
    def self.load_conf(*) = { :times_missing => 2 }
end
class ProbeRunner
    def initialize(path) = @path = path
    def run_probes = [$status, +'P']
end
require 'nebula_idle_probes'
NebulaIdleProbes::GUEST_COMMANDS = 'one-*'
$now = $status = 0
def Process.clock_gettime(*) = $now
def intervals(count, path = 'vm/status')
    $runner ||= ProbeRunner.new(path)
    puts count.times.map { $now += 5; $runner.run_probes.last.tap(&:strip!).ljust(1, '.') }.join
end
File.write('states', "one-1 running\\n\\none-2 running\\n\\n")
"""
PROBE = """
class Domain
    def initialize(id) = @vm = { :id => id }
    def predictions = "#{@vm[:id]}:#{Process.pid}"
end
require 'nebula_forecast_cache'
NebulaForecastCache::DIRECTORY = 'cache'
puts [1, 2].map {|id| Domain.new(id).predictions }
"""


@pytest.fixture
def ruby(tmp_path):
    (tmp_path / "virsh").write_text("#!/bin/sh\ntr ' ' '\\n' <states\n")
    (tmp_path / "virsh").chmod(0o755)

    def run(script):
        command = ["ruby", "-W0", "--disable-gems", f"-I{LIBRARY}", "-e", script]
        environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
        return subprocess.check_output(command, cwd=tmp_path, env=environment, text=True).split()

    return run


def test_idle_node_is_probed_once_a_minute(ruby):
    assert ruby(f"{CLIENT}intervals(27)") == ["PPP...........P...........P"]


@pytest.mark.parametrize(
    ("event", "expected"),
    [
        ('File.write("states", "one-1 running\n\n")', "PPP.."),
        ('File.write("states", "one-1 running\n\none-2 paused\n\n")', "P...."),
        ('File.write("states", "one-3 running\n\n", :mode => "a")', "P...."),
        ('File.write("states", "one-1 running\n\none-3 running\n\n")', "PPP.."),
        ('File.write("states", "one-2 running\n\none-1 running\n\n")', "....."),
        ('File.delete("states")', "PPPPP"),
        ("$now += 60; $status = -1", "PPPPP"),
    ],
    ids=["ended", "paused", "started", "replaced", "reordered", "libvirt is down", "probe fails"],
)
def test_change_is_probed_at_the_next_interval_until_it_is_reported(ruby, event, expected):
    assert ruby(f"{CLIENT}intervals(5); {event}; intervals(5)") == ["PPP..", expected]


def test_guest_commands_are_polled_only_while_one_runs(ruby):
    assert ruby(f"{CLIENT}intervals(2, 'vm/execution'); File.write('one-7', '1'); intervals(2)") == ["..", "PP"]


def test_other_probes_always_run(ruby):
    assert ruby(f"{CLIENT}intervals(5, 'host/beacon')") == ["PPPPP"]


def test_forecast_is_reused_until_it_expires(ruby, tmp_path):
    assert ruby(PROBE) == [], "a VM that has just started needs no forecast"
    for path in (tmp_path / "cache").iterdir():
        os.utime(path, (0, 0))
    first = ruby(PROBE)
    os.utime(tmp_path / "cache/1", (0, 0))
    assert [new == old for new, old in zip(ruby(PROBE), first, strict=True)] == [False, True]


def test_probe_renews_only_the_ten_oldest_forecasts(ruby, tmp_path):
    (tmp_path / "cache").mkdir()
    for number in range(25):
        (tmp_path / f"cache/{number}").write_text("old")
        os.utime(tmp_path / f"cache/{number}", (0, 100 - number))
    probe = PROBE.replace("[1, 2]", "(0...25)")
    assert [forecast != "old" for forecast in ruby(probe)] == [False] * 15 + [True] * 10
    assert [forecast != "old" for forecast in ruby(probe)] == [False] * 5 + [True] * 20


def test_forecast_is_reported_without_a_usable_cache(ruby, tmp_path):
    (tmp_path / "cache").touch()
    assert [forecast[0] for forecast in ruby(PROBE)] == ["1", "2"]


@pytest.mark.parametrize(
    ("state", "expected"),
    [("", ["postponed", "1=RUNNING"]), ("'POWEROFF'", ["SYNC_STATE=yes", "1=RUNNING", "2=POWEROFF"])],
    ids=["just missed", "confirmed"],
)
def test_full_report_waits_until_a_missing_vm_is_confirmed(ruby, state, expected):
    script = f"""
    class VirtualMachineDB
        def initialize = @db = self
        def execute(_sql) = puts('postponed')
        def to_status = "SYNC_STATE=yes\n1=RUNNING\n" + vm_db_to_status(2, {state})
        def vm_db_to_status(vm, state = 'RUNNING') = [vm, state].join('=')
    end
    require 'nebula_missing_vms'
    puts VirtualMachineDB.new.to_status
    """
    assert ruby(script) == expected


@pytest.mark.parametrize(("devices", "probes"), [("<NIC></NIC>", False), ("<PCI></PCI>", True), (None, True)])
def test_start_triggers_the_system_probes_unless_the_vm_has_no_pci_device(tmp_path, devices, probes):
    table = yaml.safe_load((ROOT / "roles/patches/vars/main.yml").read_text())["__patches_table"]
    (line,) = (row["edits"][0]["line"] for row in table if row["name"] == "pci_probes")
    if devices:
        (tmp_path / "vm.xml").write_text(f"<VM><TEMPLATE>{devices}</TEMPLATE></VM>")
    script = f"VM=vm.xml; update_pci_info() {{ echo probed; }}; {line}; update_pci_info"
    assert bool(subprocess.check_output(["bash", "-c", script], cwd=tmp_path)) == probes
