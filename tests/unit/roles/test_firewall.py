# SPDX-License-Identifier: Apache-2.0
"""The rendered rules, checked by the real nft."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._filters.firewall_rules import firewall_rules

from tests.unit.roles.balancer.proxy import render_template

# Runs in private namespaces, with an empty /etc/protocols.
CHECK = "mount --bind /dev/null /etc/protocols && exec nft --check --file"


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("nft"), reason="needs root and nftables")
def test_balancer_rules_load_without_etc_protocols(tmp_path: Path) -> None:
    """/etc/protocols is in the package netbase, which minimal Debian images lack."""
    hosts = {"lb1": {"one_address": "192.0.2.11"}, "lb2": {"one_address": "192.0.2.12"}}
    policy = firewall_rules("lb1", {"balancers": list(hosts)}, hosts, floating="192.0.2.10")
    rules = render_template("firewall", "rules.nft.j2", {"__firewall_policy": policy, "firewall_ssh_ports": [22]})
    table = tmp_path / "firewall.nft"
    table.write_text(
        render_template("nft_table", "table.nft.j2", {"nft_table_name": "firewall", "nft_table_rules": rules})
    )
    command = ["unshare", "--net", "--mount", "sh", "-c", f"{CHECK} {table}"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
