# SPDX-License-Identifier: Apache-2.0
"""Classification of the errors recorded from a real zone."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._api.call_errors import INTERNAL, Cause, cause_of
from ansible_collections.nebula.ha.plugins.module_utils._api.model import Failure, FailureKind

RECORDINGS = Path(__file__).resolve().parents[4] / "contract" / "recordings" / "6.10.5.jsonl"
# The expected cause of recorded errors, by recording. Errors that are not listed are permanent.
EXPECTED = {
    "ha3-cut.pending-write.0": Cause.LEAD_LOST,
    "ha3-cut.pending-write.1": Cause.LEAD_LOST,
    "ha3-cut.pending-write.2": Cause.LEAD_LOST,
    "ha3-deleted.write-on-removed": Cause.ELECTION,
    "ha3-disabled.write": Cause.DISABLED,
    "ha3-noleader.system.version": Cause.ELECTION,
    "ha3-noleader.write": Cause.ELECTION,
}


def test_every_error_recorded_from_the_real_oned_gets_the_expected_cause() -> None:
    found = {}
    errors = 0
    for line in RECORDINGS.read_text().splitlines():
        item = json.loads(line)
        response = [value for _kind, value in item.get("answer") or []]
        if len(response) > 2 and response[0] == "0":
            errors += 1
            cause = cause_of(Failure(FailureKind.ERROR, response[1], int(response[2])))
            if cause is not Cause.REFUSED:
                found[item["name"]] = cause
    assert found == EXPECTED
    assert errors > 30


CURL = "libcurl failed to execute the HTTP POST transaction, explaining:  "


# Errors that a follower and a new leader logged during leader failures.
@pytest.mark.parametrize(
    ("text", "cause"),
    [
        ("Cannot process request, no leader found", Cause.NO_LEADER),
        ("Cannot process request, oned cluster is replicating log", Cause.REPLICATING),
        (f"{CURL}Failed to connect to 10.98.0.2 port 2633 after 0 ms: Couldn't connect", Cause.LEADER_UNREACHED),
        (f"{CURL}Recv failure: Connection reset by peer", Cause.LEADER_SILENT),
        ("RPC call timed out and aborted", Cause.LEADER_SILENT),
    ],
)
def test_errors_during_leader_change_are_classified(text: str, cause: Cause) -> None:
    assert cause_of(Failure(FailureKind.ERROR, f"[one.group.allocate] {text}", INTERNAL)) is cause


@pytest.mark.parametrize(
    ("kind", "cause"),
    [
        (FailureKind.TIMEOUT, Cause.NO_ANSWER),
        (FailureKind.DROPPED, Cause.NO_ANSWER),
        (FailureKind.REFUSED, Cause.NOBODY_THERE),
        (FailureKind.CREDENTIALS, Cause.REFUSED),
        (FailureKind.FAULT, Cause.REFUSED),
    ],
)
def test_transport_and_protocol_failures_are_classified(kind: FailureKind, cause: Cause) -> None:
    assert cause_of(Failure(kind, "")) is cause


def test_no_api_error_is_both_safe_to_retry_and_of_unknown_outcome() -> None:
    assert not [cause for cause in Cause if cause.passing and cause.unknown]
