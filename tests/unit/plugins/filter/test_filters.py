# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.errors import AnsibleFilterError
from ansible_collections.nebula.ha.plugins.filter.collection import FilterModule
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.cloud_networks import cloud_networks
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.host_address import host_address
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.members import members
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.of_series import of_series
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.setting import setting
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.ssh_blocks import ssh_blocks
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.works_around import works_around
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.yaml_values import yaml_values
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.zone_endpoints import zone_endpoints
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.zone_plan import zone_plan
from jinja2 import Environment

from tests.unit.plugins.plugin_utils._raft.test_planner import healthy

FILTERS = Path(__file__).resolve().parents[4] / "plugins" / "filter"
HOSTVARS = {"fe1": {"one_address": "10.0.0.1", "ansible_host": "x"}, "fe2": {"ansible_host": "10.0.0.2"}, "fe3": {}}


def test_one_file_registers_every_documented_filter() -> None:
    assert [path.name for path in FILTERS.glob("*.py")] == ["collection.py"], "each further file slows every task"
    assert set(FilterModule().filters()) == {path.stem for path in FILTERS.glob("*.yml")}


def test_host_address_falls_back_to_ansible_host_and_name() -> None:
    assert [host_address(name, HOSTVARS) for name in HOSTVARS] == ["10.0.0.1", "10.0.0.2", "fe3"]


@pytest.mark.parametrize(
    ("named", "found"),
    [
        ("node2", ["node2"]),
        (" fe1 , nodes,", ["fe1", "node1", "node2"]),
        (["nodes", "node2"], ["node1", "node2"]),
        ("noed2", ["noed2"]),
        ("", []),
    ],
)
def test_members_filter_expands_host_and_group_names_to_hosts(named: Any, found: list[str]) -> None:
    """An unknown host or group name is kept, so that it can be rejected later."""
    groups = {"all": ["fe1", "node1", "node2"], "nodes": ["node1", "node2"], "empty": []}
    assert members(named, groups) == found


def test_zone_endpoints_use_host_addresses_and_the_port() -> None:
    assert zone_endpoints(HOSTVARS, HOSTVARS, "2634") == [
        {"name": "fe1", "endpoint": "http://10.0.0.1:2634/RPC2"},
        {"name": "fe2", "endpoint": "http://10.0.0.2:2634/RPC2"},
        {"name": "fe3", "endpoint": "http://fe3:2634/RPC2"},
    ]


def test_zone_plan_filter_requires_the_results_of_the_zone_member_module() -> None:
    with pytest.raises(AnsibleFilterError, match="empty"):
        zone_plan([])
    with pytest.raises(AnsibleFilterError, match="zone_member"):
        zone_plan([{"name": "fe1"}])


def test_zone_plan_filter_returns_only_plain_data_types() -> None:
    found = [
        {
            "name": f"fe{n}",
            "endpoint": f"http://10.0.0.{n}:2633/RPC2",
            "installed": True,
            "server_id": -1,
            "unit": "inactive",
            "running": None,
            "database": {"populated": False},
            "credentials": {},
        }
        for n in (1, 2, 3)
    ]
    plan = zone_plan(found)
    assert (type(plan), plan["seed"], plan["bootstrap"]) == (dict, "fe1", True)


def test_host_name_in_a_string_is_not_matched_as_a_substring() -> None:
    """`-e frontend_replace_databases=fe10` is a string, which contains the name fe1."""
    found = [healthy(0), {**healthy(1), "name": "fe10"}, healthy(2)]
    assert [item["name"] for item in zone_plan(found, "fe10")["join"]] == ["fe10"]
    assert [item["name"] for item in zone_plan(found, "fe10, fe3")["join"]] == ["fe10", "fe3"]


def test_zone_plan_filter_treats_empty_arguments_as_omitted() -> None:
    found = [healthy(rank) for rank in range(3)]
    assert zone_plan(found, None, None, None, "", None) == zone_plan(found)
    assert zone_plan(found, zone_name="Lisbon", zone_endpoint=None)["steps"][0]["endpoint"] == ""


VAULT = """---
# mine
one_db_password: 'old'   # of MariaDB
one_ca_key: |
  first
  second
other: {a: 1}
last: 'x"'
"""


def test_yaml_values_filter_preserves_the_rest_of_the_vault() -> None:
    changed = yaml_values(VAULT, {"one_db_password": 'n"w', "one_db_password_before": "old"})
    assert changed == VAULT.replace("'old'", '"n\\"w"') + 'one_db_password_before: "old"\n'
    assert yaml.safe_load(changed) == {
        **yaml.safe_load(VAULT),
        "one_db_password": 'n"w',
        "one_db_password_before": "old",
    }


@pytest.mark.parametrize("name", ["one_db_password", "one_ca_key", "other", "last", "none"])
def test_yaml_values_filter_removes_or_replaces_only_the_named_key(name: str) -> None:
    rest = {key: value for key, value in yaml.safe_load(VAULT).items() if key != name}
    assert yaml.safe_load(yaml_values(VAULT, {name: None})) == rest
    assert yaml.safe_load(yaml_values(VAULT, {name: "new"})) == {**rest, name: "new"}
    assert yaml.safe_load(yaml_values(VAULT.rstrip(), {name: None, "new": "1"})) == {**rest, "new": "1"}


def test_yaml_values_filter_adds_a_value_to_an_empty_vault() -> None:
    assert yaml_values("", {"a": "b", "c": None}) == 'a: "b"\n'


def test_yaml_error_does_not_quote_the_vault() -> None:
    with pytest.raises(AnsibleFilterError, match="line 2") as raised:
        yaml_values("a: 1\n b: secret: x\n", {})
    assert "secret" not in str(raised.value)
    with pytest.raises(AnsibleFilterError, match="expects a block mapping"):
        yaml_values("[1]", {})


def build_context(release: str = "", version: str = "", **others: str) -> Any:
    """Return a template context with the release that preflight chose and the declared version."""
    variables = {"ansible_facts": {"one_release": release}, "one_version": version, **others}
    return Environment(autoescape=True).from_string("").new_context(variables)


def test_of_series_filter_prefers_the_release_that_preflight_chose() -> None:
    assert of_series(build_context("7.4.0", "6.10"), "web") == "fireedge"
    assert of_series(build_context("6.10.5-1+standin1"), "web") == "sunstone"
    assert of_series(build_context("", "7.4"), "name") == "7.4"
    every = of_series(build_context(), "web_packages", every=True)
    assert len(every) == len(set(every)) and {"opennebula-sunstone", "opennebula-fireedge"} < set(every)
    with pytest.raises(AnsibleFilterError, match="unknown field x"):
        of_series(build_context(), "x")


def test_untested_series_inherits_the_newest_row_only_with_consent() -> None:
    context = build_context("9.2.0", one_untested_series="9.2")
    assert [of_series(context, field) for field in ("name", "web", "is_tested")] == ["9.2", "fireedge", False]
    with pytest.raises(AnsibleFilterError, match="is unknown"):
        of_series(build_context("9.4.0", one_untested_series="9.2"), "web")


def test_of_series_filter_returns_only_fields_common_to_all_releases_while_none_is_chosen() -> None:
    assert of_series(build_context(), "leader_services")[0]["unit"] == "opennebula-flow.service"
    with pytest.raises(AnsibleFilterError, match="set one_version"):
        of_series(build_context(), "web_packages")


@pytest.mark.parametrize(
    ("release", "given", "mode"),
    [
        ("7.4.0", "", "enforce"),
        ("9.2.0", "auto", "enforce"),
        ("", "", "enforce"),
        ("6.10.5", "", "record"),
        ("7.4.0", "record", "record"),
        ("6.10.5", "enforce", "enforce"),
    ],
)
def test_allow_list_is_enforced_by_default_except_on_6_10(release: str, given: str, mode: str) -> None:
    assert setting(build_context(release, one_allow_list=given, one_untested_series="9.2"), "one_allow_list") == mode


def test_workaround_is_enabled_unless_listed_as_off() -> None:
    def context_with(**variables: Any) -> Any:
        return Environment(autoescape=True).from_string("").new_context(variables)

    assert works_around(context_with(), "parting")
    assert [works_around(context_with(one_workarounds_off="parting"), name) for name in ("parting", "fence")] == [
        False,
        True,
    ]
    with pytest.raises(AnsibleFilterError, match="unknown workaround partin"):
        works_around(context_with(), "partin")
    with pytest.raises(AnsibleFilterError, match=r"choose from .*, parting, "):
        works_around(context_with(one_workarounds_off="partin"), "parting")


def test_ssh_blocks_filter_renders_known_hosts_and_authorized_keys() -> None:
    keys = {"ssh_host_key_rsa_public": "AAAr", "ssh_host_key_rsa_public_keytype": "ssh-rsa"}
    keys |= {"ssh_host_key_ed25519_public": "AAAe", "ssh_host_key_ed25519_public_keytype": "ssh-ed25519"}
    pair = {"public_key": "ssh-rsa AAAo root@somewhere"}
    hostvars = {
        "fe1": {"one_address": "10.0.0.1", "ansible_facts": keys, "__oneadmin_ssh_pair": pair},
        "fe2": {"oneadmin_ssh_address": "10.9.0.2", "ansible_facts": {}},
    }
    known = "fe1,10.0.0.1 ssh-ed25519 AAAe\nfe1,10.0.0.1 ssh-rsa AAAr\n"
    assert ssh_blocks(hostvars, "known_hosts", hostvars) == {"fe1": known, "fe2": ""}
    assert ssh_blocks(["fe1"], "authorized_keys", hostvars) == {"fe1": "ssh-rsa AAAo oneadmin@fe1"}
    pair["public_key"] = ""
    assert ssh_blocks(["fe1"], "authorized_keys", hostvars) == {"fe1": "(a new key) oneadmin@fe1"}


def test_dedicated_networks_list_only_the_hosts_that_use_them() -> None:
    shared = {"one_subnet": "192.0.2.0/24", "one_storage_subnet": "198.51.100.0/24"}
    groups = {"balancers": ["lb"], "nodes": ["node"], "ceph_hosts": ["osd"]}
    hostvars = {name: {**shared, "one_address": f"192.0.2.{n}"} for n, name in enumerate(("lb", "node", "osd"), 1)}
    environment = Environment(autoescape=True)
    environment.filters["cloud_networks"] = cloud_networks
    expression = environment.compile_expression("hostvars | cloud_networks")
    assert expression(**shared, one_migration_subnet="", one_leaving=[], groups=groups, hostvars=hostvars) == {
        "management": {"lb": "192.0.2.1", "node": "192.0.2.2", "osd": "192.0.2.3"},
        "storage": {"node": "198.51.100.2", "osd": "198.51.100.3"},
    }
