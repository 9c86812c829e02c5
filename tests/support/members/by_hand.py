"""Manual changes to front-ends, and a zone built with OpenNebula's own commands, without the collection."""

from __future__ import annotations

import dataclasses
import json
import os
import re
import shutil
import subprocess
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from testinfra.host import Host as Machine

from lab.hosts.plan import Host
from tests.support.zone import api
from tests.support.zone.raft import FOLLOWER, LEADER

SOLO = 0
PACKAGES = "mariadb-server opennebula opennebula-flow opennebula-gate opennebula-tools"
SOURCE = "deb [signed-by=/srv/one-repo/key.asc] file:/srv/one-repo ./\n"
# Pin OpenNebula to 6.10, which the scenario `zone-membership` declares; the lab's repository also has 7.4.
PIN = "Package: opennebula*\nPin: version 6.10.*\nPin-Priority: 990\n"
SERVER_ID = r"^( *SERVER_ID *= *)-?\d+"


@dataclasses.dataclass(frozen=True)
class Frontend:
    """A front-end as an administrator at its shell uses it. Its file system is a local directory."""

    host: Host
    machine: Machine

    @property
    def name(self) -> str:
        return self.host.name

    @property
    def endpoint(self) -> str:
        return f"http://{self.host.address}:2633/RPC2"

    def run(self, *commands: str) -> None:
        """Run commands as root, each of which has to succeed."""
        for command in commands:
            self.machine.check_output(command)

    def sql(self, text: str) -> None:
        """Run SQL directly in MariaDB, bypassing oned."""
        self.machine.check_output("mariadb --execute %s", text)

    def edit(self, pattern: str, text: str) -> None:
        """Replace the first match in oned.conf."""
        path = self.host.root / "etc/one/oned.conf"
        changed, count = re.subn(pattern, text, path.read_text(), count=1, flags=re.MULTILINE | re.DOTALL)
        assert count == 1, f"oned.conf of {self.name} has no match for {pattern}"
        path.write_text(changed)

    def restart_as(self, number: int) -> None:
        """Set SERVER_ID and restart oned."""
        self.edit(SERVER_ID, rf"\g<1>{number}")
        self.run("systemctl restart opennebula")

    def becomes(self, state: int, session: str) -> None:
        """Wait until oned reports this Raft state."""
        status = api.wait_for(
            lambda: api.server(self.endpoint, session), lambda found: found is not None and found.state == state, 60
        )
        assert status is not None, f"{self.name} does not respond"
        assert status.state == state


def secrets(inventory: Path) -> dict[str, str]:
    """Return the passwords in the inventory's vault, which the manually built zone must use."""
    command = ["ansible-inventory", f"--inventory={inventory}", "--host=fe1"]
    found = subprocess.run(command, env=os.environ, capture_output=True, text=True, check=True)
    return {name: str(value) for name, value in json.loads(found.stdout).items() if name.endswith("_password")}


def install(frontend: Frontend, passwords: dict[str, str]) -> None:
    """Install the packages, create a MariaDB user, configure oned for it, and enable OneFlow and OneGate."""
    root = frontend.host.root
    (root / "etc/apt/sources.list.d/by-hand.list").write_text(SOURCE)
    (root / "etc/apt/preferences.d/by-hand").write_text(PIN)
    frontend.run(
        "apt-get -qq update",
        f"DEBIAN_FRONTEND=noninteractive apt-get -qq install {PACKAGES}",
        "rm /etc/apt/preferences.d/by-hand",
        "systemctl stop opennebula",
        "systemctl enable opennebula opennebula-flow opennebula-gate",
    )
    use_mariadb(frontend, passwords["one_db_password"])
    (root / "var/lib/one/.one/one_auth").write_text(f"{credentials(passwords)}\n")


def use_mariadb(frontend: Frontend, secret: str) -> None:
    frontend.sql(
        "CREATE DATABASE opennebula; SET GLOBAL TRANSACTION ISOLATION LEVEL READ COMMITTED; "
        f"GRANT ALL ON opennebula.* TO oneadmin@localhost IDENTIFIED BY '{secret}'"
    )
    values = 'BACKEND = "mysql", SERVER = "localhost", PORT = 0, USER = "oneadmin", DB_NAME = "opennebula"'
    frontend.edit(r"^DB *= *\[.*?\]", f'DB = [ {values}, PASSWD = "{secret}", CONNECTIONS = 25 ]')


def credentials(passwords: dict[str, str]) -> str:
    return f"oneadmin:{passwords['one_oneadmin_password']}"


def make_zone(frontends: Sequence[Frontend], passwords: dict[str, str]) -> float:
    """Build a zone server by server. Return the seconds from the first start until the last server follows."""
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda frontend: install(frontend, passwords), frontends))
    started = time.monotonic()
    join_servers(frontends, credentials(passwords))
    return time.monotonic() - started


def join_servers(frontends: Sequence[Frontend], session: str, by_name: bool = False) -> None:
    """Start the first front-end and join the others. The zone lists their addresses, or their host names."""
    first = frontends[0]
    first.run("systemctl start opennebula")
    first.becomes(SOLO, session)
    for number, frontend in enumerate(frontends):
        endpoint = f"http://{frontend.name}:2633/RPC2" if by_name else frontend.endpoint
        first.run(f"sudo -u oneadmin onezone server-add 0 --name {frontend.name} --rpc {endpoint}")
        if frontend is first:
            first.restart_as(0)
            first.becomes(LEADER, session)
            continue
        first.run("mariadb-dump --single-transaction opennebula > /root/by-hand.sql")
        shutil.copy(first.host.root / "root/by-hand.sql", frontend.host.root / "root/by-hand.sql")
        subprocess.run(
            ["cp", "-a", f"{first.host.root}/var/lib/one/.one", f"{frontend.host.root}/var/lib/one/"], check=True
        )
        frontend.run("mariadb opennebula < /root/by-hand.sql")
        frontend.restart_as(number)
        frontend.becomes(FOLLOWER, session)


def make_alone(frontend: Frontend, passwords: dict[str, str], document: str) -> None:
    """Build an unrelated single-server zone that has its own document."""
    install(frontend, passwords)
    session = credentials(passwords)
    frontend.run("systemctl start opennebula")
    frontend.becomes(SOLO, session)
    api.ask(frontend.endpoint, session, "one.document.allocate", f'NAME = "{document}"', 4200)
