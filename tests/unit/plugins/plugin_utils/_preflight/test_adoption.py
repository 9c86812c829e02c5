# SPDX-License-Identifier: Apache-2.0
"""Preflight on the hosts of a cloud from one-deploy, miniONE or OpenNebula's guide."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.releases import PackageHost
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.host_settings import Settings
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.hosts import check_hosts, collect_host_warnings
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.releases import PackageSettings, select_release

from .inventories import hosts, list_errors
from .test_hosts import MANUAL_INSTALL, host_facts

VIRTUAL_IP = "192.0.2.10"
SETTINGS = Settings(
    version="6.10.5",
    adopt=True,
    floating=VIRTUAL_IP,
    addresses={f"fe{number}": f"192.0.2.1{number}" for number in (1, 2, 3)},
    parts={"fe1": ["frontends", "nodes"], "fe2": ["frontends", "balancers"], "fe3": ["frontends", "balancers"]},
)
ONE_DEPLOY = {
    **MANUAL_INSTALL,
    "opennebula__servers": [{"name": name, "endpoint": f"http://{name}:2633/RPC2"} for name in SETTINGS.addresses],
    "opennebula__hook_address": VIRTUAL_IP,
}
SQLITE = {
    "opennebula__version": "6.10.5-1",
    "opennebula__sqlite": True,
    "opennebula__database": {"BACKEND": "sqlite"},
    "opennebula__oneadmin_password_fits": True,
    "opennebula__local_files": True,
}


def list_messages(first: dict[str, Any], others: dict[str, Any], settings: Settings = SETTINGS) -> list[str]:
    found = {"fe1": host_facts(1, **first), "fe2": host_facts(2, **others), "fe3": host_facts(3, **others)}
    return [finding.sentence for finding in check_hosts(found, settings)] or collect_host_warnings(found, settings)


def test_one_deploy_zone_passes_while_its_leader_holds_the_virtual_ip() -> None:
    assert list_messages({**ONE_DEPLOY, "addresses": ["192.0.2.11", VIRTUAL_IP]}, ONE_DEPLOY) == []


def test_virtual_ip_on_a_front_end_without_hooks_passes_only_during_an_adoption() -> None:
    unhooked = {**ONE_DEPLOY, "opennebula__hook_address": ""}
    holder = {**unhooked, "addresses": ["192.0.2.11", VIRTUAL_IP]}
    assert list_messages({**holder, "opennebula__adopting": True}, unhooked) == []
    assert "is not a load balancer" in list_messages(holder, unhooked)[0]


def test_other_virtual_ip_than_the_hooks_address_gets_a_warning() -> None:
    (warning,) = list_messages(ONE_DEPLOY, ONE_DEPLOY, replace(SETTINGS, floating="192.0.2.99"))
    assert f"set one_virtual_ip: {VIRTUAL_IP}" in warning


@pytest.mark.parametrize(
    "changes",
    [
        {"free_mb": {"/var/lib": 1600}},
        {"opennebula__db_password_fits": False, "opennebula__database": {"BACKEND": "sqlite", "USER": "unused"}},
        {"database__names": ["opennebula"], "database__ours": True, "database__populated": True},
    ],
    ids=["little free space", "unused MariaDB settings", "interrupted conversion"],
)
def test_sqlite_front_end_with_local_disks_and_blank_hosts_passes(changes: dict[str, Any]) -> None:
    assert list_messages({**SQLITE, **changes}, {}) == []


def test_sqlite_zone_beside_another_zone_is_refused_although_the_passwords_match() -> None:
    (error,) = list_messages(SQLITE, ONE_DEPLOY)
    assert "also a zone on fe2, fe3" in error and "move /var/lib/one/one.db away" in error
    assert len(list_messages(SQLITE, SQLITE)) == 3


@pytest.mark.parametrize(
    ("changes", "settings", "phrase"),
    [
        ({}, {"adopt": False}, "set one_adopt: true"),
        ({"opennebula__oneadmin_password_fits": False}, {}, "store that password in the vault"),
        ({"opennebula__other_login": True}, {}, "write oneadmin:PASSWORD there"),
        (
            {"opennebula__database": {"BACKEND": "mysql", "DB_NAME": "opennebula"}},
            {"images_without_share": True},
            "would start empty",
        ),
        ({"opennebula__database": {"BACKEND": "mysql", "SERVER": "192.0.2.80"}}, {}, "requires a local MariaDB"),
        ({}, {"share": "nas:/one"}, "would hide the images and VMs"),
    ],
)
def test_adoption_that_would_lose_data_or_access_is_refused(
    changes: dict[str, Any], settings: dict[str, Any], phrase: str
) -> None:
    (message,) = list_messages({**SQLITE, **changes}, {}, replace(SETTINGS, **settings))
    assert message.startswith("fe1: ") and phrase in message


@pytest.mark.parametrize("version", ["", "7.4"])
@pytest.mark.parametrize(
    ("installed", "fix"), [("7.2.0-1", "upgrade the cloud to 7.4 first"), ("8.0.0-1", "use a newer release")]
)
def test_unsupported_series_is_refused_with_the_way_to_a_supported_one(version: str, installed: str, fix: str) -> None:
    machines = {"fe1": PackageHost({"opennebula": installed}, frontend=True, zone=True)}
    (finding,) = select_release(PackageSettings(version, "upstream"), machines, {}).faults
    assert finding.fix.startswith(fix)


@pytest.mark.parametrize("ours", [False, True], ids=["first run", "resumed run"])
def test_weak_password_may_differ_from_the_vault_only_in_an_adoption(ours: bool) -> None:
    differing = {**ONE_DEPLOY, "opennebula__ours": ours, "opennebula__db_password_fits": False}
    weak = {**differing, "opennebula__db_password_weak": True}
    (warning,) = list_messages(weak, weak)
    assert "replaces it with one_db_password" in warning
    assert len(list_messages(weak, weak, replace(SETTINGS, adopt=False))) == 3
    assert all("different password" in message for message in list_messages(differing, differing))


def test_weak_password_in_the_vault_is_refused_with_the_way_to_replace_it() -> None:
    (finding,) = list_errors(hosts(one_db_password="opennebula", one_adopt=True))
    assert "replaces the adopted cloud's weak password" in finding.fix
