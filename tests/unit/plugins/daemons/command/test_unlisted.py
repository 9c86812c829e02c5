# SPDX-License-Identifier: Apache-2.0
"""`nebula-ha unlisted`, against an oned that serves pools in pages."""

import json

import pytest
from ansible_collections.nebula.ha.plugins.daemons.command import cli, commands, unlisted
from ansible_collections.nebula.ha.plugins.module_utils._allow_list.stored import PAGE_SIZE
from ansible_collections.nebula.ha.plugins.module_utils._api.client import CallError
from ansible_collections.nebula.ha.plugins.module_utils._api.model import Failure, FailureKind

USERS = {0: ("oneadmin", 0), 5: ("alice", 100)}
PLAIN = "<TEMPLATE><MEMORY>64</MEMORY><DISK><IMAGE_ID>1</IMAGE_ID></DISK></TEMPLATE>"
UNLISTED = "<TEMPLATE><OS><BOOTLOADER>secret</BOOTLOADER></OS></TEMPLATE>"
DANGEROUS = "<TEMPLATE><DISK><FS>a;secret</FS></DISK></TEMPLATE>"


def stored(number, content, owner=5):
    return f"<OBJECT><ID>{number}</ID><UID>{owner}</UID><UNAME>{USERS[owner][0]}</UNAME>{content}</OBJECT>"


@pytest.fixture
def pools(monkeypatch, tmp_path):
    user = "<USER><ID>{}</ID><NAME>{}</NAME><GROUPS><ID>{}</ID></GROUPS></USER>"
    given = {"userpool": [user.format(number, *rest) for number, rest in USERS.items()]}

    def call(client, method, _owners=None, offset=0, size=-9, *_rest):
        if method in given:
            return given[method]
        if (pool := given.get(method.split(".")[1], [])) is None:
            raise CallError(client.endpoint, method, Failure(FailureKind.DROPPED, "connection lost"))
        assert -PAGE_SIZE <= size < -1
        return f"<POOL>{''.join(pool[offset : offset - size])}</POOL>"

    config = commands.Config("fe1", {}, {}, [{"name": "fe1", "endpoint": "http://fe1/RPC2"}], 0)
    monkeypatch.setattr(commands.Config, "read", lambda _path: config)
    monkeypatch.setattr(commands, "read_own_session", lambda _config: "oneadmin:password")
    monkeypatch.setattr(commands.Client, "call", call)
    monkeypatch.setattr(cli.os, "geteuid", lambda: 0)
    monkeypatch.setattr(unlisted, "GATE_CONFIG", tmp_path / "gate.json")
    unlisted.GATE_CONFIG.write_text(json.dumps({"oned_conf": str(tmp_path / "missing")}))
    return given


def test_findings_among_thousands_of_objects_quote_no_value(pools, capsys):
    pools["templatepool"] = [stored(number, UNLISTED if number == 100 else PLAIN) for number in range(3000)]
    pools["vmpool"] = [stored(7, DANGEROUS)]
    assert cli.main(["unlisted"]) == 1
    lines = capsys.readouterr().out.splitlines()
    assert [" ".join(line.split()[:5]) for line in lines] == [
        "- template 100 (alice): OS/BOOTLOADER",
        "! vm 7 (alice): DISK/FS",
    ]
    assert "secret" not in str(lines)


def test_names_and_scheduled_actions_are_checked(pools, capsys):
    pools["imagepool"] = [stored(1, "<NAME>a`b</NAME>"), stored(2, "<NAME>Debian 13 (é)</NAME>")]
    pools["vmpool"] = [stored(7, "<SCHED_ACTIONS><ID>0</ID></SCHED_ACTIONS>")]
    pools["one.vm.info"] = stored(7, "<TEMPLATE><SCHED_ACTION><ARGS>a^b</ARGS></SCHED_ACTION></TEMPLATE>")
    assert cli.main(["unlisted", "--json"]) == 1
    found = json.loads(capsys.readouterr().out)["objects"]
    assert [one["attribute"] for each in found for one in each["findings"]] == ["vm/SCHED_ACTION/ARGS", "image/NAME"]


def test_oneds_bookkeeping_of_an_address_range_is_no_finding(pools):
    fields = "<ALLOCATED> 0 68719476737</ALLOCATED><NEXT_INDEX>1</NEXT_INDEX>"
    fields += "<PARENT_NETWORK_AR_ID>0</PARENT_NETWORK_AR_ID>"
    pools["vnpool"] = [stored(1, f"<AR_POOL><AR>{fields}</AR></AR_POOL>")]
    assert cli.main(["unlisted"]) == 0


def test_administrators_objects_are_listed_on_request(pools, capsys):
    pools["templatepool"] = [stored(1, UNLISTED, owner=0)]
    assert cli.main(["unlisted", "--json"]) == 0
    assert json.loads(capsys.readouterr().out) == {"objects": []}
    assert cli.main(["unlisted", "--json", "--all"]) == 1
    (found,) = json.loads(capsys.readouterr().out)["objects"]
    assert (found["id"], found["findings"][0]["attribute"]) == (1, "vm/OS/BOOTLOADER")


def test_administrators_template_that_tenants_cannot_use_is_listed(pools, capsys):
    password = "<TEMPLATE><CONTEXT><PASSWORD>{}</PASSWORD></CONTEXT></TEMPLATE>".format
    router = "<TEMPLATE><VROUTER>YES</VROUTER><CPU_COST>1</CPU_COST><NIC><NETWORK>a</NETWORK>{}</NIC></TEMPLATE>".format
    contents = password("Course$UNAME"), password("A" * 22 + "=="), router(""), router("<MTU>9000</MTU>")
    pools["templatepool"] = [stored(number, content, owner=0) for number, content in enumerate(contents)]
    pools["one.template.info"] = stored(1, password("secret$GNAME"))
    pools["vrouterpool"] = [stored(0, router(""))]
    assert cli.main(["unlisted"]) == 1
    first, second = capsys.readouterr().out.splitlines()
    assert first.startswith("- template 1 (oneadmin): Tenants cannot instantiate it: With $GNAME, CONTEXT/PASSWORD")
    assert second.startswith("- template 3") and "NIC/MTU" in second and "secret" not in first


def test_template_whose_variables_exceed_the_size_limit_is_listed(pools, capsys):
    context = "<TEMPLATE><CONTEXT><A>$NETWORK[TEMPLATE, {0}1] $NETWORK[TEMPLATE, {0}2]</A></CONTEXT></TEMPLATE>".format
    pools["templatepool"] = [stored(1, context("NETWORK=dmz"), owner=0), stored(2, context("NETWORK_ID="), owner=0)]
    assert cli.main(["unlisted"]) == 1
    (line,) = capsys.readouterr().out.splitlines()
    assert line.startswith("- template 1 (oneadmin): Tenants cannot instantiate it: With $NETWORK[TEMPLATE]")


def test_operators_additions_apply(pools):
    pools["templatepool"] = [stored(1, UNLISTED)]
    config = json.loads(unlisted.GATE_CONFIG.read_text())
    unlisted.GATE_CONFIG.write_text(json.dumps({**config, "allow_list_extra": {"vm/OS/BOOTLOADER": "word"}}))
    assert cli.main(["unlisted"]) == 0


def test_unreadable_pool_is_no_clean_result(pools, capsys):
    pools["imagepool"] = None
    assert cli.main(["unlisted"]) == cli.FAILED
    assert "the list is incomplete" in capsys.readouterr().err
