# SPDX-License-Identifier: Apache-2.0
"""The inventory that init proposes for an existing cloud. Each proposal has passed preflight's checks."""

from __future__ import annotations

from dataclasses import asdict, replace
from ipaddress import IPv4Interface
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.host_names import Record
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.survey import Peer, Store, ZoneSurvey
from ansible_collections.nebula.ha.plugins.plugin_utils._init.model import Host, Proposal, ProposalError, Request
from ansible_collections.nebula.ha.plugins.plugin_utils._init.proposal import propose

from tests.unit.plugins.plugin_utils._preflight.test_hosts import host_facts

VERSION, STRONG, VIRTUAL_IP = "7.4.0-1", "kNo8zq2LmVx0", "192.0.2.50"
MARIADB = {"BACKEND": "mysql", "SERVER": "localhost", "USER": "oneadmin", "DB_NAME": "opennebula"}
LOCAL = [Store(0, "system", "", "local"), Store(1, "default", "fs", "local")]
NFS = {"source": "nas:/one", "fstype": "nfs", "options": ["rw", "soft", "vers=4.2"]}
ONE_DEPLOY = ZoneSurvey(
    "OpenNebula",
    servers=[Peer(f"fe{number}", [f"192.0.2.1{number}"]) for number in (1, 2, 3)],
    nodes=[Record(0, "192.0.2.14", "kvm1", ("192.0.2.14",), (7,))],
    datastores=LOCAL,
    local_vms=["web (7)"],
)
MINIONE = ZoneSurvey(
    "Lab",
    nodes=[Record(0, "localhost", "mini", ("127.0.0.1",))],
    datastores=LOCAL,
    ranges=[("192.0.2.5", 6)],
    local_images=["alpine (0)"],
)


def build_blank(number: int, hostname: str = "debian") -> Host:
    address = IPv4Interface(f"192.0.2.{number + 10}/24")
    link = {"kind": "", "addresses": [str(address)], "leased": []}
    hardware = {"timezone": "Etc/UTC", "links": {"eth0": link}, "gateways": [], "dns": [], "neighbors": []}
    facts = host_facts(number, opennebula__packages={}, opennebula__hook_address="")
    return Host(str(address.ip), facts, hostname, address, "eth0", hardware=hardware)


def install(host: Host, zone: ZoneSurvey | None = None, node: bool = False, **survey: Any) -> Host:
    packages = [*["opennebula"] * bool(zone), *["opennebula-node-kvm"] * node]
    nebula = host.facts["opennebula"]
    nebula.update(version=VERSION, packages=dict.fromkeys(packages, VERSION))
    if zone and zone.servers:
        nebula.update(database=MARIADB, populated=True, hook_address=VIRTUAL_IP)
    elif zone:
        nebula.update(database={"BACKEND": "sqlite"}, sqlite=True)
    found = {
        "zone": zone and asdict(zone),
        "gate_endpoint": "",
        "repository": "https://downloads.opennebula.io/repo/7.4/Debian/12",
        "mount": None,
        "secrets": {"one_oneadmin_password": STRONG} if zone else {},
    }
    return replace(host, survey={**found, **survey})


def build_one_deploy(zone: ZoneSurvey = ONE_DEPLOY, **survey: Any) -> list[Host]:
    frontends = [install(build_blank(number, f"fe{number}"), zone, **survey) for number in (1, 2, 3)]
    frontends[2].facts["addresses"].append(VIRTUAL_IP)
    return [*frontends, install(build_blank(4, "kvm1"), node=True, **survey)]


def build_minione(**survey: Any) -> Host:
    return install(build_blank(1, "mini"), MINIONE, node=True, **survey)


def list_values(proposal: Proposal) -> dict[str, Any]:
    return {name: setting.value for name, setting in proposal.settings.items()}


def test_one_deploy_cloud_keeps_its_servers_nodes_virtual_ip_and_strong_password() -> None:
    proposal = propose(build_one_deploy(gate_endpoint=f"http://{VIRTUAL_IP}:5030"), Request())
    assert (proposal.groups["frontends"], proposal.groups["nodes"]) == (["fe1", "fe2", "fe3"], ["kvm1"])
    assert list_values(proposal) == {
        "one_subnet": "192.0.2.0/24",
        "one_adopt": True,
        "one_virtual_ip": VIRTUAL_IP,
        "one_allow_local_images": True,
    }
    assert proposal.secrets == {"one_oneadmin_password": STRONG}
    report = " ".join(proposal.questions)
    assert "/etc/one/oned.conf is weak" in report and "node's own disk: web (7)" in report


def test_single_front_end_grows_onto_blank_hosts_and_avoids_the_vms_addresses() -> None:
    tproxy = "http://169.254.16.9:5030"
    proposal = propose([build_blank(2), build_minione(gate_endpoint=tproxy), build_blank(3), build_blank(4)], Request())
    assert (proposal.groups["frontends"], proposal.groups["nodes"]) == (["mini", "one1", "one2"], ["mini"])
    assert proposal.groups["balancers"] == ["one1", "one2"] and "one3" not in proposal.members
    values = list_values(proposal)
    assert (values["one_zone_name"], values["one_virtual_ip"]) == ("Lab", "192.0.2.4")
    assert values["frontend_onegate_endpoint"] == tproxy
    assert "stored only on mini: alpine (0)" in " ".join(proposal.questions)


def test_nodes_become_front_ends_only_if_blank_hosts_are_lacking() -> None:
    zone = replace(MINIONE, nodes=[Record(n, f"kvm{n}.example.org", addresses=(f"192.0.2.1{n}",)) for n in (2, 3)])
    nodes = [install(build_blank(number, f"kvm{number}"), node=True) for number in (2, 3)]
    proposal = propose([install(build_blank(1, "fe"), zone), *nodes, build_blank(4, "new")], Request())
    assert (proposal.groups["frontends"], proposal.groups["nodes"]) == (["fe", "new", "kvm2"], ["kvm2", "kvm3"])


def test_server_keeps_its_host_name_if_the_zone_has_another_name_for_it() -> None:
    hosts = build_one_deploy()
    hosts[0] = replace(hosts[0], hostname="rack4")
    assert propose(hosts, Request()).members["fe1"].variables["common_hostname"].value == "rack4"


@pytest.mark.parametrize(
    ("driver", "expected"),
    [
        (
            "qcow2",
            {"one_datastore_source": "nas:/one", "one_datastore_options": "vers=4.2", "datastore_tm_mad": "qcow2"},
        ),
        ("ssh", {"one_allow_local_images": True}),
    ],
)
def test_mounted_storage_is_declared_only_if_no_driver_changes(driver: str, expected: dict[str, Any]) -> None:
    zone = replace(ONE_DEPLOY, datastores=[replace(store, tm_mad=driver) for store in LOCAL])
    values = list_values(propose(build_one_deploy(zone, mount=NFS), Request()))
    assert expected.items() <= values.items()
    assert ("one_datastore_source" in values) != ("one_allow_local_images" in values)


def test_own_repository_and_other_hypervisors_keep_working() -> None:
    zone = replace(ONE_DEPLOY, other_hosts=[Peer("lxc1", ["192.0.2.77"])])
    values = list_values(propose(build_one_deploy(zone, repository="file:///srv/one"), Request()))
    assert (values["one_source"], values["one_trusted_sources"]) == ("/srv/one", ["192.0.2.77"])


def build_older() -> Host:
    host = build_minione()
    host.facts["opennebula"]["version"] = "7.0.1-1"
    return host


@pytest.mark.parametrize(
    ("hosts", "phrase"),
    [
        (build_one_deploy()[:3], "The node 192.0.2.14 (ID 0) is not among the hosts"),
        (build_one_deploy()[1:], "server fe1 (192.0.2.11) is not among the hosts"),
        (build_one_deploy()[3:], "no listed host has its database"),
        (build_one_deploy(replace(ONE_DEPLOY, federated=True)), "supports only standalone zones"),
        (build_one_deploy(replace(ONE_DEPLOY, nodes=[*ONE_DEPLOY.nodes, Record(1, "a", "kvm1")])), "onehost delete 1"),
        ([*build_one_deploy(), install(build_blank(5), ONE_DEPLOY)], "not the servers of one zone"),
        ([*build_one_deploy(), install(build_blank(5), MINIONE)], "give up a zone in SQLite (192.0.2.15)"),
        ([build_minione(), build_blank(2)], "add 1 more blank host"),
        ([replace(build_minione(), survey={"zone": None, "error": "refused"})], "systemctl start opennebula"),
        ([build_older()], "upgrade the cloud to 7.4 first"),
    ],
)
def test_cloud_that_cannot_be_adopted_as_listed_is_refused_with_the_fix(hosts: list[Host], phrase: str) -> None:
    with pytest.raises(ProposalError) as raised:
        propose(hosts, Request())
    assert phrase in " ".join(raised.value.problems)
