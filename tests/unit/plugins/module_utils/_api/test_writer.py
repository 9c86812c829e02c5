# SPDX-License-Identifier: Apache-2.0
"""Which failed writes to the zone are retried, verified or reported."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.call_errors import INTERNAL
from ansible_collections.nebula.ha.plugins.module_utils._api.client import CallError
from ansible_collections.nebula.ha.plugins.module_utils._api.model import Failure, FailureKind
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import ChangeError, change


def make_failing_call(*details: str) -> tuple[Callable[[], None], list[str]]:
    """Return a call that fails with each message in turn and then succeeds, and the list of unused messages."""
    left = list(details)

    def call() -> None:
        if left:
            raise CallError("http://fe1", "one.zone.addserver", Failure(FailureKind.ERROR, left.pop(0), INTERNAL))

    return call, left


def test_call_is_retried_while_there_is_no_leader() -> None:
    call, left = make_failing_call("no leader found", "oned cluster in election mode")
    assert change("adding fe4", call, lambda: "seen", "fe4 is not there", 5) == "seen"
    assert left == []


def test_call_with_unknown_outcome_is_verified_instead_of_retried() -> None:
    call, left = make_failing_call("[one.zone.addserver] ", "never made")
    assert change("adding fe4", call, lambda: "seen", "fe4 is not there", 5) == "seen"
    assert left == ["never made"]
    call, left = make_failing_call("RPC call timed out and aborted", "never made")
    with pytest.raises(
        ChangeError, match=r"fe4 is not there after 0 s. The call got no response .* may still be applied"
    ):
        change("adding fe4", call, lambda: None, "fe4 is not there", 0)
    assert left == ["never made"]


def test_permanent_error_is_not_retried() -> None:
    call, left = make_failing_call("zone disabled", "never made")
    with pytest.raises(ChangeError, match="The zone refused adding fe4: zone disabled"):
        change("adding fe4", call, lambda: "seen", "fe4 is not there", 5)
    assert left == ["never made"]
