# SPDX-License-Identifier: Apache-2.0
"""No user leases the address that an imported VM has left, or adds addresses to oneadmin's networks."""

import pytest

from tests.unit.plugins.daemons.api_gate.test_inspection import Oned

MAC = "bc:24:11:00:00:01"
LEASE = " 0 68719476743"
NIC = "NIC=[NETWORK_ID=9]\n"
REFUSAL = "onevnet rmar 9 1"


@pytest.fixture
def oned(tmp_path):
    return Oned(tmp_path)


def put_network(oned, free, imported=""):
    ranges = (
        f"<AR_ID>0</AR_ID><SIZE>{free + 1}</SIZE><ALLOCATED>{LEASE}</ALLOCATED>",
        f"<AR_ID>1</AR_ID><SIZE>1</SIZE><MAC>{MAC}</MAC><ALLOCATED>{imported}</ALLOCATED><NEBULA_HA_IMPORT>k</NEBULA_HA_IMPORT>",
        "<AR_ID>2</AR_ID><SIZE>10</SIZE>",
    )
    oned.put("vn", 9, rest=f"<NAME>lan</NAME><AR_POOL><AR>{'</AR><AR>'.join(ranges)}</AR></AR_POOL>")
    for kind in ("template", "vm", "vrouter"):
        oned.put(kind, 3, NIC * (kind != "vm"), rest="<VMS><ID>3</ID></VMS>")


@pytest.mark.parametrize(
    ("needed", "call"),
    [
        (1, ("vm.allocate", NIC)),
        (2, ("vm.allocate", NIC + "NIC_ALIAS=[NETWORK=LAN]")),
        (1, ("vm.allocate", "NIC=[NETWORK_MODE=auto]")),
        (1, ("vm.attachnic", 3, NIC)),
        (1, ("template.instantiate", 3, "name", False, "")),
        (2, ("vrouter.attachnic", 3, NIC)),
        (4, ("vrouter.instantiate", 3, 2, 3, "name", False, "")),
        (1, ("vn.reserve", 9, "SIZE=1")),
    ],
)
def test_lease_is_refused_only_if_it_reaches_the_free_address(oned, needed, call):
    put_network(oned, needed - 1)
    oned.refuses(REFUSAL, *call)
    oned.call(*call, user="oneadmin")
    put_network(oned, needed - 1, imported=LEASE)
    oned.call(*call)
    put_network(oned, needed)
    oned.call(*call)


@pytest.mark.parametrize(
    "call",
    [
        ("vm.attachnic", 3, f'NIC_ALIAS=[NETWORK_ID=9, MAC="{MAC.upper()}"]'),
        ("vm.attachnic", 3, 'NIC_ALIAS=[NETWORK_ID=9, MAC="bc:24:11:0:0:1"]'),
        ("vn.reserve", 9, "SIZE=1\nAR_ID=1"),
    ],
)
def test_address_cannot_be_named(oned, call):
    put_network(oned, 5)
    oned.refuses(REFUSAL, *call)


@pytest.mark.parametrize(
    "call",
    [
        ("vm.allocate", "NIC=[NETWORK_ID=9, IP=192.0.2.5]"),
        ("vm.allocate", "NIC=[NETWORK=other]"),
        ("vn.reserve", 9, "SIZE=1\nAR_ID=2"),
        ("vn.reserve", 9, "SIZE=2"),
        ("template.allocate", NIC),
    ],
)
def test_other_addresses_stay_available(oned, call):
    put_network(oned, 0)
    oned.call(*call)


def test_networks_are_read_only_if_a_nic_may_use_one_with_an_import(oned):
    def count_reads(text):
        oned.asked.clear()
        oned.call("vm.allocate", text)
        return oned.asked.count("one.vnpool.info")

    oned.put("vn", 8, rest="<NAME>other</NAME>")
    assert count_reads("NIC=[NETWORK=other]") == 0
    put_network(oned, 1)
    # The second reading is under the lock that all users share.
    assert [count_reads(f"NIC=[{nic}]") for nic in ("NETWORK_ID=8", "NETWORK=other", "NETWORK=lan")] == [0, 1, 2]


@pytest.mark.parametrize(("owner", "group"), [(0, 100), (5, 0)])
def test_only_administrators_add_addresses_to_oneadmins_networks(oned, owner, group):
    ranges = "<AR_POOL><AR><AR_ID>0</AR_ID><SIZE>10</SIZE></AR></AR_POOL>"
    oned.put("vn", 8, rest=f"<GID>100</GID>{ranges}")
    oned.put("vn", 9, rest=f"<GID>{group}</GID>{ranges}", owner=owner)
    for verb, text in (
        ("add_ar", "TYPE=IP4, IP=192.0.2.1, SIZE=1"),
        ("update_ar", "SIZE=11"),
        ("update_ar", "SIZE=-1"),
    ):
        oned.refuses("add addresses", f"vn.{verb}", 9, f"AR=[AR_ID=0, {text}]")
        oned.call(f"vn.{verb}", 9, f"AR=[AR_ID=0, {text}]", user="oneadmin")
        oned.call(f"vn.{verb}", 8, f"AR=[AR_ID=0, {text}]")
    for text in ("SIZE=10", "SIZE=5", "DNS=192.0.2.1"):
        oned.call("vn.update_ar", 9, f"AR=[AR_ID=0, {text}]")
