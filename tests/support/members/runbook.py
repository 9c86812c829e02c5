"""Extract the commands of docs/runbook.md, so that the scenarios run exactly what users read."""

from __future__ import annotations

import re
import shlex
from collections.abc import Mapping

from tests.support.drift.play import ROOT

COMMAND = re.compile(r"^\$ ansible-playbook -i inventories/mine nebula\.ha\.(\w+)(.*)$", re.MULTILINE)


def commands(heading: str, names: Mapping[str, str] | None = None) -> list[list[str]]:
    """Return the playbook's name and options of each command under a heading. `names` replaces names in the text."""
    sections = (ROOT / "docs" / "runbook.md").read_text(encoding="utf-8").split("\n## ")
    (section,) = [text for text in sections if text.startswith(f"{heading}\n")]
    for there, here in (names or {}).items():
        section = re.sub(rf"\b{there}\b", here, section)
    return [[name, *shlex.split(options)] for name, options in COMMAND.findall(section)]
