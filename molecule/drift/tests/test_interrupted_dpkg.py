# SPDX-License-Identifier: Apache-2.0
"""site.yml finishes an installation that was killed while dpkg was unpacking."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from testinfra.host import Host

from tests.drift.play import run

# jq needs libjq1, which needs libonig5. dpkg is killed when it starts to extract the second package.
INTERRUPT = """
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


def test_a_half_unpacked_package_and_its_missing_dependency_are_installed(
    machines: Mapping[str, Host], inventory: Path
) -> None:
    host = machines["cache1"]
    interrupted = host.run("sh -ec %s", INTERRUPT)
    assert host.check_output(STATES).split() == ["unpacked", "half-installed"], interrupted.stderr

    run("playbooks/site.yml", inventory, "--limit=caches").must_succeed()
    assert host.check_output(STATES).split() == ["installed", "installed"]
    assert host.check_output("dpkg --audit") == ""
