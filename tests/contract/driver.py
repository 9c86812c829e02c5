"""Control three lab hosts over SSH: install, start, stop, configure and partition. Independent of the recordings."""

from __future__ import annotations

import re
import secrets
import shutil
import subprocess
from collections.abc import Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from lab.hosts import access
from lab.hosts.plan import Host, Lab

PASSWORD = "throwaway-oneadmin"  # the recorded zone's password, whose hash appears in recorded responses
PACKAGES = ("mariadb-server", "rsync")
# These units are not tested here, and could write to the Raft log while its indexes are compared.
UNUSED = ("opennebula-hem", "opennebula-scheduler", "opennebula-showback.timer", "opennebula-ssh-socks-cleaner.timer")
START_ATTEMPTS = 3
SHIPPED = "/root/oned.conf.shipped"
LOST = "02:00:00:00:00:01"  # a MAC address that no host has


class DriverError(Exception):
    """A command failed on a host. The message has the host, the command and its output."""


@dataclass(frozen=True)
class Timers:
    """The zone's Raft timers in milliseconds, from which all waits are derived.

    The first server has the shortest election timeout, so that a situation can choose its leader.
    """

    warmup: int
    election: tuple[int, int, int]
    broadcast: int
    xmlrpc: int

    def leader(self) -> float:
        """Return the seconds to wait for a leader: warm-up, the longest election timeout, and a second election."""
        return (self.warmup + 3 * self.election[-1]) / 1000 + 20


STANDIN = Timers(1000, (2000, 3000, 4000), 300, 500)
# Real servers share two cores with their drivers, so shorter timers cause spurious elections.
REAL = Timers(15000, (4000, 6000, 8000), 500, 1000)


class Machine:
    """One host of the zone."""

    def __init__(self, lab: Lab, host: Host, number: int, timers: Timers, database_password: str) -> None:
        self.lab, self.host, self.number, self.timers = lab, host, number, timers
        self.address = str(host.address)
        self.url = f"http://{self.address}:2633/RPC2"
        self._password = database_password

    def run(self, command: str, stdin: bytes = b"", timeout: float = 300) -> bytes:
        """Run a command as root. Pass secrets on stdin, never on the command line."""
        line = access.ssh(self.lab, self.host)
        shared = ["-o", "ControlMaster=auto", "-o", f"ControlPath={self.lab.masters}/%C", "-o", "ControlPersist=60"]
        full = [*line[:1], *shared, *line[1:], "sudo", "-n", "bash", "-euo", "pipefail", "-c", f"'{quoted(command)}'"]
        try:
            done = subprocess.run(full, input=stdin, capture_output=True, timeout=timeout, check=False)
        except subprocess.TimeoutExpired as error:
            raise DriverError(f"{self.host.name}: '{command[:120]}' timed out after {timeout:.0f} s") from error
        if done.returncode:
            output = (done.stderr or done.stdout).decode(errors="replace").strip()[-600:]
            raise DriverError(f"{self.host.name}: '{command[:120]}' exited with {done.returncode}: {output}")
        return done.stdout

    def install(self, debs: Sequence[str]) -> None:
        quiet_install(self, [*PACKAGES, *(f"/srv/one-repo/{deb}" for deb in debs)])
        main = next(deb for deb in debs if deb.startswith("opennebula_"))
        self.run(f"dpkg-deb --fsys-tarfile /srv/one-repo/{main} | tar -xOf - ./etc/one/oned.conf >{SHIPPED}")
        self.run(f"systemctl mask {' '.join(UNUSED)} 2>/dev/null")
        # The tests restart oned more often than production does, and a hung stop must time out.
        self.run(
            "mkdir -p /etc/systemd/system/opennebula.service.d; "
            "cat >/etc/systemd/system/opennebula.service.d/contract.conf; systemctl daemon-reload",
            b"[Unit]\nStartLimitIntervalSec=0\n[Service]\nTimeoutStopSec=15\nKillMode=mixed\n",
        )
        isolation = b"[mysqld]\ntransaction-isolation = READ-COMMITTED\n"
        self.run("cat >/etc/mysql/mariadb.conf.d/99-contract.cnf; systemctl restart mariadb", isolation)

    def prepare_standin(self) -> None:
        """Configure the oned test double, without one oned bug that it reproduces at random and no recording shows."""
        settings = f"STANDIN_WARMUP_MS={self.timers.warmup}\nSTANDIN_WITHOUT=borrowed_term\n"
        self.run("cat >/etc/default/opennebula-standin", settings.encode())

    def configure(self, server_id: int) -> None:
        """Write oned.conf with the recorded database settings, staggered election timeouts and this server's ID."""
        text = self.run(f"cat {SHIPPED}").decode()
        database = (
            'DB = [ BACKEND = "mysql", SERVER = "localhost", PORT = 0, USER = "oneadmin", '
            f'PASSWD = "{self._password}", DB_NAME = "opennebula", CONNECTIONS = 25, COMPARE_BINARY = "no" ]'
        )
        text = re.sub(r"^DB\s*=\s*\[[^\]]*\]", database, text, flags=re.MULTILINE)
        numbers = {
            "ELECTION_TIMEOUT_MS": self.timers.election[self.number - 1],
            "BROADCAST_TIMEOUT_MS": self.timers.broadcast,
            "XMLRPC_TIMEOUT_MS": self.timers.xmlrpc,
            "SERVER_ID": server_id,
        }
        for name, value in numbers.items():
            text, count = re.subn(rf"^([ \t]*{name}\s*=\s*)-?\d+", rf"\g<1>{value}", text, flags=re.MULTILINE)
            if count != 1:
                raise DriverError(f"{self.host.name}: oned.conf has {count} lines with {name}, not one")
        if server_id >= 0:
            text += "".join(
                f'\nRAFT_{role.upper()}_HOOK = [ COMMAND = "raft/vip.sh", ARGUMENTS = "{role}" ]\n'
                for role in ("leader", "follower")
            )
        self.run("cat >/etc/one/oned.conf", text.encode())

    def start(self) -> None:
        """Start oned, with retries: a real oned exits if its drivers start slowly, as they do on a busy host."""
        for attempt in range(START_ATTEMPTS):
            try:
                self.run("systemctl start opennebula", timeout=120)
                return
            except DriverError:
                if attempt == START_ATTEMPTS - 1:
                    raise

    def stop(self) -> None:
        self.run("systemctl stop opennebula", timeout=120)

    def sql(self, statements: str, database: str = "") -> str:
        return self.run(f"mariadb --batch --skip-column-names {database}", statements.encode()).decode()

    def fresh(self) -> None:
        """Reset the server to an empty database, with only the recorded oneadmin credentials."""
        self.stop()
        self.sql(
            "DROP DATABASE IF EXISTS opennebula; CREATE DATABASE opennebula;"
            f"CREATE OR REPLACE USER oneadmin@localhost IDENTIFIED BY '{self._password}';"
            "GRANT ALL ON opennebula.* TO oneadmin@localhost;"
        )
        self.run("rm -rf /var/lib/one/.one; install -d -m 700 -o oneadmin -g oneadmin /var/lib/one/.one")
        self.credentials(PASSWORD)

    def credentials(self, password: str) -> None:
        self.run(
            "cat >/var/lib/one/.one/one_auth; cd /var/lib/one/.one; chmod 600 one_auth; chown oneadmin: one_auth",
            f"oneadmin:{password}\n".encode(),
        )

    def dump(self) -> bytes:
        return self.run("mariadb-dump --single-transaction opennebula")

    def restore(self, dump: bytes) -> None:
        self.sql("DROP DATABASE opennebula; CREATE DATABASE opennebula;")
        self.run("mariadb opennebula", dump)

    def keys(self) -> bytes:
        return self.run("tar -C /var/lib/one -cf - .one")

    def take_keys(self, archive: bytes) -> None:
        self.run("tar -C /var/lib/one -xpf -", archive)

    def cut(self, *addresses: str) -> None:
        """Partition the host from its peers but not from the test, by mapping their addresses to an unused MAC."""
        for address in addresses:
            self.run(f"ip neigh replace {address} lladdr {LOST} dev host0 nud permanent")

    def heal(self, *addresses: str) -> None:
        for address in addresses:
            self.run(f"ip neigh del {address} dev host0")


def quiet_install(machine: Machine, packages: Sequence[str]) -> None:
    quiet = "DEBIAN_FRONTEND=noninteractive apt-get -qq -o Dpkg::Use-Pty=0"
    machine.run(f"{quiet} update", timeout=600)
    kept = "--reinstall -o Dpkg::Options::=--force-confold"  # the hosts may be kept from an earlier run
    machine.run(f"{quiet} install --no-install-recommends {kept} {' '.join(packages)} >/dev/null", timeout=900)


def quoted(command: str) -> str:
    return command.replace("'", "'\\''")


def machines(lab: Lab, timers: Timers) -> list[Machine]:
    """Return the zone's hosts in inventory order."""
    return [Machine(lab, host, i + 1, timers, secrets.token_hex(12)) for i, host in enumerate(lab.of("frontends"))]


def each(all_machines: Sequence[Machine], action: str, *arguments: object) -> None:
    """Call the same method on all hosts in parallel."""
    with ThreadPoolExecutor(len(all_machines)) as pool:
        for future in [pool.submit(getattr(machine, action), *arguments) for machine in all_machines]:
            future.result()


def copy_packages(lab: Lab, debs: Iterable[Path]) -> list[str]:
    """Copy packages to the hosts' repository, and return their file names."""
    names = []
    for deb in debs:
        shutil.copyfile(deb, lab.repository / deb.name)
        names.append(deb.name)
    return names
