# SPDX-License-Identifier: Apache-2.0
"""FireEdge reads VM logs from the directory in which the vm_logs role merges them."""

from __future__ import annotations

import os
import subprocess

from tests.unit.roles.fireedge.web import ROOT

PRELOAD = ROOT / "roles/fireedge/files/vm_logs.js"
UNIT = ROOT / "roles/vm_logs/templates/nebula-vm-logs.service.j2"


def test_preload_script_sets_fireedges_vm_log_directory_and_is_not_inherited_by_child_processes() -> None:
    """The preload script is tested without FireEdge, which keeps a path that is already set and adds the others."""
    expression = "JSON.stringify([global.paths, process.env.NODE_OPTIONS ?? 'none'])"
    environment = {"PATH": os.environ["PATH"], "NODE_OPTIONS": f"--require={PRELOAD}"}
    output = subprocess.run(
        ["node", "-p", expression], env=environment, check=True, capture_output=True, text=True
    ).stdout
    (directory,) = (words[1] for line in UNIT.read_text().splitlines() if len(words := line.split(" send ")) == 2)
    assert output.strip() == f'[{{"LOG_LOCATION":"{directory.split()[0]}/vms"}},"none"]'
