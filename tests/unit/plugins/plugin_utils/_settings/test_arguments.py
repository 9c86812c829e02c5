# SPDX-License-Identifier: Apache-2.0
"""No playbook acts on an argument that Ansible has damaged."""

import re
from pathlib import Path

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.arguments import check_arguments

from tests.support.drift.play import ROOT, run


@pytest.mark.parametrize("value", ["/srv/secret 2026", r"C:\temp\secret.xlsx", r"'D:\xdata\secret'", "a=b secret"])
def test_damaged_argument_is_refused_without_its_value(value):
    (error,) = check_arguments(["restore_vm=web", f"restore_file={value}"])
    assert """-e '{"restore_file": "VALUE"}'""" in error
    assert "secret" not in error


@pytest.mark.parametrize("argument", ["a=1 vm=web 2", "a='x y'  vm=web 2 3 b=1", r"a=1 vm=C:\temp b=1"])
def test_damaged_variable_is_named_among_several(argument):
    (error,) = check_arguments([argument])
    assert "-e vm=" in error


def test_whole_arguments_pass():
    given = ["", "a=1 b=2 ", "a='b c'", "a={{ b }}", r"a=C:\Users\\temp", "@my file.yml", r'{"a": "C:\\temp 2\n"}']
    assert not list(check_arguments(given))


def find_first_plays(path):
    """Yield each play that a playbook can begin with: the name of an imported playbook may be an expression."""
    play = next(one for one in yaml.safe_load(path.read_text()) if one["name"] != "Load the inventory")
    if not (target := play.get("import_playbook")):
        yield play
    elif not target.endswith(".yml"):
        yield from find_first_plays(ROOT / f"playbooks/{target.split('.')[-1]}.yml")
    else:
        for name in re.findall(r"'(\w+)'", target) or [""]:
            yield from find_first_plays(path.parent / re.sub(r"{{.*}}", name, target))


@pytest.mark.parametrize("path", sorted(ROOT.glob("playbooks/*.yml")), ids=lambda path: path.stem)
def test_first_play_checks_the_arguments(path):
    assert {"nebula.ha.hosts" in play["hosts"] for play in find_first_plays(path)} == {True}


def test_playbook_stops_before_its_first_task():
    done = run("nebula.ha.restore", Path("localhost,"), "-e", "restore_vm=web 2")
    assert done.returncode
    assert "dropped words of `-e restore_vm" in done.stderr
