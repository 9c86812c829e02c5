# SPDX-License-Identifier: Apache-2.0
"""--skip-tags omits one step, and a later run does what was left pending."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path

from testinfra.host import Host

from tests.support.drift.play import run

SITE = "playbooks/site.yml"
MEMCACHED, ONED = "/etc/memcached.conf", "/etc/one/oned.conf"
UNITS = {"fe1": "opennebula", "fe2": "opennebula", "fe3": "opennebula", "cache1": "memcached", "cache2": "memcached"}
LIMIT = "--limit=frontends,caches"


def test_skipping_the_tag_install_configure_or_service_omits_only_that_step(
    machines: Mapping[str, Host], inventory: Path
) -> None:
    def process_ids() -> dict[str, str]:
        return {name: machines[name].check_output("systemctl show -P MainPID %s", unit) for name, unit in UNITS.items()}

    def restarted_by(*options: str) -> set[str]:
        before = process_ids()
        run(SITE, inventory, *options).must_succeed()
        return {name for name, pid in process_ids().items() if pid != before[name]}

    def edit_cache(name: str) -> None:
        machines[name].check_output("sed -i %s %s", "$a # edited", MEMCACHED)

    def contains(name: str, path: str, pattern: str) -> bool:
        return bool(machines[name].run_test("grep -qE %s %s", pattern, path).rc == 0)

    # With the tag `configure` skipped, the edit of memcached.conf stays, and memcached is restarted because that file
    # is newer than its process.
    edit_cache("cache1")
    assert restarted_by("--skip-tags=configure", "--limit=caches") == {"cache1"}
    assert contains("cache1", MEMCACHED, "^# edited")

    # With the tag `service` skipped, both edited files are restored, and the restarts stay pending.
    edited_timeout = r"XMLRPC_TIMEOUT_MS\s*=\s*777\b"
    machines["fe1"].check_output(r"sed -i -E 's/(XMLRPC_TIMEOUT_MS\s*=\s*)[0-9]+/\1777/' %s", ONED)
    assert contains("fe1", ONED, edited_timeout)
    assert restarted_by("--skip-tags=service", LIMIT) == set()
    assert not contains("cache1", MEMCACHED, "^# edited")
    assert not contains("fe1", ONED, edited_timeout)

    # With the tag `install` skipped, the nonexistent package is ignored. A newly edited file is restored, and all
    # pending restarts happen.
    edit_cache("cache2")
    packages = json.dumps({"memcached_packages": ["memcached", "nebula-ha-no-such-package"]})
    assert restarted_by("--skip-tags=install", LIMIT, "--extra-vars", packages) == {"fe1", "cache1", "cache2"}
    assert not contains("cache2", MEMCACHED, "^# edited")
