# SPDX-License-Identifier: Apache-2.0
"""Reading a host's sockets, mounts and accounts, and what apt would remove."""

from __future__ import annotations

import os
import socket
import subprocess

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import GROUPS
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import NEWEST
from ansible_collections.nebula.ha.plugins.module_utils._system import inspection
from ansible_collections.nebula.ha.plugins.module_utils._system.prerequisites import Account, list_packages
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_specs import ROLES
from hypothesis import given, settings
from hypothesis import strategies as st

SOCKETS = """\
udp UNCONN 0 0   127.0.0.53%lo:53 0.0.0.0:* users:(("systemd-resolve",pid=300,fd=14))
udp UNCONN 0 0   0.0.0.0:8472 0.0.0.0:*
tcp LISTEN 0 128 0.0.0.0:22 0.0.0.0:* users:(("sshd",pid=701,fd=3))
tcp LISTEN 0 128 [::]:22 [::]:* users:(("sshd",pid=701,fd=4))
tcp LISTEN 0 511 *:80 *:* users:(("apache2",pid=815,fd=4),("apache2",pid=812,fd=4))
tcp LISTEN 0 1   [::ffff:127.0.0.1]:8005 *:* users:(("java",pid=900,fd=4))
tcp LISTEN 0 128 *:9090 *:* users:(("systemd",pid=1,fd=40))
tcp LISTEN 0 128 192.0.2.11:2650 0.0.0.0:* users:(("systemd",pid=1,fd=41))
tcp LISTEN 0 128 0.0.0.0:2633 0.0.0.0:* users:(("oned",pid=1000,fd=9))
"""
SOCKET_UNITS = "[::]:9090 cockpit.socket cockpit.service\n192.0.2.11:2650 nebula-status.socket -\n"


def run(*command, **environment):
    return subprocess.check_output(command, text=True, env={**os.environ, "LC_ALL": "C", **environment})


def test_sockets_of_other_software_are_listed_with_their_units(tmp_path):
    for pid, unit in {701: "ssh", 812: "apache2", 1000: "opennebula"}.items():
        (tmp_path / str(pid)).mkdir()
        (tmp_path / f"{pid}/cgroup").write_text(f"0::/system.slice/{unit}.service\n")
    found = inspection.list_listeners(lambda name, *_: SOCKETS if name == "ss" else SOCKET_UNITS, str(tmp_path))
    assert [tuple(one.values()) for one in found] == [
        ("udp", "127.0.0.53", 53, "systemd-resolve", ""),
        ("udp", "", 8472, "", ""),
        ("tcp", "", 22, "sshd", "ssh.service"),
        ("tcp", "", 80, "apache2", "apache2.service"),
        ("tcp", "127.0.0.1", 8005, "java", ""),
        ("tcp", "", 9090, "systemd", "cockpit.socket"),
    ]


def test_real_socket_is_found(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as server:
        found = inspection.list_listeners(lambda *command: run(*command) if command[0] == "ss" else "", str(tmp_path))
        assert ("127.0.0.1", server.getsockname()[1]) in [(one["address"], one["port"]) for one in found]


@settings(derandomize=True, max_examples=50, deadline=None)
@given(st.integers(0, len(SOCKETS)), st.text(max_size=20))
def test_damaged_output_raises_nothing(cut, noise):
    def damaged(*_command):
        return SOCKETS[:cut] + noise

    assert (inspection.list_listeners(damaged) is None) == (not damaged())
    assert (inspection.describe_sshd(damaged, "") is None) == (not damaged())
    assert inspection.describe_file_systems(damaged()) == {}


def test_directory_has_the_options_of_the_nearest_mount():
    table = (
        "20 1 253:0 / / rw,relatime - ext4 /dev/mapper/root rw\n"
        "21 20 253:1 / /var/tmp rw,nosuid,nodev,noexec - ext4 /dev/mapper/vartmp rw\n"
        "22 20 253:2 / /var/l ro - ext4 /dev/mapper/other ro\n"
    )
    found = inspection.describe_file_systems(table)
    assert found[NEWEST.node_scripts] == {"point": "/var/tmp", "device": "253:1", "options": ["noexec"]}  # noqa: S108
    assert found["/var/lib"] == {"point": "/", "device": "253:0", "options": []}
    exempt = "23 21 253:1 /one /var/tmp/one rw,nosuid,nodev - ext4 /dev/mapper/vartmp rw\n"
    assert inspection.describe_file_systems(table + exempt)[NEWEST.node_scripts]["options"] == []


@pytest.mark.parametrize("order", [1, -1])
def test_hidden_mounts_do_not_count(order):
    """Below a directory that is bound onto itself, each mount has a hidden copy, which a remount does not change."""
    table = [
        "20 1 253:0 / / ro shared:1 - ext4 /dev/mapper/old ro",
        "21 20 253:1 / / rw shared:2 - ext4 /dev/mapper/root rw",
        "22 21 253:1 /var/tmp /var/tmp rw,noexec shared:2 - ext4 /dev/mapper/root rw",
        "23 22 253:1 /var/tmp/one /var/tmp/one rw shared:2 - ext4 /dev/mapper/root rw",
        "24 21 253:1 /var/tmp/one /var/tmp/one rw,noexec shared:2 - ext4 /dev/mapper/root rw",
    ]
    found = inspection.describe_file_systems("\n".join(table[::order]))
    assert [path for path, mount in found.items() if mount["options"]] == ["/var/tmp"]  # noqa: S108


def test_accounts_are_looked_up_by_name_and_by_id(monkeypatch):
    monkeypatch.setattr(inspection, "ACCOUNTS", (Account("root", 987654, ()), Account("no-such-user", 0, ())))
    found = inspection.describe_accounts()
    assert (found["root"]["uid"], found["root"]["home"], found["root"]["groups"][0]) == (0, "/root", "root")
    assert found["no-such-user"] == {"uid_owner": "root", "gid_owner": "root"}


@pytest.mark.parametrize(("automatic", "expected"), [(False, ["vendor-qemu"]), (True, [])])
def test_real_apt_names_what_a_conflict_would_remove(tmp_path, automatic, expected):
    def package(name, *fields):
        return "\n".join([f"Package: {name}", "Version: 1", "Architecture: all", *fields, "", ""])

    installed = "Status: install ok installed"
    status = package("vendor-qemu", installed, "Provides: qemu-utils", "Conflicts: qemu-utils")
    for directory in ("var/lib/dpkg", "var/lib/apt/lists/partial", "etc/apt", "var/cache/apt"):
        (tmp_path / directory).mkdir(parents=True)
    (tmp_path / "var/lib/dpkg/status").write_text(status + package("vim", installed))
    (tmp_path / "var/lib/apt/extended_states").write_text(f"Package: vendor-qemu\nAuto-Installed: {int(automatic)}\n")
    (tmp_path / "etc/apt/sources.list").write_text("deb [trusted=yes] file:/repo ./\n")
    (tmp_path / "var/lib/apt/lists/_repo_._Packages").write_text(package("qemu-utils", "Filename: q.deb", "Size: 1"))
    (tmp_path / "apt.conf").write_text(f'Dir "{tmp_path}/";\nDir::State::status "{tmp_path}/var/lib/dpkg/status";\n')

    def apt(*command):
        return run(*command, APT_CONFIG=str(tmp_path / "apt.conf"))

    before = sorted(tmp_path.rglob("*"))
    assert inspection.list_removals(apt, list_packages(["nodes"]), "amd64") == expected
    assert inspection.list_removals(apt, list_packages(["caches"]), "amd64") == []
    assert sorted(tmp_path.rglob("*")) == before


def test_package_table_covers_the_roles_defaults():
    # The role update_policy lists prefixes, and installs none of them.
    files = (path for path in ROLES.glob("*/defaults/main.yml") if path.parts[-3] != "update_policy")
    defaults = [item for path in files for item in (yaml.load(path.read_text(), yaml.CSafeLoader) or {}).items()]
    named = {one for name, value in defaults if name.endswith("_packages") and isinstance(value, list) for one in value}
    assert "haproxy" in named
    assert named - set(list_packages(GROUPS)) == set(), "add them to _system/prerequisites.py"
