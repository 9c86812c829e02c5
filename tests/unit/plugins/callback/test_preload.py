# SPDX-License-Identifier: Apache-2.0
"""The preload callback: filters are loaded once, and module payloads are left alone."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[4]
FILTER = """\
from pathlib import Path
with Path(__file__).with_name("loads").open("a") as log:
    log.write("x")
class FilterModule:
    def filters(self):
        return {"same": lambda value: value}
"""
PLAY = """\
- hosts: all
  connection: local
  gather_facts: false
  tasks:
    - ansible.builtin.assert: {that: "1 | scratch.it.same == 1"}
    - ansible.builtin.assert: {that: "2 | scratch.it.same == 2"}
"""
MODULE = """\
#!/usr/bin/python
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.scratch.it.plugins.module_utils import word
module = AnsibleModule({})
module.exit_json(word=word.WORD, file=word.__file__.rpartition("/")[2])
"""
MODULE_PLAY = """\
- hosts: all
  connection: local
  gather_facts: false
  tasks:
    - scratch.it.say:
      register: said
    - ansible.builtin.debug: {msg: "{{ said.word }} from {{ said.file }}"}
"""


def run_playbook(directory: Path, play: str, options: str) -> str:
    (directory / "play.yml").write_text(play)
    (directory / "ansible.cfg").write_text(
        f"[defaults]\ncollections_path = {directory}:{ROOT}/.cache/collections\ncallbacks_enabled = nebula.ha.preload\n"
        f"[callback_preload]\n{options}\n"
    )
    environment = os.environ | {
        "ANSIBLE_CONFIG": str(directory / "ansible.cfg"),
        "ANSIBLE_HOME": str(directory / "home"),
    }
    done = subprocess.run(
        [Path(sys.executable).with_name("ansible-playbook"), "--inventory", "a,b,", "play.yml"],
        env={**environment, "ANSIBLE_PYTHON_INTERPRETER": sys.executable},
        cwd=directory,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.parametrize(
    ("filters", "loads"),
    [("there.is.none, scratch.it.same", 1), ("nebula.ha.host_address", 4)],
)
def test_filters_are_loaded_once_for_all_tasks_of_all_hosts(tmp_path: Path, filters: str, loads: int) -> None:
    directory = tmp_path / "ansible_collections/scratch/it/plugins/filter"
    directory.mkdir(parents=True)
    (directory / "same.py").write_text(FILTER)
    run_playbook(tmp_path, PLAY, f"filters = {filters}")
    assert len((directory / "loads").read_text()) == loads


def test_modules_are_sent_as_source_even_if_the_callback_option_compiled_is_set(tmp_path: Path) -> None:
    plugins = tmp_path / "ansible_collections/scratch/it/plugins"
    for path, text in {"modules/say.py": MODULE, "module_utils/word.py": "WORD = 'first'"}.items():
        (plugins / path).parent.mkdir(parents=True)
        (plugins / path).write_text(text)
    assert 'first from word.py"' in run_playbook(tmp_path, MODULE_PLAY, "compiled = yes")
    assert not (tmp_path / "home/nebula.ha").exists()


def test_ansible_workers_inherit_preloaded_lookups_and_the_gc_threshold(tmp_path):
    directory = tmp_path / "ansible_collections/scratch/it/plugins/filter"
    directory.mkdir(parents=True)
    loaded = "'ansible_collections.nebula.ha.plugins.lookup.program' in sys.modules and gc.get_freeze_count() > 10000"
    probe = FILTER.replace("value: value", f"value: value if {loaded} and gc.get_threshold()[0] > 10000 else 0")
    (directory / "same.py").write_text("import gc, sys\n" + probe)
    assert "failed=0" in run_playbook(tmp_path, PLAY, "")


def test_ansible_workers_do_not_read_the_programs_again(tmp_path):
    directory = tmp_path / "ansible_collections/scratch/it/plugins/filter"
    directory.mkdir(parents=True)
    imports = "from ansible_collections.nebula.ha.plugins.plugin_utils._runtime.sources import SOURCES\n"
    known = "SOURCES.name_entry.cache_info().currsize == len(SOURCES.list_entry_modules())"
    (directory / "same.py").write_text(imports + FILTER.replace("value: value", f"value: value if {known} else 0"))
    assert "failed=0" in run_playbook(tmp_path, PLAY, "")
