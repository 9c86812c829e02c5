# SPDX-License-Identifier: Apache-2.0
# ruff: noqa: S108, ISC004
"""Servers as people have them: what preflight says, and what it leaves alone."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._network.packet_filter import HOOKS, foreign_filters
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import GROUPS, Port, claims
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import SERIES
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.host_network import warn_about_mtus
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.host_settings import Settings
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.hosts import check_hosts, collect_host_warnings

from tests.support.blank_hosts import system

ADDRESSES = {f"one{number}": f"192.0.2.1{number}" for number in (1, 2, 3)}
SETTINGS = Settings(
    version="7.4",
    floating="192.0.2.10",
    share="nas:/one",
    addresses=ADDRESSES,
    parts=dict.fromkeys(ADDRESSES, GROUPS),
    subnet="192.0.2.0/24",
)
KVM = {"present": True, "flag": "svm", "platform": "metal"}


def listener(port, program, unit, address="", protocol="tcp"):
    return {"protocol": protocol, "address": address, "port": port, "program": program, "unit": unit}


SSHD = listener(22, "sshd", "ssh.service")


def describe(everywhere, **changes):
    """Return the facts of three hosts, of which one3 has the changes."""
    blank = system(**{"architecture": "amd64", "kvm": KVM, "listeners": [SSHD], **everywhere})
    return {"one1": blank, "one2": blank, "one3": {**blank, **changes}}


def errors(settings=SETTINGS, everywhere=(), **changes):
    return [finding.sentence for finding in check_hosts(describe(dict(everywhere), **changes), settings)]


def warnings(settings=SETTINGS, everywhere=(), **changes):
    return collect_host_warnings(describe(dict(everywhere), **changes), settings)


def only(*groups):
    return replace(SETTINGS, parts={**SETTINGS.parts, "one3": groups})


def mounted(point, *options):
    return {"point": point, "device": point, "options": list(options)}


APACHE = {"listeners": [SSHD, listener(80, "apache2", "apache2.service")]}
INSTALLER_LOGIN = {"oneadmin": {"uid": 1000, "gid": 1000, "home": "/home/oneadmin", "shell": "/bin/bash"}}
OBSTACLES = {
    "ARM": ({"architecture": "arm64"}, "architecture is arm64: this collection needs x86-64"),
    "web server": (APACHE, "port 80/tcp: apache2 listens on it, and HAProxy needs it"),
    "login named oneadmin": (
        {"accounts": INSTALLER_LOGIN},
        "user oneadmin is UID 1000 with the home /home/oneadmin: the cloud needs an account of this name with the UID "
        "and GID 9869 and the home /var/lib/one; end its sessions, run `usermod --login local-oneadmin --home "
        "/home/local-oneadmin --move-home oneadmin && groupmod --new-name local-oneadmin oneadmin`",
    ),
    "UID taken": ({"accounts": {"oneadmin": {"uid_owner": "carol"}}}, "UID 9869: the user carol has it"),
    "Ceph's GID taken": ({"accounts": {"ceph": {"gid_owner": "staff"}}}, "GID 64045: the group staff has it"),
    "group named oneadmin": ({"accounts": {"oneadmin": {"gid": 1001}}}, "group oneadmin is GID 1001"),
    "no shell": (
        {"accounts": {"oneadmin": {"uid": 9869, "gid": 9869, "home": "/var/lib/one", "shell": "/usr/sbin/nologin"}}},
        "the shell of oneadmin is /usr/sbin/nologin",
    ),
    "Proxmox VE": ({"proxmox": True, "removals": ["proxmox-ve"]}, "Proxmox VE: it is installed"),
    "conflicting package": ({"removals": ["mysql-server"]}, "packages: apt would remove mysql-server,"),
    "sshd on another port": (
        {"listeners": [listener(2222, "sshd", "ssh.service")]},
        "port 22/tcp: sshd does not listen on it at one_address, and the hosts must also reach each other's sshd",
    ),
    "tarpit": (
        {"listeners": [listener(2222, "sshd", "ssh.service"), listener(22, "endlessh", "endlessh.service")]},
        "port 22/tcp: endlessh listens on it",
    ),
    "AllowUsers": ({"sshd": {"allowusers": ["admin"]}}, "sshd: with `AllowUsers admin`, oneadmin cannot log in"),
    "noexec": (
        {"mounts": {"/var/tmp": mounted("/var/tmp", "noexec"), "/var/tmp/one": mounted("/var/tmp", "noexec")}},
        "/var/tmp is mounted with noexec: OpenNebula's drivers run from /var/tmp/one; exempt only that directory",
    ),
    "read-only /usr": ({"mounts": {"/usr": mounted("/usr", "ro")}}, "/usr is mounted with ro: the roles write to /usr"),
    "KVM off in the firmware": (
        {"kvm": {**KVM, "present": False}},
        "KVM: the CPU has AMD-V (SVM), but /dev/kvm is missing, usually because the firmware has turned it off, so the "
        "node would emulate its VMs",
    ),
}
each_obstacle = pytest.mark.parametrize(("facts", "message"), OBSTACLES.values(), ids=OBSTACLES)


def test_blank_hosts_get_no_remark():
    assert (errors(), warnings()) == ([], [])


@each_obstacle
def test_obstacle_is_refused_with_its_host_and_cause(facts, message):
    (error,) = errors(**facts)
    assert error.startswith(f"one3: {message}")


@each_obstacle
@pytest.mark.parametrize("state", [{"deployed": True}, {"opennebula": {"version": "7.4.0-1", "ours": True}}])
def test_host_in_service_only_gets_a_warning(facts, message, state):
    assert errors(**facts, **state) == []
    (warning,) = warnings(**facts, **state)
    assert warning.startswith(f"Warning: one3: {message}")


def test_new_host_may_have_what_the_running_cloud_has_and_nothing_else():
    running = {"deployed": True, "listeners": [listener(2222, "sshd", "ssh.service")]}
    assert errors(everywhere=running, deployed=False) == []
    (error,) = errors(everywhere=running, deployed=False, proxmox=True)
    assert "docs/import.md" in error


def test_same_obstacle_is_reported_once_for_all_hosts():
    (error,) = errors(everywhere={"architecture": "arm64"})
    assert error.startswith("one1, one2, one3: architecture")


@pytest.mark.parametrize(
    ("obstacle", "group"),
    [
        ("ARM", "balancers"),
        ("web server", "nodes"),
        ("login named oneadmin", "caches"),
        ("sshd on another port", "balancers"),
        ("AllowUsers", "ceph_hosts"),
        ("noexec", "frontends"),
        ("KVM off in the firmware", "frontends"),
    ],
)
def test_obstacle_does_not_concern_other_groups(obstacle, group):
    assert errors(only(group), **OBSTACLES[obstacle][0]) == []


def test_every_port_of_the_table_is_checked():
    wanted = claims(SETTINGS.series.ports, set(GROUPS), ADDRESSES["one3"], SETTINGS.floating, {})
    for claim in wanted:
        other = listener(claim.number, "other", "other.service", protocol=claim.port.protocols[-1])
        (error,) = errors(listeners=[other, listener(2222, "sshd", "")] if claim.number == 22 else [SSHD, other])
        assert f"port {claim.number}/" in error and "`sudo systemctl disable --now other.service`" in error
    assert len(wanted) > 20


def test_new_row_of_the_port_table_is_checked(monkeypatch):
    row = Port("new", "new service", 7777, ("tcp",), "all", ("users",), "news", ("nodes",), "one_new_port")
    monkeypatch.setitem(SERIES, "7.4", replace(SERIES["7.4"], own_ports=(row,)))
    (error,) = errors(listeners=[SSHD, listener(7777, "other", "")])
    assert error.endswith("stop that program, or set one_new_port to a free port.")


@pytest.mark.parametrize(
    "other",
    [
        listener(80, "nginx", "nginx.service", "192.0.2.13"),
        listener(443, "caddy", "caddy.service", protocol="udp"),
        listener(3306, "mariadbd", "mariadb.service", "127.0.0.1"),
        listener(11211, "memcached", "memcached.service", "127.0.0.1"),
        listener(2633, "haproxy", "haproxy.service", "192.0.2.10"),
        listener(25, "exim4", "exim4.service", "127.0.0.1"),
    ],
)
def test_listener_that_is_not_in_the_way_passes(other):
    assert errors(listeners=[SSHD, other]) == []


def test_configured_port_is_checked_instead_of_the_default():
    moved = replace(SETTINGS, ports={"one_web_port": 8443})
    assert errors(moved, listeners=[SSHD, listener(443, "nginx", "nginx.service")]) == []
    (error,) = errors(moved, listeners=[SSHD, listener(8443, "docker-proxy", "docker.service")])
    assert "docker ps --filter publish=8443" in error


def test_socket_unit_of_sshd_serves_port_22_or_is_told_to():
    assert errors(listeners=[listener(22, "systemd", "ssh.socket")]) == []
    assert "ListenStream=22" in errors(listeners=[listener(2222, "systemd", "ssh.socket")])[0]


def test_oneadmin_of_an_uninstalled_cloud_passes():
    kept = {"uid": 9869, "gid": 9869, "home": "/var/lib/one", "shell": "/bin/bash"}
    assert errors(accounts={"oneadmin": {**kept, "uid_owner": "oneadmin", "gid_owner": "oneadmin"}}) == []


@pytest.mark.parametrize(("platform", "cause"), [("container", "container"), ("vm", "nested"), ("metal", "firmware")])
def test_cloud_that_is_all_emulated_gets_one_warning(platform, cause):
    emulated = {"kvm": {"present": False, "flag": "", "platform": platform}}
    assert errors(everywhere=emulated) == []
    (warning,) = warnings(everywhere=emulated)
    assert warning.startswith("Warning: one1, one2, one3: KVM: ") and cause in warning


def test_emulation_is_accepted_on_request_or_in_a_cluster_of_its_own():
    off = {"kvm": {**KVM, "present": False}}
    requested = replace(SETTINGS, emulation={"one3": "qemu"})
    assert errors(requested, **off) == warnings(requested, **off) == []
    assert errors(replace(SETTINGS, clusters={"one3": "slow"}), **off) == []
    assert "no VM could start" in errors(replace(SETTINGS, emulation={"one3": "kvm"}), everywhere=off)[0]


def test_clones_are_named_with_the_commands_that_renew_the_id():
    assert errors(everywhere={"machine_id": "3f6c"}) == []
    (warning,) = warnings(everywhere={"machine_id": "3f6c"}, machine_id="a697")
    assert warning.startswith("Warning: one1, one2 have the same /etc/machine-id") and "systemd-id128 new" in warning


def partitioned(root=27000, var=190000, log=1800):
    sizes = {"/": root, "/var": var, "/var/log": log}
    points = {"/usr": "/", "/var/cache": "/var", "/var/lib": "/var", "/var/tmp": "/var", "/var/log": "/var/log"}
    return {
        "free_mb": {path: sizes[point] for path, point in points.items()},
        "mounts": {path: mounted(point) for path, point in points.items()},
    }


def test_each_file_system_must_hold_only_what_goes_there():
    assert errors(**partitioned()) == []
    (log,) = errors(**partitioned(log=300))
    assert log.startswith("one3: free space in /var/log is 300 MiB: at least 400 MiB are required for logs;")
    (usr,) = errors(**partitioned(root=1500))
    assert usr.startswith("one3: free space in /usr is 1500 MiB: at least 1975 MiB are required for packages;")


def test_one_file_system_must_hold_the_whole_requirement():
    def single(free):
        paths = partitioned()["mounts"]
        return errors(free_mb=dict.fromkeys(paths, free), mounts=dict.fromkeys(paths, mounted("/")))

    assert single(3950) == []
    assert "at least 3950 MiB" in single(3949)[0]


def test_running_cloud_is_refused_only_for_a_full_disk():
    assert errors(deployed=True, **partitioned(root=50, var=300)) == []
    (warning,) = warnings(deployed=True, **partitioned(root=50, var=300))
    assert "free space in /var/lib, /var/tmp is 300 MiB" in warning
    assert len(errors(deployed=True, **partitioned(var=100))) == 1


def test_mtus_are_compared_within_each_subnet():
    storage = {name: f"198.51.100.{name[-1]}" for name in ADDRESSES}

    def compare(*mtus):
        found = {
            name: {
                "interfaces": {
                    "eno1": {"addresses": [ADDRESSES[name]], "mtu": mtu},
                    "eno2": {"addresses": [storage[name]], "mtu": 4000},
                }
            }
            for name, mtu in zip(ADDRESSES, mtus, strict=True)
        }
        return warn_about_mtus(found, [ADDRESSES, storage])

    assert compare(1500, 1500, 1500) == []
    (warning,) = compare(9000, 9000, 1500)
    assert "1500 on one3 (eno1); 9000 on one1 (eno1), one2 (eno1)" in warning


def test_exporter_that_the_firewall_will_cut_off_gets_a_warning_before_the_first_run():
    exporter = {"listeners": [SSHD, listener(9100, "node_exporter", ""), listener(9200, "java", "", "127.0.0.1")]}
    assert errors(**exporter) == warnings(deployed=True, **exporter) == warnings(only("caches"), **exporter) == []
    (warning,) = warnings(**exporter)
    assert "one3: port 9100/tcp: node_exporter listens" in warning and "one_trusted_sources" in warning


def test_policy_of_docker_gets_a_warning_where_gateways_run():
    def policy(verdict):
        return {"firewalls": foreign_filters([f"*filter\n:FORWARD {verdict} [0:0]\nCOMMIT\n", ""], "", HOOKS)}

    routing = replace(SETTINGS, gateways=True)
    assert errors(routing, **policy("DROP")) == []
    (warning,) = warnings(routing, **policy("DROP"))
    assert "one3: firewall is iptables: its chain FORWARD drops the gateways' traffic" in warning
    assert "-P FORWARD ACCEPT" in warning
    assert warnings(routing, **policy("ACCEPT")) == warnings(**policy("DROP")) == []
    assert warnings(replace(only("nodes"), gateways=True), **policy("DROP")) == []
