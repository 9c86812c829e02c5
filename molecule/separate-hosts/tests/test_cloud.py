"""The whole cloud after the first run, verified independently of the collection's code."""

from __future__ import annotations

import json
import re
import socket
import ssl
import uuid
import xml.etree.ElementTree as ET
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from testinfra.host import Host

from lab.hosts.plan import Lab
from tests.support.client.rpc import NotReachedError, request
from tests.support.client.web import open_browser
from tests.support.drift.play import run
from tests.support.guests.cloud import Site
from tests.support.listeners import count_in_caches, list_addresses
from tests.support.zone import api

DATASTORES = "/var/lib/one/datastores"
ONEADMIN = 9869
SUNSTONE, MEMCACHED, STATISTICS, SESSIONS_TABLE, AGENT = 9869, 11211, 8404, 11212, 2640
# Prints the HTTP status of a service at a port and address, or the name of the connection error.
HTTP_STATUS = """
import http.client, sys
connection = http.client.HTTPConnection(sys.argv[2], int(sys.argv[1]), timeout=5)
try:
    connection.request("GET", "/")
    print(connection.getresponse().status)
except OSError as error:
    print(type(error).__name__)
"""


@pytest.fixture(scope="module")
def mounting(lab: Lab, machines: Mapping[str, Host]) -> dict[str, Host]:
    return {name: machines[name] for name in names(lab, "frontends", "nodes")}


def names(lab: Lab, *groups: str) -> list[str]:
    return [host.name for group in groups for host in lab.of(group)]


def reachable(address: object, port: int) -> bool:
    """Return whether a client outside the cloud can connect."""
    try:
        socket.create_connection((str(address), port), timeout=3).close()
    except OSError:
        return False
    return True


def answers(host: Host, port: int, address: object = "127.0.0.1") -> bool:
    """Return whether an HTTP service responds to a request from the host itself."""
    return str(host.check_output("python3 -c %s %s %s", HTTP_STATUS, str(port), str(address))).isdigit()


def as_oneadmin(host: Host, command: str, *arguments: str) -> Any:
    return host.run(f"runuser -u oneadmin -- {command}", *arguments)


def test_declared_network_and_template_are_created_once_and_updated(site: Site, inventory: Path) -> None:
    ranges = [{"TYPE": "IP4", "IP": "192.0.2.100", "SIZE": 50}, {"TYPE": "IP4", "IP": "192.0.2.200", "SIZE": 5}]
    lan = {"VN_MAD": "vxlan", "PHYDEV": "eth1", "AUTOMATIC_VLAN_ID": True, "SECURITY_GROUPS": 100, "AR": ranges[0]}
    script = 'printf "ready\\n" \\\n  >/etc/motd'
    small = {"CPU": 0.5, "MEMORY": "1G", "NIC": {"NETWORK": "lan"}, "CONTEXT": {"START_SCRIPT": script}}

    def count_changes(network: object, *options: str) -> int:
        declared = json.dumps({"one_networks": {"lan": network}, "one_templates": {"small": small}})
        return len(run("molecule/default/resources.yml", inventory, "-e", declared, *options).must_succeed().changes)

    assert [count_changes(lan, "--check"), count_changes(lan), count_changes(lan)] == [1, 1, 0]
    assert count_changes({**lan, "BRIDGE": "br1", "PERMISSIONS": "644", "AR": ranges}) == 1
    (network,), (template,) = (ET.fromstring(site.call(f"one.{k}pool.info", -2, -1, -1)) for k in ("vn", "template"))
    assert [network.findtext(name) for name in ("TEMPLATE/BRIDGE", "PERMISSIONS/OTHER_U")] == ["br1", "1"]
    assert [item.text for item in network.findall("AR_POOL/AR/IP")] == [one["IP"] for one in ranges]
    assert [template.findtext(f"TEMPLATE/{name}") for name in ("MEMORY", "CONTEXT/START_SCRIPT")] == ["1024", script]


class TestNodes:
    def test_oneadmin_ssh_works_between_front_ends_and_nodes(self, lab: Lab, machines: Mapping[str, Host]) -> None:
        """SSH is tested in both directions, by host name, with strict host key checking and without multiplexing."""
        fresh = "-n -o BatchMode=yes -o StrictHostKeyChecking=yes -o ControlPath=none -o ConnectTimeout=10"
        ways = [(one, other) for one in names(lab, "frontends") for other in names(lab, "nodes")]
        answers = {
            (source, target): as_oneadmin(machines[source], f"ssh {fresh} %s 'id -un; hostname'", target)
            for way in ways
            for source, target in (way, way[::-1])
        }
        assert len(answers) == 12
        assert {
            way: (answer.stdout, answer.stderr)
            for way, answer in answers.items()
            if answer.stdout.split() != ["oneadmin", way[1]]
        } == {}


class TestSharedStorage:
    """Images are stored only on the shared storage."""

    def test_datastores_use_the_shared_driver(self, site: Site) -> None:
        pool = ET.fromstring(site.call("one.datastorepool.info"))
        assert {one.findtext("ID"): one.findtext("TM_MAD") for one in pool} == dict.fromkeys("012", "shared")

    def test_storage_is_mounted_and_owned_by_oneadmin(self, mounting: Mapping[str, Host], lab: Lab) -> None:
        """Every front-end and node mounts the volume that the inventory names."""
        source = f"{lab.of('share_servers')[0].address}:/one"
        for name, host in mounting.items():
            mounted = host.check_output("findmnt --noheadings --output SOURCE,FSTYPE --mountpoint %s", DATASTORES)
            assert mounted.split() == [source, "fuse.glusterfs"], name
            folder = host.file(DATASTORES)
            assert (folder.uid, folder.gid, folder.mode & 0o002) == (ONEADMIN, ONEADMIN, 0), name

    def test_file_written_on_one_host_is_readable_on_all(self, mounting: Mapping[str, Host]) -> None:
        probe, word = f"{DATASTORES}/.probe-{uuid.uuid4()}", str(uuid.uuid4())
        first = next(iter(mounting.values()))
        try:
            assert as_oneadmin(first, "sh -c %s", f"echo {word} > {probe}").rc == 0
            for name, host in mounting.items():
                assert host.check_output("cat %s", probe) == word, name
        finally:
            first.check_output("rm -f %s", probe)

    def test_oneadmin_cannot_write_to_the_mount_point_while_it_is_unmounted(self, mounting: Mapping[str, Host]) -> None:
        """The directory under the mount is reached through a bind mount of /, in a private mount namespace."""
        beneath, probe = f"/mnt{DATASTORES}", f"/mnt{DATASTORES}/.probe-{uuid.uuid4()}"
        script = f"mount --bind / /mnt && ! mountpoint -q {beneath} && runuser -u oneadmin -- touch {probe}"
        for name, host in mounting.items():
            tried = host.run("unshare --mount sh -c %s", f"{script}; status=$?; rm -f {probe}; exit $status")
            assert tried.rc != 0 and "Permission denied" in tried.stderr, f"{name}: {tried.stderr}"


class TestVirtualIp:
    def test_exactly_one_balancer_holds_the_vip(self, site: Site, cloud: Any) -> None:
        """ARP, the hosts' address lists and the balancer's response header must agree on who holds the VIP."""
        (holder,) = site.holders()
        having = [
            name
            for name in names(site.lab, "balancers")
            if f" {cloud.address}/" in site.machines[name].check_output("ip -oneline -4 address")
        ]
        assert having == [holder] == [site.active()]

    @pytest.mark.filterwarnings("ignore:ssl.TLSVersion:DeprecationWarning")
    @pytest.mark.parametrize("port", [443, 2633, 2643, 2474])
    def test_tls_is_1_2_or_later_and_signed_by_the_ca(self, cloud: Any, port: int) -> None:
        """The certificate must be valid for the VIP, and the server itself must reject older protocol versions."""

        def handshake(context: ssl.SSLContext) -> str | None:
            with (
                socket.create_connection((cloud.address, port), timeout=5) as wire,
                context.wrap_socket(wire, server_hostname=cloud.address) as secure,
            ):
                return secure.version()

        assert handshake(ssl.create_default_context(cafile=cloud.ca)) == "TLSv1.3"
        with pytest.raises(ssl.SSLCertVerificationError):
            handshake(ssl.create_default_context())
        for version, refusal in ((ssl.TLSVersion.TLSv1_1, "ALERT_PROTOCOL_VERSION"), (ssl.TLSVersion.TLSv1_2, None)):
            context = ssl.create_default_context(cafile=cloud.ca)
            context.set_ciphers("ALL:@SECLEVEL=0")
            context.minimum_version = ssl.TLSVersion.TLSv1
            context.maximum_version = version
            if refusal:
                with pytest.raises(ssl.SSLError, match=refusal):
                    handshake(context)
            else:
                assert handshake(context) == "TLSv1.2"

    def test_private_keys_are_readable_only_by_root(self, lab: Lab, machines: Mapping[str, Host]) -> None:
        """All private keys under /etc are checked, except those in /etc/ssh and /etc/ssl."""
        for name in names(lab, "balancers"):
            command = "grep -rlF 'PRIVATE KEY' /etc --exclude-dir=ssh --exclude-dir=ssl | xargs -r stat -c '%a %U %n'"
            found = machines[name].check_output(command).splitlines()
            assert found, f"{name}: no private key below /etc"
            assert [line for line in found if not line.startswith("600 root ")] == [], name

    def test_http_redirects_to_https(self, cloud: Any) -> None:
        answer = request("GET", f"http://{cloud.address}/some?page=1", 5)
        assert (answer.status, answer.headers["Location"]) == (301, f"{cloud.web}/some?page=1")

    def test_hsts_lasts_at_least_half_a_year(self, cloud: Any) -> None:
        policy = request("GET", cloud.web, 5, ca=cloud.ca).headers["Strict-Transport-Security"]
        assert int(re.findall(r"max-age=(\d+)", policy)[0]) >= 180 * 24 * 3600

    def test_client_without_the_ca_fails_verification(self, cloud: Any) -> None:
        """A negative control: the HTTPS client that the other tests use does verify the certificate."""
        with pytest.raises(NotReachedError, match="CERTIFICATE_VERIFY_FAILED"):
            request("GET", cloud.web, 5, ca="/etc/ssl/certs/ca-certificates.crt")


class TestSessions:
    def test_web_login_is_stored_as_one_item_in_one_memcached(self, site: Site, series: Any) -> None:
        """Sunstone stores an item per login. FireEdge writes all logins into one item, in the background."""
        counts = partial(count_in_caches, site.lab, site.machines["fe1"])
        # A new user: FireEdge reuses the token of one who has logged in before.
        name, password = f"user-{uuid.uuid4().hex}", uuid.uuid4().hex
        site.call("one.user.allocate", name, password, "")
        api.wait_for_user(site.endpoints.values(), f"{name}:{password}")
        browser = open_browser(site.web, f"{name}:{password}", site.ca, 10)
        before = counts()
        for answer in (browser.login(), browser.page()):
            assert answer.outcome == "acknowledged", answer
        after = api.wait_for(counts, lambda now: any(now[one]["cmd_set"] > before[one]["cmd_set"] for one in now), 5)
        used = [name for name in after if after[name]["cmd_set"] > before[name]["cmd_set"]]
        assert len(used) == 1, f"{before} before, {after} after"
        items = before[used[0]]["curr_items"] + 1 if series.web == "sunstone" else 1
        assert after[used[0]]["curr_items"] == items


class TestListeners:
    def test_caches_and_web_hosts_bind_only_their_own_address(self, lab: Lab, machines: Mapping[str, Host]) -> None:
        """The services must not bind all addresses, because a host may have a public network."""
        for group, port in (("caches", MEMCACHED), ("one_web_hosts", SUNSTONE)):
            for host in lab.of(group):
                assert list_addresses(machines[host.name], port) == {str(host.address)}, f"{host.name}, port {port}"

    def test_web_hosts_proxies_listen_only_on_loopback(self, lab: Lab, machines: Mapping[str, Host]) -> None:
        """An openly reachable cache would expose sessions."""
        for host in lab.of("one_web_hosts"):
            for port in (MEMCACHED, 12633, 2474):
                # The leader's OneFlow also listens on this port, at the host's address.
                own = {str(host.address)} if port == 2474 and host in lab.of("frontends") else set()
                listens = list_addresses(machines[host.name], port)
                assert listens - own == {"127.0.0.1"}, f"{host.name}, port {port}"
                assert reachable(host.address, port) == bool(listens & own), f"{host.name}, port {port}"

    def test_haproxy_statistics_listen_only_on_loopback(
        self, lab: Lab, machines: Mapping[str, Host], cloud: Any
    ) -> None:
        """HAProxy's statistics need not be public, because operators reach them through SSH."""
        for host in lab.of("balancers"):
            assert list_addresses(machines[host.name], STATISTICS) == {"127.0.0.1"}, host.name
            assert answers(machines[host.name], STATISTICS), host.name
            assert not reachable(host.address, STATISTICS)
        assert not reachable(cloud.address, STATISTICS)

    def test_vip_exposes_only_the_public_ports(self, cloud: Any) -> None:
        assert [port for port in (80, 443, 2633, 2643, 2474, 5030) if not reachable(cloud.address, port)] == []
        closed = (SUNSTONE, MEMCACHED, STATISTICS, SESSIONS_TABLE, 3306, AGENT)
        assert [port for port in closed if reachable(cloud.address, port)] == []

    @pytest.mark.parametrize("port", [2474, 5030], ids=["oneflow", "onegate"])
    def test_leaders_service_responds_only_at_its_address(self, site: Site, port: int) -> None:
        leading = site.leader()

        def list_responding() -> list[str]:
            return [name for name in site.endpoints if answers(site.machines[name], port, site.lab.host(name).address)]

        assert api.wait_for(list_responding, [leading.name].__eq__, 60) == [leading.name]
        assert None not in list_addresses(site.machines[leading.name], port)
