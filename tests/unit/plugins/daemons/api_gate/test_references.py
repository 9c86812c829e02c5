# SPDX-License-Identifier: Apache-2.0
"""The images, networks and uploads that a call names. alice is user 5, and may use only the image SHARED."""

import base64

import pytest

from tests.unit.plugins.daemons.api_gate.test_inspection import Oned

SHARED, PRIVATE, PROVIDED, MISSING = 1, 2, 3, 99
ADMINS, OWN = 10, 11
REFUSED = r"Not authorized to perform USE IMAGE \[{}\]"
UPLOAD = f"/var/tmp/sunstone/one1/{'ab' * 16}"  # noqa: S108  # no file is opened


def disks(*images):
    return "".join(f"DISK=[IMAGE_ID={image}]\n" for image in images)


@pytest.fixture
def oned(tmp_path):
    oned = Oned(tmp_path)
    for image in (SHARED, PRIVATE, PROVIDED):
        oned.put("image", image, owner=0)
    oned.unreadable = {("image", PRIVATE), ("image", PROVIDED)}
    oned.put("template", ADMINS, disks(PROVIDED), owner=0)
    oned.put("template", OWN, disks(PRIVATE))
    oned.put("vm", 7)
    oned.put("vrouter", 8)
    return oned


def list_calls(text):
    return [
        ("vm.allocate", text, False),
        ("vm.attach", 7, text),
        ("template.instantiate", ADMINS, "", False, text),
        ("vrouter.instantiate", 8, 1, ADMINS, "", False, text),
        ("template.update", ADMINS, text, 1),
    ]


@pytest.mark.parametrize(
    "text",
    [
        disks(SHARED, PRIVATE),
        f'disk=[image=mine,image_id=" +0{PRIVATE}"]',
        f"<T><DISK><IMAGE_ID>{PRIVATE}</IMAGE_ID></DISK></T>",
    ],
)
def test_only_an_administrator_names_a_private_image(oned, text):
    for call in list_calls(text):
        oned.refuses(REFUSED.format(PRIVATE), *call)
        oned.call(*call, user="oneadmin")


def test_user_names_a_shared_image(oned):
    for call in list_calls(disks(SHARED)):
        oned.call(*call)
    assert len(oned.forwarded) == len(list_calls(""))


def test_administrators_template_provides_its_images(oned):
    oned.call("template.instantiate", ADMINS, "", False, "")
    oned.call("template.instantiate", ADMINS, "", False, disks(PROVIDED, SHARED))
    oned.call("template.update", ADMINS, disks(PROVIDED, SHARED), 0)
    oned.refuses(REFUSED.format(PROVIDED), "template.instantiate", OWN, "", False, disks(PROVIDED))


def test_own_template_may_name_any_image_but_provides_none(oned):
    oned.call("template.update", OWN, disks(PRIVATE, MISSING), 0)
    oned.refuses(REFUSED.format(PRIVATE), "template.instantiate", OWN, "", False, "")
    oned.call("template.instantiate", OWN, "", False, disks(SHARED))


def test_future_image_cannot_be_added_to_anothers_template(oned):
    oned.refuses(REFUSED.format(MISSING), "template.update", ADMINS, disks(MISSING), 1)


def test_automatic_nic_names_only_an_open_network(oned):
    oned.put("vn", SHARED, owner=0)
    oned.put("vn", PRIVATE, owner=0)
    oned.unreadable.add(("vn", PRIVATE))
    for call in list_calls(f"NIC=[NETWORK_MODE=Auto,NETWORK_ID={PRIVATE}]"):
        if call[0].endswith(("allocate", "instantiate")):
            oned.refuses(rf"USE NET \[{PRIVATE}\]", *call)
            oned.call(*call, user="oneadmin")
    oned.call("vm.allocate", f"NIC=[NETWORK_MODE=auto] NIC=[NETWORK_MODE=auto,NETWORK_ID={SHARED}]", False)


@pytest.mark.parametrize("call", [("vm.attachnic", 7), ("vrouter.attachnic", 8)])
def test_attached_nic_is_not_automatic(oned, call):
    for name in ("NIC", "NIC_ALIAS"):
        oned.refuses("only for a new VM", *call, f"{name}=[NETWORK_MODE=auto,NETWORK=a]")
    oned.call(*call, "NIC=[NETWORK=a]")


@pytest.mark.parametrize("call", [("vrouter.allocate",), ("vrouter.attachnic", 8)])
def test_routers_nic_is_no_dummy(oned, call):
    oned.refuses("NETWORK_MODE=dummy", *call, f"NIC=[NETWORK_MODE=Dummy,NETWORK_ID={PRIVATE},FLOATING_IP=YES]")
    oned.call(*call, f"NIC=[NETWORK_ID={SHARED},FLOATING_IP=YES]")


@pytest.mark.parametrize(
    "call",
    [
        ("vm.allocate", "NIC=[NETWORK_MODE=auto,{}]"),
        ("vm.allocate", "NIC_DEFAULT=[{}]"),
        ("template.instantiate", ADMINS, "", False, "NIC_DEFAULT=[{}]"),
        ("template.update", ADMINS, "NIC_DEFAULT=[{}]", 1),
        ("vn.update", 9, "{}", 1),
        ("vn.update_ar", 9, "AR=[AR_ID=0,{}]"),
        ("vntemplate.instantiate", 9, "a", "AR=[SIZE=1,{}]"),
    ],
)
def test_user_names_only_open_security_groups(oned, call):
    def naming(groups):
        return [one.format(f'SECURITY_GROUPS="{groups}"') if isinstance(one, str) else one for one in call]

    for kind, number in (("secgroup", SHARED), ("secgroup", PRIVATE), ("vn", 9), ("vntemplate", 9)):
        oned.put(kind, number, owner=0)
    oned.unreadable.add(("secgroup", PRIVATE))
    oned.refuses(rf"USE SECGROUP \[{PRIVATE}\]", *naming(f"0, {SHARED},0{PRIVATE}"))
    oned.refuses("may name 300", *naming(",".join(map(str, range(302)))))
    oned.call(*naming(f"0,{SHARED}"))
    oned.call(*naming(PRIVATE), user="oneadmin")


def test_network_keeps_a_private_security_group(oned):
    oned.put("secgroup", PRIVATE, owner=0)
    oned.unreadable.add(("secgroup", PRIVATE))
    oned.put("vn", 9, f"SECURITY_GROUPS={PRIVATE}")
    oned.call("vn.update", 9, f"SECURITY_GROUPS={PRIVATE} A=1", 0)


@pytest.mark.parametrize(
    ("kind", "call"),
    [
        ("marketapp", lambda number: ("image.allocate", f"NAME=a FROM_APP={number}", 1)),
        ("image", lambda number: ("marketapp.allocate", f"NAME=a ORIGIN_ID={number}", SHARED)),
        ("market", lambda number: ("marketapp.allocate", f"NAME=a TYPE=VMTEMPLATE ORIGIN_ID={PRIVATE}", number)),
    ],
)
def test_marketplace_copies_only_between_open_objects(oned, kind, call):
    for number in (SHARED, PRIVATE):
        oned.put(kind, number, owner=0)
    oned.unreadable.add((kind, PRIVATE))
    oned.refuses(rf"USE {kind.upper()} \[{PRIVATE}\]", *call(PRIVATE))
    oned.call(*call(SHARED))
    oned.call(*call(PRIVATE), user="oneadmin")


def list_app_writes(oned, text, kind="IMAGE", stored_kind=1):
    oned.put("market", SHARED, owner=0)
    oned.put("marketapp", OWN, rest=f"<TYPE>{stored_kind}</TYPE>")
    attributes = f'TYPE={kind} APPTEMPLATE64="{base64.encodebytes(text.encode()).decode()}"'
    return [
        ("marketapp.allocate", f"NAME=a ORIGIN_ID={SHARED} {attributes}", SHARED),
        ("marketapp.update", OWN, attributes, 1),
    ]


@pytest.mark.parametrize(
    "text",
    [
        "source=/marker",
        "FROM_APP=x\nPATH=/marker",
        "FROM_BACKUP_DS=1",
        'PATH=/marker A="',
        "# comment\rSOURCE=/marker\n",
        "PATH=/marker\n\0",
    ],
)
def test_users_app_cannot_choose_the_file_of_an_exported_image(oned, text):
    for call in list_app_writes(oned, text):
        oned.refuses("APPTEMPLATE64 must be a valid template without", *call)
        oned.call(*call, user="oneadmin")
    oned.refuses("APPTEMPLATE64 must be", *list_app_writes(oned, text, "VMTEMPLATE")[1])


@pytest.mark.parametrize(
    "app",
    [
        ("",),
        ('# comment\r\nTYPE=OS\r\nDESCRIPTION="a\r\nb"\r\n',),
        ('TYPE=OS\nDEV_PREFIX="vd"\nDESCRIPTION="SOURCE=é" # comment',),
        ("SOURCE=git DISK=[APP=a]", "VMTEMPLATE", 2),
        ('{"name": "a", "roles": []}', "service_template", 3),
    ],
)
def test_user_publishes_ordinary_apps(oned, app):
    for call in list_app_writes(oned, *app):
        oned.call(*call)
    assert len(oned.forwarded) == 2


def test_user_publishes_an_app_without_a_template_in_the_web_interface(oned):
    oned.put("market", SHARED, owner=0)
    fields = "".join(f"<{name}>dW5kZWZpbmVk</{name}>" for name in ("APPTEMPLATE64", "VMTEMPLATE64"))
    oned.call("marketapp.allocate", f"<ROOT><ORIGIN_ID>{SHARED}</ORIGIN_ID><NAME>a</NAME>{fields}</ROOT>", SHARED)
    assert len(oned.forwarded) == 1


def test_new_rule_names_only_an_open_network(oned):
    oned.put("vn", SHARED, owner=0)
    oned.put("vn", PRIVATE, owner=0)
    oned.unreadable.add(("vn", PRIVATE))
    oned.put("secgroup", 9, f"RULE=[NETWORK_ID={PRIVATE}]")
    for number in (PRIVATE, MISSING):
        oned.refuses(rf"USE NET \[{number}\]", "secgroup.allocate", f"RULE=[NETWORK_ID={number}]")
    oned.call("secgroup.update", 9, f"RULE=[NETWORK_ID={PRIVATE}] RULE=[NETWORK_ID={SHARED}]", 0)


def test_scheduled_backup_goes_only_to_an_open_datastore(oned):
    oned.put("datastore", SHARED, owner=0)
    oned.put("datastore", PRIVATE, owner=0)
    oned.unreadable.add(("datastore", PRIVATE))
    oned.put("vm", 7, f"SCHED_ACTION=[ID=0,ACTION=backup,ARGS={SHARED}] SCHED_ACTION=[ID=1,ACTION=hold,ARGS={PRIVATE}]")
    refused = rf"USE DATASTORE \[{PRIVATE}\]"
    for call in (("vm.allocate",), ("vm.schedadd", 7), ("template.instantiate", ADMINS, "", False)):
        oned.refuses(refused, *call, f'SCHED_ACTION=[ACTION=backup,ARGS="{PRIVATE},0"]')
        oned.call(*call, f"SCHED_ACTION=[ACTION=backup,ARGS={SHARED}]")
        oned.call(*call, f"SCHED_ACTION=[ACTION=snapshot-revert,ARGS={PRIVATE}]")
    oned.refuses(refused, "vm.schedupdate", 7, 0, f'SCHED_ACTION=[ACTION="",ARGS={PRIVATE}]')
    oned.refuses(refused, "vm.schedupdate", 7, 1, "SCHED_ACTION=[ACTION=backup]")
    oned.call("vm.schedupdate", 7, 1, "SCHED_ACTION=[TIME=5]")


def test_backup_job_takes_only_an_open_datastore(oned, monkeypatch):
    async def read(method, *arguments):
        return "<VM_POOL/>" if method == "one.vmpool.info" else await Oned.read(oned, method, *arguments)

    monkeypatch.setattr(oned, "read", read)
    oned.put("datastore", SHARED, owner=0)
    oned.put("datastore", PRIVATE, owner=0)
    oned.unreadable.add(("datastore", PRIVATE))
    oned.put("backupjob", 9)
    oned.refuses("USE DATASTORE", "backupjob.update", 9, f"DATASTORE_ID={PRIVATE}", 1)
    oned.call("backupjob.update", 9, f"DATASTORE_ID={SHARED}", 1)


def test_upload_is_open_to_its_user_and_to_administrators(oned):
    call = ("image.allocate", f'NAME=a PATH="{UPLOAD}.user-5"', 1)
    oned.refuses("another user's upload", *call, user="bob")
    oned.call(*call)
    oned.call(*call, user="oneadmin")
    # Sunstone's uploads have no owner.
    oned.call("image.allocate", f'NAME=a PATH="{UPLOAD}"', 1, user="bob")


def test_restore_of_a_backup_that_the_user_cannot_use_is_an_error(oned):
    oned.put("image", 4, rest="<LOCK><LOCKED>1</LOCKED></LOCK>")
    oned.put("image", 5, rest="<LOCK><LOCKED>2</LOCKED></LOCK>")
    for image in (PRIVATE, 4):
        oned.refuses(REFUSED.format(image), "image.restore", image, 1, "")
        oned.call("image.restore", image, 1, "", user="oneadmin")
    oned.refuses("Error getting image", "image.restore", MISSING, 1, "", user="oneadmin")
    for image in (SHARED, 5):
        oned.call("image.restore", image, 1, "")
