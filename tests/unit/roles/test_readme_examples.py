# SPDX-License-Identifier: Apache-2.0
"""The examples in the main roles' READMEs run as printed on blank hosts, without preflight."""

import json
import re

from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.certificate import get_subject_names
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from tests.support.tls import create_ca
from tests.unit.plugins.plugin_utils._raft.test_planner import fresh, healthy

from .simulated_hosts import DEFAULT_VARIABLES, ROOT, run_play

FACTS = {
    "ansible_distribution": "Debian",
    "ansible_distribution_major_version": "13",
    "ansible_distribution_version": "13.1",
    "ansible_distribution_release": "trixie",
    "ansible_virtualization_role": "host",
    "ansible_virtualization_type": "kvm",
    "ansible_ssh_host_key_ed25519_public": "HOSTKEY",
    "ansible_ssh_host_key_ed25519_public_keytype": "ssh-ed25519",
}
DATABASE = {"bind_address": "", "isolation": "", "max_connections": "1", "max_packet": 2**30}
GRANTS = {"has_database": 0, "has_user": 0, "has_rights": 0, "has_anonymous": 0}
BLANK_HOST = {
    "setup": {"ansible_facts": FACTS},
    "stat": {"stat": {"exists": False}},
    "find": {"files": []},
    "command": {"rc": 0, "stdout": "Candidate: 7.4.0-1"},
    "repository_source": {"changed": True, "written": ["/etc/apt/sources.list.d/opennebula.sources"]},
    "service": {"changed": True, "missing": [], "written": [], "started": [], "restart": [], "reload": []},
    "service_facts": {"ansible_facts": {"services": {}}},
    "ssh_client": {"public_key": "ssh-rsa USERKEY"},
}
GROUPS = {"nodes": "node1", "caches": "cache1", "balancers": "lb1", "one_web_hosts": "web1"}


def run_example(directory, role, results=(), **vault):
    """Return the module calls of a role's example. The inventory has only groups, addresses and secrets."""
    play = re.search(r"## Example\n.*?```yaml\n(.*?)```", (ROOT / f"roles/{role}/README.md").read_text(), re.DOTALL)[1]
    inventory = {
        group: {"hosts": {name: {"one_address": f"192.0.2.{number}"}}, "vars": {**DEFAULT_VARIABLES, **vault}}
        for number, (group, name) in enumerate(GROUPS.items(), 21)
    }
    (directory / "others.json").write_text(json.dumps(inventory))
    given = BLANK_HOST | dict(results)
    responses = {"all": {module: one if isinstance(one, list) else [one] for module, one in given.items()}}
    frontends = {"fe1": {"one_address": "10.0.0.1"}}
    return run_play(directory, play, frontends, responses, f"--inventory={directory / 'others.json'}")


def select_calls(calls, host, module):
    return [arguments for *call, arguments in calls if call == [host, module]]


def installs_opennebula_from_its_repository(calls, host):
    steps = [
        module
        for name, module, arguments in calls
        if name == host and module in ("repository_source", "apt") and "opennebula" in str(arguments)
    ]
    return steps[:2] == ["repository_source", "apt"]


def test_common_example_installs_chrony_and_names_the_hosts(tmp_path):
    calls = run_example(tmp_path, "common")
    assert "chrony" in select_calls(calls, "fe1", "apt")[0]["name"]
    assert "node1" in select_calls(calls, "fe1", "blockinfile")[0]["block"]


def test_memcached_example_sets_the_memory(tmp_path):
    (service,) = select_calls(run_example(tmp_path, "memcached"), "cache1", "service")
    assert "-m 256" in service["files"]["/etc/memcached.conf"]


def test_frontend_example_installs_opennebula_and_creates_the_zone(tmp_path):
    results = {
        "mariadb_query": {"query_result": [[DATABASE | GRANTS]]},
        "zone_member": [{"member": fresh(0)}, {"member": healthy(0, 1)}],
        "zone_health": {"leader": {"name": "fe1"}},
        "zone_credentials": {"files": {}},
    }
    calls = run_example(tmp_path, "frontend", results)
    assert installs_opennebula_from_its_repository(calls, "fe1")
    assert select_calls(calls, "fe1", "zone_server")


def test_balancer_example_gets_a_certificate_and_starts_its_services(tmp_path):
    key = ec.generate_private_key(ec.SECP256R1()).public_key()
    results = {
        "balancer_info": {
            "interface": "eth0",
            **dict.fromkeys(("exists", "current", "key_usable", "key_exposed"), False),
        },
        "openssl_privatekey_info": {
            "public_key": key.public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo).decode()
        },
    }
    ca = create_ca()
    calls = run_example(tmp_path, "balancer", results, **ca)
    (entry,) = json.loads(select_calls(calls, "lb1", "haproxy_certificate")[0]["series"])["entries"]
    assert "www.cloud.example" in get_subject_names(entry["pem"].encode())
    assert ca["one_ca_key"].splitlines()[1] not in str(calls)
    assert select_calls(calls, "lb1", "service")[0]["units"]["keepalived"]["started"]


def test_kvm_node_example_installs_and_registers_a_node_that_the_front_end_can_reach(tmp_path):
    results = {
        "cpu_model_info": {"virt_type": "kvm", "cpu": {}},
        "host_names": {"errors": {}, "ids": {}, "renamed": {}},
        "cpu_model": {"errors": {}, "messages": []},
        "host": {"errors": {}},
    }
    calls = run_example(tmp_path, "kvm_node", results)
    assert installs_opennebula_from_its_repository(calls, "node1")
    assert select_calls(calls, "node1", "libvirt_host")
    assert "USERKEY" in select_calls(calls, "node1", "text_blocks")[0]["blocks"]["fe1"]
    assert "HOSTKEY" in select_calls(calls, "fe1", "ssh_client")[0]["known_hosts"]["node1"]
    assert [host["name"] for host in select_calls(calls, "fe1", "host")[0]["hosts"]] == ["node1"]
