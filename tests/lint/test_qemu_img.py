# SPDX-License-Identifier: Apache-2.0
"""Each of our calls of qemu-img names a format, because a guest decides what its raw disk looks like."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
# This one adds the format to the calls of OpenNebula's drivers.
WRAPPER = ROOT / "roles/patches/files/remotes/nebula_bin/qemu-img"
# A command in a script or a list, up to its end. Prose has the command in backticks.
ACTIONS = "amend|bitmap|check|commit|compare|convert|create|dd|info|map|measure|rebase|resize|snapshot"
CALL = re.compile(rf"(?<!`)qemu-img(?:['\"],)? +['\"]?(?:{ACTIONS})\b[^;|&\n]*")
# An `address` is a name in the form json:, which has the format in it.
FORMAT = re.compile(r"[ '\"]-q?f\b|--image-opts|--version|json:|\baddress\b")


def find_calls(name: str, text: str) -> Iterator[str]:
    if not name.endswith(".py"):
        yield from CALL.findall(re.sub(r"(?m)^\s*#.*", "", text.replace("\\\n", "")))
        return
    nodes = list(ast.walk(ast.parse(text)))
    # A function that only passes its arguments on is judged by its callers.
    relays = {
        node.name: relayed
        for node in nodes
        if isinstance(node, ast.FunctionDef) and node.args.vararg
        if (relayed := f"'qemu-img', *{node.args.vararg.arg}") in ast.unparse(node)
    }
    for node in nodes:
        if isinstance(node, ast.Call) and ast.unparse(node.func).removeprefix("self.") in relays:
            yield ast.unparse(node)
        if isinstance(node, ast.Constant) and isinstance(node.value, str):
            yield from CALL.findall(node.value)
        words = node.args if isinstance(node, ast.Call) else node.elts if isinstance(node, ast.List) else []
        if any(isinstance(word, ast.Constant) and str(word.value).endswith("qemu-img") for word in words[:-1]):
            call = ast.unparse(node)
            yield from [] if any(relayed in call for relayed in relays.values()) else [call]


def find_guesses(name: str, text: str) -> list[str]:
    return [call for call in find_calls(name, text) if not FORMAT.search(call)]


def test_no_call_lets_qemu_img_guess_a_format():
    paths = [path for top in ("plugins", "roles", "playbooks") for path in (ROOT / top).rglob("*") if path.is_file()]
    texts = {path: path.read_text("utf-8", "replace") for path in paths if path.suffix not in (".pyc", ".md")}
    calling = {path: text for path, text in texts.items() if "qemu-img" in text and path != WRAPPER}
    assert len(calling) > 5
    assert [(path.name, call) for path, text in calling.items() for call in find_guesses(path.name, text)] == []


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("a.py", 'run(\n"qemu-img",\naction,\npath)'),
        ("a.py", 'Command(["/usr/bin/qemu-img", "resize", path])'),
        ("a.py", 'f"qemu-img convert -O raw {path} copy; rm -f copy"'),
        ("a.py", 'def img(*words): run("qemu-img", *words)\nimg("info", "-f", "raw", path)\nimg("info", path)'),
        ("a.rb", "system('qemu-img', 'check', path)"),
        ("a.sh", "qemu-img info disk | grep -f names"),
    ],
)
def test_call_without_a_format_is_found(name, text):
    assert len(find_guesses(name, text)) == 1
