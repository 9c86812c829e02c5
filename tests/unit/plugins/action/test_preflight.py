# SPDX-License-Identifier: Apache-2.0
"""Preflight through ansible-playbook, with inventories as users write them and directories as hosts."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[4]
SECRETS = {"one_oneadmin_password": "kX3vR8mQ2pLw9sTn", "one_db_password": "nTs9wLp2Qm8Rv3Xk"}


class Play:
    """Run one play and return each host's failure."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        (directory / "ansible.cfg").write_text("[defaults]\nretry_files_enabled = false\n")

    def inventory(self, hosts: dict[str, dict[str, Any]], **common: Any) -> None:
        content = {"all": {"vars": common, "children": {"frontends": {"hosts": hosts}}}}
        (self.directory / "hosts.yml").write_text(yaml.safe_dump(content))

    def run(
        self, hosts: str, *tasks: dict[str, Any], limit: str = "all", inventory: str = "hosts.yml", extra: str = ""
    ) -> tuple[int, str, dict[str, Any]]:
        play = {
            "hosts": hosts,
            "connection": "local",
            "gather_facts": False,
            "any_errors_fatal": True,
            "roles": ["nebula.ha.one"],
            "tasks": list(tasks),
        }
        (self.directory / "play.yml").write_text(yaml.safe_dump([play], sort_keys=False))
        options = [f"--inventory={inventory}", f"--extra-vars={extra}"]
        if limit != "all":
            options.append(f"--limit={limit}")
        done = subprocess.run(
            [str(Path(sys.executable).with_name("ansible-playbook")), "play.yml", *options],
            cwd=self.directory,
            capture_output=True,
            text=True,
            check=False,
            env={
                **os.environ,
                "ANSIBLE_CONFIG": str(self.directory / "ansible.cfg"),
                "ANSIBLE_COLLECTIONS_PATH": str(ROOT / ".cache" / "collections"),
                "ANSIBLE_STDOUT_CALLBACK": "ansible.builtin.default",
                "ANSIBLE_CALLBACK_RESULT_FORMAT": "json",
                "ANSIBLE_LOCALHOST_WARNING": "false",
                "ANSIBLE_NOCOLOR": "1",
            },
        )
        found: dict[str, Any] = {}
        decoder = json.JSONDecoder()
        for line in done.stdout.split("\nfatal: ")[1:]:
            name = line[1 : line.index("]")]
            found[name] = decoder.raw_decode(line[line.index("{") :])[0]
        text = done.stdout + done.stderr
        for secret in SECRETS.values():
            assert secret not in text
        return done.returncode, text, found


@pytest.fixture
def play(tmp_path: Path) -> Play:
    return Play(tmp_path)


def three_frontends(**changes: Any) -> dict[str, dict[str, Any]]:
    return {f"fe{n}": {"ansible_host": f"192.0.2.{n + 10}", **changes} for n in (1, 2, 3)}


INVENTORY = {"nebula.ha.preflight_inventory": None}


def test_valid_inventory_passes_with_the_role_defaults(play: Play) -> None:
    play.inventory(three_frontends(), one_subnet="192.0.2.0/24", **SECRETS)
    code, text, _found = play.run("localhost", INVENTORY)
    assert code == 0, text


def test_all_errors_are_reported_at_once_without_secrets(play: Play) -> None:
    hosts = three_frontends()
    hosts["fe_4"] = {"ansible_host": "{{ nowhere }}"}
    hosts["fe2"]["one_address"] = "192.0.2.11"
    play.inventory(hosts, one_subnet="192.0.2.0/24", one_version="7.2", one_oneadmin_password="too-short!1")
    code, text, found = play.run("localhost", INVENTORY)
    assert code != 0
    assert [(finding["variable"], finding["host"]) for finding in found["localhost"]["faults"]] == [
        ("group frontends", None),
        ("inventory_hostname", "fe_4"),
        ("one_version", None),
        ("one_oneadmin_password", None),
        ("one_db_password", None),
        ("one_address", "fe2"),
        ("one_address", "fe_4"),
    ]
    assert "too-short!1" not in text
    assert "Preflight found 7 problems in the inventory." in found["localhost"]["msg"]


def test_frontend_variables_are_validated_from_localhost(play: Play) -> None:
    """Variables in group_vars/frontends are not among localhost's own."""
    play.inventory(three_frontends(one_subnet="192.0.2.0/24", one_rpc_port=99999, **SECRETS))
    _code, _text, found = play.run("localhost", INVENTORY)
    assert [finding["variable"] for finding in found["localhost"]["faults"]] == ["one_rpc_port"]


INI_INVENTORY = """\
[frontends]
fe[1:3]

[hypervisors]
node1 ansible_host=192.0.2.21

[all:vars]
ansible_host=192.0.2.1{{ inventory_hostname[-1] }}
one_subnet=192.0.2.0/24
one_adopt=yes
one_rpc_connections="400"
one_ntp_servers=ntp1.example.org, ntp2.example.org
one_service_name=wolke-münchen.example.org
one_source=
one_datastore_sorce=192.0.2.60:/export/one
ONE_TIMEZONE=Europe/Berlin
"""
EXPECTED_VALUES = """\
repository_exclusive is true
balancer_api_connections == 100
common_ntp_servers == ['ntp1.example.org', 'ntp2.example.org']
balancer_name == 'xn--wolke-mnchen-jlb.example.org'
repository_source == 'upstream'
balancer_api_port == 8443
"""


def test_ini_inventory_values_are_parsed_and_typos_reported(play: Play) -> None:
    """Extra variables are always strings, and so are most values in an INI file."""
    (play.directory / "hosts.ini").write_text(INI_INVENTORY.replace("\n", "\r\n"), newline="")
    secrets = " ".join(
        f"{name}={value}" for name, value in {**SECRETS, "one_certificate": "", "one_api_port": 8443}.items()
    )
    values: dict[str, Any] = {}
    for role in ("common", "balancer", "repository"):
        defaults = yaml.safe_load((ROOT / "roles" / role / "defaults/main.yml").read_text())
        values |= defaults
    roles = {"ansible.builtin.assert": {"that": EXPECTED_VALUES.splitlines()}, "vars": values}
    fact = {
        "ansible.builtin.set_fact": {"one_found": 1, "cacheable": True},
        "delegate_to": "fe1",
        "delegate_facts": True,
    }
    code, text, _found = play.run("localhost", roles, fact, INVENTORY, inventory="hosts.ini", extra=secrets)
    assert code == 0, text
    message = " ".join(text.split())
    assert "one_found" not in message.partition("[WARNING]")[2]
    assert "ONE_TIMEZONE; did you mean one_timezone?" in message
    assert "one_datastore_sorce; did you mean one_datastore_source?" in message
    assert "hypervisors (node1)" in message and "did you mean nodes?" in message


FACTS = {
    "nebula.ha.preflight_facts": {
        "root": "{{ root }}",
        "oneadmin_password": "{{ one_oneadmin_password }}",
        "db_password": "{{ one_db_password }}",
        "address": "{{ one_address }}",
    },
    "register": "preflight_found",
    "ignore_unreachable": True,
    "any_errors_fatal": False,
}
CHECK_HOSTS = {
    "nebula.ha.preflight_machines": {
        "found": "{{ dict(ansible_play_hosts_all | "
        "zip(ansible_play_hosts_all | map('extract', hostvars, ['preflight_found']))) }}",
        "memory_mb": {"system": 1},
        "disk_mb": {"system": 1},
    },
    "run_once": True,
}


def create_hosts(directory: Path, **release: str) -> dict[str, dict[str, Any]]:
    """Return three hosts whose address, 127.0.0.1, exists locally."""
    hosts = three_frontends()
    for name, values in hosts.items():
        root = directory / name
        (root / "etc").mkdir(parents=True)
        (root / "run/systemd/system").mkdir(parents=True)
        (root / "etc/os-release").write_text(f'ID=debian\nVERSION_ID="{release.get(name, "12")}"\n')
        values.update(root=str(root), one_address="127.0.0.1", ansible_python_interpreter=sys.executable)
    return hosts


def test_preflight_passes_valid_hosts_and_fails_for_a_host_without_facts(play: Play) -> None:
    play.inventory(create_hosts(play.directory), one_subnet="192.0.2.0/24", **SECRETS)
    never = {"nebula.ha.preflight_machines": {"found": {"fe1": None}}, "run_once": True}
    _code, text, found = play.run("frontends", FACTS, CHECK_HOSTS, never)
    assert "no result of preflight_facts for fe1" in text
    assert "faults" not in found["fe1"], text


def test_size_under_the_former_name_of_a_group_is_refused(play: Play) -> None:
    play.inventory(three_frontends())
    check = {"nebula.ha.preflight_machines": {"found": {}, "memory_mb": {"sunstones": 1}}, "run_once": True}
    code, text, _found = play.run("frontends", check)
    assert code and "the key sunstones of preflight_memory_mb to one_web_hosts" in text


def test_errors_of_all_hosts_are_reported(play: Play) -> None:
    hosts = create_hosts(play.directory, fe2="10")
    (play.directory / "fe3/run/systemd/system").rmdir()
    hosts["fe1"]["one_address"] = "192.0.2.11"
    lan = {"VN_MAD": "fw", "BRIDGE": "br0", "AR": {"TYPE": "IP4", "IP": "192.0.2.11", "SIZE": 1}}
    play.inventory(hosts, one_subnet="192.0.2.0/24", one_networks={"lan": lan}, **SECRETS)
    code, _text, found = play.run("frontends", FACTS, CHECK_HOSTS)
    assert code != 0
    findings = found["fe1"]["faults"]
    assert [(finding["variable"], finding["host"]) for finding in findings] == [
        ("one_address", "fe1"),
        ("system", "fe2"),
        ("init", "fe3"),
        ("one_networks", None),
    ]


def test_portal_address_that_a_vm_can_lease_is_named(play: Play) -> None:
    lan = {"VN_MAD": "fw", "BRIDGE": "br0", "AR": {"TYPE": "IP4", "IP": "192.0.2.100", "SIZE": 50}}
    accounts = {"billing": ["192.0.2.130"]}
    play.inventory(create_hosts(play.directory), one_networks={"lan": lan}, one_server_accounts=accounts, **SECRETS)
    show = {"ansible.builtin.debug": {"var": "checked.advice"}}
    _code, text, _found = play.run("frontends", FACTS, {**CHECK_HOSTS, "register": "checked"}, show)
    assert "one_server_accounts trusts 192.0.2.130" in text, text


def test_unreachable_host_is_reported_with_other_errors(play: Play) -> None:
    hosts = create_hosts(play.directory, fe2="10")
    # A closed loopback port, so no traffic leaves this host.
    hosts["fe1"].update(ansible_connection="ssh", ansible_host="127.0.0.1", ansible_port=1)
    play.inventory(hosts, one_subnet="192.0.2.0/24", **SECRETS)
    code, text, found = play.run("frontends", FACTS, CHECK_HOSTS)
    assert code != 0
    assert [(finding["variable"], finding["host"]) for finding in found["fe1"]["faults"]] == [
        ("ssh", "fe1"),
        ("system", "fe2"),
    ], text
    assert "fe1: ssh: the host is unreachable (" in found["fe1"]["msg"]
    assert "refused" in found["fe1"]["msg"]


def test_failed_fact_gathering_is_an_error(play: Play) -> None:
    hosts = create_hosts(play.directory, fe2="10")
    hosts["fe3"]["ansible_python_interpreter"] = "/nowhere/python"
    play.inventory(hosts, one_subnet="192.0.2.0/24", **SECRETS)
    code, text, found = play.run("frontends", FACTS, CHECK_HOSTS)
    assert code != 0
    reported = [(finding["variable"], finding["host"]) for finding in found["fe1"]["faults"]]
    assert reported == [("facts", "fe3"), ("system", "fe2")], text


def test_preflight_passes_but_warns_if_nodes_have_no_shared_storage(play: Play) -> None:
    play.inventory(three_frontends(), one_subnet="192.0.2.0/24", **SECRETS)
    content = yaml.safe_load((play.directory / "hosts.yml").read_text())
    content["all"]["children"]["nodes"] = {"hosts": {"node1": {"ansible_host": "192.0.2.21"}}}
    (play.directory / "hosts.yml").write_text(yaml.safe_dump(content))
    show = {"ansible.builtin.debug": {"var": "checked.advice"}}
    code, text, _found = play.run("localhost", {**INVENTORY, "register": "checked"}, show)
    assert code == 0, text
    assert "The nodes have no shared storage" in text


def test_certificate_files_are_read_on_the_controller(play: Play) -> None:
    (play.directory / "cloud.pem").write_text("no certificate")
    common = {"one_certificate": str(play.directory / "cloud.pem"), "one_certificate_key": "/nowhere/cloud.key"}
    play.inventory(three_frontends(), one_subnet="192.0.2.0/24", **SECRETS, **common)
    content = yaml.safe_load((play.directory / "hosts.yml").read_text())
    content["all"]["children"]["balancers"] = {"hosts": {"lb1": {"ansible_host": "192.0.2.31"}}}
    (play.directory / "hosts.yml").write_text(yaml.safe_dump(content))
    _code, _text, found = play.run("localhost", INVENTORY)
    (finding,) = found["localhost"]["faults"]
    assert finding["variable"] == "one_certificate_key" and "/nowhere/cloud.key" in finding["sentence"]


def test_certificate_without_alternative_names_is_only_a_warning(play: Play) -> None:
    request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=cloud -keyout key -out cloud.pem"
    subprocess.run(["openssl", *request.split()], cwd=play.directory, check=True, capture_output=True)
    common = {"one_certificate": str(play.directory / "cloud.pem"), "one_certificate_key": str(play.directory / "key")}
    play.inventory(three_frontends(), one_subnet="192.0.2.0/24", one_virtual_ip="192.0.2.10", **SECRETS, **common)
    content = yaml.safe_load((play.directory / "hosts.yml").read_text())
    content["all"]["children"]["balancers"] = {"hosts": {"lb1": {"ansible_host": "192.0.2.31"}}}
    (play.directory / "hosts.yml").write_text(yaml.safe_dump(content))
    code, text, _found = play.run("localhost", {**INVENTORY, "register": "done"}, {"debug": {"var": "done.advice"}})
    assert code == 0 and "browsers ignore the common name" in text, text


def test_limit_without_most_front_ends_is_reported_with_other_errors(play: Play) -> None:
    play.inventory(three_frontends(), one_subnet="none", **SECRETS)
    _code, _text, found = play.run("frontends", {**INVENTORY, "run_once": True}, limit="fe1")
    assert [finding["variable"] for finding in found["fe1"]["faults"]] == ["one_subnet", "--limit"]
    assert "fe2" in found["fe1"]["msg"]


def test_play_may_exclude_a_front_end_that_is_being_removed(play: Play) -> None:
    """The playbook nebula.ha.remove checks only the remaining hosts."""
    play.inventory(three_frontends(), one_subnet="none", **SECRETS)
    (play.directory / "hosts.yml").open("a").write("leaving: {hosts: {fe2: }}\n")
    hosts = "frontends:!leaving"
    _code, _text, found = play.run(hosts, {**INVENTORY, "run_once": True}, limit="all,localhost")
    assert [finding["variable"] for finding in found["fe1"]["faults"]] == ["one_subnet"]


def test_role_variables_are_validated_before_any_role_runs(play: Play) -> None:
    wrong = {"memcached_memory_mb": "much", "balancer_drain_state": "gone", "database_password": {"a": "b"}}
    play.inventory(three_frontends(), **SECRETS, one_subnet="192.0.2.0/24", memcached_connections="2048", **wrong)
    code, text, found = play.run("localhost", {"nebula.ha.preflight_inventory": {}})
    assert code != 0, text
    message = found["localhost"]["msg"]
    assert "fe1: memcached_memory_mb is 'much': it is not a valid value; write an integer." in message
    assert "balancer_drain_state is 'gone': it is not a valid value; write one of drain, maint, ready." in message
    assert "memcached_connections" not in message


@pytest.mark.parametrize(
    ("installed", "message"), [({}, "one_source"), ({"opennebula": "7.4.0-1"}, "keeps OpenNebula")]
)
def test_a_password_in_the_repository_url_is_masked(play: Play, installed: dict[str, str], message: str) -> None:
    """An unreachable repository is an error for a new cloud, and a warning for a running one."""
    url = "https://me:made-up-word@mirror.example.org/one"
    play.inventory({"fe1": {"ansible_host": "192.0.2.11"}}, one_source=url, one_version="7.4", **SECRETS)
    facts = {"system": "debian", "release": "12", "init": "systemd", "opennebula": {"packages": installed}}
    offer = {"address": url, "problem": "Connection refused"}
    arguments = {"found": {"fe1": {"facts": facts}}, "offers": {"fe1": {"offer": offer}}}
    check = {"nebula.ha.preflight_machines": arguments, "register": "checked"}
    _code, text, _found = play.run("localhost", check, {"ansible.builtin.debug": {"var": "checked.advice"}})
    assert message in text and "********@mirror.example.org" in text
    assert "made-up-word" not in text


def test_identical_election_timeouts_on_all_front_ends_are_rejected(play: Play) -> None:
    play.inventory(three_frontends(), one_subnet="192.0.2.0/24", frontend_election_timeout_ms="5000", **SECRETS)
    _code, _text, found = play.run("localhost", INVENTORY)
    assert [finding["host"] for finding in found["localhost"]["faults"] if "split votes" in finding["problem"]] == [
        *three_frontends()
    ]


def test_teams_webhook_on_debian_12_is_rejected_without_printing_its_url(play: Play) -> None:
    url = "https://prod-1.westus.logic.azure.com/workflows/made-up-word/triggers/manual/paths/invoke"
    play.inventory({"fe1": {"ansible_host": "192.0.2.11"}}, one_alert_webhook=url, **SECRETS)
    found = {"fe1": {"facts": {"system": "debian", "release": "12", "init": "systemd"}}}
    _code, text, _found = play.run("localhost", {"nebula.ha.preflight_machines": {"found": found}})
    assert "fe1: one_alert_webhook: Microsoft Teams needs Alertmanager 0.28" in text
    assert "made-up-word" not in text


def test_host_addresses_are_cached_until_the_next_preflight(play):
    play.inventory({"fe1": {"ansible_host": "192.0.2.{{ number | default(11) }}"}}, **SECRETS)
    facts = {"system": "debian", "release": "12", "init": "systemd"}
    check = {"nebula.ha.preflight_machines": {"found": {"fe1": {"facts": facts}}}, "register": "__preflight_machines"}
    renumber = {"ansible.builtin.set_fact": {"number": 12}}
    show = {"ansible.builtin.debug": {"msg": "at {{ 'fe1' | nebula.ha.host_address(hostvars) }}"}}
    _code, text, _found = play.run("fe1", check, renumber, show, check, show)
    assert re.findall(r"at (192[\d.]+)", text) == ["192.0.2.11", "192.0.2.12"]


def test_values_that_yaml_has_changed_are_traced_to_their_lines(play: Play) -> None:
    play.inventory(three_frontends(), one_subnet="192.0.2.0/24", **SECRETS)
    (play.directory / "group_vars").mkdir()
    (play.directory / "group_vars/all.yml").write_text(
        "ftp: 20:21\n"
        "one_security_groups:\n"
        "  ftp:\n"
        "    RULE: {PROTOCOL: TCP, RULE_TYPE: inbound, RANGE: ['{{ ftp }}', '{{ 440 + 3 }}', 22:23]}\n"
        "one_networks: {lan: {SECURITY_GROUPS: ftp,web}}\n"
    )
    _code, text, found = play.run("localhost", INVENTORY)
    assert re.findall(r"all\.yml, line (\d)", found["localhost"]["msg"]) == ["1", "4", "5"], text


def test_acme_names_of_a_load_balancer_are_rendered_and_checked(play: Play) -> None:
    play.inventory({"fe1": {}}, one_service_name="cloud.example.org", one_acme_directory="https://ca.example.org/dir")
    content = yaml.safe_load((play.directory / "hosts.yml").read_text())
    content["balancers"] = {"hosts": {"lb1": {"balancer_acme_names": ["*.{{ one_service_name }}"]}}}
    (play.directory / "hosts.yml").write_text(yaml.safe_dump(content))
    faults = play.run("fe1", INVENTORY)[2]["fe1"]["faults"]
    problems = [fault["problem"] for fault in faults if fault["variable"] == "balancer_acme_names"]
    assert problems == ["the wildcard *.cloud.example.org needs DNS-01"]


def test_package_facts_keep_their_format_in_tuples_that_ansible_does_not_copy(play: Play) -> None:
    play.inventory(create_hosts(play.directory), **SECRETS)
    that = ["ansible_facts.packages.dpkg[0].name == 'dpkg'", "ansible_facts.packages.dpkg | type_debug == 'tuple'"]
    code, text, _found = play.run("fe1", FACTS, {"ansible.builtin.assert": {"that": that}})
    assert code == 0 and "WARNING" not in text, text


def test_only_the_playbook_upgrade_passes_while_a_front_end_has_its_record(play: Play) -> None:
    play.inventory(create_hosts(play.directory), one_subnet="192.0.2.0/24", **SECRETS)
    record = play.directory / "fe2/var/lib/nebula-ha-upgrade/record.json"
    record.parent.mkdir(parents=True)
    record.write_text('{"phase": "open"}')
    code, text, _found = play.run("frontends", FACTS, CHECK_HOSTS)
    assert code != 0 and "an upgrade of OpenNebula is unfinished" in " ".join(text.split())
    code, text, _found = play.run("frontends", FACTS, {**CHECK_HOSTS, "vars": {"__upgrade_running": True}})
    assert code == 0, text
