# SPDX-License-Identifier: Apache-2.0
"""Matching of client addresses against Ceph's blocklist."""

from __future__ import annotations

import random
from ipaddress import IPv4Address, IPv6Address

from ansible_collections.nebula.ha.plugins.module_utils._fencing.ceph_blocklist import Blocklist, client_ip

UNTIL = "2036-12-22T11:45:33.311485+0000"


def random_addresses():
    """Yield IPv4 and IPv6 addresses, each with the form that it has before a port."""
    rng = random.Random(1)
    for _ in range(100):
        four, six = IPv4Address(rng.getrandbits(32)), IPv6Address(rng.getrandbits(48) << rng.randrange(80))
        yield from ((four, str(four)), (six, f"[{six}]"))


def test_each_form_of_ceph_blocklist_entry_matches_exactly_the_clients_that_it_blocks():
    for address, host in random_addresses():
        own, neighbour = str(address), str(type(address)(int(address) ^ 1))
        assert client_ip(f"{host}:0/5") == client_ip(f"v1:{host}:0/5") == own
        whole, single, wide = (
            Blocklist.parse(f"{entry} {UNTIL}\nlisted 1 entries\n")
            for entry in (f"{host}:0/0", f"{host}:0/5", f"cidr:{host}:0/24")
        )
        assert (whole.covering([own]), whole.covering([neighbour, "node1"])) == ([own], [])
        assert (single.covering([own]), single.blocks(f"{host}:0/5"), single.blocks(f"{host}:0/6")) == ([], True, False)
        assert wide.covering([neighbour]) == [f"{own}/24"]
