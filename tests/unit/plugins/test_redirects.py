# SPDX-License-Identifier: Apache-2.0
"""Former import paths of module_utils work in another collection's plugins, on hosts and on the controller."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[3]
PACKAGE = "ansible_collections.nebula.ha.plugins.module_utils"
RUNTIME = yaml.safe_load((ROOT / "meta/runtime.yml").read_text(encoding="utf-8"))
MOVED = {
    old: entry["redirect"].replace("nebula.ha", PACKAGE)
    for old, entry in RUNTIME["plugin_routing"]["module_utils"].items()
}
PLUGINS = {
    "modules": """
from ansible.module_utils.basic import AnsibleModule
AnsibleModule({}).exit_json(found=FOUND)
""",
    "action": """
from ansible.plugins.action import ActionBase
class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        return {"found": FOUND}
""",
}


@pytest.mark.parametrize("kind", PLUGINS)
def test_former_paths_import_the_moved_code(kind: str, tmp_path: Path) -> None:
    lines = ["FOUND = {}"]
    for old in MOVED:
        parent, _dot, name = f"{PACKAGE}.{old}".rpartition(".")
        lines += [f"from {parent} import {name} as moved", f"FOUND[{old!r}] = moved.__name__"]
    lines += [f"from {PACKAGE}.unfit import Unfit", "FOUND['alias'] = Unfit.__name__"]
    plugin = tmp_path / "ansible_collections/scratch/it/plugins" / kind / "former.py"
    plugin.parent.mkdir(parents=True)
    plugin.write_text("\n".join(lines) + PLUGINS[kind])
    (tmp_path / "ansible.cfg").write_text(f"[defaults]\ncollections_path = {tmp_path}:{ROOT}/.cache/collections\n")
    done = subprocess.run(
        [Path(sys.executable).with_name("ansible"), "localhost", "--module-name", "scratch.it.former"],
        env={"PATH": os.defpath, "HOME": str(tmp_path), "LANG": "C.UTF-8"},
        cwd=tmp_path,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    assert json.loads(done.stdout.partition("=>")[2])["found"] == {**MOVED, "alias": "InvalidValueError"}
