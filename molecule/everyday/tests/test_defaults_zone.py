"""The networks of a group that the administrator creates by hand."""

import contextlib
import secrets

import pytest

from tests.support.everyday.tenant import Vm, temporary_tenant, to_xml
from tests.support.guests.cloud import Site

DEFAULT_VDC, ZONE, EVERY, READY = 0, 0, -10, "1"
RANGE = "AR=[TYPE=IP4,IP=198.51.100.200,SIZE=4]"


@pytest.fixture(scope="module")
def newcomer(site: Site):
    """A user in a group that is younger than the last run of `site`."""
    name = f"by-hand-{secrets.token_hex(2)}"
    group = site.call("one.group.allocate", name)
    try:
        # The right to create VMs, which the CLI and the web interface add.
        site.call("one.acl.addrule", f"{1 << 33 | group:x}", f"{1 << 36 | 1 << 34:x}", "8")
        with temporary_tenant(site, "defaults-zone", name) as user:
            yield user
    finally:
        site.call("one.group.delete", group)


@pytest.fixture
def network(site: Site):
    """A private network, also younger than that run."""
    number = site.call(
        "one.vn.allocate", f"NAME=private-{secrets.token_hex(2)}\nVN_MAD=bridge\nBRIDGE=unused\n{RANGE}", -1
    )
    site.wait("vn", number, lambda found: found.findtext("STATE") == READY)
    yield number
    site.call("one.vn.delete", number)


@contextlib.contextmanager
def held_vm(site: Site, user, network: int):
    template = to_xml({"NAME": "held", "CPU": "0.1", "MEMORY": 64, "NIC": {"NETWORK_ID": network}})
    vm = Vm(user, user.api.call("one.vm.allocate", template, True))
    try:
        yield vm
    finally:
        site.call("one.vm.action", "terminate-hard", vm.id)
        site.wait("vn", network, lambda found: found.findtext("USED_LEASES") == "0")


def test_default_vdc_has_all_hosts_and_datastores_but_no_cluster(site: Site, newcomer) -> None:
    vdc = site.read("vdc", DEFAULT_VDC)
    paths = ("CLUSTERS/CLUSTER/CLUSTER_ID", "HOSTS/HOST/HOST_ID", "DATASTORES/DATASTORE/DATASTORE_ID")
    assert [vdc.findtext(path) for path in paths] == [None, str(EVERY), str(EVERY)]
    assert "<DATASTORE>" in newcomer.api.call("one.datastorepool.info")
    # The scheduler requires MANAGE, which does not let a user list the hosts.
    assert f"@{newcomer.read('user', newcomer.id).findtext('GID')} HOST/* MANAGE #{ZONE}" in site.call("one.acl.info")


def test_new_group_leases_only_in_a_shared_network(site: Site, newcomer, network: int) -> None:
    with pytest.raises(AssertionError, match=r"(?i)not authorized"), held_vm(site, newcomer, network):
        pass
    site.call("one.vdc.addvnet", DEFAULT_VDC, ZONE, network)
    try:
        with held_vm(site, newcomer, network) as vm:
            assert vm.read().findtext("TEMPLATE/NIC/IP") == "198.51.100.200"
    finally:
        site.call("one.vdc.delvnet", DEFAULT_VDC, ZONE, network)
