# SPDX-License-Identifier: Apache-2.0
"""Workarounds are enabled by default and disabled by name: the hosts' configuration with and without each."""

from __future__ import annotations

import json
import re
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.workarounds import NAMES, TABLE

from tests.unit.roles.simulated_hosts import ROOT, run_play

PLAY = """
- name: Configure simulated front-ends
  hosts: frontends
  gather_facts: false
  roles:
    - nebula.ha.logs
    - nebula.ha.reset_guard
    - nebula.ha.frontend
    - nebula.ha.health_agent
    - nebula.ha.leader_services
    - nebula.ha.sunstone
    - nebula.ha.vm_logs
    - nebula.ha.fireedge
"""
# The workarounds that each host disables, written as users would.
OFF: dict[str, Any] = {
    "fe1": "",
    "fe2": "reset-guard, fence, parting, lost_uploads, fireedge_sessions, vm-logs",
    "fe3": ["return_guard", "oned_stop", "sunstone_routes", "logs", "qemu_parallel", "datastore_guard"],
}
OFF["fe3"] += ["restricted_attributes", "disk_guard", "log_access", "fireedge_commands", "showback"]
OFF["fe3"] += ["owner_backup", "purge_index", "scan_indexes", "keep_applied", "api_gate", "oned_start"]
OFF["fe3"] += ["fireedge_consoles", "fireedge_workers", "fireedge_updates", "pre_vote", "kept_vlans"]
OFF["fe3"] += ["missed_writes", "restarted_terms"]

# test_patches.py tests the workarounds that are only rows in the table of patches.
IN_PLAY = set(NAMES) - {row.name for row in TABLE if row.roles == ("patches",) or "backup" in row.roles}
IN_PLAY -= {"datastore_capacity", "volatile_disks", "onegate_json", "stale_domains"}
VARIABLES = {"one_version": "7.4", "vm_logs_web_servers": ["web1"]}


class HostConfig:
    """One host's configuration: its files by name, its running and stopped units, and its nftables tables."""

    def __init__(self, calls: list[tuple[str, dict[str, Any]]]) -> None:
        self.files: dict[str, str] = {}
        self.running: set[str] = set()
        self.stopped: set[str] = set()
        self.tables = {given["name"] for module, given in calls if module == "nft_table"}
        self.schema = dict(calls)["zone_schema"]
        self.oned_urls = [
            given["settings"][path]["settings"]["one_xmlrpc"]
            for path in ("/etc/one/oneflow-server.conf", "/etc/one/onegate-server.conf")
            for _module, given in calls
            if path in given.get("settings", ())
        ]
        self.drivers = [
            section["values"]["ARGUMENTS"]
            for module, given in calls
            if module == "oned_conf"
            for section in given.get("files", [{}])[0].get("sections", [])
            if section["name"] == "VM_MAD" and "ARGUMENTS" in section["values"]
        ]
        self.datastore_driver = next(
            given["files"][0]["settings"]["DATASTORE_MAD"]["EXECUTABLE"]
            for module, given in calls
            if module == "oned_conf"
        )
        self.restricted = {
            section["value"]
            for module, given in calls
            if module == "oned_conf"
            for section in given.get("files", [{}])[0].get("sections", [])
            if section["name"] == "VM_RESTRICTED_ATTR" and section.get("state") != "absent"
        }
        self.admin_operations = dict(calls)["oned_conf"]["files"][0]["admin_operations"]
        self.patches = {row["name"]: row.get("enabled") for row in dict(calls)["patches"]["table"]}
        for _module, given in calls:
            found = given.get("files")
            self.files |= found if isinstance(found, dict) else {}
            self.running |= set(given.get("units", ()))
            self.stopped |= set(given.get("stopped", ())) - set(given.get("units", ()))

    def text(self, name: str) -> str:
        (text,) = (text for path, text in self.files.items() if path.endswith(name))
        return text

    def enabled_workarounds(self) -> set[str]:
        """Return the workarounds that are enabled on the host."""
        guard, oned = self.text("nebula-guard.conf"), self.text("opennebula.service.d/nebula-ha.conf")
        agent = json.loads(self.text("health-agent.json"))
        fence = agent["fence_file"]
        routes = self.text("nebula_uploads.rb") + self.text("nebula_consoles.rb")
        found = {
            "reset_guard": ("nebula_ha_reset_guard" in self.tables, "nebula-reset-guard" not in self.stopped),
            "return_guard": (agent["return_guard"],),
            "missed_writes": (self.schema["watch_effects"], agent["rebuild_directory"] != "", "copy.sql.gz" in guard),
            "restarted_terms": (self.schema["keep_term"],),
            "fence": ("nebula-fence.path" in self.running, "nebula-fence.path" not in self.stopped, fence != ""),
            "pre_vote": (agent["pre_vote"],),
            "oned_start": ("restart nebula-oned-start" in oned, "stop nebula-oned-start" in oned),
            "oned_stop": ("KillMode=mixed" in oned, "TimeoutStopSec=5" in self.text("flow.service.d/nebula-ha.conf")),
            "lost_uploads": ("ConditionPathExists=!/\n" not in self.text("nebula-lost-uploads.service"),),
            "sunstone_routes": ("post '/upload'" in routes, "build_conf_locals" in routes),
            "purge_index": (self.schema["purge_index"],),
            "scan_indexes": (self.schema["scan_indexes"],),
            "keep_applied": (self.schema["keep_applied"],),
            "parting": ("ExecStop=" in guard,),
            "fireedge_sessions": ("/shared_logins.js" in self.text("fireedge.service.d/nebula-ha.conf"),),
            "vm_logs": (
                "/vm_logs.js" in self.text("fireedge.service.d/nebula-ha.conf"),
                "nebula-vm-logs.service" in self.running,
                "nebula-vm-logs.service" not in self.stopped,
            ),
            "qemu_parallel": (self.drivers == ["-t 15 -r 0 kvm -p"],),
            "datastore_guard": (self.datastore_driver != "one_datastore", self.datastore_driver in self.files),
            "restricted_attributes": ("NEBULA_HA_PRIORITY" in self.restricted, "NIC/PHYDEV" in self.restricted),
            "log_access": ("/log_access.js" in self.text("fireedge.service.d/nebula-ha.conf"),),
            "fireedge_commands": ("/user_commands.js" in self.text("fireedge.service.d/nebula-ha.conf"),),
            "fireedge_consoles": ("/consoles.js" in self.text("fireedge.service.d/nebula-ha.conf"),),
            "fireedge_workers": ("/worker_pool.js" in self.text("fireedge.service.d/nebula-ha.conf"),),
            "fireedge_updates": ("/live_updates.js" in self.text("fireedge.service.d/nebula-ha.conf"),),
            "disk_guard": (self.patches["disk_guard"], "TEMPLATE_ID" in self.restricted),
            "owner_backup": (self.admin_operations == [],),
            "showback": (
                "calculate --start" in self.text("service.d/nebula-showback.conf"),
                "Persistent=false" in self.text("timer.d/nebula-showback.conf"),
            ),
            "api_gate": ("nebula_ha_api_redirect" in self.tables, *(":2652/" in url for url in self.oned_urls)),
            "kept_vlans": (json.loads(self.text("api-gate.json"))["keeps_vlans"],),
            "logs": ("nebula-logs.timer" in self.running, "nebula-logs.timer" not in self.stopped),
        }
        assert set(found) == IN_PLAY
        assert [name for name, signs in found.items() if len(set(signs)) > 1] == [], "only partly disabled"
        return {name for name, signs in found.items() if all(signs)}


@pytest.fixture(scope="module")
def configs(tmp_path_factory: pytest.TempPathFactory) -> dict[str, HostConfig]:
    hosts = {name: {"one_address": f"192.0.2.{name[2:]}", "one_workarounds_off": off} for name, off in OFF.items()}
    results = {"all": {"nft_table": [{"current": True, "ready": True, "written": []}]}}
    calls = run_play(tmp_path_factory.mktemp("play"), PLAY, hosts, results, "--tags=configure", **VARIABLES)
    return {name: HostConfig([(module, given) for host, module, given in calls if host == name]) for name in OFF}


def test_workarounds_are_enabled_unless_disabled_by_name(configs: dict[str, HostConfig]) -> None:
    assert configs["fe1"].enabled_workarounds() == IN_PLAY
    assert configs["fe2"].enabled_workarounds() == set(OFF["fe3"])
    assert configs["fe3"].enabled_workarounds() == {
        *("reset_guard", "fence", "parting", "lost_uploads", "fireedge_sessions", "vm_logs")
    }


def test_nothing_that_oned_or_the_forms_add_to_a_users_request_is_restricted(configs: dict[str, HostConfig]) -> None:
    # In 7.4.0: Datastore::disk_attribute for a system datastore, and FireEdge's AttachDiskForm and AttachNicForm.
    added = {
        "DISK": "DATASTORE DATASTORE_ID TM_MAD CLUSTER_ID DISK_TYPE DRIVER FORMAT CEPH_CONF CEPH_SECRET CEPH_USER "
        "POOL_NAME IMAGE IMAGE_ID IMAGE_UID IMAGE_UNAME IMAGE_STATE TYPE TARGET SERIAL",
        "NIC": "NETWORK NETWORK_ID NETWORK_UID NETWORK_UNAME NETWORK_MODE SECURITY_GROUPS GUEST_MTU VIRTIO_QUEUES",
    }
    assert not configs["fe1"].restricted & {f"{kind}/{name}" for kind, names in added.items() for name in names.split()}


def test_roles_use_exactly_the_workarounds_that_the_workaround_table_lists() -> None:
    files = [path for kind in ("defaults", "vars", "tasks", "templates") for path in ROOT.glob(f"roles/*/{kind}/*.*")]
    queried = {
        (name, path.parents[1].name)
        for path in files
        for name in re.findall(r"'(\w+)' \| nebula\.ha\.works_around", path.read_text(encoding="utf-8"))
    }
    named = {(row.name, role) for row in TABLE if row.name for role in row.roles}
    assert queried <= named
    assert {name for name, _role in queried} == set(NAMES)


def test_page_on_upstream_bugs_documents_every_workaround() -> None:
    page = (ROOT / "roles/patches/DEFECTS.md").read_text(encoding="utf-8")
    numbers = re.findall(r"^(?:## )?(\d+)\. ", page, re.MULTILINE)
    assert [int(number) for number in numbers] == [row.number for row in TABLE]
