# SPDX-License-Identifier: Apache-2.0
"""site.yml and maintain.yml finish an installation that was killed while dpkg was unpacking."""

from __future__ import annotations

import shlex
from collections.abc import Mapping
from pathlib import Path

import pytest
from testinfra.host import Host

from plugins.module_utils._system import service_policy
from tests.support.drift.play import run

# jq needs libjq1, which needs libonig5. dpkg is killed when it starts to extract the second package.
INTERRUPT = """
dpkg --purge jq libjq1 libonig5
cd "$(mktemp --directory --tmpdir=/var/tmp)"
apt-get download jq libjq1
cat >dpkg-deb <<'END'
#!/bin/sh
case "$*" in --fsys-tarfile*libjq1*) kill -KILL $PPID; exit;; esac
exec /usr/bin/dpkg-deb "$@"
END
chmod +x dpkg-deb
PATH=$PWD:$PATH dpkg --unpack jq_*.deb libjq1_*.deb
"""
STATES = "dpkg-query --show --showformat='${db:Status-Status} ' jq libjq1"
# Create the marker file and the policy-rc.d that a killed run of maintain.yml leaves.
KILLED_UPDATE = f"""
touch /var/lib/nebula-ha-updating
printf %s {shlex.quote(service_policy.SCRIPT)} | install /dev/stdin /{service_policy.PATH}
"""
REBOOT_MARKER = "/run/nebula-ha-reboot-required"
UPDATE = "--extra-vars=maintain_host=cache2 maintain_update=true"


@pytest.mark.parametrize(
    ("name", "leftovers", "playbook", "option"),
    [
        pytest.param("cache1", "", "site", "--limit=caches", marks=pytest.mark.soak),
        ("cache2", KILLED_UPDATE, "maintain", UPDATE),
        pytest.param("cache2", "", "maintain", UPDATE, marks=pytest.mark.soak),
    ],
    ids=["site", "maintain", "maintain after an automatic update"],
)
def test_a_half_unpacked_package_and_its_missing_dependency_are_installed(
    machines: Mapping[str, Host], inventory: Path, name: str, leftovers: str, playbook: str, option: str
) -> None:
    host = machines[name]
    interrupted = host.run("sh -ec %s", leftovers + INTERRUPT)
    assert host.check_output(STATES).split() == ["unpacked", "half-installed"], interrupted.stderr

    run(f"playbooks/{playbook}.yml", inventory, option).must_succeed()
    assert host.check_output(STATES).split() == ["installed", "installed"]
    assert host.check_output("dpkg --audit") == ""
    assert not host.file("/usr/sbin/policy-rc.d").exists
    assert host.file(REBOOT_MARKER).exists == (playbook == "site")
    if playbook == "site":
        run("playbooks/maintain.yml", inventory, UPDATE.replace("cache2", name)).must_succeed()
        assert not host.file(REBOOT_MARKER).exists
