# SPDX-License-Identifier: Apache-2.0
"""No message puts punctuation directly after a command that the operator will copy."""

import ast
import re
from pathlib import Path

import yaml
from ansible_collections.nebula.ha.plugins.module_utils._punctuation import COMMAND

ROOT = Path(__file__).parents[2]
# A semicolon after a command counts as punctuation, unless it starts another command.
PUNCTUATED = re.compile(rf"{COMMAND}[^()`\n]*?(?:[.,](?:\s|\Z)|; (?!df |install |mariadb-admin |systemctl restart ))")


def python_strings(node):
    if isinstance(node, ast.JoinedStr):
        yield "".join(part.value if isinstance(part, ast.Constant) else "X" for part in node.values)
    elif isinstance(node, ast.Constant):
        yield str(node.value)
    elif not (isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)):
        for child in ast.iter_child_nodes(node):
            yield from python_strings(child)


def yaml_strings(path):
    scalars = (
        token.value for token in yaml.scan(path.read_text(), yaml.CSafeLoader) if isinstance(token, yaml.ScalarToken)
    )
    return [re.sub(r"\{\{.*?\}\}", "X", text) for text in scalars]


def test_commands_in_messages_are_not_followed_by_punctuation():
    strings = {path: python_strings(ast.parse(path.read_text())) for path in ROOT.glob("plugins/**/*.py")}
    for pattern in ("playbooks/**/*.yml", "roles/*/tasks/**/*.yml", "roles/*/vars/*.yml", "roles/*/files/*.yml"):
        strings.update({path: yaml_strings(path) for path in ROOT.glob(pattern)})
    found = [
        f"{path.relative_to(ROOT)}: {text}" for path, own in strings.items() for text in own if PUNCTUATED.search(text)
    ]
    assert not found, "End the message with the command, or put the command in backticks:\n" + "\n".join(found)
