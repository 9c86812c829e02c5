# SPDX-License-Identifier: Apache-2.0
"""A host that is removed stops the units of its groups' roles, and no others."""

from __future__ import annotations

import yaml
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.leaving_units import COLLECTION, leaving_units

MONITORING = [
    f"nebula-{name}.service" for name in ("alertmanager", "prometheus", "exporter", "probes", "node-exporter")
] + ["nebula-status.socket"]
BASE = ["nebula-firewall", "nebula-clock-wait", "nebula-restart-reset.timer"]


def test_units_stop_in_reverse_start_order() -> None:
    units = leaving_units(["frontends", "balancers", "all"])
    assert units[: len(MONITORING) + 2] == [*MONITORING, "nebula-backup.service", "keepalived"]
    assert units.index("opennebula") < units.index("mariadb")
    assert units[-len(BASE) :] == BASE
    assert len(units) == len(set(units))


def test_removing_a_cache_host_stops_only_the_cache_units() -> None:
    # The VM filter's role reads every host's MAC addresses. Its units do not exist on a cache.
    filters = ["nebula-vm-filter.service", "nebula-vm-filter-sync.service"]
    assert leaving_units(["caches"]) == [*MONITORING, *filters, "memcached", *BASE]


def test_removing_a_host_stops_the_units_of_every_role() -> None:
    listed = {unit for path in COLLECTION.glob("roles/*/meta/leaving.yml") for unit in yaml.safe_load(path.read_text())}
    assert set(leaving_units(["frontends", "one_web_hosts", "balancers", "caches", "nodes"])) == listed
    assert {"opennebula-fireedge", "opennebula-sunstone"} <= set(leaving_units(["one_web_hosts"]))
    assert leaving_units(["all"]) == []


def test_remove_playbook_reconfigures_ssh_users_before_it_deletes_the_hosts_keys() -> None:
    plays = yaml.safe_load((COLLECTION / "playbooks/remove.yml").read_text())
    updates = [play for play in plays if "one_leaving" in play.get("vars", {})]
    imports = [task["ansible.builtin.import_role"] for play in updates for task in play.get("tasks", [])]
    roles = [role["name"].removeprefix("nebula.ha.") for role in imports]
    assert {"vm_failover", "vm_filter", "vm_logs", "resources", "uploads"} <= set(roles[: roles.index("oneadmin_ssh")])


def test_remove_playbook_checks_health_only_after_all_removal_steps() -> None:
    plays = yaml.safe_load((COLLECTION / "playbooks/remove.yml").read_text())
    assert [play for play in plays if play.get("import_playbook") == "nebula.ha.health"] == plays[-1:]
