# SPDX-License-Identifier: Apache-2.0
"""The order in which the VM driver applies changes of security groups."""

import shutil
import subprocess

import pytest

from tests.unit.roles.simulated_hosts import ROOT

SCRIPT = """
SLOW = Queue.new
class ExecDriver
    def update_sg(_id, message)
        SLOW.pop if message == 'first'
        puts message
        raise if message == 'second'
    end
end
require 'nebula_group_order'
driver = ExecDriver.new
threads = [[7, 'first'], [7, 'second'], [7, 'third'], [8, 'other']].map do |update|
    Thread.new { driver.update_sg(*update) rescue nil }.tap {|thread| Thread.pass until thread.stop? }
end
threads.last.join
SLOW.close
threads.each(&:join)
"""


@pytest.mark.skipif(not shutil.which("ruby"), reason="needs Ruby")
def test_updates_of_one_vm_keep_their_order_despite_a_failure_and_delay_no_other_vm():
    output = subprocess.check_output(["ruby", "-I", ROOT / "roles/patches/files/lib/ruby", "-e", SCRIPT], text=True)
    assert output.split() == ["other", "first", "second", "third"]
