"""Run the collection as users do: installed outside the checkout, with the ansible.cfg that the manual recommends."""

from __future__ import annotations

import re
from pathlib import Path

from tests.support.drift.play import ROOT, Run, run


def run_site(collections: Path, inventory: Path, *options: str) -> Run:
    """Run nebula.ha.site from a collections path."""
    (settings,) = re.findall(r"^```ini\n(.*?)^```", (ROOT / "docs/install.md").read_text(), re.MULTILINE | re.DOTALL)
    config = collections.with_name("ansible.cfg")
    config.write_text(settings)
    environment = {"ANSIBLE_CONFIG": str(config), "ANSIBLE_COLLECTIONS_PATH": str(collections)}
    return run("nebula.ha.site", inventory, *options, cwd=config.parent, env=environment)
