"""Not even a group's administrator sees or uses what belongs to the other group, or lifts a restriction."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

import pytest

from tests.support.backup.steps import terminate
from tests.support.guests.cloud import Site
from tests.support.tenants.users import instantiate, list_ids, log_in

ADMINS = {"research": "alice", "sales": "bob"}
REFUSED, MERGE = "Not authorized", 1
PROLOG_FAILURE = (3, 39)
both_ways = pytest.mark.parametrize(("own", "other"), [("research", "sales"), ("sales", "research")])


@pytest.fixture(autouse=True)
def remove_accepted_vm(site: Site, vms: None) -> Iterator[None]:
    yield
    if guest := site.guests().get("attempt"):
        terminate(site, guest)


@both_ways
@pytest.mark.parametrize("kind", ["vm", "image", "vn", "template"])
def test_tenant_sees_its_own_resource_but_not_the_others(site: Site, own: str, other: str, kind: str) -> None:
    user, suffix = log_in(site, ADMINS[own]), "-1" if kind == "vm" else ""
    visible = list_ids(user, kind)
    assert other + suffix not in visible
    user.call(f"one.{kind}.info", visible[own + suffix])
    with pytest.raises(AssertionError, match=REFUSED):
        user.call(f"one.{kind}.info", list_ids(site, kind)[other + suffix])


@both_ways
def test_tenant_cannot_use_the_others_resources(site: Site, own: str, other: str) -> None:
    user = log_in(site, ADMINS[own])
    image, network, template = (list_ids(site, kind)[other] for kind in ("image", "vn", "template"))
    for call in (
        ("one.vm.action", "reboot", list_ids(site, "vm")[f"{other}-1"]),
        ("one.image.clone", image, "attempt", -1),
        ("one.vn.reserve", network, "NAME=attempt SIZE=1"),
        ("one.template.instantiate", template, "attempt", True, "", False),
        ("one.vm.allocate", f"NAME=attempt CPU=0.1 MEMORY=96 DISK=[IMAGE_ID={image}]", True),
    ):
        with pytest.raises(AssertionError, match=REFUSED):
            user.call(*call)
    with pytest.raises(AssertionError, match=REFUSED):
        instantiate(user, own, "attempt", f"NIC=[NETWORK_ID={network}]")


def test_vm_from_a_template_gets_no_copy_of_the_others_image(site: Site) -> None:
    """OpenNebula 7.4.0 accepts this VM, so the API gate has to refuse it, and behind the gate the disk guard."""
    user, image = log_in(site, "bob"), list_ids(site, "image")["research"]
    with pytest.raises(AssertionError, match=REFUSED):
        instantiate(user, "sales", "attempt", f"DISK=[IMAGE_ID={image}]")
    number = instantiate(replace(user, api=site.endpoints["one1"]), "sales", "attempt", f"DISK=[IMAGE_ID={image}]")
    user.call("one.vm.action", "release", number)
    site.reaches(site.guests()["attempt"], PROLOG_FAILURE)
    assert f"bob may not use image {image}" in site.call("one.vm.info", number)
    assert f"one-{image}-{number}-0" not in site.shell("one1", "rbd ls one").split()


@pytest.mark.parametrize(
    "attribute",
    [
        "NIC=[NETWORK_ID={lan},FILTER_IP_SPOOFING=NO]",
        "NIC=[NETWORK_ID={lan},TARGET=unfiltered]",
        "NIC=[NETWORK_ID={sales},VLAN_ID=101]",
        "NEBULA_HA_PRIORITY=100",
    ],
)
def test_tenant_cannot_set_a_restricted_attribute(site: Site, attribute: str) -> None:
    with pytest.raises(AssertionError, match="restricted"):
        instantiate(log_in(site, "bob"), "sales", "attempt", attribute.format(**list_ids(site, "vn")))


def test_tenant_cannot_change_its_network_or_its_quota(site: Site) -> None:
    user = log_in(site, "alice")
    with pytest.raises(AssertionError, match=REFUSED):
        user.call("one.vn.update", list_ids(user, "vn")["research"], "VLAN_ID=102", MERGE)
    with pytest.raises(AssertionError, match=REFUSED):
        user.call("one.group.quota", list_ids(site, "group")["research"], "VM=[VMS=100]")
