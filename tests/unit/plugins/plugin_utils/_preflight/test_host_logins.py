# SPDX-License-Identifier: Apache-2.0
"""sshd's settings as a real sshd reports them, before and after the advice is followed."""

from __future__ import annotations

import re
import subprocess
from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system.inspection import describe_sshd
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.host_logins import CONFIG, RELOAD, check_logins

from tests.support.backup.sftp_server import SSHD

from .test_host_needs import ADDRESSES, SETTINGS, listener, only


class Server:
    """The configuration of one3's sshd."""

    def __init__(self, directory, key):
        self.config, self.key = directory / "sshd_config", key

    def dump(self, *arguments):
        # As root, sshd would need its user and its directory in /run.
        command = ["unshare", "--user", SSHD, "-f", self.config, "-h", self.key, *arguments]
        return subprocess.check_output(command, text=True)

    def check(self, settings=SETTINGS):
        sshd = describe_sshd(lambda _name, *words: self.dump(*words), ADDRESSES["one3"], str(self.config.parent))
        bound = re.findall(r"(?m)^listenaddress (?:0\.0\.0\.0|([\d.]+)):(\d+)", self.dump("-T"))
        sockets = [listener(int(port), "sshd", "", address) for address, port in bound]
        return list(check_logins("one3", {"sshd": sshd, "listeners": sockets}, settings))

    def follow(self, finding):
        command = finding.fix.split("`")[1].replace(RELOAD, "true").replace(CONFIG, str(self.config))
        subprocess.run(["sh", "-c", command.replace("sudo ", "")], check=True, capture_output=True)


@pytest.fixture(scope="module")
def key(tmp_path_factory):
    path = tmp_path_factory.mktemp("sshd") / "key"
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path], check=True)
    return path


@pytest.fixture
def server(tmp_path, key):
    return Server(tmp_path, key)


@pytest.mark.parametrize(
    ("config", "named"),
    [
        ("PermitRootLogin no\nPasswordAuthentication no\nAllowUsers admin", "AllowUsers admin"),
        ("AllowUsers admin *@198.51.100.0/24", "AllowUsers admin *@198.51.100.0/24"),
        ("AllowUsers oneadmin@192.0.2.*,!192.0.2.12", "AllowUsers"),
        ("AllowGroups sudo ssh-users", "AllowGroups sudo ssh-users"),
        ("DenyUsers *admin\nDenyGroups one*", "`DenyUsers *admin` and `DenyGroups one*`"),
        ("AuthenticationMethods publickey,keyboard-interactive", "AuthenticationMethods"),
        ("PubkeyAuthentication no", "PubkeyAuthentication no"),
        ("AuthorizedKeysFile /etc/ssh/keys/%u", "AuthorizedKeysFile /etc/ssh/keys/%u"),
        ("ForceCommand /usr/bin/tlog-rec-session\nChrootDirectory /srv/jail", "ForceCommand"),
        ("AllowUsers admin\nMatch User upload\n  ForceCommand internal-sftp", "AllowUsers admin"),
        ("DisableForwarding yes", "`DisableForwarding yes`, oneadmin cannot forward the VMs' consoles"),
        ("AllowUsers admin\nAllowTcpForwarding no\nPermitOpen none", "`AllowTcpForwarding no` and `PermitOpen none`"),
        ("Port 2222", "port 22/tcp"),
        ("Port 2222\nListenAddress 0.0.0.0", "port 22/tcp"),
        ("ListenAddress 0.0.0.0:2222", "port 22/tcp"),
        ("ListenAddress 198.51.100.13", "port 22/tcp"),
    ],
)
def test_advice_admits_oneadmin_and_changes_nothing_for_others(server, config, named):
    def for_admin():
        return set(server.dump("-T", "-C", "user=admin").splitlines())

    server.config.write_text(config)
    before = for_admin()
    (finding,) = server.check()
    assert named in finding.sentence
    server.follow(finding)
    assert server.check() == []
    assert before <= for_admin()
    assert all(line.startswith(("port ", "listenaddress ")) for line in for_admin() - before)


@pytest.mark.parametrize(
    "config",
    [
        "",
        "Port 2222\nPort 22",
        "AllowTcpForwarding local\nAllowAgentForwarding no",
        "AllowUsers admin\nAllowUsers one*",
        "AllowUsers admin oneadmin@192.0.2.0/24",
        "UseDNS yes\nAllowUsers oneadmin@one?",
        "AllowGroups sudo oneadmin\nDenyUsers root oneadmin@198.51.100.*",
        "AuthenticationMethods publickey password,keyboard-interactive",
        "AuthorizedKeysFile /etc/ssh/keys/%u %h/.ssh/authorized_keys",
        "PubkeyAuthentication no\nMatch Address 192.0.2.0/24\n  PubkeyAuthentication yes",
    ],
)
def test_settings_that_admit_oneadmin_pass(server, config):
    server.config.write_text(config)
    assert server.check() == []


def test_forwarding_is_needed_only_where_consoles_are_tunneled(server):
    server.config.write_text("DisableForwarding yes")
    dedicated = {"one1": ("frontends",), "one2": ("one_web_hosts",), "one3": ("nodes",)}
    for settings in (only("frontends"), replace(SETTINGS, version="6.10"), replace(SETTINGS, parts=dedicated)):
        assert server.check(settings) == []
