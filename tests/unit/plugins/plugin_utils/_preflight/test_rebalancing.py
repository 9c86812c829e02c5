# SPDX-License-Identifier: Apache-2.0
"""one_rebalance is read as people type it, and refused where it cannot work."""

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import read

from tests.unit.plugins.action.test_preflight import Play

from .inventories import faults, hosts, one

ABLE = {"one_version": "7.4", "one_datastore_source": "nas:/one", "one_rebalance": "balance"}


@pytest.mark.parametrize(
    ("typed", "policy"), [(False, "off"), ("Off", "off"), ("", "off"), (True, "balance"), (" PACK", "pack")]
)
def test_rebalancing_policy_is_parsed(typed, policy):
    assert read("one_rebalance", typed) == policy
    assert faults(hosts(**{**ABLE, "one_rebalance": typed})) == []


@pytest.mark.parametrize(
    ("changed", "words"),
    [
        ({"one_version": "6.10.5"}, "'balance': OpenNebula 6.10 has no OneDRS"),
        ({"one_datastore_source": ""}, "set one_datastore_source"),
        ({"one_rebalance": "spread"}, "choose one of off, balance, pack"),
    ],
)
def test_refusal_names_the_cause(changed, words):
    finding = one(hosts(**{**ABLE, **changed}))
    assert finding.variable == "one_rebalance" and words in finding.sentence


def test_host_check_refuses_an_old_release(tmp_path):
    inventory = {"all": {"vars": {**ABLE, "one_version": "6.10"}}, "nodes": {"hosts": {"n": {}}}}
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump(inventory))
    task = {"nebula.ha.preflight_machines": {"found": {"n": {"facts": {"interfaces": {}}}}}}
    _code, text, _found = Play(tmp_path).run("localhost", task)
    assert "OpenNebula 6.10 has no OneDRS" in text
