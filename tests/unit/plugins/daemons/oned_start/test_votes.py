# SPDX-License-Identifier: Apache-2.0
"""The rule for a starting oned, in a real kernel and a network namespace of its own."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.daemons.oned_start import votes

ONEADMIN = 9869
NETWORK = """ip link set lo up; ip link add v0 type veth peer name v1; ip link set v0 up; ip link set v1 up
ip address add 192.0.2.1/24 dev v0; ip neighbour add 192.0.2.2 lladdr 02:00:00:00:00:02 dev v0"""
# Nobody has the peer's address, so only the rule can refuse a connection.
CALL = """
import errno, socket, sys
with socket.create_server(("192.0.2.1", 2633)), socket.socket() as caller:
    caller.settimeout(1.5)
    print(caller.connect_ex((sys.argv[1], int(sys.argv[2]))) == errno.ECONNREFUSED)
"""


@pytest.fixture
def cgroup() -> Iterator[tuple[str, Path]]:
    """Provide a control group below that of the test: its name and its directory."""
    own = Path("/proc/self/cgroup").read_text().rpartition("0::")[2].strip().rstrip("/")
    name = f"{own}/nebula-test-{os.getpid()}"
    hybrid = Path(votes.CGROUPS, "unified")
    path = Path(f"{hybrid if hybrid.exists() else votes.CGROUPS}{name}")
    try:
        path.mkdir()
    except OSError as error:
        pytest.skip(f"cannot create a control group: {error}")
    try:
        if not (path / "cgroup.controllers").exists():
            pytest.skip("no cgroup v2")
        yield name, path
    finally:
        path.rmdir()


@pytest.mark.parametrize(
    ("in_unit", "uid", "target", "then", "refused"),
    [
        pytest.param(True, ONEADMIN, "192.0.2.2 2633", "", True, id="vote"),
        pytest.param(True, ONEADMIN, "192.0.2.2 2633", votes.RELEASE, False, id="released"),
        pytest.param(True, 0, "192.0.2.2 2633", "", False, id="log check"),
        pytest.param(False, ONEADMIN, "192.0.2.2 2633", "", False, id="other program"),
        pytest.param(True, ONEADMIN, "192.0.2.2 22", "", False, id="other port"),
        pytest.param(True, ONEADMIN, "192.0.2.1 2633", "", False, id="own host"),
    ],
)
def test_only_requests_of_oned_to_its_peers_are_refused(
    cgroup: tuple[str, Path], in_unit: bool, uid: int, target: str, then: str, refused: bool
) -> None:
    name, path = cgroup
    script = f"""{NETWORK}
echo "$1" | nft -f -; echo "$2" | nft -f -
{f"echo $$ > {path}/cgroup.procs" if in_unit else ""}
exec setpriv --reuid {uid} --clear-groups /usr/bin/python3 -Ic "$0" {target}"""
    rules = votes.rules([2633, 2634], ONEADMIN, votes.match_cgroup(name))
    output = subprocess.check_output(["unshare", "--net", "sh", "-ec", script, CALL, rules, then], text=True)
    assert output == f"{refused}\n"


def test_rule_loads_without_a_control_group_and_expires() -> None:
    rules = votes.rules([2633], ONEADMIN, votes.match_cgroup("/absent.service"))
    command = ["unshare", "--net", "sh", "-ec", "nft -f -; nft list ruleset"]
    assert "2633 timeout 30s expires" in subprocess.check_output(command, input=rules, text=True)
