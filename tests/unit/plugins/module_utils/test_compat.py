# SPDX-License-Identifier: Apache-2.0
"""The released import paths and names work in another collection's plugins, on the controller and on hosts."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[4]
PLUGINS = "ansible_collections.nebula.ha.plugins"
MODULE_UTILS = f"{PLUGINS}.module_utils"
LINES = (ROOT / "tests/unit/fixtures/released_names.txt").read_text(encoding="utf-8").splitlines()[1:]
RELEASED = {path: names for path, *names in map(str.split, LINES)}
KINDS = {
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


@pytest.fixture(params=KINDS)
def kind(request):
    return request.param


@pytest.fixture
def run_plugin(kind, tmp_path):
    """Return a function that runs source code as a plugin of another collection, and returns its variable FOUND."""

    def run(source):
        plugin = tmp_path / "ansible_collections/scratch/it/plugins" / kind / "former.py"
        plugin.parent.mkdir(parents=True)
        plugin.write_text(source.replace("MODULE_UTILS", MODULE_UTILS) + KINDS[kind])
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
        return json.loads(done.stdout.partition("=>")[2])["found"]

    return run


def test_every_released_name_can_be_imported_and_accepts_its_released_arguments(kind, run_plugin):
    lines = [Path(__file__).with_name("released_calls.py").read_text(encoding="utf-8"), "FOUND = []"]
    for path, entries in RELEASED.items():
        if kind == "action" or path.startswith("module_utils."):
            lines += [f"import {PLUGINS}.{path} as module", f"FOUND += list_breaks(module, {entries})"]
    assert run_plugin("\n".join(lines)) == []


@pytest.mark.parametrize("kind", ["action"])
def test_released_filter_functions_can_be_imported_from_their_former_files(run_plugin):
    files = (ROOT / "tests/unit/fixtures/released_files.txt").read_text(encoding="utf-8").splitlines()
    names = [Path(file).stem for file in files if Path(file).match("plugins/filter/*.py")]
    lines = [f"from {PLUGINS}.filter.{name} import {name}\nFOUND.append({name}.__name__)" for name in names]
    assert "setting" in names
    assert run_plugin("\n".join(["FOUND = []", *lines])) == names


def test_released_and_current_calls_give_equal_results(run_plugin):
    source = """
from dataclasses import replace
from MODULE_UTILS import bootstrap, series, survivor
from MODULE_UTILS.cloud import judge, view
from MODULE_UTILS.frontends import needs, steps
from MODULE_UTILS.preflight.machines import Settings
from MODULE_UTILS.system.distributions import System
from MODULE_UTILS.zone.fence import Look, Sight
from MODULE_UTILS.zone.leadership import Leadership
from MODULE_UTILS.zone.problems import FATAL, KINDS, YOU, Kind
PAIRS = [
    (survivor.packed(sql="SELECT 1"), survivor.packed("SELECT 1")),
    (Leadership(standing="a", reason="b"), Leadership("a", "b")),
    (replace(Leadership("a", "b"), standing="c").standing, "c"),
    (Sight("a", None, "start", 2, 1, True), Sight("a", None, 2, "start", 2, 1, True)),
    (Sight("a", None, 3, "start", 2, 1).asked, 3),
    (Look(None, [], 2, 9, 1), Look(None, 9, [], 2, 9, 1)),
    (Kind(FATAL, "down", ()), Kind(FATAL, YOU, "down", ())),
    (judge.Problem("no_zone", None, None, "a", "b").kind.severity, KINDS["no_zone"].severity),
    (bootstrap.Plan("zone", "fe1", "fe2"), needs.Plan([], "zone", seed="fe1", credentials_from="fe2")),
    (needs.Plan([], *[""] * 10, ["fe1"]).stop, ["fe1"]),
    (bootstrap.Member(*[""] * 16, (), *[False] * 5, {"key": "1"}).credentials, {"key": "1"}),
    (series.Series("7.0", {}, {}, *[()] * 6, "bind", "fireedge", ()).web, "fireedge"),
    (Settings(*[""] * 8, {"fe1": "a"}), Settings(*[""] * 9, False, {"fe1": "a"})),
    (System("a", "b", {}, (), False), System("a", "b", {}, (), ceph_volume_packaged=False)),
    (steps.Restart([], "a", "b", [], []).staged, {}),
    (steps.Bootstrap([], "a", "b", True, [], [], [], []).in_use, False),
    (view.Checks({}, (), questions=(1,)).probes, (1,)),
]
FOUND = [repr(pair) for pair in PAIRS if pair[0] != pair[1]]
"""
    assert run_plugin(source) == []


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ("from MODULE_UTILS.zone.client import look\nFOUND = look.__name__", "poll_zone"),
        ("from MODULE_UTILS.zone import judge\nFOUND = judge.Verdict.__name__", "ZoneHealth"),
        (
            "import MODULE_UTILS.cloud.checks.share\nFOUND = MODULE_UTILS.cloud.checks.share.ask_share.__name__",
            "probe_storage",
        ),
        ("from MODULE_UTILS import timing\nFOUND = timing.whole.__name__", "parse_integer"),
        ("from MODULE_UTILS.errors import *\nFOUND = Unfit.__name__", "InvalidValueError"),
        ("from MODULE_UTILS.cloud.model import Machine\nFOUND = Machine.look.__name__", "get_result"),
    ],
    ids=["name", "module of a package", "full path", "controller's module", "wildcard", "method"],
)
def test_released_import_paths_work_in_each_form_of_import_statement(run_plugin, source, expected):
    assert run_plugin(source) == expected


def test_firewall_rules_and_port_claims_work_with_and_without_the_port_table(run_plugin):
    source = """
from MODULE_UTILS import firewall, ports, series
table = series.SERIES["6.10"].ports
host = ("web1", {"sunstones": ["web1"], "balancers": ["lb1"]}, {"web1": "192.0.2.1", "lb1": "192.0.2.2"}, {})
groups = ({"sunstones"}, "192.0.2.1", "", {})
FOUND = {
    "rules": [firewall.rules(*host), firewall.rules(table, *host)],
    "claims": [[claim.number for claim in ports.claims(*first, *groups)] for first in ((), (table,))],
}
"""
    for without_table, with_table in run_plugin(source).values():
        assert "9869" in str(without_table)
        assert without_table == with_table


def test_released_probe_functions_still_accept_their_old_arguments(run_plugin, tmp_path):
    source = f"""
from MODULE_UTILS.cloud import looks
FOUND = {{"mounted": looks.share("{tmp_path}", ".sentinel", "cloud", 0)["mounted"], **looks.services([], 1)}}
try:
    looks.haproxy("{tmp_path}/missing", 1)
except looks.LookError as error:
    FOUND["haproxy"] = str(error)
"""
    expected = {"mounted": False, "services": {}, "haproxy": f"the socket {tmp_path}/missing does not exist"}
    assert run_plugin(source) == expected


def test_runtime_yml_makes_ansible_ship_the_module_behind_each_old_import_path():
    """Check each redirect alone: importing all paths at once ships nearly every module, and hides a wrong one."""
    source = (ROOT / "plugins/module_utils/_compat/names.py").read_text(encoding="utf-8")
    tables = {}
    exec(source, tables)  # noqa: S102  # Importing the package would register the former paths in this process.
    routing = yaml.safe_load((ROOT / "meta/runtime.yml").read_text(encoding="utf-8"))["plugin_routing"]["module_utils"]
    for former, current in tables["MODULES"].items():
        if not former.startswith("plugin_utils."):
            packed = routing[former if "." in former else f"_compat.{former}"]["redirect"].removeprefix("nebula.ha.")
            assert packed.removeprefix("_compat.") in (current, "removed_health"), former
