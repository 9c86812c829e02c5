"""Users see no secret of the infrastructure, and get only their own values decrypted. All secrets are markers."""

import secrets
import xml.etree.ElementTree as ET

import pytest

from tests.support.client.rpc import call
from tests.support.everyday.storage import on_cd
from tests.support.everyday.tenant import RefusedError, to_xml
from tests.support.zone.api import wait_for

READ_PASSWORD = on_cd("sr0", '. ./context.sh; echo "$PASSWORD $NOTE"')
PASSWORD = "TEMPLATE/CONTEXT/PASSWORD"
MARKER = f"marker-{secrets.token_hex(8)}"
SMALL = {"CPU": 0.1, "MEMORY": 32}


@pytest.fixture(scope="module")
def datastore(site):
    """A datastore without images, which every user can see."""
    attributes = f'NAME="{MARKER[:12]}"\nDS_MAD=fs\nTM_MAD=shared\nNETAPP_PASS="{MARKER}"\nS3_SECRET_KEY="{MARKER}"'
    number = site.call("one.datastore.allocate", attributes, -1)
    site.call("one.datastore.chmod", number, -1, -1, -1, -1, -1, -1, 1, -1, -1)
    yield number
    site.call("one.datastore.delete", number)


@pytest.fixture(scope="module")
def foreign(stranger):
    """The encrypted password of another user's VM."""
    vm = stranger.api.call("one.vm.allocate", to_xml({**SMALL, "CONTEXT": {"PASSWORD": MARKER}}), True)
    return stranger.read("vm", vm).findtext(PASSWORD)


def test_only_administrators_see_a_datastores_secrets(site, tenant, datastore):
    encrypted = site.read("datastore", datastore).findtext("TEMPLATE/NETAPP_PASS")
    assert len(encrypted) == 44
    assert MARKER in site.call("one.datastorepool.info")

    def read_from_follower():
        return call(
            f"{tenant.url}:2643/RPC2", "one.datastorepool.info", (tenant.api.session,), 60, tenant.api.ca
        ).payload

    # Followers apply the last write only with the next heartbeat.
    seen = [
        tenant.api.call("one.datastorepool.info"),
        tenant.api.call("one.datastore.info", datastore, True),
        wait_for(read_from_follower, lambda pool: "NETAPP_PASS" in pool, 10),
        str(tenant.send("GET", f"datastore/info/{datastore}")),
    ]
    for document in seen:
        assert "NETAPP_PASS" in document and encrypted not in document and MARKER not in document
    assert {one.text for one in ET.fromstring(seen[0]).iter("RESTIC_PASSWORD")} <= {"***"}


def test_user_gets_no_foreign_value_decrypted(tenant, foreign):
    for attributes in (
        {"CONTEXT": {"PASSWORD": foreign}},
        {"CONTEXT": {"PASSWORD": "$A$B"}, "A": foreign[:9], "B": foreign[9:]},
    ):
        with pytest.raises(RefusedError, match="not yours"):
            tenant.create("foreign", hold=True, **attributes)
    with pytest.raises(RefusedError, match="not yours"):
        tenant.send("PUT", "template/allocate", template=to_xml({"NAME": "a", "CONTEXT": {"PASSWORD": foreign}}))
    vm = tenant.create("held", hold=True, CONTEXT={"PASSWORD": "own"})
    with pytest.raises(RefusedError, match="not yours"):
        vm.send("PUT", "updateconf", template=to_xml({"CONTEXT": {"PASSWORD": foreign}}), replace=1)


def test_own_password_reaches_the_guest_also_after_it_was_sent_back(tenant):
    vm = tenant.start_with_context("own", {"PASSWORD": "correct horse", "NOTE": "old"})
    vm.expect(READ_PASSWORD, "correct horse old")
    context = vm.send("GET", "info")["VM"]["TEMPLATE"]["CONTEXT"]
    assert context["PASSWORD"] != "correct horse"
    vm.change("PUT", "updateconf", template=to_xml({"CONTEXT": {**context, "NOTE": "new"}}), replace=0)
    vm.expect(READ_PASSWORD, "correct horse new")


def test_template_asks_for_a_password_also_after_it_was_copied_and_sent_back(site, tenant, foreign):
    first = tenant.api.call("one.template.allocate", to_xml({**SMALL, "NAME": "a", "CONTEXT": {"PASSWORD": "$INPUT"}}))
    stored = {**SMALL, "CONTEXT": {"PASSWORD": tenant.read("template", first).findtext(PASSWORD)}}
    tenant.api.call("one.template.update", first, to_xml(stored), 0)
    tenant.api.call("one.template.allocate", to_xml({**stored, "NAME": "copy"}))
    vm = tenant.create("typed", "copy", hold=True, **stored, INPUT="correct horse")
    assert ET.fromstring(site.call("one.vm.info", vm.id, True)).findtext(PASSWORD) == "correct horse"
    with pytest.raises(RefusedError, match="not yours"):
        tenant.create("foreign", "copy", hold=True, INPUT=foreign)
