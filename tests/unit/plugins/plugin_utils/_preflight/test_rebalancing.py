# SPDX-License-Identifier: Apache-2.0
"""Parsing and validation of one_rebalance."""

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import read

from tests.unit.plugins.action.test_preflight import Play

from .inventories import hosts, list_errors, single_error

SUPPORTED = {"one_version": "7.4", "one_datastore_source": "nas:/one", "one_rebalance": "balance"}


@pytest.mark.parametrize(
    ("raw", "policy"), [(False, "off"), ("Off", "off"), ("", "off"), (True, "balance"), (" PACK", "pack")]
)
def test_rebalancing_policy_is_parsed(raw, policy):
    assert read("one_rebalance", raw) == policy
    assert list_errors(hosts(**{**SUPPORTED, "one_rebalance": raw})) == []


@pytest.mark.parametrize(
    ("changed", "phrase"),
    [
        ({"one_version": "6.10.5"}, "'balance': OpenNebula 6.10 has no OneDRS"),
        ({"one_datastore_source": ""}, "set one_datastore_source"),
        ({"one_rebalance": "spread"}, "choose one of off, balance, pack"),
    ],
)
def test_unusable_rebalancing_policy_is_rejected_with_the_cause(changed, phrase):
    finding = single_error(hosts(**{**SUPPORTED, **changed}))
    assert finding.variable == "one_rebalance" and phrase in finding.sentence


def test_host_preflight_rejects_rebalancing_on_opennebula_6_10(tmp_path):
    inventory = {"all": {"vars": {**SUPPORTED, "one_version": "6.10"}}, "nodes": {"hosts": {"n": {}}}}
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump(inventory))
    task = {"nebula.ha.preflight_machines": {"found": {"n": {"facts": {"interfaces": {}}}}}}
    _code, text, _found = Play(tmp_path).run("localhost", task)
    assert "OpenNebula 6.10 has no OneDRS" in text
