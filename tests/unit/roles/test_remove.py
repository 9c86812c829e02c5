# SPDX-License-Identifier: Apache-2.0
"""No host is removed without confirmation, whatever the --limit and however "no" is written."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from tests.unit.roles.simulated_hosts import ROOT, run_play

CONFIRM = """
- name: Run the role on the controller
  hosts: localhost
  connection: local
  gather_facts: false
  roles:
    - role: nebula.ha.remove
"""
ZONE = """
- name: Run the role on simulated hosts
  hosts: frontends
  gather_facts: false
  roles:
    - role: nebula.ha.remove
      vars:
        remove_stage: zone
"""
HOSTS = {f"fe{number}": {"one_address": f"10.0.0.{number}"} for number in range(1, 6)}


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ("remove_host=fe4,fe5 remove_confirm=no", "fe4, fe5 not removed, because 'yes' was not entered"),
        ("remove_host=cache1 remove_confirm=yes remove_last=no", "nobody could log in"),
    ],
)
def test_host_removal_is_not_confirmed_by_the_string_no(tmp_path: Path, given: str, message: str) -> None:
    caches = tmp_path / "caches.ini"
    caches.write_text("[caches]\ncache1\n")
    with pytest.raises(AssertionError, match=message):
        run_play(tmp_path, CONFIRM, HOSTS, {"all": {}}, f"--inventory={caches}", f"--extra-vars={given}")


def test_host_removal_changes_nothing_if_ansible_limit_skips_its_confirmation(tmp_path: Path) -> None:
    """Ansible's implicit localhost, which checks the confirmation, matches no --limit pattern except its own name."""
    with pytest.raises(AssertionError, match="add localhost to the limit"):
        run_play(tmp_path, CONFIRM + ZONE, HOSTS, {"all": {}}, "--limit=!fe1", "--extra-vars=remove_host=fe4,fe5")
    assert (tmp_path / "calls").read_text() == ""


def test_only_a_leaving_load_balancer_loses_its_keys_and_an_unreachable_one_is_skipped(tmp_path: Path) -> None:
    (tmp_path / "groups.ini").write_text("[balancers]\nfe1\nfe3\nfe4\n[leaving]\nfe3\nfe4\nfe5\n")
    plays = yaml.safe_load((ROOT / "playbooks/remove.yml").read_text())
    play = yaml.safe_dump([{**one, "become": False} for one in plays if one.get("hosts") == "leaving"])
    results = {"all": {}, "fe3": {"down": []}}
    calls = run_play(tmp_path, play, HOSTS, results, f"--inventory={tmp_path / 'groups.ini'}")
    deleted = {(host, given["path"]) for host, _module, given in calls if given.get("state") == "absent"}
    balancer = yaml.safe_load((ROOT / "roles/balancer/vars/main.yml").read_text())
    settings, state, certificate, key = (
        balancer[f"__balancer_{name}"] for name in ("acme_settings", "acme_state", "certificate", "key")
    )
    drafts = (f"{certificate}.tmp", f"{key}.tmp", f"{key}.new", f"{certificate}.series.tmp")
    assert deleted == {("fe4", path) for path in (settings, state, certificate, key, f"{certificate}.series", *drafts)}
    assert next(module for host, module, _given in calls if host == "fe4") == "service"


def test_no_host_is_removed_while_vms_may_have_an_old_ceph_key(tmp_path: Path) -> None:
    (tmp_path / "ceph.ini").write_text("[ceph_hosts]\nfe1\n")
    given = "--extra-vars=remove_host=fe4,fe5 remove_confirm=yes secrets_rotation_began=20270103T120000Z"
    with pytest.raises(AssertionError, match="First finish the rotation"):
        run_play(tmp_path, CONFIRM, HOSTS, {"all": {}}, f"--inventory={tmp_path / 'ceph.ini'}", given)
