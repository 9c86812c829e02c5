"""The zone after the first run, before a reboot restarts its services and clears /tmp and /run."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._raft import timing
from testinfra.host import Host

from lab.hosts.plan import Lab
from tests.support.drift.fingerprints import started_after_write
from tests.support.faults.evaluation import raft_block
from tests.support.zone import api, database
from tests.support.zone.raft import leader

RAFT = {
    "LIMIT_PURGE": "one_limit_purge",
    "LOG_RETENTION": "one_log_retention",
    "LOG_PURGE_TIMEOUT": "one_log_purge_timeout",
}

HANDSHAKE = """
import socket, ssl, sys
with socket.create_connection((sys.argv[1], 2633), 5) as line:
    ssl.create_default_context().wrap_socket(line, server_hostname=sys.argv[1]).close()
"""


@pytest.fixture(scope="module")
def files(frontends: Mapping[str, Host]) -> dict[str, str]:
    """Each front-end's oned.conf."""
    return {name: host.file("/etc/one/oned.conf").content_string for name, host in frontends.items()}


def wanted(variables: Mapping[str, Any], rank: int) -> dict[str, int]:
    """Compute the RAFT block that the inventory asks for on the front-end of this rank."""
    given = timing.timers(variables["one_timing"], rank, {key: variables[f"one_{key}"] for key in timing.OWN})
    timers = ("election_timeout_ms", "broadcast_timeout_ms", "xmlrpc_timeout_ms")
    return {
        **{key: variables[variable] for key, variable in RAFT.items()},
        **{name.upper(): given[name] for name in timers},
    }


def test_zone_is_healthy(endpoints: Mapping[str, str], session: str) -> None:
    """Oned reports one leader, equal terms and indexes, and on each server the ID that the zone lists for it."""
    assert len(endpoints) == 3
    assert api.wait_until_healthy(list(endpoints.values()), session, 60) == []


def test_a_write_on_each_server_reaches_all_databases(
    frontends: Mapping[str, Host], endpoints: Mapping[str, str], write: Callable[[str], str]
) -> None:
    """Followers forward the write, the leader replicates it, and each database holds the new document once."""
    names = {write(endpoint) for endpoint in endpoints.values()}
    for name, host in frontends.items():
        held = api.wait_for(
            lambda host=host: [row for row in database.documents(host, "probe-") if row in names],  # type: ignore[misc]
            lambda rows: len(rows) >= len(names),
            60,
        )
        assert sorted(held) == sorted(names), f"the database of {name} has other documents"


def test_databases_are_equal_on_all_front_ends(frontends: Mapping[str, Host]) -> None:
    assert database.wait_until_equal(frontends, 60) == []
    assert {"logdb", "document_pool", "user_pool", "zone_pool"} <= set(database.contents(frontends["fe1"]))
    assert [database.unapplied(host) for host in frontends.values()] == [[], [], []]


def test_credentials_are_identical_on_all_front_ends(frontends: Mapping[str, Host]) -> None:
    """Every file in oneadmin's .one is compared by digest, so that a failure shows no secret."""
    digests = {
        name: host.check_output("cd /var/lib/one/.one && find . -type f -exec sha256sum {} + | sort -k 2")
        for name, host in frontends.items()
    }
    assert len(set(digests.values())) == 1, digests
    assert {"./one_auth", "./one_key"} <= {line.split()[1] for line in digests["fe1"].splitlines()}


@pytest.mark.parametrize("name", ["fe1", "fe2", "fe3"])
class TestFrontend:
    def test_secret_files_have_restricted_permissions(self, frontends: Mapping[str, Host], name: str) -> None:
        """The secret files are oneadmin's credentials and oned.conf, which has the database password."""
        host = frontends[name]
        listing = host.check_output("find /var/lib/one/.one -type f -printf '%p %m %u:%g\\n'")
        assert [line for line in listing.splitlines() if not line.endswith(" 600 oneadmin:oneadmin")] == []
        conf = host.file("/etc/one/oned.conf")
        assert (conf.user, conf.group, oct(conf.mode)) == ("root", "oneadmin", "0o640")

    def test_no_password_is_in_a_public_file_log_or_command_line(
        self, frontends: Mapping[str, Host], name: str
    ) -> None:
        """As a control, the search must find the passwords in the two files that should contain them."""
        script = """
            set -u
            patterns() {
                cut -d: -f2- /var/lib/one/.one/one_auth
                sed -n 's/^[^#]*PASSWD *= *"\\([^"]*\\)".*/\\1/p' /etc/one/oned.conf
            }
            echo "patterns $(patterns | grep -c '........')"
            for path in /etc/one/oned.conf /var/lib/one/.one/one_auth; do
                grep -lF -f <(patterns) "$path" | sed 's/^/found /'
            done
            grep -rlFs -f <(patterns) /etc /var/lib/one /home /root /tmp /var/tmp /run /opt | while read -r path; do
                find "$path" -perm -o=r -printf 'open %p\\n'
            done
            grep -rlFs -f <(patterns) /var/log | sed 's/^/log /'
            journalctl --quiet --no-pager --output=cat | grep -cF -f <(patterns) | sed 's/^/journal /'
            grep -lFsa -f <(patterns) /proc/[0-9]*/cmdline | sed 's/^/argv /'
        """
        found = frontends[name].run("bash -c %s", script).stdout.splitlines()
        control = ["patterns 2", "found /etc/one/oned.conf", "found /var/lib/one/.one/one_auth"]
        assert found == [*control, "journal 0"]

    def test_raft_settings_in_oned_conf_match_the_inventory(
        self, files: Mapping[str, str], variables: Mapping[str, Any], name: str
    ) -> None:
        """All six RAFT settings in oned.conf are compared, including this server's own election timeout."""
        assert raft_block(files[name]) == wanted(variables, list(files).index(name))

    def test_oned_started_after_oned_conf_was_written(self, frontends: Mapping[str, Host], name: str) -> None:
        """The checks of oned.conf apply to the running oned only if it started after the file was written."""
        assert started_after_write(frontends[name], "opennebula", "/etc/one/oned.conf")

    def test_mariadb_isolation_level_survives_a_restart(self, frontends: Mapping[str, Host], name: str) -> None:
        """MariaDB's transaction isolation level is set both in the running server and in its option files."""
        host = frontends[name]
        assert database.query(host, "SELECT @@global.tx_isolation") == [["READ-COMMITTED"]]
        assert "READ-COMMITTED" in host.check_output("mariadbd --print-defaults").upper()

    def test_services_start_at_boot(self, frontends: Mapping[str, Host], name: str) -> None:
        """The services are enabled, because a rebooted front-end must rejoin the zone by itself."""
        for unit in ("opennebula", "mariadb"):
            service = frontends[name].service(unit)
            assert service.is_enabled
            assert service.is_running

    def test_front_end_names_resolve_without_dns(self, frontends: Mapping[str, Host], lab: Lab, name: str) -> None:
        """The front-ends' names are in /etc/hosts, where Debian's installer may map a host's own name to loopback."""
        for peer in lab.of("frontends"):
            found = frontends[name].check_output("getent ahostsv4 %s", peer.name).split()[0]
            assert found == str(peer.address) or (peer.name == name and found.startswith("127."))

    def test_package_version_description_and_marker_file_agree_on_whether_oned_is_a_test_double(
        self, frontends: Mapping[str, Host], name: str, series: Any
    ) -> None:
        host = frontends[name]
        version, description = host.check_output(
            "dpkg-query --show --showformat='${Version}|${Description}' opennebula"
        ).split("|", 1)
        assert version.startswith(f"{series.name}.")
        assert ("standin" in version) == ("NOT OpenNebula" in description)
        assert ("standin" in version) == host.file("/usr/lib/one/standin").exists


def test_leaders_running_raft_settings_match_its_oned_conf(
    files: Mapping[str, str], endpoints: Mapping[str, str], session: str
) -> None:
    """Followers forward one.system.config, so only the leader's settings can be read."""
    leading = leader(api.servers(list(endpoints.values()), session))
    name = next(name for name, endpoint in endpoints.items() if endpoint == leading)
    running = str(api.ask(endpoints[name], session, "one.system.config"))
    block = re.findall(r"<RAFT>(.*?)</RAFT>", running, re.DOTALL)[0]
    values = {key: int(value) for key, value in re.findall(r"<(\w+)>(?:<!\[CDATA\[)?(\d+)", block)}
    assert values == raft_block(files[name])


def test_etc_one_differs_between_front_ends_only_in_per_host_values(
    frontends: Mapping[str, Host], files: Mapping[str, str], series: Any
) -> None:
    """Only SERVER_ID, the election timeout, and the host's name, address and upload path differ. No backups remain."""
    web = {
        "sunstone": {"sunstone-server.conf": r"(?m)^(:(?:host|tmpdir|vnc_proxy_port): ).*"},
        "fireedge": {
            "fireedge-server.conf": r"(?m)^(host: ).*",
            "fireedge/sunstone/sunstone-server.conf": r"(?m)^(tmpdir: ).*",
        },
    }
    theirs = {
        **web[series.web],
        "oneflow-server.conf": r"(?m)^(:(?:host|one_xmlrpc): ).*",
        "onegate-server.conf": r"(?m)^( *:(?:host|bind|one_xmlrpc|oneflow_server): ).*",
        "monitord.conf": r"(MONITOR_ADDRESS *= *).*",
    }
    own_files = " ".join(f"! -path './{name}'" for name in ("oned.conf*", *theirs))
    others = {
        host.check_output(f"cd /etc/one && find . -type f {own_files} -exec sha256sum {{}} + | sort -k 2")
        for host in frontends.values()
    }
    assert len(others) == 1
    for name, value in theirs.items():
        texts = [host.file(f"/etc/one/{name}").content_string for host in frontends.values()]
        assert len(set(texts)) == 3, name
        assert len({re.sub(value, r"\1*", text) for text in texts}) == 1, name
    own = r"((?:SERVER_ID|ELECTION_TIMEOUT_MS|HOSTNAME)\s*=\s*)[-\"\w.]+"
    masked = {re.sub(own, r"\1*", text) for text in files.values()}
    assert len(masked) == 1
    ids = {re.findall(r"SERVER_ID\s*=\s*(-?\d+)", text)[-1] for text in files.values()}
    assert len(ids) == 3


def test_nodes_send_monitoring_data_to_each_front_ends_own_address(lab: Lab, frontends: Mapping[str, Host]) -> None:
    """MONITOR_ADDRESS must be neither the VIP nor `auto`, which is the source address of the SSH connection."""
    for name, host in frontends.items():
        addresses = re.findall(
            r'^\s*MONITOR_ADDRESS\s*=\s*"(.*)"', host.file("/etc/one/monitord.conf").content_string, re.M
        )
        assert addresses == [str(lab.host(name).address)]
        assert started_after_write(host, "opennebula", "/etc/one/monitord.conf")


def test_oned_conf_has_no_raft_hooks(files: Mapping[str, str]) -> None:
    """Raft hooks can make oned's stop hang."""
    for name, text in files.items():
        assert re.findall(r"^\s*RAFT_(?:LEADER|FOLLOWER)_HOOK\b", text, re.MULTILINE) == [], name


def test_onegate_endpoint_is_the_vip(files: Mapping[str, str], lab: Lab) -> None:
    """OneGate moves with the leader, but the endpoint inside a guest does not change."""
    for text in files.values():
        assert re.findall(r'^ONEGATE_ENDPOINT\s*=\s*"(.*)"', text, re.MULTILINE) == [f"http://{lab.floating}:5030"]


def test_vlan_tagged_id_is_a_restricted_vm_attribute(files: Mapping[str, str]) -> None:
    """Restricting VLAN_TAGGED_ID keeps OpenNebula's default list of restricted VM attributes."""
    for text in files.values():
        assert {"NIC/VLAN_TAGGED_ID", "NIC/MAC"} <= set(
            re.findall(r'^VM_RESTRICTED_ATTR\s*=\s*"(.*)"', text, re.MULTILINE)
        )


def test_zone_endpoint_passes_certificate_verification(
    endpoints: Mapping[str, str], session: str, lab: Lab, machines: Mapping[str, Host]
) -> None:
    """Every front-end and web host verifies the certificate with the system's CAs, as OpenNebula's clients do."""
    document = str(api.ask(next(iter(endpoints.values())), session, "one.zone.info", 0, False))
    assert f"https://{lab.floating}:2633/RPC2" in document
    for host in {*lab.of("frontends"), *lab.of("one_web_hosts")}:
        machines[host.name].check_output("python3 -c %s %s", HANDSHAKE, str(lab.floating))
