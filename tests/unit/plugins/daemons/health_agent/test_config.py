# SPDX-License-Identifier: Apache-2.0
"""Parsing and validation of the health agent's configuration."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.daemons.health_agent.config import Allowed, ConfigError, parse

from tests.unit.plugins.daemons.health_agent.components import settings


def test_configured_intervals_and_limits_override_the_defaults() -> None:
    config = parse(settings(intervals={"oned": 0.5}, limits={"services": 7}), "/cred/one_auth")
    assert (config.intervals.oned, config.intervals.peers, config.limits.services) == (0.5, 0.25, 7)
    assert config.session_file == "/cred/one_auth"


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("{", "invalid configuration"),
        ("[]", "invalid configuration"),
        (settings(listen={}), "'address' is missing"),
        (settings(intervals={"onde": 1}), "'intervals' has the unknown key 'onde'; valid keys are database, disk"),
        (settings(limits={"confirm": -1}), "'limits.confirm' is -1"),
        (settings(limits={"confirm": "1"}), "'limits.confirm' is '1'"),
        (settings(allowed=["10.0.0.0/33"]), "'10.0.0.0/33' in 'allowed' has an invalid prefix length"),
        (settings(allowed=["one1"]), "'one1' in 'allowed' is not an IP address"),
    ],
)
def test_invalid_setting_is_named_in_the_error(text: str, message: str) -> None:
    with pytest.raises(ConfigError, match=r".*") as caught:
        parse(text, "")
    assert message in str(caught.value)


@pytest.mark.parametrize(
    ("address", "allowed"),
    [
        ("10.0.0.7", True),
        ("10.0.0.8", False),
        ("192.0.2.255", True),
        ("192.0.3.0", False),
        ("::ffff:10.0.0.7", True),
        ("2001:db8::1", True),
        ("2001:db9::1", False),
        ("fe80::1%eth0", False),
    ],
)
def test_allowlist_matches_addresses_and_networks(address: str, allowed: bool) -> None:
    assert (address in Allowed(["10.0.0.7", "192.0.2.0/24", "2001:db8::/32"])) is allowed
    assert address in Allowed(["0.0.0.0/0", "::/0"])
    assert address not in Allowed([])
