# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the accounts that the packages will create, and oneadmin's SSH logins between the hosts."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator, Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._network.ports import SYSTEM, listening
from ansible_collections.nebula.ha.plugins.module_utils._system.prerequisites import ACCOUNTS, ONEADMIN, Account

from .findings import Finding
from .host_ports import describe_listener, suggest_stopping
from .host_settings import Settings

Facts = Mapping[str, Any]
CONFIG = "/etc/ssh/sshd_config"
RELOAD = "sudo systemctl reload ssh"
AUTHORIZED_KEYS = ".ssh/authorized_keys"
CONSOLES = "127.0.0.1:*"


def check_accounts(name: str, facts: Facts, settings: Settings) -> Iterator[Finding]:
    """Report accounts that have a name or an ID which a package needs."""
    for account in ACCOUNTS:
        if not any(settings.in_group(name, group) for group in account.groups):
            continue
        found = facts.get("accounts", {}).get(account.name, {})
        for kind, key, program in (("user", "uid", "usermod"), ("group", "gid", "groupmod")):
            owner = found.get(f"{key}_owner", account.name)
            if owner != account.name:
                problem = f"the {kind} {owner} has it, and the {kind} {account.name} needs it on every host"
                fix = f"run `sudo {program} --{key} FREE_ID {owner}`, and give its files the new ID"
                yield Finding(f"{key.upper()} {account.id}", "", name, problem, fix)
        if account.home:
            yield from _check_namesake(name, account, found)


def _check_namesake(name: str, account: Account, found: Facts) -> Iterator[Finding]:
    user, new = account.name, f"local-{account.name}"
    problem = f"the cloud needs an account of this name with the UID and GID {account.id} and the home {account.home}"
    same_group = found.get("gid", account.id) == account.id
    rename_group = f"groupmod --new-name {new} {user}"
    if "uid" not in found:
        if not same_group:
            yield Finding(f"group {user}", f"GID {found['gid']}", name, problem, f"run `sudo {rename_group}`")
    elif not same_group or (found["uid"], found["home"].rstrip("/")) != (account.id, account.home):
        move = f" --home /home/{new} --move-home" * (found["home"] == f"/home/{user}")
        command = f"usermod --login {new}{move} {user}" + f" && {rename_group}" * ("gid" in found)
        fix = (
            f"end its sessions, run `{command}` as root from the console or another login, and use the new name in "
            "sudoers, sshd's settings and Ansible"
        )
        yield Finding(f"user {user}", f"UID {found['uid']} with the home {found['home']}", name, problem, fix)
    elif found["shell"].endswith(("/nologin", "/false")):
        fix = f"run `sudo usermod --shell /bin/bash {user}`"
        yield Finding(f"the shell of {user}", found["shell"], name, "OpenNebula's drivers log in with it", fix)


def check_logins(name: str, facts: Facts, settings: Settings) -> Iterator[Finding]:
    """Report what keeps oneadmin from logging in to a host from those that the port table names."""
    groups = set(settings.parts.get(name, ()))
    ports = [port for port in settings.series.ports if port.service in SYSTEM and listening(port, groups)]
    sources = {group for port in ports for group in port.sources}
    peers = {host: own for host, own in settings.addresses.items() if sources & set(settings.parts.get(host, ()))}
    if peers:
        yield from _check_port(name, facts, settings.addresses.get(name, ""), ports[0].number or 0)
        yield from _check_sshd(name, facts, peers, "nodes" in groups and _tunnels_consoles(settings))


def _tunnels_consoles(settings: Settings) -> bool:
    """Return whether FireEdge runs on a front-end, where it reaches the VMs' consoles with `ssh -W`."""
    shared = any({"frontends", "one_web_hosts"} <= set(groups) for groups in settings.parts.values())
    return shared and settings.series.web == "fireedge"


def _check_port(name: str, facts: Facts, address: str, number: int) -> Iterator[Finding]:
    if facts.get("listeners") is None:
        return
    sockets = [one for one in facts["listeners"] if one["protocol"] == "tcp"]
    sshd = [one for one in sockets if one["program"] == "sshd" or one["unit"] == "ssh.socket"]
    taken = [one for one in sockets if one["port"] == number and one["address"] in ("", address)]
    if any(one in sshd for one in taken):
        return
    line = f"Port {number}"
    if (facts.get("sshd") or {}).get("has_listen_address"):
        # A wildcard cannot be bound beside another address on the same port.
        line = f"ListenAddress {address if all(one['address'] for one in sshd) else '0.0.0.0'}:{number}"  # noqa: S104
    fix = f"add it with `sudo sed -i '1i {line}' {CONFIG} && {RELOAD}`"
    if any(one["unit"] == "ssh.socket" for one in sshd):
        fix = f"add ListenStream={number} with `sudo systemctl edit ssh.socket`, and restart that unit"
    state = "sshd does not listen on it at one_address"
    if taken:
        state, fix = f"{describe_listener(taken[0])} listens on it", f"{suggest_stopping(taken[0])}, then {fix}"
    yield Finding(
        f"port {number}/tcp", "", name, f"{state}, and the hosts must also reach each other's sshd there", fix
    )


def _check_sshd(name: str, facts: Facts, peers: Mapping[str, str], tunnels: bool) -> Iterator[Finding]:
    sshd, user = facts.get("sshd"), ONEADMIN.name
    if not sshd:
        return
    clients = [[own, host] if sshd.get("usedns") == ["yes"] else [own] for host, own in peers.items()]
    groups = facts.get("accounts", {}).get(user, {}).get("groups", [user])

    def admitted(keyword: str) -> list[bool]:
        return [any(_matches_user(pattern, client) for pattern in sshd.get(keyword, ())) for client in clients]

    def has_group(keyword: str) -> bool:
        return any(fnmatchcase(group, pattern) for group in groups for pattern in sshd.get(keyword, ()))

    def lacks(keyword: str, *values: str) -> bool:
        return keyword in sshd and not set(values) & set(sshd[keyword])

    homes = ("", "%h/", f"{ONEADMIN.home}/")
    # Each setting, whether it is an obstacle, and the value that removes it.
    table = (
        ("AllowUsers", "allowusers" in sshd and not all(admitted("allowusers")), user),
        ("AllowGroups", "allowgroups" in sshd and not has_group("allowgroups"), user),
        ("DenyUsers", any(admitted("denyusers")), "nobody"),
        ("DenyGroups", has_group("denygroups"), "nogroup"),
        ("PubkeyAuthentication", sshd.get("pubkeyauthentication") == ["no"], "yes"),
        ("AuthenticationMethods", lacks("authenticationmethods", "any", "publickey"), "publickey"),
        ("AuthorizedKeysFile", lacks("authorizedkeysfile", *(h + AUTHORIZED_KEYS for h in homes)), AUTHORIZED_KEYS),
        ("ForceCommand", lacks("forcecommand", "none"), "none"),
        ("ChrootDirectory", lacks("chrootdirectory", "none"), "none"),
    )
    forwarding = (
        ("DisableForwarding", lacks("disableforwarding", "no"), "no"),
        ("AllowTcpForwarding", lacks("allowtcpforwarding", "yes", "all", "local"), "local"),
        ("PermitOpen", lacks("permitopen", "any", "*:*", CONSOLES), CONSOLES),
    )
    wanted = {keyword: value for keyword, blocks, value in table if blocks}
    action = "log in from the cloud's hosts to run OpenNebula's drivers" if wanted else "forward the VMs' consoles"
    wanted |= {keyword: value for keyword, blocks, value in forwarding if blocks and tunnels}
    if wanted:
        current = " and ".join(f"`{keyword} {' '.join(sshd[keyword.lower()])}`" for keyword in wanted)
        problem = f"with {current}, {user} cannot {action}"
        # A Match block overrides the global settings, lists too, for this user alone.
        block = "".join(f"  {keyword} {value}\\n" for keyword, value in wanted.items())
        fix = f"run `printf '\\nMatch User {user}\\n{block}' | sudo tee -a {CONFIG} && {RELOAD}`"
        yield Finding("sshd", "", name, problem, fix)


def _matches_user(pattern: str, client: Sequence[str]) -> bool:
    """Match oneadmin at a client's address and names against USER or USER@HOSTS, as sshd_config(5) describes."""
    user, at, hosts = pattern.partition("@")
    matching = [host for host in hosts.split(",") if _matches_host(host.removeprefix("!"), client)]
    from_client = not at or (bool(matching) and not any(host.startswith("!") for host in matching))
    return from_client and fnmatchcase(ONEADMIN.name, user)


def _matches_host(pattern: str, client: Sequence[str]) -> bool:
    try:
        return ipaddress.ip_address(client[0]) in ipaddress.ip_network(pattern)
    except ValueError:
        return any(fnmatchcase(word, pattern) for word in client)
