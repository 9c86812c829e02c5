# SPDX-License-Identifier: Apache-2.0
"""The rendered rules, checked by the real nft."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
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


HOSTS = {name: {"one_address": f"192.0.2.{number}"} for number, name in enumerate(("one1", "web", "lb", "node"), 11)}
GROUPS = {"frontends": ["one1"], "one_web_hosts": ["one1", "web"], "balancers": ["one1", "lb"], "caches": ["web"]}
ONED, GRPC, GATE, SERVICES, FLOW = (("192.0.2.11", port) for port in (2633, 2634, 2651, 2652, 2474))
PROXIES, CACHE = [("127.0.0.1", 12633), ("127.0.0.1", 2474), ("127.0.0.1", 11211)], ("192.0.2.12", 11211)
# The public API, OneFlow, the statistics of HAProxy, and a VM's console.
PUBLIC = [("192.0.2.10", 2633), ("192.0.2.10", 2474), ("127.0.0.1", 8404), ("192.0.2.14", 12633)]
CONNECT = """
import json, os, socket, sys
targets = list(map(tuple, json.loads(sys.argv[1])))
servers, refused = list(map(socket.create_server, targets)), {}
for uid in (0, 999, 9869, 1000, 65534):
    os.seteuid(uid)
    clients = [socket.socket() for _ in targets]
    refused[uid] = [target for client, target in zip(clients, targets) if client.connect_ex(target)]
    os.seteuid(0)
print(json.dumps(refused))
"""


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("nft"), reason="needs root and nftables")
@pytest.mark.parametrize(
    ("host", "closed"),
    [
        ("one1", [ONED, GRPC, GATE, SERVICES, FLOW, ("127.0.0.1", 2633), *PROXIES, CACHE]),
        ("web", [ONED, GRPC, SERVICES, FLOW, *PROXIES, CACHE]),
        ("lb", [ONED, GRPC, GATE, FLOW]),
    ],
)
def test_ordinary_accounts_reach_only_the_public_api(tmp_path: Path, host: str, closed: list[tuple[str, int]]) -> None:
    policy = firewall_rules(host, {**GROUPS, "nodes": ["node"]}, HOSTS, floating="192.0.2.10")
    rules = render_template("firewall", "local.nft.j2", {"__firewall_policy": policy, "ansible_facts": {}})
    variables = {"nft_table_name": "firewall", "nft_table_rules": "", "nft_table_output_rules": rules}
    (tmp_path / "rules").write_text(render_template("nft_table", "table.nft.j2", variables))
    # All addresses are this private namespace's own.
    script = f'ip link set lo up && ip address add 192.0.2.1/24 dev lo && nft --file {tmp_path}/rules && exec "$@"'
    client = [sys.executable, "-c", CONNECT, json.dumps(closed + PUBLIC)]
    done = subprocess.run(["unshare", "--net", "sh", "-c", script, "sh", *client], stdout=subprocess.PIPE, check=True)
    expected = list(map(list, closed))
    assert json.loads(done.stdout) == {"0": [], "999": [], "9869": [], "1000": expected, "65534": expected}
