# SPDX-License-Identifier: Apache-2.0
"""The choice of certificate, the timing of orders, and what leaves the service."""

from __future__ import annotations

from dataclasses import replace
from itertools import permutations

import pytest
from ansible_collections.nebula.ha.plugins.daemons.acme import lego, peers, pem
from ansible_collections.nebula.ha.plugins.daemons.acme.rules import Attempts, Certificate, is_due, may_order, rank
from ansible_collections.nebula.ha.plugins.daemons.acme.system import AcmeError
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.unit.plugins.plugin_utils._preflight.inventories import CERTIFICATE, KEY

VALID = Certificate("order", "", 0, 90, "")
PAIR = (CERTIFICATE + KEY).decode()


def test_ranking_prefers_unexpired_then_configured_then_newest() -> None:
    expected = [
        replace(VALID, not_before=10, not_after=60),
        VALID,
        replace(VALID, order="other", not_before=20),
        replace(VALID, not_before=30, not_after=40),
    ]
    assert all(rank([None, *order], "order", 50) == expected for order in permutations(expected))


def test_certificate_is_due_after_two_thirds_or_when_the_order_changes() -> None:
    assert [is_due(VALID, "order", now) for now in (59, 60)] == [False, True]
    assert is_due(VALID, "other", 1) and is_due(None, "order", 1)


def test_failing_orders_slow_down_to_four_a_day() -> None:
    attempts, times = Attempts(), []
    for now in range(0, 3 * 86400, 60):
        if may_order(attempts, now):
            attempts = Attempts("", attempts.failures + 1, now)
            times.append(now)
    assert [now for now in times if now < 3600] == [0, 300, 900, 2100]
    assert len([now for now in times if now >= 2 * 86400]) == 4
    assert may_order(attempts, 0), "the clock was stepped back"


def test_summary_of_legos_log_has_the_error_without_credentials() -> None:
    log = "2026/01/02 03:04:05 [INFO] start\n2026/01/02 03:04:06 Failed:\n\tGET /?k=a%2Fsecret a/secret in 60 s"
    assert lego.summarize(log, ["a/secret", "60"]) == "Failed: GET /?k=******** ******** in 60 s"


@settings(max_examples=10, derandomize=True, deadline=None)
@given(
    st.lists(st.sampled_from(["\n", "\r\n", "-----", "-----BEGIN CERTIFICATE-----\n", "show info", "ä"])).map("".join)
)
def test_parser_keeps_only_pem_blocks(noise: str) -> None:
    certificate = pem.parse(f"# order\n{noise}\n{CERTIFICATE.decode()}\n{noise}\n{KEY.decode()}")
    assert (certificate.order, certificate.pem) == ("order", PAIR)
    assert pem.parse(certificate.text) == certificate


def test_sealed_certificate_is_encrypted_and_needs_the_secret() -> None:
    certificate = pem.parse(f"# order\n{PAIR}")
    message = peers.seal(certificate, "secret")
    assert b"PRIVATE" not in message
    assert peers.unseal(message, "secret") == certificate
    for damaged, secret in ((message, "other"), (message[:-16], "secret")):
        with pytest.raises(AcmeError, match="signature"):
            peers.unseal(damaged, secret)
