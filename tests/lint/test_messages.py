# SPDX-License-Identifier: Apache-2.0
"""Messages name a playbook as users type it: nebula.ha.site, not site.yml."""

import ast
import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
NAMES = "|".join(path.stem for path in ROOT.glob("playbooks/*.yml"))
FILE_NAME = re.compile(rf"(?:[ (]|playbooks/)(?:{NAMES})\.yml")


def test_plugin_messages_name_playbooks_by_their_fully_qualified_name():
    found = []
    for path in ROOT.glob("plugins/**/*.py"):
        nodes = list(ast.walk(ast.parse(path.read_text())))
        docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
        strings = [str(node.value) for node in nodes if isinstance(node, ast.Constant) and node not in docstrings]
        found += [f"{path}: {string}" for string in strings if FILE_NAME.search(string)]
    assert found == []


def test_role_messages_name_playbooks_by_their_fully_qualified_name():
    lines = [(path, line) for path in ROOT.glob("roles/**/*.yml") for line in path.read_text().splitlines()]
    text = [(path, line) for path, line in lines if not re.search(r"^\s*#|_tasks:|tasks_from:", line)]
    assert [f"{path}: {line}" for path, line in text if FILE_NAME.search(line)] == []
