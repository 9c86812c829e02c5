"""The protected copy outlasts the repository. The last test erases that, so this file runs alone."""

import hashlib
from functools import partial

import pytest

from tests.support.backup.copy_host import NAME, CopyHost, erase_repository, run_in_repository
from tests.support.everyday.tenant import DONE, RUNNING, Tenant, Vm
from tests.support.guests.cloud import Site
from tests.support.new_inventory import Operator

pytestmark = pytest.mark.usefixtures("backups")
TIMEOUT_S = 1800
FORGED = f"control-plane/snapshots/{hashlib.sha256(b'forged').hexdigest()}"


def test_second_run_changes_nothing(operator: Operator, copy: CopyHost) -> None:
    assert not copy.deploy(partial(operator.run, "backup_copy")).changes


def test_health_reports_the_age_of_the_copy(site: Site, operator: Operator, copy: CopyHost) -> None:
    site.shell("one1", "nebula-backup run", TIMEOUT_S)
    copy.pull()
    operator.run("site", copy.option, "--tags=backups").must_succeed()
    assert site.shell("one1", "nebula-backup copies", TIMEOUT_S).startswith(f"{NAME}: 20")
    report = operator.read_health()
    assert f"the copy on {NAME} is" in report["backups"]["sentence"]


def test_vm_is_restored_after_the_repository_is_forged_and_erased(
    site: Site, tenant: Tenant, vm: Vm, copy: CopyHost
) -> None:
    mark, name = vm.write_mark(), vm.read().findtext("NAME", "")
    site.shell("one1", "nebula-backup run", TIMEOUT_S)
    generation = copy.pull()
    tenant.api.call("one.vm.action", "terminate-hard", vm.id)
    vm.wait_for_state(DONE)
    try:
        run_in_repository(site, f"find control-plane vms -type f -exec shred -fxn1 {{}} + && printf forged > {FORGED}")
        assert copy.pull() != generation
        assert "not empty" in copy.run("push", generation, status=1)
        erase_repository(site)
        assert "erased" in copy.run("pull", status=1)
    finally:
        erase_repository(site)
        copy.run("push", generation)
    site.shell("one1", f"nebula-backup restore-vm {vm.id}", TIMEOUT_S)
    restored = Vm(tenant, site.guests()[name].number)
    restored.wait_for_state(RUNNING)
    assert restored.read_mark() == mark
    site.shell("one1", "nebula-backup run", TIMEOUT_S)
