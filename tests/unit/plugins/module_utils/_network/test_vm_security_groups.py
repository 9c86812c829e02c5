# SPDX-License-Identifier: Apache-2.0
"""Which security groups have no effect."""

from xml.etree.ElementTree import fromstring

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._network.vm_security_groups import find_ineffective

RULES = "".join(
    f"<SECURITY_GROUP_RULE><SECURITY_GROUP_ID>{group}</SECURITY_GROUP_ID><PROTOCOL>ALL</PROTOCOL>"
    f"<RULE_TYPE>{direction}</RULE_TYPE>{peers}</SECURITY_GROUP_RULE>"
    for group, peers in ((0, ""), (100, "<IP>192.0.2.1</IP><SIZE>1</SIZE>"))
    for direction in ("inbound", "OUTBOUND")
)


@pytest.mark.parametrize(
    ("driver", "groups", "cause"),
    [
        ("bridge", "100", "driver"),
        ("fw", "0,100", "open_group"),
        ("bridge", "0", None),
        ("bridge", "", None),
        ("fw", "100", None),
    ],
)
def test_only_a_restriction_that_does_not_hold_is_found(driver, groups, cause):
    nic = f"<NIC><NIC_ID>2</NIC_ID><VN_MAD>{driver}</VN_MAD><SECURITY_GROUPS>{groups}</SECURITY_GROUPS></NIC>"
    assert dict(find_ineffective(fromstring(f"<VM><TEMPLATE>{nic}{RULES}</TEMPLATE></VM>"))).get("2") == cause
