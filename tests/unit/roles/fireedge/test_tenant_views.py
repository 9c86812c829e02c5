# SPDX-License-Identifier: Apache-2.0
"""The preload script that adjusts the views, in a server that responds as Express does."""

from __future__ import annotations

import json
import os
import subprocess
from typing import Any

import pytest

from tests.unit.roles.simulated_hosts import ROOT

SERVER = """
const http = require('http')
const express = { __proto__: http.ServerResponse.prototype, json(body) { this.end(JSON.stringify(body)) } }
const server = http.createServer((_, response) => {
  Object.setPrototypeOf(response, express).json(JSON.parse(process.argv[1]))
})
server.listen(0, '127.0.0.1', () => {
  const url = `http://127.0.0.1:${server.address().port}/fireedge/api/${process.argv[2]}?zone=0`
  http.get(url, { agent: false }, (answer) => answer.on('end', () => server.close()).pipe(process.stdout))
})
"""
PAGES = [
    {
        "resource_name": "VM",
        "actions": {"migrate": True, "reboot": True, "backup": True, "restore": False},
        "info-tabs": {
            "storage": {"actions": {"disk_saveas": {"enabled": True}, "resize_disk": False}},
            "backup": {"enabled": True, "actions": None},
        },
    },
    {"resource_name": "IMAGE", "panel": {"actions": {"chown": True}}},
    {"resource_name": "KUBERNETES"},
]


def respond(body: object, backups: bool = True, route: str = "sunstone/views", **settings: str) -> Any:
    command = ["node", f"--require={ROOT}/roles/fireedge/files/tenant_views.js", "-e", SERVER, json.dumps(body), route]
    environment = {"PATH": os.environ["PATH"], "FIREEDGE_OWNER_BACKUPS": json.dumps(backups), **settings}
    return json.loads(subprocess.run(command, env=environment, capture_output=True, text=True, check=True).stdout)


@pytest.fixture(scope="module")
def views() -> Any:
    return respond({"data": {"views": dict.fromkeys(("user", "groupadmin", "admin", "custom"), PAGES)}})["data"][
        "views"
    ]


def test_user_is_offered_only_what_oned_permits(views: Any) -> None:
    vm, image = views["user"]
    assert vm["actions"] == {"migrate": False, "reboot": True, "backup": True, "restore": True}
    assert vm["info-tabs"]["backup"]["actions"] == {"backup-configure": True}
    assert image["panel"]["actions"] == {"chown": False}


def test_group_admin_keeps_chown_and_gets_the_renamed_actions(views: Any) -> None:
    vm, image = views["groupadmin"]
    assert vm["info-tabs"]["storage"]["actions"].items() >= {"disk-saveas": True, "disk-resize": False}.items()
    assert image["panel"]["actions"] == {"chown": True}


def test_other_views_are_unchanged(views: Any) -> None:
    assert views["admin"] == views["custom"] == PAGES


def test_backups_are_not_offered_in_a_cloud_without_them() -> None:
    actions = respond({"data": {"views": {"user": PAGES}}}, backups=False)["data"]["views"]["user"][0]["actions"]
    assert (actions["backup"], actions["restore"]) == (False, False)


def test_error_response_is_unchanged() -> None:
    assert respond({"id": 401}) == {"id": 401}


def test_reservations_stay_but_snapshots_of_roles_and_new_admins_go() -> None:
    offered = {"VIRTUAL-NETWORK": "reserve_dialog", "SERVICE": "disk-snapshot-revert", "GROUP": "edit_admins"}
    pages = [{"resource_name": page, "actions": {action: True}} for page, action in offered.items()]
    adjusted = respond({"data": {"views": {"groupadmin": pages}}})["data"]["views"]["groupadmin"]
    assert [name for page in adjusted for name, enabled in page["actions"].items() if enabled] == ["reserve_dialog"]


def test_no_view_offers_snapshots_of_roles() -> None:
    actions = {"snapshot-create": True, "reboot": True}
    pages = [{"resource_name": page, "info-tabs": {"tab": {"actions": actions}}} for page in ("SERVICE", "VM")]
    adjusted = respond({"data": {"views": {"admin": pages, "custom": pages}}})["data"]["views"]
    for service, vm in (adjusted["admin"], adjusted["custom"]):
        assert service["info-tabs"]["tab"]["actions"] == {"snapshot-create": False, "reboot": True}
        assert vm == pages[1]


def test_unlisted_fields_are_disabled_only_while_the_list_refuses_them() -> None:
    def list_restricted(**settings: str) -> Any:
        config = {"data": {"VM_RESTRICTED_ATTR": "PCI"}}
        return respond(config, True, "system/config", **settings)["data"]["VM_RESTRICTED_ATTR"]

    assert list_restricted(FIREEDGE_ALLOW_LIST="record") == "PCI"
    restricted = list_restricted(FIREEDGE_ALLOW_LIST="enforce", FIREEDGE_ALLOW_LIST_EXTRA="vm/OS/BOOTLOADER")
    assert {"PCI", "OS/UUID", "OS/BOOTLOADER"} & set(restricted) == {"PCI", "OS/UUID"}
