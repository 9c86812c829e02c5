"""oned stores exactly the attributes that the allow-list has admitted, and a refusal says what to do."""

import json

import pytest

from tests.support import tenant_templates
from tests.support.client.rpc import call
from tests.support.everyday.storage import create_image
from tests.support.everyday.tenant import RefusedError
from tests.support.zone.api import wait_for

SEEDS, REPLACE = 150, 0
# What oned adds to a template of each kind.
ADDED = {
    "vm": {"CONTEXT/DISK_ID", "CONTEXT/TARGET"},
    "user": {"TOKEN_PASSWORD"},
    "vn": {"BRIDGE", "BRIDGE_TYPE", "VN_MAD", "PHYDEV", "VLAN_ID", "OUTER_VLAN_ID"},
}


def send(user, method, *arguments):
    return call(user.api.api, f"one.{method}", (user.api.session, *arguments), 60, user.api.ca)


def read(site, kind, number):
    document = site.read(kind, number)
    assert document.find(".//MARKER") is None
    if kind != "vm":
        return tenant_templates.read_stored(document.find("TEMPLATE"))
    moved = [one for one in document.find("TEMPLATE") if one.tag in ("CONTEXT", "CPU", "MEMORY")]
    return tenant_templates.read_stored([*document.find("USER_TEMPLATE"), *moved])


@pytest.fixture
def target(site, stranger, kind):
    """The object whose attributes the generated templates replace. A VM is created from each."""
    if kind == "image":
        return create_image(stranger, "generated", TYPE="DATABLOCK", SIZE=1)
    if kind == "vn":
        number = site.call("one.vn.allocate", f"NAME={stranger.name}\nVN_MAD=dummy\nBRIDGE=generated", -1)
        site.call("one.vn.chown", number, stranger.id, -1)
        return number
    return stranger.api.call("one.template.allocate", "NAME=generated") if kind == "template" else stranger.id


@pytest.mark.parametrize("kind", tenant_templates.TYPED)
def test_admitted_template_is_stored_as_the_gate_saw_it(site, stranger, kind, target, figures):
    admitted = 0
    for seed in range(SEEDS):
        attributes, text = tenant_templates.generate(kind, seed)
        answer = (
            send(stranger, "vm.allocate", text, True)
            if kind == "vm"
            else send(stranger, f"{kind}.update", target, text, REPLACE)
        )
        if answer.outcome != "acknowledged":
            continue
        admitted += 1
        stored, expected = read(site, kind, answer.payload), tenant_templates.flatten(attributes)
        if kind == "vm":
            site.call("one.vm.recover", answer.payload, 3)
        assert stored.keys() - ADDED.get(kind, set()) == expected.keys(), text
        literal = {path: value for path, value in expected.items() if kind != "vm" or "$" not in value}
        assert {path: stored[path] for path in literal} == literal, text
    figures.append(f"Allow-list, {kind}: {admitted} of {SEEDS} generated templates were stored")
    assert admitted > SEEDS // 5


def test_refusal_names_the_form_and_the_variable_by_every_way(site, tenant):
    template, message = (
        "NAME=refused\nDISK=[TYPE=fs, SIZE=8G]",
        r"DISK/SIZE must be a whole number.*one_allow_list_extra",
    )
    with pytest.raises(AssertionError, match=message):
        tenant.api.call("one.template.allocate", template)
    with pytest.raises(RefusedError, match=message):
        tenant.send("PUT", "template/allocate", template=template)

    def list_ways():
        output = site.shell("one3", f"nebula-ha audit --json --user {tenant.name} --result refused", 120)
        return {entry["via"] for entry in json.loads(output)["entries"] if "vm/DISK/SIZE" in entry["message"]}

    assert wait_for(list_ways, {"api", "web"}.__eq__, 30) == {"api", "web"}
