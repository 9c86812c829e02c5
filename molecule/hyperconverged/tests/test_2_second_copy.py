"""No VM runs twice. The scenario random-faults has the attempts that need a real OpenNebula."""

import contextlib

from tests.support.guests import hyperconverged
from tests.support.guests.cloud import Site
from tests.support.random_faults import second_copy


def test_vm_that_was_migrated_with_virsh_runs_once(site: Site) -> None:
    guest, other, *_rest = hyperconverged.spread(site)
    attempt = second_copy.Attempt(site, site, guest, other.node)
    with contextlib.ExitStack() as after_failure:
        after_failure.callback(second_copy.remove, attempt)
        assert second_copy.check(attempt, second_copy.migrate_with_virsh) == []
        after_failure.pop_all()  # later tests use the VM
