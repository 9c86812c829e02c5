# SPDX-License-Identifier: Apache-2.0
"""Migration address, AppArmor rules and UEFI firmware paths of a node on each system."""

import json
import os
import re
import subprocess
from contextlib import ExitStack

import pytest
import yaml

from tests.unit.roles.simulated_hosts import DEFAULT_VARIABLES, ROOT, run_play

PLAY = """
- hosts: frontends
  gather_facts: true
  tasks:
    - ansible.builtin.import_role: {name: nebula.ha.kvm_node}
"""
HOSTS = {
    "bookworm": {"one_address": "192.0.2.1", "kvm_node_storage_paths": ["/mnt/fast ssd/"]},
    "trixie": {"one_address": "2001:db8::2"},
    "noble": {"one_address": "192.0.2.3", "kvm_node_qemu_conf": {"migration_host": '"198.51.100.3"'}},
}
SYSTEMS = {"bookworm": ("Debian", "12"), "trixie": ("Debian", "13"), "noble": ("Ubuntu", "24.04")}


@pytest.fixture(scope="module")
def calls(tmp_path_factory):
    results = {
        host: {"setup": [{"ansible_facts": {"distribution": name, "distribution_version": version}}]}
        for host, (name, version) in SYSTEMS.items()
    }
    return run_play(tmp_path_factory.mktemp("node"), PLAY, HOSTS, {**results, "all": {}}, "--tags=configure")


def options(calls, host):
    (found,) = [given for name, module, given in calls if (name, module) == (host, "libvirt_host")]
    return found


def qemu_conf(calls, host):
    return options(calls, host)["settings"]["/etc/libvirt/qemu.conf"]["block"].splitlines()


@pytest.mark.parametrize(
    ("host", "expected"),
    [
        ("bookworm", ['migration_host = "192.0.2.1"', 'migration_address = "192.0.2.1"']),
        ("trixie", ['migration_host = "2001:db8::2"', 'migration_address = "2001:db8::2"']),
        ("noble", ['migration_host = "198.51.100.3"']),
    ],
)
def test_migration_uses_the_inventory_address_unless_the_user_sets_another(calls, host, expected):
    assert [line for line in qemu_conf(calls, host) if line.startswith("migration_")] == expected


def test_each_node_has_its_own_uuid_even_if_it_is_a_clone(calls):
    blocks = {options(calls, host)["settings"]["/etc/libvirt/libvirtd.conf"]["block"] for host in HOSTS}
    assert len(blocks) == len(HOSTS)
    assert all(re.fullmatch(r'host_uuid = "[-0-9a-f]{36}"', block) for block in blocks)


def test_vms_shut_down_in_parallel_with_their_host(calls):
    assert options(calls, "trixie")["guests_defaults"] == {"/etc/default/libvirt-guests": "PARALLEL_SHUTDOWN=200"}


def test_swtpm_runs_as_oneadmin_and_may_issue_certificates(calls):
    assert 'swtpm_user = "oneadmin"' in qemu_conf(calls, "bookworm")
    assert options(calls, "bookworm")["user_directories"] == ["/var/lib/swtpm-localca"]


def test_legacy_ovmf_paths_are_symlinked_on_systems_that_lack_them(calls):
    emulator = {"/usr/bin/qemu-kvm-one": "qemu-system-x86_64"}
    assert options(calls, "bookworm")["fallback_links"] == emulator
    assert options(calls, "trixie")["fallback_links"] == {
        **emulator,
        "/usr/share/OVMF/OVMF_CODE.fd": "OVMF_CODE_4M.fd",
        "/usr/share/OVMF/OVMF_CODE.secboot.fd": "OVMF_CODE_4M.secboot.fd",
        "/usr/share/OVMF/OVMF_VARS.fd": "OVMF_VARS_4M.fd",
    }


@pytest.mark.parametrize(("skipped", "kept"), [("configure", "manage_units"), ("service", "configure")])
def test_skipping_the_tag_configure_or_service_still_runs_the_other(tmp_path, skipped, kept):
    results = {"all": {"setup": [{"ansible_facts": {"distribution": "Debian", "distribution_version": "13"}}]}}
    calls = run_play(tmp_path, PLAY, {"node1": {}}, results, f"--skip-tags=install,{skipped}")
    assert [module for _host, module, _given in calls] == ["setup", "service", "libvirt_host", "service"]
    assert ("/etc/systemd/system/nebula-disk-lock.path" in calls[1][2]["files"]) is (kept == "configure")
    assert ("/etc/tmpfiles.d/nebula-node.conf" in calls[-1][2]["files"]) is (kept == "configure")
    assert [step for step in ("configure", "manage_units") if options(calls, "node1")[step]] == [kept]


@pytest.mark.parametrize(
    ("host", "file", "extra"),
    [
        ("bookworm", "local/abstractions/libvirt-qemu", ["/mnt/fast ssd/**"]),
        ("trixie", "abstractions/libvirt-qemu.d/nebula-ha", []),
    ],
)
def test_apparmor_rules_parse_and_cover_the_storage_paths(calls, host, file, extra):
    rules = options(calls, host)["apparmor"][f"/etc/apparmor.d/{file}"]
    parsed = subprocess.check_output(
        [ROOT / ".cache/apparmor/sbin/apparmor_parser", "--skip-kernel-load", "--skip-cache", "--debug"],
        input=f"profile vm {{\n{rules}\n}}\n",
        text=True,
    )
    for path in ("/var/lib/one/datastores/**", "/etc/ceph/nebula-ha.keyring", "/dev/vhost-net", *extra):
        assert f"({path})" in parsed


REGISTER = """
- hosts: node*
  gather_facts: false
  tasks:
    - ansible.builtin.import_role: {name: nebula.ha.kvm_node}
      vars: {kvm_node_stage: zone}
    - ansible.builtin.ping:
"""
NODES = [f"node{number}" for number in range(20)]


def register(tmp_path, errors, cpu_errors, *options, status=0, names=None):
    """Return the list in each call on the front-end, and the nodes that are still in the play afterwards."""
    hosts = {"fe1": {}, **{name: {} for name in NODES}, "node7": {"kvm_node_name": "kvm7", "kvm_node_cluster": "gpu"}}
    hosts["node4"]["kvm_node_cpu_model"] = False
    cpu = {"models": ["Westmere"], "vendor": "", "error": ""}
    results = {
        "all": {
            "cpu_model_info": [{"virt_type": "kvm", "cpu": cpu}],
            "host_names": [{"errors": {}, "ids": {}, "renamed": {}, **(names or {})}],
            "command": [{"rc": 0, "stdout": ""}],
            "cpu_model": [{"errors": cpu_errors, "messages": ["Some advice"]}],
            "host": [{"errors": errors}],
        },
        "node3": {"cpu_model_info": [{"virt_type": "qemu", "cpu": cpu}]},
    }
    calls = run_play(tmp_path, REGISTER, hosts, results, *options, status=status, kvm_node_frontend="fe1")
    remaining = {host for host, module, _given in calls if module == "ping"}
    lists = [given.get("nodes") or given["hosts"] for _host, module, given in calls if module in ("cpu_model", "host")]
    return lists, remaining


def test_nodes_are_registered_in_a_single_module_call_that_reports_errors_per_node(tmp_path):
    errors = {"kvm7": "kvm7 cannot be monitored"}, {"node19": "node19 lacks the model"}
    (cpus, entries), remaining = register(tmp_path, *errors, status=2)
    assert [entry["name"] for entry in entries] == [name.replace("node7", "kvm7") for name in NODES[:19]]
    assert [cpu["model"] for cpu in cpus[3:5]] == ["auto", "False"]
    assert (len(cpus), cpus[7]["cluster"], cpus[7]["models"]) == (20, "gpu", ["Westmere"])
    assert [entry["name"] for entry in entries if entry["vm_mad"] == "qemu"] == ["node3"]
    assert [entry["cluster"] for entry in entries[6:8]] == [None, "gpu"]
    assert remaining == set(NODES) - {"node7", "node19"}
    output = (tmp_path / "output").read_text()
    assert [output.count(text) for text in ("kvm7 cannot be", "node19 lacks", "Some advice")] == [1, 1, 1]


def test_node_with_a_doubtful_host_is_not_registered_and_a_renamed_one_stops_its_former_probes(tmp_path):
    names = {"errors": {"node1": "node1 may already be"}, "ids": {"node2": 0, "node3": 1}, "renamed": {"node2": "old"}}
    (_cpus, entries), remaining = register(tmp_path, {}, {}, "--limit=node1,node2,node3", status=2, names=names)
    assert {entry["name"] for entry in entries} == remaining == {"node2", "node3"}
    (command,) = [line for line in (tmp_path / "calls").read_text().splitlines() if " command " in line]
    assert command.startswith("node2") and '["sh", "-s", "0", "node2"]' in command


def test_adoption_renames_through_every_front_end_and_stops_at_an_error(tmp_path):
    facts = {"__preflight_facts": {"facts": {"addresses": ["198.51.100.1"], "opennebula": {"ours": False}}}}
    hosts = {"fe1": {}, "node1": {"one_address": "192.0.2.1", **facts}, "node2": {"one_address": "192.0.2.2"}}
    results = {"all": {"host_names": [{"errors": {}}]}, "fe1": {"host_names": [{"errors": {"node2": "In doubt."}}]}}
    calls = run_play(tmp_path, REGISTER.replace("zone", "names"), hosts, results, status=2, one_adopt=True)
    assert [(host, module) for host, module, _given in calls] == [(name, "host_names") for name in hosts]
    node = {"name": "node1", "addresses": ["192.0.2.1", "198.51.100.1"], "hostnames": ["node1"]}
    assert (calls[0][2]["nodes"][0], len(calls[0][2]["nodes"]), calls[0][2]["optional"]) == (node, 2, True)
    assert "In doubt." in (tmp_path / "output").read_text()


def test_finished_adoption_contacts_no_front_end_for_the_names(tmp_path):
    hosts = {"fe1": {}, "node1": {"__preflight_facts": {"facts": {"opennebula": {"ours": True}}}}}
    play = REGISTER.replace("zone", "names")
    calls = run_play(tmp_path, play, hosts, {"all": {}}, "--limit=node1", one_adopt=True)
    assert calls == [("node1", "ping", {})]


def test_only_monitoring_clients_with_a_former_name_are_stopped(tmp_path):
    # No real host has this ID, so the script finds no process of a lab.
    number = str(10**9 + os.getpid())
    client = tmp_path / "monitord-client.rb"
    client.write_text("read line\n")
    arguments = [
        ("kvm", number, "localhost"),
        ("qemu", number, "n10"),
        ("kvm", number, "n1"),
        ("kvm", f"{number}0", "x"),
    ]
    with ExitStack() as stack:
        clients = [
            stack.enter_context(subprocess.Popen(["sh", client, *one], stdin=subprocess.PIPE)) for one in arguments
        ]
        stopped = subprocess.check_output([ROOT / "roles/kvm_node/files/stop-former-probes", number, "n1"], text=True)
        assert set(map(int, stopped.split())) == {one.pid for one in clients[:2]}
    assert [one.returncode for one in clients] == [-9, -9, 1, 1]


def test_ansible_limit_registers_only_the_selected_nodes(tmp_path):
    (_cpus, entries), remaining = register(tmp_path, {}, {}, "--limit=node4,node5")
    assert {entry["name"] for entry in entries} == remaining == {"node4", "node5"}


@pytest.mark.parametrize(("typed", "bandwidth"), [("0", 0), (" 500", 500)])
def test_migration_settings_reach_the_drivers_and_their_copy_on_a_node(tmp_path, typed, bandwidth):
    variables = {"kvm_node_stage": "drivers", "one_migration_bandwidth_mb": typed}
    calls = run_play(tmp_path, PLAY.replace("true", "false"), {"fe1": {}}, {"all": {}}, **variables)
    ((_host, module, given),) = calls
    assert (module, given["auto_converge"], given["bandwidth_mb"]) == ("kvmrc", True, bandwidth)
    assert [path.split("/")[2] for path in given["paths"]] == ["lib", "tmp"]


@pytest.mark.parametrize(
    ("memory_gib", "given", "container", "expected"),
    [
        (8, 0, False, 262144),
        (64, 0, False, 2**20),
        (2048, 0, False, 2**22),
        (8, 9000000, False, 9000000),
        (64, 0, True, 262144),
    ],
)
def test_connection_tracking_table_grows_with_the_memory(calls, tmp_path, memory_gib, given, container, expected):
    files = next(one["files"] for _host, _module, one in calls if "nebula-conntrack" in one.get("units", ()))
    script = files["/usr/local/lib/nebula-ha/size-conntrack"]
    for directory in ("/proc/sys/net/netfilter/", "/proc/", "/run/systemd/"):
        script = script.replace(directory, "./")
    settings = [tmp_path / f"nf_conntrack_{name}" for name in ("max", "buckets")]
    for path in settings + [tmp_path / "container"] * container:
        path.write_text("262144\n")
    (tmp_path / "meminfo").write_text(f"MemTotal:   {memory_gib * 2**20} kB\nMemFree: 1 kB\n")
    subprocess.run(["sh", "-c", script, "sh", str(given)], cwd=tmp_path, check=True)
    assert [int(path.read_text()) for path in settings] == [expected] * 2


@pytest.mark.parametrize("tag", ["storage", "configure"])
def test_site_patches_the_drivers_of_a_node_that_is_no_front_end(tmp_path, tag):
    plays = yaml.safe_load((ROOT / "playbooks/site_steps/nodes.yml").read_text())
    play = [one | {"become": False} for one in plays if one["name"] == "Configure live migration"]
    groups = tmp_path / "groups.yml"
    groups.write_text(json.dumps({"nodes": {"hosts": {"fe1": {}, "node1": DEFAULT_VARIABLES}}}))
    calls = run_play(tmp_path, json.dumps(play), {"fe1": {}}, {"all": {}}, f"--inventory={groups}", f"--tags={tag}")
    assert [call[:2] for call in calls if call[1] != "kvmrc"] == [("node1", "service"), ("node1", "patches")]
