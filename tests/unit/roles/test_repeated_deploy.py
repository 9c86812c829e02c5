# SPDX-License-Identifier: Apache-2.0
"""The patch with which OpenNebula's deploy script succeeds for a VM that already runs."""

import subprocess

import pytest

from tests.unit.roles.simulated_hosts import ROOT

# libvirt has the domain one-7, in the state that is the script's argument.
SCRIPT = f"""
state=$1 DEP_FILE_LOCATION=/var/lib/one//datastores/0/$2 LIBVIRT_URI=qemu:///system
virsh() {{
    [ "$5" = one-7 ] || {{ echo "error: failed to get domain" >&2; return 1; }}
    case $4 in domstate) printf '%s\\n\\n' "$state" ;; domuuid) printf 'the-uuid\\n\\n' ;; esac
}}
. {ROOT}/roles/patches/files/remotes/vmm/kvm/nebula_repeated_deploy.sh
echo created
"""


@pytest.mark.parametrize(
    ("state", "vm", "output"),
    [("running", 7, "the-uuid"), ("paused", 7, "the-uuid"), ("in shutdown", 7, "created"), ("running", 70, "created")],
)
def test_domain_is_created_unless_it_exists(state: str, vm: int, output: str) -> None:
    done = subprocess.run(["bash", "-c", SCRIPT, "deploy", state, str(vm)], capture_output=True, text=True, check=True)
    assert (done.stdout, done.stderr) == (f"{output}\n", "")


DRIVER = """
class VmmAction
    def initialize(action, id) = (@main_action, @id, @data, @vmm = action.to_sym, id, {}, self)
    def do_action(*) = ['SUCCESS', "one-7.pid\\none-7.xml\\n"]
    def run(steps) = print(steps.first.keys.join(' '))
end
require 'nebula_repeated_deploy'
VmmAction.new(*ARGV).run([{ :action => :post, :fail_actions => [:cancel] }])
"""


@pytest.mark.parametrize(
    ("action", "vm", "is_undone"),
    [("deploy", 7, False), ("restore", 7, False), ("deploy", 70, True), ("migrate", 7, True)],
)
def test_failed_start_is_undone_unless_the_vm_ran_before(action, vm, is_undone):
    command = ["ruby", f"-I{ROOT}/roles/patches/files/lib/ruby", "-e", DRIVER, action, str(vm)]
    assert ("fail_actions" in subprocess.check_output(command, text=True)) is is_undone
