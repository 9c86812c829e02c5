# SPDX-License-Identifier: Apache-2.0
"""Security groups and the resources that name them, against an in-memory oned."""

import pytest

from tests.support.doubles.accounts import AccountZone, Record
from tests.support.doubles.oned import SESSION

SSH = {"PROTOCOL": "TCP", "RULE_TYPE": "INBOUND", "RANGE": "22"}
USERS = {
    "networks": {"lan": {"SECURITY_GROUPS": ["remote access"]}},
    "templates": {"small": {"NIC": {"NETWORK": "lan", "SECURITY_GROUPS": "remote access, 7"}}},
}


@pytest.fixture
def zone():
    with AccountZone() as oned:
        oned.pools["secgroup"].append(Record("default"))
        yield oned


@pytest.fixture
def declare(run, zone, tmp_path):
    (tmp_path / "auth").write_text(SESSION)
    return lambda **options: run("resources", port=zone.port, auth_file=str(tmp_path / "auth"), **options)


def test_networks_and_nics_get_the_id_of_a_new_group(declare, zone):
    options = {"security_groups": {"remote access": {"RULE": SSH}}, **USERS}
    results = [declare(check=check, **options) for check in (True, False, False)]
    assert [(one["failed"], one["changed"]) for one in results] == [(False, True), (False, True), (False, False)]
    assert zone.pools["vn"][0].template["SECURITY_GROUPS"] == "1"
    assert zone.pools["template"][0].template["NIC"]["SECURITY_GROUPS"] == "1,7"


def test_key_that_is_removed_from_a_rule_is_removed_in_the_zone(declare, zone):
    declare(security_groups={"ssh": {"RULE": {**SSH, "IP": "192.0.2.0/24"}}})
    assert declare(security_groups={"ssh": {"RULE": SSH}})["updated"] == ["rules of the security group ssh"]
    assert zone.pools["secgroup"][1].template["RULE"] == SSH


def test_resource_is_not_created_without_its_group_or_with_another_users(declare, zone):
    zone.pools["user"].append(Record("mallory"))
    zone.pools["secgroup"].append(Record("remote access", uid=1))
    result = declare(**USERS)
    assert result["failed"] and "names the security group remote access" in result["failures"][0]
    assert (zone.pools["template"], zone.pools["vn"][0].template) == ([], {})
