# SPDX-License-Identifier: Apache-2.0
"""The script that installs Debian's next release, with stand-ins for apt, dpkg and systemd."""

import shutil
import subprocess

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system import service_policy

from tests.unit.roles.simulated_hosts import ROOT

COMMAND = """#!/bin/sh
call="$(basename "$0") $*"
echo "$call" | sed 's/ -o [^ ]*//g; s/ --yes//' >>"$DPKG_ROOT/calls"
case $call in
*LoadState*) echo loaded ;;
*Result*) echo "${RESULT:-success}" ;;
*is-active*) exit 3 ;;
python3*) exit "${PYTHON_STATUS:-0}" ;;
"dpkg --audit") printf %s "${AUDIT:-}" ;;
dpkg-query*) printf 'iHR libc6:amd64\\nii  vim\\n' ;;
*full-upgrade*)
    echo packaged >"$DPKG_ROOT/var/lib/one/remotes/etc/kvmrc"
    for unit in ssh.service ceph-osd.target; do
        "$DPKG_ROOT/usr/sbin/policy-rc.d" $unit restart
        echo "policy $unit $?" >>"$DPKG_ROOT/calls"
    done
    [ "$(grep -c full-upgrade "$DPKG_ROOT/calls")" -gt "${APT_FAILURES:-0}" ] || exit 100 ;;
esac
"""
STATE, KVMRC = "var/lib/nebula-ha-debian", "var/lib/one/remotes/etc/kvmrc"
UPGRADE = "apt-get full-upgrade --reinstall opennebula"


@pytest.fixture
def script(tmp_path):
    for name in ("bin", "etc", "usr/sbin", "var/log", "var/lib/dpkg/updates", STATE, KVMRC.removesuffix("kvmrc")):
        (tmp_path / name).mkdir(parents=True)
    for name in ("apt-get", "dpkg", "dpkg-query", "systemctl", "python3", "sync"):
        (tmp_path / "bin" / name).write_text(COMMAND)
        (tmp_path / "bin" / name).chmod(0o755)
    (tmp_path / STATE / "packages").write_text("opennebula\n")
    (tmp_path / KVMRC).write_text("edited")
    service_policy.install(str(tmp_path), pytest.fail)
    path = shutil.copy(ROOT / "roles/upgrade_debian/files/install", tmp_path / STATE)

    def run(action, status=0, **more):
        (tmp_path / "calls").write_text("")
        environment = {"PATH": f"{tmp_path}/bin:/usr/bin:/bin", "DPKG_ROOT": str(tmp_path), **more}
        done = subprocess.run(["sh", path, action], env=environment, capture_output=True, text=True, check=False)
        assert done.returncode == status, done.stdout + done.stderr
        return (tmp_path / "calls").read_text().splitlines()

    return run


def test_database_and_watchdog_stop_first_and_only_sshd_restarts(script):
    calls = script("run")
    assert {"systemctl stop mariadb", "systemctl stop nebula-vm-agent"} < set(calls[: calls.index(UPGRADE)])
    assert {"policy ssh.service 0", "policy ceph-osd.target 101"} < set(calls)
    assert not [call for call in calls if "--fix-broken" in call]


def test_unclean_database_stops_every_attempt(script):
    for _attempt in range(2):
        assert UPGRADE not in script("run", 1, RESULT="timeout")


def test_next_run_repairs_dpkg_and_keeps_the_first_settings(script, tmp_path):
    script("run", 1, APT_FAILURES="2")
    calls = script("run", AUDIT="libc6")
    assert calls.index("apt-get install --reinstall libc6:amd64") < calls.index(UPGRADE)
    assert "systemctl start mariadb" not in calls
    assert (tmp_path / KVMRC).read_text() == "edited"


def test_failed_upgrade_is_repaired_and_repeated(script):
    calls = script("run", APT_FAILURES="1")
    steps = [call for call in calls if call in (UPGRADE, "apt-get install --fix-broken")]
    assert steps == [UPGRADE, "apt-get install --fix-broken", UPGRADE]


def test_recovery_installs_only_without_python(script):
    assert UPGRADE not in script("recover")
    assert UPGRADE in script("recover", PYTHON_STATUS="1")


def test_restart_spares_ceph(script, tmp_path):
    for unit in ("nebula-cephfs", "nebula-api-gate"):
        (tmp_path / "run/nebula-alive" / unit).mkdir(parents=True)
    calls = script("restart")
    assert {"systemctl try-restart nebula-api-gate", "systemctl try-restart libvirtd"} < set(calls)
    assert "systemctl start mariadb" in calls
    assert not [call for call in calls if "ceph" in call]
