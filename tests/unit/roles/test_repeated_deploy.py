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
