# SPDX-License-Identifier: Apache-2.0
"""recover and restore import site with a condition. Ansible still evaluates each task's loop and delegate_to."""

from .simulated_hosts import run_play

PLAY = """
- import_playbook: nebula.ha.site
  when: not ansible_check_mode
"""
GROUPS = ("nodes", "balancers", "one_web_hosts", "caches", "ceph_hosts")


def test_site_imported_with_a_false_condition_succeeds_without_calling_a_module(tmp_path):
    inventory = tmp_path / "more.ini"
    inventory.write_text("".join(f"[{group}]\nfe1\n" for group in GROUPS))
    assert run_play(tmp_path, PLAY, {"fe1": {}}, {"all": {}}, "--check", "-i", str(inventory)) == []
