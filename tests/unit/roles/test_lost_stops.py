# SPDX-License-Identifier: Apache-2.0
"""The patch with which the VM driver withholds the result of a termination that a fault has interrupted."""

import subprocess

import pytest
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.config import WAITS

from tests.unit.roles.simulated_hosts import ROOT

PATCH = ROOT / "roles/patches/files/lib/ruby/nebula_lost_stops.rb"
UNREACHABLE = "ssh: connect to host node1 port 22: Connection refusedExitSSHCode: 255Error connecting to node1"
NODES = "node0\nnode1\n"
DRIVER = """
module DriverExecHelper
    def self.failed?(result) = result == 'FAILURE'
end
class VmmAction
    def initialize(action, state, error)
        @main_action, @data, @vmm = action.to_sym, {:host => 'node1', :failed_info => error}, self
        @data[:clean_info] = error if error.start_with?('clean')
        @xml_data = Struct.new(:elements).new({'VM/LCM_STATE' => Struct.new(:text).new(state)})
    end
    def log(*) = nil
    def run(steps, _extra = nil) = print(execute_steps(steps))
    private def execute_steps(_steps) = @data[:failed_info].empty? ? 'SUCCESS' : 'FAILURE'
end
eval $stdin.read
VmmAction.new(*ARGV).run([])
"""


@pytest.mark.parametrize(
    ("action", "state", "error", "acts", "result"),
    [
        ("cancel", "12", UNREACHABLE, NODES, ""),
        ("shutdown", "29", UNREACHABLE, NODES, ""),
        ("cancel", "12", "Could not destroy one-7", NODES, ""),
        ("shutdown", "12", "clean: iptables failed", NODES, ""),
        ("cancel", "12", "", NODES, "SUCCESS"),
        ("cancel", "12", UNREACHABLE, "", "FAILURE"),
        ("cancel", "12", UNREACHABLE, "node10\n", "FAILURE"),
        ("shutdown", "12", "Timeout reached", NODES, "FAILURE"),
        ("cancel", "29", UNREACHABLE, NODES, ""),
        ("cancel", "29", "clean: iptables failed", NODES, ""),
        ("cancel", "29", "libvirt on node1 does not respond", NODES, "FAILURE"),
        ("cancel", "18", "Could not destroy one-7", NODES, "FAILURE"),
        ("cancel", "18", UNREACHABLE, NODES, "FAILURE"),
        ("deploy", "12", UNREACHABLE, NODES, "FAILURE"),
    ],
)
def test_result_is_withheld_only_if_the_manager_completes_the_stop(tmp_path, action, state, error, acts, result):
    if acts:
        (tmp_path / "acts").write_text(acts)
    patch = PATCH.read_text().replace(WAITS.rpartition("/")[0], str(tmp_path))
    command = ["ruby", "-e", DRIVER, action, state, error]
    assert subprocess.run(command, input=patch, capture_output=True, text=True, check=True).stdout == result
