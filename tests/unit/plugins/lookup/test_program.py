# SPDX-License-Identifier: Apache-2.0
"""The lookup nebula.ha.program."""

from __future__ import annotations

import ast
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
from ansible.errors import AnsibleLookupError

from plugins.lookup import program
from plugins.lookup.program import PLUGINS, program_files
from plugins.module_utils._runtime.cleanup import LAUNCHERS, MAX_LAUNCHER_BYTES
from plugins.module_utils._runtime.layout import BASE, read_entry
from plugins.plugin_utils._runtime.archive import Archive
from plugins.plugin_utils._runtime.sources import RELATIVE_IMPORT, Sources, find_imports
from tests.support.programs import write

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
    found = find_imports("top/own/cli.py", source, lambda directory: files.get(directory, []))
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
        monkeypatch.setattr(program, "SOURCES", Sources(tmp_path / "plugins"))
        return program_files("demo", str(host), {f"{host}/__main__.py": "cli"})

    write(release(1))
    outputs = []
    for path, text in release(2).items():
        write({path: text})
        outputs.append(subprocess.check_output([sys.executable, "-IBS", host], text=True))
    assert outputs == ["1 1\n"] * (len(outputs) - 1) + ["2 2\n"]


def test_program_below_the_base_directory_has_only_launchers_and_data_files() -> None:
    directory = f"{BASE}/vm-failover"
    files = program_files("vm_failover", directory, {f"{directory}/run": "cli"}, executable=True)
    assert list(files) == [f"{directory}/ipmitool", f"{directory}/run"]
    assert read_entry(files[f"{directory}/run"]) in Archive().imports
    assert len(files[f"{directory}/run"]) < MAX_LAUNCHER_BYTES


def test_roles_put_every_launcher_where_the_cleanup_finds_it() -> None:
    """The tree of a launcher elsewhere would be deleted while the launcher needs it."""
    texts = [path.read_text() for path in PLUGINS.parent.glob("roles/*/*/*.yml")]
    own = [text for text in texts if "nebula.ha.program" in text]
    paths = {path for text in own for path in re.findall(r"/usr/(?:local/)?(?:s?bin|lib/nebula-ha)/[\w./-]+", text)}
    places = [os.path.normpath(f"{BASE}/{pattern}") for pattern in LAUNCHERS]
    assert "/usr/local/bin/nebula-ha" in paths
    assert [path for path in paths - {"/usr/bin/python3"} if not any(map(Path(path).match, places))] == []
    assert [text for text in texts if "/lib-*" in text] == []
