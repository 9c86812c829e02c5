"""Run playbooks with community.general's modules, as a tenant does."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path

from tests.support.drift.play import Run, run


def install_pyone(directory: Path) -> Path:
    """Return a Python interpreter that has the modules' library."""
    subprocess.run([sys.executable, "-m", "venv", directory], check=True)
    subprocess.run([directory / "bin/pip", "install", "--quiet", "--no-compile", "pyone"], check=True)
    return directory / "bin/python"


def play(playbook: str, directory: Path, python: Path, ca: str, variables: Mapping[str, object]) -> Run:
    """Run a playbook's text on the controller, with the cloud's CA beside it."""
    (directory / "play.yml").write_text(playbook)
    shutil.copy(ca, directory / "ca.crt")
    (directory / "vars.json").write_text(json.dumps({**variables, "ansible_python_interpreter": str(python)}))
    return run(str(directory / "play.yml"), Path("localhost,"), "--connection=local", f"-e@{directory}/vars.json")
