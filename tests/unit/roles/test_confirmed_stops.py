# SPDX-License-Identifier: Apache-2.0
"""The patch with which OpenNebula's scripts cancel and shutdown succeed only if the domain is gone."""

import subprocess

import pytest

from tests.unit.roles.simulated_hosts import ROOT

SCRIPT = f"""
deploy_id=$1 listed=$4
error_message() {{ echo "$1"; }}
virsh() {{ [ "$listed" != down ] && printf '%s\\n\\n' "$listed"; }}
. {ROOT}/roles/patches/files/remotes/vmm/kvm/nebula_confirmed_stops.sh
listed=$2
exit $3
"""


@pytest.mark.parametrize(
    ("deploy_id", "domains", "status", "result"),
    [
        ("uuid-7", "", 0, (0, "")),
        ("one-7", "uuid-70 one-70", 0, (0, "")),
        ("uuid-7", "down", 0, (1, "libvirt on")),
        ("uuid-7", "uuid-7 one-7", 0, (1, "The VM still runs")),
        ("one-7", "uuid-7 one-7", 0, (1, "The VM still runs")),
        ("uuid-7", "", 255, (255, "")),
    ],
)
def test_stop_succeeds_only_if_libvirt_lacks_the_domain(deploy_id, domains, status, result):
    command = ["bash", "-c", SCRIPT, "cancel", deploy_id, domains, str(status), "uuid-7 one-7"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout[: len(result[1]) or None]) == result


def test_stop_fails_before_the_script_if_libvirt_is_down():
    done = subprocess.run(["bash", "-c", SCRIPT, "cancel", "one-7", "", "0", "down"], capture_output=True, check=False)
    assert (done.returncode, done.stdout[:10]) == (1, b"libvirt on")
