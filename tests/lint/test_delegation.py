# SPDX-License-Identifier: Apache-2.0
"""No task makes ten hosts connect to one at once, the default limit of sshd's MaxStartups and MaxSessions."""

from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[2]
SSHD_LIMIT = 10
# Task files that always run on fewer hosts at once than the limit.
BOUNDED = (
    "roles/frontend/tasks/steps/",  # a zone has at most nine front-ends
    "roles/maintain/tasks/",  # run with serial: 1
    *(
        f"roles/host_network/tasks/{name}.yml" for name in ("turn", "before_turn", "after_turn")
    ),  # run on one host at a time
)
CHILDREN = ("block", "rescue", "always", "pre_tasks", "tasks", "post_tasks", "handlers")


def find_fan_ins(entries, inherited):
    """Yield the names of the delegated tasks that any number of hosts may run at once."""
    for entry in entries or ():
        applied = [value["apply"] for key, value in entry.items() if "include_" in key and "apply" in value]
        keywords = {**inherited, **{key: entry[key] for key in entry if key not in CHILDREN}, **dict(*applied)}
        children = [child for key in CHILDREN for child in entry.get(key, ())]
        limited = keywords.get("run_once") is True or any(
            keywords.get(key) in range(1, SSHD_LIMIT) for key in ("throttle", "serial")
        )
        if children:
            yield from find_fan_ins(children, keywords)
        elif keywords.get("delegate_to", "localhost") != "localhost" and not limited:
            yield keywords["name"]


def test_delegated_tasks_run_once_or_are_throttled():
    paths = [*ROOT.glob("roles/*/tasks/**/*.yml"), *ROOT.glob("roles/*/handlers/*"), *ROOT.glob("playbooks/**/*.yml")]
    names = [str(path.relative_to(ROOT)) for path in paths]
    found = [(name, task) for name in names for task in find_fan_ins(yaml.safe_load((ROOT / name).read_text()), {})]
    assert [(name, task) for name, task in found if not name.startswith(BOUNDED)] == []
    assert [prefix for prefix in BOUNDED if not any(name.startswith(prefix) for name, _task in found)] == []


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("{name: a, delegate_to: fe1}", ["a"]),
        ("{name: a, delegate_to: fe1, throttle: 10}", ["a"]),
        ("{delegate_to: fe1, block: [{name: a, throttle: 5}], rescue: [{name: b}]}", ["b"]),
        ("{run_once: true, block: [{name: a, delegate_to: fe1}]}", []),
        ("{name: a, include_tasks: {file: b.yml, apply: {delegate_to: fe1}}}", ["a"]),
        ("{hosts: nodes, tasks: [{name: a, delegate_to: fe1}, {name: b, delegate_to: localhost}]}", ["a"]),
    ],
)
def test_unthrottled_delegation_is_detected(text, expected):
    assert list(find_fan_ins([yaml.safe_load(text)], {})) == expected
