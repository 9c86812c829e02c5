"""Run the collection as users do: installed outside the checkout, with the ansible.cfg that the manual recommends."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path

import yaml

from tests.support.drift.play import ROOT, TIMEOUT_S, Run, run


def install_oldest_ansible(collections: Path) -> Path:
    """Install the oldest supported ansible-core on Debian's Python beside a collections path, and return its prefix."""
    version = yaml.safe_load((ROOT / "versions.yml").read_text())["ansible_core"].removeprefix(">=")
    prefix = collections.with_name("python")
    subprocess.run(["/usr/bin/python3", "-m", "venv", prefix], check=True)
    subprocess.run([prefix / "bin/pip", "install", "--quiet", f"ansible-core=={version}", "netaddr"], check=True)
    return prefix


def configure(collections: Path) -> dict[str, str]:
    """Write ansible.cfg beside a collections path, and return the environment variables that select both."""
    (settings,) = re.findall(r"^```ini\n(.*?)^```", (ROOT / "docs/install.md").read_text(), re.MULTILINE | re.DOTALL)
    config = collections.with_name("ansible.cfg")
    config.write_text(settings.replace("[defaults]", f"[defaults]\ncollections_path = {collections}"))
    path = f"{collections.with_name('python')}/bin:{os.environ['PATH']}"
    return {"ANSIBLE_CONFIG": str(config), "PATH": path}


def run_site(collections: Path, inventory: Path, *options: str) -> Run:
    return run("nebula.ha.site", inventory, *options, cwd=collections.parent, env=configure(collections))


def run_command(collections: Path, command: str) -> str:
    """Run a shell command where `run_site` ran, and return its output."""
    environment = os.environ | configure(collections)
    return subprocess.check_output(
        ["bash", "-o", "pipefail", "-c", command], cwd=collections.parent, env=environment, text=True, timeout=TIMEOUT_S
    )
