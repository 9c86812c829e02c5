"""The declared networks, images and templates exist on every front-end."""

from __future__ import annotations

import json
import xml.etree.ElementTree as ET
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest

from lab.hosts import access
from lab.hosts.plan import Lab
from tests.support.drift.play import Run, run
from tests.support.zone import api

RANGES = [{"TYPE": "IP4", "IP": "192.0.2.100", "SIZE": 50}, {"TYPE": "IP4", "IP": "192.0.2.200", "SIZE": 5}]
LAN = {"VN_MAD": "vxlan", "PHYDEV": "eth1", "AUTOMATIC_VLAN_ID": True, "SECURITY_GROUPS": 100, "AR": RANGES[0]}
SCRIPT = 'printf "ready\\n" \\\n  >/etc/motd'
SMALL = {"CPU": 0.5, "MEMORY": "1G", "NIC": {"NETWORK": "lan"}, "DISK": {"IMAGE": "disk"}}
# By default, datastores import files only from /var/tmp.
DISK = "var/tmp/declared.img"
DECLARED: dict[str, Any] = {
    "one_networks": {"lan": LAN},
    "one_images": {"disk": {"PATH": f"/{DISK}"}},
    "one_templates": {"small": {**SMALL, "CONTEXT": {"START_SCRIPT": SCRIPT}}},
}


@pytest.fixture
def image_file(lab: Lab) -> None:
    """Put the image's file on every front-end, because any of them may be the leader."""
    for host in lab.of("frontends"):
        access.put(lab, host, DISK, bytes(2**20))


def declare(inventory: Path, *options: str, **changed: Any) -> Run:
    declared = json.dumps({**DECLARED, **changed})
    return run("molecule/default/resources.yml", inventory, "--extra-vars", declared, *options).must_succeed()


@pytest.mark.usefixtures("image_file")
def test_declared_networks_images_and_templates_are_created_once_and_updated(
    inventory: Path, endpoints: Mapping[str, str], session: str
) -> None:
    """Check mode predicts the change of a declared resource, and writes nothing."""
    assert sum(declare(inventory, "--check").changed.values()) == 1
    assert sum(declare(inventory).changed.values()) == 1
    assert sum(declare(inventory).changed.values()) == 0
    other = declare(inventory, one_networks={"lan": {**LAN, "BRIDGE": "br1", "PERMISSIONS": "644", "AR": RANGES}})
    assert sum(other.changed.values()) == 1
    api.wait_until_healthy(list(endpoints.values()), session, 30)
    for endpoint in endpoints.values():
        (network,) = ET.fromstring(str(api.ask(endpoint, session, "one.vnpool.info", -2, -1, -1)))
        values = [network.findtext(name) for name in ("NAME", "TEMPLATE/BRIDGE", "PERMISSIONS/OTHER_U")]
        assert values == ["lan", "br1", "1"]
        assert [item.text for item in network.findall("AR_POOL/AR/IP")] == ["192.0.2.100", "192.0.2.200"]
        assert len(ET.fromstring(str(api.ask(endpoint, session, "one.imagepool.info", -2, -1, -1)))) == 1
        (small,) = ET.fromstring(str(api.ask(endpoint, session, "one.templatepool.info", -2, -1, -1)))
        assert [small.findtext(f"TEMPLATE/{name}") for name in ("MEMORY", "CONTEXT/START_SCRIPT")] == ["1024", SCRIPT]
