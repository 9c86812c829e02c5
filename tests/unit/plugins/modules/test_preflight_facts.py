# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import getpass
import json
import os
import socket
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system.proxy_files import CURLRC, RESTIC_DRIVER
from ansible_collections.nebula.ha.plugins.modules import preflight_facts

from .conftest import Run

REAL_POPEN = subprocess.Popen
PASSWORDS = {"oneadmin_password": "password-of-oneadmin", "db_password": "password-of-the-db"}


@pytest.fixture
def root(tmp_path: Path) -> Path:
    (tmp_path / "etc").mkdir()
    (tmp_path / "etc/os-release").write_text('# x\nNAME="Debian"\nID=debian\nVERSION_ID="12"\n')
    return tmp_path


def write_file(root: Path, name: str, text: str = "") -> None:
    path = root / name
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def run_module(run: Run, root: Path, **arguments: Any) -> dict[str, Any]:
    result = run("preflight_facts", root=str(root), **{**PASSWORDS, **arguments})
    assert not result["failed"] and not result["changed"]
    for password in PASSWORDS.values():
        assert password not in str(result)
    return dict(result["facts"])


def test_facts_describe_a_fresh_host(run: Run, root: Path) -> None:
    facts = run_module(run, root)
    assert (facts["system"], facts["release"], facts["init"]) == ("debian", "12", "")
    assert facts["python"] == list(sys.version_info[:2])
    assert facts["database"] == {"names": [], "ours": False, "populated": False}
    assert facts["opennebula"]["oneadmin_password_fits"] is None
    assert facts["memory_mb"] > 100 and facts["free_mb"]["/var/lib"] > 0
    assert facts["addresses"] is None or "127.0.0.1" in facts["addresses"]


@pytest.mark.parametrize("login", ["alice:s3cret", "s3cret"])
def test_login_of_a_mirror_is_neither_logged_nor_returned(
    run: Run, root: Path, monkeypatch: pytest.MonkeyPatch, login: str
) -> None:
    logged = []
    monkeypatch.setattr(AnsibleModule, "log", lambda _self, *args, **more: logged.append((args, more)))
    result = run("preflight_facts", root=str(root), source=f"https://{login}@mirror.example.org/one")
    assert str(root) in str(logged) and not result["failed"]
    assert "s3cret" not in f"{result} {logged}"


def test_facts_describe_a_deployed_front_end(run: Run, root: Path) -> None:
    for name in (preflight_facts.DATABASE_MARK, preflight_facts.NEBULA_MARK, "var/lib/mysql/opennebula/zone_pool.ibd"):
        write_file(root, name)
    for name in ("mysql", "sys", "notes", "performance_schema", "#innodb_redo"):
        write_file(root, f"var/lib/mysql/{name}/x")
    (root / "run/systemd/system").mkdir(parents=True)
    write_file(root, "var/lib/one/.one/one_auth", "oneadmin:password-of-oneadmin\n")
    write_file(root, "etc/one/oned.conf", 'DB = [ BACKEND = "mysql", PASSWD = "another" ]\n')
    facts = run_module(run, root)
    assert facts["init"] == "systemd"
    assert facts["database"] == {"names": ["notes", "opennebula"], "ours": True, "populated": True}
    nebula = facts["opennebula"]
    assert (nebula["ours"], nebula["oneadmin_password_fits"], nebula["db_password_fits"]) == (True, True, False)
    assert run_module(run, root, database="other")["database"]["populated"] is False
    assert run_module(run, root, oneadmin_password=None)["opennebula"]["oneadmin_password_fits"] is None


def test_facts_describe_a_manually_installed_zone(run: Run, root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write_file(root, "var/lib/mysql/opennebula/zone_pool.ibd")
    write_file(
        root,
        "etc/one/oned.conf",
        'DB = [ BACKEND = "mysql", USER = "one", PASSWD = "another", DB_NAME = "opennebula" ]\n',
    )
    body = (
        "<ZONE><ID>0</ID><NAME>z</NAME><STATE>0</STATE><SERVER_POOL><SERVER><ENDPOINT>http://x/RPC2</ENDPOINT><ID>0</ID>"
        "<NAME>frontend1</NAME></SERVER></SERVER_POOL></ZONE>"
    )
    write_file(root, "bin/mariadb", f"#!/bin/sh\n[ $1 = --skip-ssl ] && cat <<'END'\n{body}\nEND\n")
    (root / "bin/mariadb").chmod(0o755)
    monkeypatch.setenv("PATH", f"{root}/bin:{os.environ['PATH']}")
    nebula = run_module(run, root)["opennebula"]
    assert nebula["database"] == {"BACKEND": "mysql", "USER": "one", "DB_NAME": "opennebula"}
    assert nebula["servers"] == [{"name": "frontend1", "endpoint": "http://x/RPC2"}]
    assert run_module(run, root, database="other")["opennebula"]["populated"] is True
    network = "<VNET><ID>3</ID><TEMPLATE><MTU>1400</MTU><TOKEN>secret</TOKEN></TEMPLATE></VNET>"
    write_file(root, "bin/mariadb", f"#!/bin/sh\ncase $* in *network_pool*) echo '{network}'; esac\n")
    (found,) = run_module(run, root)["networks"]
    assert (found["id"], found["attributes"]["MTU"], "secret" in str(found)) == (3, "1400", False)
    write_file(root, "bin/mariadb", "#!/bin/sh\ncase $* in *cluster_pool*) echo '100\track 2\tnode1'; esac\n")
    assert run_module(run, root)["clusters"] == [{"id": "100", "name": "rack 2", "host": "node1"}]
    write_file(root, "bin/mariadb", "#!/bin/sh\nexit 1\n")
    assert run_module(run, root)["networks"] is None
    assert run_module(run, root)["opennebula"]["servers"] is None


def test_weak_password_in_use_is_detected(run: Run, root: Path) -> None:
    write_file(root, "var/lib/one/.one/one_auth", "oneadmin:kNo8zq2LmVx0\n")
    write_file(root, "etc/one/oned.conf", 'DB = [ BACKEND = "mysql", PASSWD = "opennebula" ]')
    nebula = run_module(run, root)["opennebula"]
    assert (nebula["oneadmin_password_weak"], nebula["db_password_weak"]) == (False, True)


@pytest.mark.parametrize(("text", "other"), [("oneadmin:a:b\n", False), ("admin:kNo8zq\n", True), ("kNo8zq", True)])
def test_one_auth_of_another_user_is_detected(run: Run, root: Path, text: str, other: bool) -> None:
    write_file(root, "var/lib/one/.one/one_auth", text)
    assert run_module(run, root)["opennebula"]["other_login"] is other


def test_raft_hooks_address_and_local_datastore_files_are_detected(run: Run, root: Path) -> None:
    write_file(root, "var/lib/one/datastores/0/.monitor")
    nebula = run_module(run, root)["opennebula"]
    assert (nebula["hook_address"], nebula["local_files"]) == ("", False)
    write_file(root, "var/lib/one/datastores/0/7/disk.0")
    write_file(root, "etc/one/oned.conf", 'RAFT_LEADER_HOOK = [ COMMAND = "x", ARGUMENTS = "leader 0 192.0.2.9/24" ]')
    nebula = run_module(run, root)["opennebula"]
    assert (nebula["hook_address"], nebula["local_files"]) == ("192.0.2.9", True)
    write_file(root, preflight_facts.NEBULA_MARK)
    assert run_module(run, root)["opennebula"]["local_files"] is False
    assert run_module(run, root, share=preflight_facts.DATASTORES)["opennebula"]["local_files"] is True


@pytest.mark.parametrize(
    ("backend", "ours", "expected"), [("sqlite", False, True), ("sqlite", True, False), ("mysql", False, False)]
)
def test_sqlite_file_starts_an_adoption_only_if_a_foreign_oned_uses_it(
    run: Run, root: Path, backend: str, ours: bool, expected: bool
) -> None:
    write_file(root, "var/lib/one/one.db", "x")
    write_file(root, "etc/one/oned.conf", f'DB = [ BACKEND = "{backend}" ]')
    if ours:
        write_file(root, preflight_facts.NEBULA_MARK)
    assert run("preflight_facts", root=str(root))["ansible_facts"]["adopting"] is expected


def test_sqlite_zone_is_detected(run: Run, root: Path) -> None:
    write_file(root, "var/lib/one/one.db", "x")
    write_file(root, "etc/one/oned.conf", "this is = [ no oned.conf")
    facts = run_module(run, root)
    assert facts["opennebula"]["sqlite"] is True and facts["opennebula"]["db_password_fits"] is None


def test_packages_of_the_test_double_are_detected_in_a_local_repository(run: Run, root: Path) -> None:
    write_file(root, "repo/Packages", "Package: opennebula\nVersion: 6.10.5-1+standin1\n")
    assert run_module(run, root, source=str(root / "repo"))["source_is_standin"] is True
    write_file(root, "repo/Packages", "Package: opennebula\nVersion: 6.10.5-1\nDescription: no standin\n")
    assert run_module(run, root, source=str(root / "repo"))["source_is_standin"] is False
    assert run_module(run, root, source="upstream")["source_is_standin"] is False


def test_package_facts_include_held_but_not_removed_packages(
    run: Run, root: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    program = tmp_path / "dpkg-query"
    lines = ("hi  opennebula 6.10.5-1", "rc  mariadb-server 1:10.11.6", "ii  tzdata 2024a")
    program.write_text("#!/bin/sh\nprintf '%s\\n' " + " ".join(f"'{line}'" for line in lines) + "\n")
    program.chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    result = run("preflight_facts", root=str(root))
    assert result["ansible_facts"]["packages"] == {
        "opennebula": [{"name": "opennebula", "version": "6.10.5-1"}],
        "tzdata": [{"name": "tzdata", "version": "2024a"}],
    }
    assert result["facts"]["opennebula"]["version"] == "6.10.5-1"
    assert result["facts"]["opennebula"]["held"] == ["opennebula"]
    assert result["ansible_facts"]["packages_half_installed"] is False


@pytest.mark.parametrize(
    ("line", "journal", "interrupted"),
    [
        ("ii  tzdata 2024a", "", False),
        ("rc  tzdata 2024a", "", False),
        ("iU  tzdata 2024a", "", True),
        ("iF  tzdata 2024a", "", True),
        ("iHR tzdata 2024a", "", True),
        ("ii  tzdata 2024a", "0003", True),
        ("ii  tzdata 2024a", "tmp.i", False),
    ],
)
def test_interrupted_installation_is_detected(
    run: Run, root: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, line: str, journal: str, interrupted: bool
) -> None:
    monkeypatch.setenv("PATH", f"{install_programs(tmp_path, **{'dpkg-query': line})}:/usr/bin:/bin")
    if journal:
        write_file(root, f"var/lib/dpkg/updates/{journal}", "")
    assert run("preflight_facts", root=str(root))["ansible_facts"]["packages_half_installed"] is interrupted


@pytest.mark.parametrize(
    ("hostname", "timezone", "expected"),
    [
        (os.uname().nodename, "Europe/Vienna", {"own_name": os.uname().nodename, "own_timezone": "Europe/Vienna"}),
        ("another", "Etc/UTC", {"own_name": "", "own_timezone": ""}),
        (None, None, {"own_name": "", "own_timezone": ""}),
    ],
)
def test_host_name_and_time_zone_are_reported_only_if_persistent(
    run: Run, root: Path, hostname: str | None, timezone: str | None, expected: dict[str, str]
) -> None:
    if hostname and timezone:
        write_file(root, "etc/hostname", f"{hostname}\n")
        write_file(root, "etc/timezone", f"{timezone}\n")
        (root / "etc/localtime").symlink_to("/usr/share/zoneinfo/Europe/Vienna")
    facts = run("preflight_facts", root=str(root))["ansible_facts"]
    assert {name: facts[name] for name in expected} == expected


def test_cloud_init_hosts_template_is_found(run: Run, root: Path) -> None:
    def template() -> str:
        return str(run("preflight_facts", root=str(root))["ansible_facts"]["hosts_template"])

    assert template() == ""
    write_file(root, "etc/cloud/templates/hosts.debian.tmpl", "127.0.0.1 localhost")
    assert template() == "/etc/cloud/templates/hosts.debian.tmpl"


def install_programs(directory: Path, **texts: str) -> Path:
    """Create programs that print the given strings."""
    for name, text in texts.items():
        program = directory / name
        program.write_text(f"#!/bin/sh\ncat <<'END'\n{text}\nEND\n")
        program.chmod(0o755)
    return directory


def test_other_firewalls_are_detected(run: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    saved = "*filter\n:INPUT DROP [0:0]\n-A INPUT -p tcp --dport 22 -j ACCEPT\nCOMMIT"
    outputs = {"iptables-save": saved, "ip6tables-save": "", "nft": '{"nftables": []}'}
    monkeypatch.setenv("PATH", f"{install_programs(tmp_path, **outputs)}:/usr/bin:/bin")
    (found,) = run("preflight_facts")["facts"]["firewalls"]
    assert (found["name"], found["family"], found["policy"]) == ("iptables", "ip", "drop")


LINKS = [
    {"ifname": "lo", "address": "00:00:00:00:00:00", "addr_info": [{"local": "127.0.0.1"}]},
    {
        "ifname": "eth1",
        "address": "52:54:00:00:00:01",
        "addr_info": [{"local": "192.0.2.11"}, {"local": "192.0.2.100"}],
    },
    {"ifname": "tun0", "master": "br0", "link": "eth1", "addr_info": [{}]},
]


def test_interfaces_are_listed_and_the_vip_is_probed_on_the_one_with_the_hosts_address(
    run: Run, root: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PATH", f"{install_programs(tmp_path, ip=json.dumps(LINKS))}:/usr/bin:/bin")
    monkeypatch.setattr(preflight_facts, "probe_arp", lambda interface, address: [interface, address])

    def gather(**given: str) -> dict[str, Any]:
        facts: dict[str, Any] = run("preflight_facts", root=str(root), **given)["facts"]
        return facts

    facts = gather(address="192.0.2.11")
    assert facts["addresses"] == ["127.0.0.1", "192.0.2.11", "192.0.2.100"]
    assert facts["interfaces"]["eth1"]["addresses"] == ["192.0.2.11", "192.0.2.100"]
    assert facts["interfaces"]["tun0"] == {"addresses": [], "master": "br0", "parent": "eth1", "mtu": None}
    assert facts["hardware"] == ["00:00:00:00:00:00", "52:54:00:00:00:01"]
    assert facts["floating_answers"] is None
    options = {"floating_address": "192.0.2.10"}
    assert gather(address="192.0.2.11", **options)["floating_answers"] == ["eth1", "192.0.2.10"]
    assert gather(address="192.0.2.7", **options)["floating_answers"] is None
    assert gather(**options)["floating_answers"] is None


class FakePacketSocket:
    """A packet socket test double that receives the given ARP frames."""

    def __init__(self, *frames: bytes) -> None:
        self.frames = list(frames)
        self.sent: list[bytes] = []

    def __enter__(self) -> FakePacketSocket:
        return self

    def __exit__(self, *_error: object) -> None:
        pass

    def bind(self, address: tuple[str, int]) -> None:
        assert address == ("eth1", 0)

    def getsockname(self) -> tuple[str, int, int, int, bytes]:
        return ("eth1", preflight_facts.ARP, 0, 1, OWN_MAC)

    def send(self, frame: bytes) -> None:
        self.sent.append(frame)

    def recv(self, _size: int) -> bytes:
        return self.frames.pop(0)


OWN_MAC = bytes.fromhex("525400000001")
OTHER_MACS = [bytes.fromhex("525400000002"), bytes.fromhex("525400000003")]


def arp_frame(sender: bytes, address: str, operation: int = 2) -> bytes:
    start = OWN_MAC + sender + bytes.fromhex(f"0806000108000604{operation:04x}")
    return start + sender + socket.inet_aton(address) + OWN_MAC + socket.inet_aton("0.0.0.0") + bytes(18)  # noqa: S104


@pytest.mark.parametrize(
    ("frames", "expected"),
    [
        ([], []),
        ([arp_frame(OTHER_MACS[0], "192.0.2.100")], ["52:54:00:00:00:02"]),
        ([arp_frame(other, "192.0.2.100") for other in OTHER_MACS], ["52:54:00:00:00:02", "52:54:00:00:00:03"]),
        ([arp_frame(OTHER_MACS[0], "192.0.2.101")], []),
        ([arp_frame(OWN_MAC, "192.0.2.100")], []),
        ([arp_frame(OTHER_MACS[0], "192.0.2.100", operation=1)], ["52:54:00:00:00:02"]),
    ],
    ids=["no reply", "one reply", "two replies", "other address", "own reply", "gratuitous ARP"],
)
def test_arp_probe_returns_the_macs_that_claim_an_address(
    frames: list[bytes], expected: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    packet_socket = FakePacketSocket(*frames)
    monkeypatch.setattr(preflight_facts.socket, "socket", lambda *_kind: packet_socket)
    monkeypatch.setattr(preflight_facts.select, "select", lambda *_wait: (packet_socket.frames, [], []))
    assert preflight_facts.probe_arp("eth1", "192.0.2.100") == expected
    (request,) = packet_socket.sent
    assert request[:6] == b"\xff" * 6 and request[6:12] == OWN_MAC
    assert request[28:32] == bytes(4), "a sender address would change other hosts' ARP caches"
    assert request[38:42] == socket.inet_aton("192.0.2.100")


def test_arp_probe_returns_none_for_ipv6_or_an_unknown_interface() -> None:
    assert preflight_facts.probe_arp("lo", "2001:db8::1") is None
    assert preflight_facts.probe_arp("no-such-if", "192.0.2.100") is None


MOUNTS = "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n30 22 0:40 / {} rw shared:1 - nfs4 storage:/one rw,hard\n"


def test_mount_is_detected_from_mountinfo() -> None:
    assert preflight_facts.is_mounted("/var/lib/one/datastores", MOUNTS.format("/var/lib/one/datastores"))
    assert not preflight_facts.is_mounted("/var/lib/one/datastores", MOUNTS.format("/var/lib/one/datastores/0"))
    assert not preflight_facts.is_mounted("/var/lib/one/datastores", "")


@pytest.fixture
def storage_checks(monkeypatch):
    """Run the storage check as the current user. Yield the requested identities and the processes."""
    started, real = [], subprocess.Popen

    def start(command, **options):
        if "user" not in options:
            return real(command, **options)
        identity = [options.pop(key) for key in ("user", "group", "extra_groups")]
        started.append((identity, real(command, **options)))
        return started[-1][1]

    monkeypatch.setattr(subprocess, "Popen", start)
    yield started
    for _identity, process in started:
        process.terminate()
        process.wait()


def test_shared_storage_is_checked_for_writes_as_oneadmin(run, root, tmp_path, monkeypatch, storage_checks):
    assert run_module(run, root)["share"] is None
    assert run_module(run, root, share=str(tmp_path))["share"] == {"mounted": False, "writable": None}
    monkeypatch.setattr(preflight_facts, "is_mounted", lambda path, _mounts: path == str(tmp_path))
    assert run_module(run, root, share=str(tmp_path))["share"] == {"mounted": True, "writable": True}
    assert storage_checks[0][0] == [9869, 9869, []]
    assert preflight_facts.writable(str(tmp_path / "nowhere")) is False


def test_unkillable_storage_check_is_abandoned(tmp_path, monkeypatch, storage_checks):
    (tmp_path / "test").write_text("#!/bin/sh\nexec sleep 30\n")
    (tmp_path / "test").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    monkeypatch.setattr(preflight_facts, "STORAGE_TIMEOUT_S", 0.1)
    monkeypatch.setattr(REAL_POPEN, "kill", lambda _process: None)
    assert preflight_facts.writable("/var/lib/one/datastores") is None
    process = storage_checks[0][1]
    assert process.poll() is None
    assert {str(Path(f"/proc/{process.pid}/fd/{number}").readlink()) for number in range(3)} == {os.devnull}


def test_unit_facts_list_only_the_services_that_this_collection_installs(run: Run, root: Path) -> None:
    units = root / "etc/systemd/system"
    units.mkdir(parents=True, exist_ok=True)
    for name in ("nebula-probes.service", "nebula-backup.service", "opennebula.service"):
        (units / name).touch()
    facts = run("preflight_facts", root=str(root))["ansible_facts"]
    assert facts["own_units"] == ["nebula-backup.service", "nebula-probes.service"]


def test_marker_file_of_an_interrupted_update_reports_onecfg_upgrade_as_pending(run: Run, root: Path) -> None:
    assert not run("preflight_facts", root=str(root))["ansible_facts"]["onecfg_due"]
    (root / "var/lib").mkdir(parents=True, exist_ok=True)
    (root / "var/lib/nebula-ha-onecfg").touch()
    assert run("preflight_facts", root=str(root))["ansible_facts"]["onecfg_due"]


def test_names_of_127_0_1_1_in_etc_hosts_are_listed(run, root):
    write_file(
        root, "etc/hosts", " 127.0.1.1\tFE1.example.org FE1 # fe2\r\n#127.0.1.1 fe3\n\n127.0.1.10 fe4\n127.0.1.1 fe5"
    )
    facts = run("preflight_facts", root=str(root))["ansible_facts"]
    assert facts["loopback_names"] == ["fe1.example.org", "fe1", "fe5"]


def test_every_file_with_proxy_settings_is_detected(run, root):
    def is_detected():
        return run("preflight_facts", root=str(root))["ansible_facts"]["proxy_configured"]

    for name in (CURLRC, RESTIC_DRIVER):
        write_file(root, name, "# The operator's own line\n")
    proxy = {"proxy": "http://proxy.test:3128", "user": getpass.getuser()}
    files = {path: Path(path).read_text() for path in run("http_proxy", root=str(root), **proxy)["written"]}
    assert len(files) == 3
    files[root / RESTIC_DRIVER] = files[str(root / CURLRC)]  # the block of an earlier release
    for path, text in files.items():
        run("http_proxy", root=str(root))
        assert not is_detected()
        Path(path).write_text(text)
        assert is_detected()


def test_traces_of_an_update_are_reported(run, root):
    for path, text in {
        "etc/apt/sources.list.d/opennebula.sources": "URIs: http://192.0.2.1/repo/7.4.0/Debian/13\n",
        "var/tmp/one/VERSION": "7.4.1\n",
        "var/lib/nebula-ha-rollback/packages.json": "{}",
    }.items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_text(text)
    facts = run("preflight_facts", root=str(root))["ansible_facts"]
    assert (facts["source_release"], facts["drivers_version"], facts["update_unfinished"]) == ("7.4.0", "7.4.1", True)


def test_settings_for_directory_logins_are_detected(run, root):
    assert not run("preflight_facts", root=str(root))["ansible_facts"]["ldap_configured"]
    (root / "etc/nebula-ha/ldap").mkdir(parents=True)
    assert run("preflight_facts", root=str(root))["ansible_facts"]["ldap_configured"]
