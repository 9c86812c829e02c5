# SPDX-License-Identifier: Apache-2.0
"""The public names of module_utils and plugin_utils in the released commits (`formats`) can still be imported."""

from __future__ import annotations

import ast
import importlib
import importlib.util
import subprocess
import tarfile
from collections.abc import Iterator
from io import BytesIO
from pathlib import Path

import pytest
import yaml

from lab.molecule.earlier import read_formats

ROOT = Path(__file__).resolve().parents[3]
PACKAGE = "ansible_collections.nebula.ha.plugins"
# test_redirects.py checks that Ansible follows these redirects.
REDIRECTS = yaml.safe_load((ROOT / "meta/runtime.yml").read_text(encoding="utf-8"))["import_redirection"]

# Names without an alias, by released module. The changelog lists them as removed.
REMOVED = {
    # The planner returns steps instead of these labels.
    "module_utils.bootstrap": "AGAIN ANEW NEW",
    # The check reads Alertmanager's metrics with other queries.
    "module_utils.cloud.checks.monitoring": "UNDELIVERED",
    # These tables were split among the modules of cloud/checks.
    "module_utils.cloud.judge": "CODES CONSEQUENCES DEAD LOGIN_STEPS UNREACHABLE",
    # The probes moved to cloud/checks, which imports this module, and most now take one mapping of options.
    "module_utils.cloud.looks": (
        "CSRF_TOKEN KNOCK addresses cache certificate haproxy hosts knock libvirt login services share web"
    ),
    # The argument spec of roles/one replaced these lists.
    "module_utils.preflight.inventory": "CLOUD_WIDE NUMBERS PORT_VARIABLES VARIABLES",
    # Preflight no longer rejects --skip-tags.
    "module_utils.preflight.limit": "TAGS tag_faults",
    # opennebula/series.py lists the systems in another structure.
    "module_utils.preflight.machines": "SYSTEMS",
    # This module patched Ansible's internals for the tests.
    "plugin_utils.built_modules": "Compiled Kept NAMES SOURCES UNCHECKED UNUSED compile_all state",
    # role_specs.py locates and loads the argument specs.
    "plugin_utils.settings": "SPECIFICATION",
}


def read_sources(commit: str) -> Iterator[tuple[str, bytes]]:
    """Yield the dotted name and the source of each shared module in a commit."""
    command = ["git", "archive", f"{commit}:plugins"]
    archive = subprocess.run(command, cwd=ROOT, capture_output=True, check=False)
    if archive.returncode:
        pytest.skip(f"This clone lacks commit {commit}: run `git fetch --unshallow` first.")
    with tarfile.open(fileobj=BytesIO(archive.stdout)) as files:
        for member in files:
            shared = member.name.startswith(("module_utils/", "plugin_utils/")) and member.name.endswith(".py")
            if shared and (file := files.extractfile(member)):
                yield member.name.removesuffix(".py").removesuffix("/__init__").replace("/", "."), file.read()


def find_public_names(source: bytes) -> set[str]:
    """Return the public classes, functions and constants that a module defines at its top level."""
    names = set()
    for statement in ast.parse(source).body:
        if isinstance(statement, ast.ClassDef | ast.FunctionDef):
            names.add(statement.name)
        elif isinstance(statement, ast.Assign | ast.AnnAssign):
            targets = statement.targets if isinstance(statement, ast.Assign) else [statement.target]
            names.update(node.id for target in targets for node in ast.walk(target) if isinstance(node, ast.Name))
    return {name for name in names if not name.startswith("_")}


def list_current_names(module: str) -> list[str]:
    """Return the names that importing a released module gives today."""
    path = f"{PACKAGE}.{module}"
    path = REDIRECTS[path]["redirect"] if path in REDIRECTS else path
    return dir(importlib.import_module(path)) if importlib.util.find_spec(path) else []


def test_released_names_exist_unless_listed_as_removed() -> None:
    missing = {
        f"{module}.{name}"
        for commit in read_formats().values()
        for module, source in read_sources(commit)
        for name in find_public_names(source).difference(list_current_names(module))
    }
    assert missing == {f"{module}.{name}" for module, names in REMOVED.items() for name in names.split()}
