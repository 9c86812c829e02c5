# SPDX-License-Identifier: Apache-2.0
"""Sizes, counts and encrypted values, against an oned that stores what it is sent."""

from __future__ import annotations

import asyncio
import base64
import re
import xmlrpc.client
from xml.etree import ElementTree

import pytest

from plugins.daemons.api_gate.admission import Admission, Caller, Client
from plugins.daemons.api_gate.running import RunningVms
from plugins.daemons.api_gate.upstream import Upstream
from plugins.daemons.lib.user_input import calls, templates
from plugins.daemons.lib.user_input.calls import Call, Refusal, Result
from plugins.daemons.lib.user_input.copies import MAX_OBJECT_BYTES
from plugins.module_utils._allow_list.checker import AllowList

ONED_CONF = """# As packaged, and two options of an operator.
VM_ENCRYPTED_ATTR = "CONTEXT/PASSWORD"
USER_ENCRYPTED_ATTR = "SSH_PASSPHRASE"
DATASTORE_ENCRYPTED_ATTR = "RESTIC_PASSWORD"
INHERIT_IMAGE_ATTR = "SERIAL"
VNET_ENCRYPTED_ATTR = "PSK"
INHERIT_VNET_ATTR = "PSK"
VM_RESTRICTED_ATTR = "RAW/DATA"
VM_RESTRICTED_ATTR = "CPU_COST"
VM_RESTRICTED_ATTR = "TEMPLATE_ID"
"""
USERS = {"oneadmin": (0, 0), "alice": (5, 100), "bob": (6, 100)}
OWN, FOREIGN = (base64.b64encode(bytes([number]) * 32).decode() for number in (1, 2))
SCRIPT = 'echo "$HOME" | grep ^/ >>/tmp/log; ' * 3000
TOO_LARGE = "the limit is 512 KiB"


def fill(name, kib):
    return f'{name}="{"x" * kib * 1024}"\n'


def write_stored(element):
    content = "".join(map(write_stored, element)) if element.text is None else f"<![CDATA[{element.text}]]>"
    return f"<{element.tag}>{content}</{element.tag}>"


class Oned(Upstream):
    """Holds objects, and applies updates. Every other write is only recorded."""

    def __init__(self, directory, is_enforced=False, extra=None):
        self.objects, self.asked, self.forwarded, self.count, self.plain = {}, [], [], 0, {}
        self.unreadable, self.running_conf = set(), ONED_CONF
        for name, (number, group) in USERS.items():
            self.put("user", number, rest=f"<NAME>{name}</NAME><GROUPS><ID>{group}</ID></GROUPS>")
        (directory / "auth").write_text("oneadmin:right")
        (directory / "oned.conf").write_text(ONED_CONF)
        vms = RunningVms(directory / "running.json")
        self.admission = Admission(
            self, directory / "auth", {}, directory / "oned.conf", 3, AllowList(extra), is_enforced, vms
        )

    def put(self, kind, number, template="", rest="", owner=5):
        self.objects[kind, number] = [templates.read(template), f"<ID>{number}</ID><UID>{owner}</UID>{rest}"]

    def show(self, kind, number):
        template, rest = self.objects[kind, number]
        return f"<OBJECT>{rest}{write_stored(template)}</OBJECT>"

    async def ask(self, method, session, *parameters, tolerated=()):
        self.asked.append(method)
        await asyncio.sleep(0)
        if "wrong" in session:
            raise Refusal("The user name or password is wrong.", calls.AUTHENTICATION)
        kind, user = method.split(".")[1], USERS[session.partition(":")[0]][0]
        if method == "one.system.config":
            return Result(True, write_stored(templates.read(self.running_conf)))
        if kind == "system":
            assert user == 0
            return Result(True, self.answer_query(parameters[0]))
        if kind == "secgrouppool":
            own = [key for key in self.objects if key[0] == "secgroup" and f"<UID>{parameters[0]}<" in self.show(*key)]
            return Result(True, f"<POOL>{''.join(self.show(*key) for key in own)}</POOL>")
        if kind == "vnpool":
            named = (key for key in self.objects if key[0] == "vn" and parameters[1] <= key[1] <= parameters[2])
            shown = "".join(self.show(*key) for key in named if not (user and key in self.unreadable))
            return Result(True, f"<POOL>{shown.replace('OBJECT', 'VNET')}</POOL>")
        key = (kind, user if parameters[0] == -1 else parameters[0])
        if key not in self.objects or (user and key in self.unreadable):
            return Result(False, "", calls.AUTHORIZATION if key in self.objects else calls.NOT_FOUND)
        document = self.show(*key)
        is_decrypted = user == 0 and parameters[1:] == ((True,) if kind == "vm" else (False, True))
        for encrypted, plain in self.plain.items() if is_decrypted else ():
            document = document.replace(encrypted, plain)
        return Result(True, document)

    def answer_query(self, sql):
        rows = [self.count]
        if "NEBULA_HA_IMPORT" in sql:
            rows = [key[1] for key in self.objects if key[0] == "vn" and "<NEBULA_HA_IMPORT>" in self.show(*key)]
        if found := re.search(r"FROM (\w+)_pool WHERE (?:uid = (\d+) AND )?INSTR.* LIMIT (\d+)", sql):
            shown = {key[1]: self.show(*key) for key in self.objects if key[0] == found[1]}
            sought = [bytes.fromhex(text).decode() for text in re.findall(r"X'(\w*)'", sql)]
            sought += [f"<UID>{found[2]}<"] * bool(found[2])
            rows = [number for number, text in shown.items() if all(one in text for one in sought)][: int(found[3])]
        return f"<SQL><RESULT>{''.join(f'<ROW><N>{row}</N></ROW>' for row in rows)}</RESULT></SQL>"

    async def pass_call(self, method, *parameters, user="alice", response=b"", via="api"):
        session = user if ":" in user else f"{user}:right"
        call = Call(f"one.{method}", tuple(map(calls.to_value, (session, *parameters))))
        async with self.admission.admit_call(Client("", via, via != "api"), Caller(user, session), call) as admitted:
            self.unlisted = admitted.unlisted
            await asyncio.sleep(0)
            self.forwarded.append(admitted.call)
            if retry := await admitted.find_retry(response):
                self.forwarded.append(retry.call)
            kind, _dot, verb = method.partition(".")
            self.count += verb == "allocate"
            if verb == "update":
                stored, new = self.objects[kind, parameters[0]], templates.read(admitted.call.string(2))
                stored[0] = templates.merge(stored[0], new) if admitted.call.number(3) else new
            masker = await admitted.finish(response, is_whole=True)
            return masker.feed(response, is_last=True) if masker else response

    def call(self, *arguments, **options):
        return asyncio.run(self.pass_call(*arguments, **options))

    def refuses(self, message, *arguments, **options):
        with pytest.raises(Refusal, match=message):
            self.call(*arguments, **options)

    def count_passed(self, calls_):
        async def send_all():
            return await asyncio.gather(*(self.pass_call(*call) for call in calls_), return_exceptions=True)

        return [isinstance(result, Refusal) for result in asyncio.run(send_all())].count(False)

    def read_as(self, user, method, document):
        response = xmlrpc.client.dumps(([True, document, 0],), methodresponse=True).encode()
        return ElementTree.fromstring(calls.read_result(self.call(method, 1, user=user, response=response)).value)


@pytest.fixture
def oned(tmp_path):
    return Oned(tmp_path)


@pytest.mark.parametrize("user", ["alice", "oneadmin"])
@pytest.mark.parametrize("kind", ["template", "document", "user", "host", "vmgroup"])
def test_appends_stop_at_the_limit(oned, kind, user):
    oned.put(kind, 9)
    for name in "AB":
        oned.call(f"{kind}.update", 9, fill(name, 200), 1, user=user)
    oned.refuses(TOO_LARGE, f"{kind}.update", 9, fill("C", 200), 1, user=user)
    oned.call(f"{kind}.update", 9, fill("b", 250), 1, user=user)


def test_parallel_appends_stay_within_the_limit(oned):
    oned.put("template", 9)
    assert oned.count_passed(("template.update", 9, fill(f"A{number}", 100), 1) for number in range(20)) == 5
    assert len(oned.show("template", 9)) < MAX_OBJECT_BYTES


@pytest.mark.parametrize(
    "call",
    [
        ("vm.update", 9, fill("B", 8), 1),
        ("vm.updateconf", 9, f"CONTEXT=[{fill('B', 8)}]", 1),
        ("vm.attach", 9, f"DISK=[{fill('B', 8)}]"),
        ("vm.schedadd", 9, f"SCHED_ACTION=[{fill('ARGS', 8)}]"),
        ("vm.snapshotcreate", 9, "x" * 8000),
        ("vm.exec", 9, "cat", "x" * 8000),
        ("vm.future", 9, 1, fill("B", 8)),
        ("vmgroup.roleadd", 9, f"ROLE=[{fill('B', 8)}]"),
        ("vrouter.attachnic", 9, f"NIC=[NAME=a]\n{fill('B', 8)}"),
        ("vn.add_ar", 9, f"AR=[{fill('B', 1)}]\n" * 8),
        ("vn.reserve", 9, "SIZE=1000"),
    ],
    ids=lambda call: call[0],
)
def test_every_method_with_text_counts_against_its_object(oned, call):
    kind = call[0].partition(".")[0]
    oned.put(kind, 9, f"CONTEXT=[{fill('A', 400)}]")
    oned.call(*call)
    oned.put(kind, 9, f"CONTEXT=[{fill('A', 508)}]")
    oned.refuses(TOO_LARGE, *call)


def test_object_that_its_owner_cannot_read_is_limited_too(oned):
    oned.put("template", 9, fill("A", 400))
    oned.unreadable.add(("template", 9))
    oned.call("template.update", 9, fill("B", 100), 1)
    oned.refuses(TOO_LARGE, "template.update", 9, fill("C", 100), 1)


def test_size_is_that_of_the_stored_form(oned):
    oned.refuses(TOO_LARGE, "document.allocate", "ATTRIBUTE=1\n" * 15_000, 1)
    oned.refuses(TOO_LARGE, "vm.allocate", "DISK=[IMAGE_ID=1]\n" * 300)
    oned.refuses(TOO_LARGE, "vm.allocate", f"NIC_DEFAULT=[{fill('A', 20)}]" + "NIC=[A=1]" * 30, user="oneadmin")
    oned.refuses(TOO_LARGE, "vm.allocate", "TOPOLOGY=[PIN_POLICY=CORE,SOCKETS=50000]")
    oned.refuses(TOO_LARGE, "vm.allocate", f'CONTEXT=[FILES_DS="{"$FILE[IMAGE_ID=1] " * 2000}"]')
    oned.refuses("at most 256 characters", "vm.disksnapshotrename", 9, 0, 0, "x" * 300)
    oned.refuses(TOO_LARGE, "system.sql", "x" * 600_000, False, user="oneadmin")
    oned.refuses("at most 8 KiB", "user.login", "alice", "x" * 9000, 60, -1)


def test_oversized_object_can_be_used_shrunk_and_deleted(oned):
    oned.put("template", 9, fill("A", 900) + fill("B", 900) + 'CONTEXT=[KEY="$USER[SSH_PUBLIC_KEY]"]')
    oned.put("vm", 9, f"CONTEXT=[{fill('A', 900)},{fill('B', 900)}]")
    for call in (
        ("template.instantiate", 9, "web", False, "MEMORY=64"),
        ("template.instantiate", 9, "web", False, "", True),
        ("template.rename", 9, "old"),
        ("template.update", 9, 'A=""', 1),
        ("template.update", 9, fill("C", 800), 0),
        ("vm.deploy", 9, 0, False, -1, ""),
        ("vm.action", "poweroff", 9),
        ("vm.updateconf", 9, 'CONTEXT=[A=""]', 1),
        ("vm.updateconf", 9, f"CONTEXT=[{fill('A', 900)}]", 0),
        ("template.delete", 9),
    ):
        oned.call(*call)
    oned.refuses(TOO_LARGE, "template.update", 9, "D=1", 1)


def test_attribute_that_oned_keeps_makes_no_room(oned):
    oned.put("template", 9, fill("A", 400))
    oned.refuses(TOO_LARGE, "template.update", 9, f"<T><A></A><B>{'x' * 300_000}</B></T>", 1)
    oned.put("vm", 9, f"OS=[{fill('A', 400)}] CONTEXT=[A=1]")
    oned.refuses(TOO_LARGE, "vm.updateconf", 9, f"OS=[A=1] CONTEXT=[{fill('B', 300)}]", 0)


def test_large_ordinary_vm_works(oned):
    script = SCRIPT.replace('"', '\\"')
    context = f'CONTEXT=[START_SCRIPT="{script}",START_SCRIPT_BASE64="{base64.b64encode(SCRIPT.encode()).decode()}"]\n'
    template = context + f"DISK=[{fill('ALL_KEYS', 1)}]\n" * 20
    history = f"<HISTORY_RECORDS>{f'<HISTORY><A>{chr(120) * 500}</A></HISTORY>' * 2000}</HISTORY_RECORDS>"
    oned.put("template", 9, template)
    oned.put("vm", 9, template, history)
    oned.call("template.allocate", template)
    oned.call("template.instantiate", 9, "web", False, template)
    oned.call("vm.updateconf", 9, context.replace("echo", "printf"), 0)
    oned.call("vm.attach", 9, "DISK=[IMAGE_ID=1]")


@pytest.mark.parametrize(
    "attributes",
    [
        'CONTEXT=[B="' + "$a " * 6 + '"]',
        'CONTEXT=[B="' + "$\nA\\" * 6 + '"]',
        'CONTEXT=[B="$TEMPLATE$TEMPLATE"]',
        'CONTEXT=[B="' + "$USER[A]" * 6 + '"]',
        'CONTEXT=[B="' + "$IMAGE[NOTE,IMAGE_ID=1]" * 40 + '"]',
        'CONTEXT=[B="$A$A"] SCHED_REQUIREMENTS="$CONTEXT[B]$CONTEXT[B]"',
    ],
    ids=range(6),
)
def test_variables_count_as_expanded(oned, attributes):
    oned.objects["user", 5][0] = templates.read(fill("A", 100))
    oned.put("template", 9, attributes)
    oned.put("vrouter", 1)
    oned.refuses(TOO_LARGE, "vm.allocate", fill("A", 100) + attributes)
    oned.refuses(TOO_LARGE, "template.instantiate", 9, "", False, fill("A", 100))
    oned.refuses(TOO_LARGE, "vrouter.instantiate", 1, 2, 9, "", False, fill("A", 100))


def test_reconfiguration_expands_the_vms_attributes(oned):
    oned.put("vm", 9, "CONTEXT=[B=1]", f"<USER_TEMPLATE><A>{'x' * 100_000}</A></USER_TEMPLATE>")
    oned.call("vm.updateconf", 9, 'CONTEXT=[B="$A \\$A \\$A \\$A \\$A \\$A"]', 1)
    oned.refuses(TOO_LARGE, "vm.updateconf", 9, 'CONTEXT=[B="$A $A $A $A $A"]', 1)


def test_encrypted_variables_count_as_expanded(oned):
    oned.put("template", 9, f'CONTEXT=[PASSWORD="{OWN}"]')
    oned.plain[OWN] = "$A." * 6
    oned.refuses(TOO_LARGE, "template.instantiate", 9, "", False, fill("A", 100))


def test_template_cannot_change_between_check_and_instantiation(oned):
    oned.put("template", 9, 'CONTEXT=[B="$USER[A]"]')
    oned.count_passed([("template.instantiate", 9, "", False, ""), ("template.update", 9, "A=1", 0)])
    assert [call.method for call in oned.forwarded] == ["one.template.instantiate", "one.template.update"]


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (("image.update", 9, fill("SERIAL", 3), 1), "SERIAL may have at most 2 KiB"),
        (("image.update", 9, fill("NOTE", 17), 1), "NOTE is longer"),
        (("vn.update", 9, 'DNS="$TEMPLATE"', 1), "DNS cannot contain"),
        (("vn.update_ar", 9, 'AR=[AR_ID=0,DNS="$TEMPLATE"]'), "AR cannot contain"),
        (("vm.attachnic", 9, 'NIC=[DNS="$CONTEXT[ETH0_DNS]"]'), "NIC cannot contain"),
        (("vm.rename", 9, "a^"), "name cannot contain"),
    ],
    ids=range(6),
)
def test_users_values_that_vms_copy_are_short_and_literal(oned, call, message):
    oned.put(call[0].partition(".")[0], 9)
    oned.refuses(message, *call)
    oned.call(*call, user="oneadmin")


def test_stored_values_that_vms_copy_may_be_sent_back(oned):
    oned.put("vn", 9, fill("ROUTES", 3))
    oned.call("vn.update", 9, fill("ROUTES", 3) + 'DESCRIPTION="costs $5"', 0)


def test_users_security_groups_count_together_and_for_each_range(oned):
    rules = "RULE=[PROTOCOL=TCP,RULE_TYPE=inbound,RANGE=22,NETWORK_ID=4]\n" * 200
    oned.put("vn", 4, rest=f"<AR_POOL>{'<AR/>' * 5}</AR_POOL>")
    oned.put("vn", 1)
    oned.call("secgroup.allocate", rules)
    oned.put("secgroup", 9, rules)
    for call in (("secgroup.allocate", rules), ("secgroup.clone", 9, "copy"), ("vn.reserve", 1, "SIZE=1 NETWORK_ID=4")):
        oned.refuses("security groups", *call)
    oned.refuses("security groups", "secgroup.update", 9, rules * 2, 0, user="bob")
    oned.call("secgroup.update", 9, rules, 0)
    oned.call("vn.reserve", 1, "SIZE=1")
    oned.call("secgroup.allocate", rules, user="bob")


@pytest.mark.parametrize(
    "call",
    [
        *((f"{kind}.allocate", "NAME=a") for kind in ("template", "secgroup", "document", "vmgroup", "vrouter")),
        ("template.clone", 9, "copy"),
        ("template.instantiate", 9, "", False, "", True),
        ("template.chown", 9, 6, -1),
        ("vn.reserve", 9, "SIZE=1"),
        ("user.allocate", "carol", "secret", ""),
    ],
    ids=lambda call: call[0],
)
def test_number_of_a_users_objects_is_limited(oned, call):
    oned.put("template", 9)
    oned.count = 2
    oned.call(*call)
    oned.count = 3
    oned.refuses("may have 3 .* api_gate_objects_per_user", *call)
    oned.call(*call, user="oneadmin")
    oned.call("template.instantiate", 9, "", False, "", False)


def test_parallel_creations_stay_within_the_number(oned):
    assert oned.count_passed([("template.allocate", "NAME=a")] * 10) == 3


def test_ordinary_calls_need_no_lookup(oned):
    oned.put("document", 9)
    for call in (("vm.action", "resume", 9), ("vm.info", 9), ("document.update", 9, "A=1", 0), ("vm.rename", 9, "a")):
        oned.call(*call, via="oneflow")
    assert oned.asked == []


@pytest.mark.parametrize("call", [("template.allocate", "A=1"), ("template.update", 9, "A=1", 1)])
def test_wrong_password_causes_no_lookup_as_oneadmin(oned, call):
    oned.refuses("password is wrong", *call, user="alice:wrong")
    assert len(oned.asked) == 1


@pytest.mark.parametrize(
    "attributes",
    [
        f'CONTEXT=[PASSWORD="{FOREIGN}"]',
        f'context=[password=" {FOREIGN}\n"]',
        f'# comment\rCONTEXT=[PASSWORD="{FOREIGN}"]\n',
        f'CONTEXT=[PASSWORD="{FOREIGN}"\r\n]',
        f"<T><CONTEXT><xml:PASSWORD>{FOREIGN}</xml:PASSWORD></CONTEXT></T>",
        f'A="{FOREIGN}" CONTEXT=[PASSWORD="$A"]',
        f'A="{FOREIGN[:9]}" CONTEXT=[PASSWORD="$A$B"] B="{FOREIGN[9:]}"',
        'CONTEXT=[PASSWORD="$IMAGE[NOTE,IMAGE_ID=1]"]',
        'CONTEXT=[PASSWORD="$USER[NOTE]"]',
        'CONTEXT=[A="@^_^@B=1"]',
        'CONTEXT=[A="@^$EMPTY[A]_^@B=1"]',
        'A="@^_" CONTEXT=[A="$A^@B=1"]',
        'A="@^_^@B=1" CONTEXT=[A="$A"]',
        'CONTEXT=[A="$NETWORK[PSK,NIC_ID=0]"]',
    ],
    ids=range(14),
)
def test_user_gets_no_foreign_value_decrypted(oned, attributes):
    oned.objects["user", 5][0] = templates.read(f'NOTE="{FOREIGN}"')
    oned.put("template", 9, f'NOTE="{FOREIGN}"')
    oned.refuses(r"not yours|\^|cannot read", "vm.allocate", attributes)
    oned.refuses(r"not yours|\^|cannot read", "template.instantiate", 9, "", False, attributes)
    oned.call("vm.allocate", attributes, user="oneadmin")


def test_user_stores_no_foreign_encrypted_value(oned):
    context = f'CONTEXT=[PASSWORD="{FOREIGN}"]'
    oned.put("vm", 8, context, owner=6)
    oned.put("vm", 9, f'CONTEXT=[PASSWORD="{OWN}",NOTE="{FOREIGN}"]')
    oned.refuses("CONTEXT/PASSWORD .* not yours", "vm.updateconf", 9, context, 1)
    oned.refuses("not yours", "template.allocate", context)
    oned.refuses("not yours", "user.update", 5, f'SSH_PASSPHRASE="{FOREIGN}"', 1)


def test_own_password_works_also_when_sent_back(oned):
    context = f'CONTEXT=[PASSWORD="{OWN}"]'
    oned.put("vm", 9, context)
    oned.put("template", 7, context, owner=0)
    oned.plain[OWN] = "$PASSWORD"
    oned.call("vm.updateconf", 9, context, 0)
    oned.call("template.allocate", context)
    oned.call("template.instantiate", 7, "", False, f'{context} PASSWORD="^correct horse^"', user="bob")
    oned.refuses("not yours", "template.instantiate", 7, "", False, f'{context} PASSWORD="{FOREIGN}"', user="bob")
    for password in ("0123456789abcdef" * 2, f"{FOREIGN}.", "pw$VMID", "init-$NAME"):
        oned.call("vm.allocate", f'CONTEXT=[PASSWORD="{password}"]')


@pytest.mark.parametrize(
    ("method", "name"),
    [
        ("datastore.info", "RESTIC_PASSWORD"),
        ("datastorepool.info", "RESTIC_S3_ACCESS_KEY_ID"),
        ("marketpool.info", "SECRET_ACCESS_KEY"),
        ("host.info", "IPMI_PASSWORD"),
        ("vnpool.info", "PSK"),
        ("vmpool.accounting", "PSK"),
    ],
)
def test_only_administrators_see_the_infrastructures_secrets(oned, method, name):
    document = write_stored(templates.read(f'{name}="a\n<b" NOTE=c BYPASS=d {name}=e'))
    assert [one.text for one in oned.read_as("alice", method, document)] == ["***", "c", "d", "***"]
    assert [one.text for one in oned.read_as("oneadmin", method, document)] == ["a\n<b", "c", "d", "e"]


def test_hidden_value_survives_an_update_of_the_whole_template(oned):
    oned.put("datastore", 9, f'RESTIC_PASSWORD="{OWN}"')
    oned.call("datastore.update", 9, 'RESTIC_PASSWORD="***" NOTE=new', 0)
    assert oned.show("datastore", 9).count(OWN) == 1 and "new" in oned.show("datastore", 9)
    oned.refuses("hidden value", "datastore.update", 9, 'NETAPP_PASS="***"', 1)
