# SPDX-License-Identifier: Apache-2.0
"""The tag of a part of site.yml runs that part and no other."""

import json
import re

import yaml

from .simulated_hosts import ROOT, run_play

PARTS = [entry for entry in yaml.safe_load((ROOT / "playbooks/site.yml").read_text()) if "tags" in entry]


def test_run_that_skips_any_part_counts_as_incomplete():
    known = yaml.safe_load((ROOT / "roles/one/vars/main.yml").read_text())["__one_part_tags"]
    assert {tag for part in PARTS for tag in part["tags"]} == set(known)


def test_tags_run_their_parts_with_included_tasks_and_leave_out_an_absent_host(tmp_path):
    plays = [{**part, "import_playbook": str(ROOT / "playbooks" / part["import_playbook"])} for part in PARTS]
    groups = ("nodes", "caches", "balancers", "one_web_hosts")
    (tmp_path / "groups.ini").write_text("".join(f"[{group}]\nfe1\nfe2\n" for group in groups))
    calls = run_play(
        tmp_path,
        json.dumps(plays),
        {"fe1": {"one_address": "10.0.0.1"}, "fe2": {"one_address": "10.0.0.2"}},
        {"all": {}},
        f"--inventory={tmp_path / 'groups.ini'}",
        "--tags=resources,backups",
        one_groups={"red": {}},
        __preflight_machines={"absent": ["fe1"], "clocks_differ": False},
    )
    assert [call[:2] for call in calls] == [("fe2", "resources"), ("fe2", "rebalancing"), ("fe2", "service")]
    output = (tmp_path / "output").read_text()
    assert re.findall(r"^\[(\d+)/", output, re.MULTILINE) == [str(number + 1) for number in range(len(PARTS))]
    assert output.count("skipped") == len(PARTS) - 2
    assert "adopt" not in output and "WARNING" not in output
