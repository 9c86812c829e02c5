"""What the API gate and the firewall close by default."""

import dataclasses
import time

import pytest

from tests.support.client.rpc import call
from tests.support.everyday.settings import GROUP
from tests.support.everyday.snapshots import take
from tests.support.everyday.tenant import DONE, temporary_tenant
from tests.support.guests.cloud import RUNNING
from tests.support.zone.api import wait_for

SELF, MERGE = -1, 1


def test_account_with_a_second_factor_needs_a_login_token(site):
    with temporary_tenant(site, "test_defaults_gate-factor", GROUP) as user:
        site.call("one.user.update", user.id, "FIREEDGE=[TWO_FACTOR_AUTH_SECRET=MFRGGZDFMZTWQ2LK]", MERGE)
        with_password = (site.api, "one.user.info", (user.api.session, SELF), 20, site.ca)
        assert "login token" in wait_for(lambda: call(*with_password).reason, bool, 30, 1)
        user.send("POST", "user/login", user=user.name, expire=600, gid=-1)
        token = site.read("user", user.id).findtext("LOGIN_TOKEN/TOKEN")
        with_token = dataclasses.replace(site, session=f"{user.name}:{token}")
        assert with_token.read("user", SELF).findtext("NAME") == user.name


def test_tenant_gets_no_address_of_an_import_and_adds_none_to_oneadmins_network(site, tenant):
    ordinary = "AR=[TYPE=IP4, IP=203.0.113.90, SIZE=1]"
    network = site.call("one.vn.allocate", f'NAME="{tenant.name}" VN_MAD=dummy BRIDGE=imports {ordinary}', -1)
    # Its group stays oneadmin, and it is deleted with the tenant.
    site.call("one.vn.chown", network, tenant.id, -1)
    # oned adds the first range once its driver has answered.
    site.wait("vn", network, lambda one: one.find("AR_POOL/AR") is not None)
    site.call("one.vn.add_ar", network, 'AR=[TYPE=ETHER, SIZE=1, MAC="bc:24:11:00:13:04", NEBULA_HA_IMPORT=key]')
    template = f"CPU=0.1 MEMORY=48 NIC=[NETWORK_ID={network}]"
    tenant.api.call("one.vm.allocate", template, True)
    with pytest.raises(AssertionError, match=f"onevnet rmar {network} 1"):
        tenant.api.call("one.vm.allocate", template, True)
    with pytest.raises(AssertionError, match="add addresses"):
        tenant.api.call("one.vn.update_ar", network, "AR=[AR_ID=0, SIZE=2]")


def test_images_must_fit_beside_the_snapshots(site, stranger):
    vm = stranger.start("limited")
    datastore, size = (int(vm.read().findtext(f"TEMPLATE/DISK/{key}")) for key in ("DATASTORE_ID", "SIZE"))
    take(vm)
    site.call("one.user.quota", stranger.id, f"DATASTORE=[ID={datastore},SIZE={2 * size + 1}]")
    upload = stranger.web.upload("large", bytes(2 * 2**20))
    for source, message in (("SIZE=2 FORMAT=raw", "lacks 1 MiB"), (f'PATH="{upload}"', "1 MiB that snapshots leave")):
        with pytest.raises(AssertionError, match=message):
            stranger.api.call("one.image.allocate", f"NAME=large TYPE=DATABLOCK {source}", datastore)
    small = stranger.api.call("one.image.allocate", "NAME=small TYPE=DATABLOCK SIZE=1 FORMAT=raw", datastore)
    stranger.wait_for_image(small)
    vm.act("terminate-hard", DONE)


def test_scheduled_disk_snapshot_must_fit_beside_the_snapshots(site):
    with temporary_tenant(site, "test_defaults_gate-scheduled", GROUP) as user:
        vm = user.start("scheduled")
        datastore, size = (int(vm.read().findtext(f"TEMPLATE/DISK/{key}")) for key in ("DATASTORE_ID", "SIZE"))
        take(vm)
        site.call("one.user.quota", user.id, f"DATASTORE=[ID={datastore},SIZE={3 * size - 1}]")
        action = f'SCHED_ACTION=[ACTION=disk-snapshot-create, ARGS="0,nightly", TIME={int(time.time())}]'
        user.api.call("one.vm.schedadd", vm.id, action)
        user.wait("vm", vm.id, lambda found: "lacks 1 MiB" in found.findtext("USER_TEMPLATE/ERROR", ""))
        vm.wait_for_state(RUNNING)
        assert vm.read().find("SNAPSHOTS/SNAPSHOT") is None
        site.call("one.user.quota", user.id, f"DATASTORE=[ID={datastore},SIZE={3 * size}]")
        vm.change("POST", "disksnapshotcreate", disk=0, name="fits")
        vm.act("terminate-hard", DONE)


def test_ordinary_local_account_reaches_only_the_public_api(site):
    leader = site.leader()

    def connects(user, url):
        curl = f"curl --silent --insecure --noproxy '*' --max-time 20 --output /dev/null {url}"
        # 7 is a failed connection.
        return site.shell(leader.name, f"runuser --user {user} -- {curl} || echo $?").strip() != "7"

    internal = [f"{leader.address}:{port}" for port in (2633, 2651, 2652, 2474)] + ["127.0.0.1:2633", "127.0.0.1:12633"]
    for user, is_admitted in (("nobody", False), ("oneadmin", True), ("root", True)):
        assert {connects(user, f"http://{endpoint}/alive") for endpoint in internal} == {is_admitted}, user
    assert connects("nobody", site.api)
