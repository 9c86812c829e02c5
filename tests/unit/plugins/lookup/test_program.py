# SPDX-License-Identifier: Apache-2.0
"""The lookup nebula.ha.program, and the roles' removal of earlier versions."""

from __future__ import annotations

import ast
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml
from ansible.errors import AnsibleLookupError

from plugins.lookup import program
from plugins.lookup.program import PLUGINS, RELATIVE_IMPORT, program_files
from tests.support.programs import write

ENTRIES = {
    "health_agent": ["cli"],
    "vm_failover": ["cli"],
    "leader_services": ["reconcile", "lost_uploads"],
    "vm_logs": ["forwarder"],
}
PROGRAMS = sorted({path.parent.name for path in PLUGINS.glob("daemons/*/__init__.py")} - {"lib"})


@pytest.mark.parametrize("name", PROGRAMS)
def test_installed_program_imports_without_the_collection(name: str, tmp_path: Path) -> None:
    paths = list((PLUGINS / "daemons" / name).glob("[a-z]*.py"))
    launchers = {f"{tmp_path}/{path.stem}": path.stem for path in paths if "\ndef main(" in path.read_text()}
    files = program_files(name, str(tmp_path), launchers)
    write(files)
    # Ceph's bindings exist only on hosts.
    modules = [f"nebula_ha.daemons.{name}.{path.stem}" for path in paths if "\nimport rados" not in path.read_text()]
    library = Path(next(iter(files))).parents[1]
    code = f"import sys; sys.path.insert(0, '{library}'); import {', '.join(modules)}"
    done = subprocess.run([sys.executable, "-IBc", code], capture_output=True, text=True, check=False)
    assert (done.returncode, done.stderr) == (0, "")


def test_import_regex_finds_every_relative_import() -> None:
    for path in [*PLUGINS.glob("daemons/**/*.py"), *PLUGINS.glob("module_utils/**/*.py")]:
        source = path.read_text()
        imports = [node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.ImportFrom) and node.level]
        assert len(RELATIVE_IMPORT.findall(source)) == len(imports), path


def test_submodules_are_found_in_every_form_of_import():
    source = "from . import (\n    a as b,  # c\n    d,\n)\ndef f():\n    from ..e.f import g\n"
    files = {"top/own": ["a.py", "b.py", "c.py"], "top/own/d": ["__init__.py"], "top/e": ["f.py"]}
    found = program.find_imports("top/own/cli.py", source, lambda directory: files.get(directory, []))
    assert list(found) == ["top/own/a.py", "top/own/d/__init__.py", "top/e/f.py"]


def test_program_includes_only_the_modules_that_it_imports() -> None:
    names = {Path(path).name for path in program_files("health_agent", "/opt", {"/opt/run": "cli"})}
    assert "zone_evaluation.py" in names
    assert not names & {"writer.py", "scheduler.py", "ceph_blocklist.py", "bmc.py", "ipmitool"}


def test_ipmitool_wrapper_is_installed_outside_the_versioned_library_directory() -> None:
    assert program_files("vm_failover", "/opt", {"/opt/run": "cli"})["/opt/ipmitool"].startswith("#!/bin/sh")


@pytest.mark.parametrize(("name", "launchers"), [("none", {"/a": "cli"}), ("vm_logs", {"/a": "none"}), ("vm_logs", {})])
def test_unknown_program_or_launcher_is_rejected(name: str, launchers: dict[str, str]) -> None:
    with pytest.raises(AnsibleLookupError, match="launchers must name modules"):
        program_files(name, "/opt", launchers)


def test_program_runs_its_previous_version_after_an_interrupted_update(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(program, "PLUGINS", tmp_path / "plugins")
    package, host = tmp_path / "plugins/daemons/demo", tmp_path / "host"

    def release(number: int) -> dict[str, str]:
        entry = f"from . import part\ndef main(arguments): print({number}, part.VERSION)"
        write({f"{package}/cli.py": entry, f"{package}/part.py": f"VERSION = {number}"})
        return program_files("demo", str(host), {f"{host}/__main__.py": "cli"})

    write(release(1))
    outputs = []
    for path, text in release(2).items():
        write({path: text})
        outputs.append(subprocess.check_output([sys.executable, "-IBS", host], text=True))
    assert outputs == ["1 1\n"] * (len(outputs) - 1) + ["2 2\n"]


def test_roles_remove_only_earlier_versions_of_their_programs(tmp_path: Path) -> None:
    """Apply each role's cleanup patterns to a copy of the directories that an earlier release installed."""
    host = tmp_path / "host"
    directories = ("health-agent", "vm-failover", "leader-services", "vm-logs")
    stale = ["health-agent/health_agent", "health-agent/zone", "vm-failover/vm_failover", "vm-failover/zone"]
    stale += [f"{directory}/lib-0" for directory in directories]
    write({f"{host}/{name}/old.py": "" for name in [*stale, "other/lib-0"]})
    plays = []
    for name in ENTRIES:
        role = PLUGINS.parent / "roles" / name
        variables = yaml.safe_load((role / "vars/main.yml").read_text().replace("/usr/local/lib/nebula-ha", str(host)))
        tasks = yaml.safe_load((role / "tasks/main.yml").read_text())
        obsolete = next(task["nebula.ha.service"]["obsolete"] for task in tasks if "nebula.ha.service" in task)
        install = {"nebula.ha.service": {"files": f"{{{{ __{name}_code }}}}", "obsolete": obsolete}}
        plays.append({"hosts": "all", "gather_facts": False, "vars": variables, "tasks": [install]})
    (tmp_path / "play.yml").write_text(yaml.safe_dump(plays))
    playbook = shutil.which("ansible-playbook", path=Path(sys.executable).parent)
    command = [playbook, "--inventory=localhost,", "--connection=local", tmp_path / "play.yml"]
    environment = {**os.environ, "ANSIBLE_CONFIG": str(PLUGINS.parent / "ansible.cfg")}
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    assert list(host.rglob("old.py")) == [host / "other/lib-0/old.py"]
    assert [len(list(host.glob(f"{directory}/lib-*"))) for directory in directories] == [1] * 4
    assert os.access(host / "vm-failover/ipmitool", os.X_OK)
    assert subprocess.check_output([sys.executable, "-BS", host / "vm_logs", "known", host, "fe1"]) == b"{}\n"
