"""Fixtures that the scenarios share: the hosts, the zone, and a list for measurements."""

from __future__ import annotations

import dataclasses
import hashlib
import os
import re
import secrets
import shlex
import time
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple

import pytest
import testinfra
import yaml
from testinfra.host import Host

from lab.hosts import access
from lab.hosts.cgroups import groups
from lab.hosts.inventory import read_lab
from lab.hosts.plan import USER, Lab
from plugins.module_utils._network.ports import Port
from plugins.module_utils._opennebula.series import NEWEST, Series, series_of
from tests.support import installed
from tests.support.backup.sftp_server import BackupServer
from tests.support.client.browser import Visitor
from tests.support.client.rpc import require_local_link
from tests.support.doubles.mailbox import Mailbox
from tests.support.drift.play import ROOT
from tests.support.guests.cloud import Site
from tests.support.members.by_hand import Frontend
from tests.support.members.steps import Zone
from tests.support.new_inventory import Operator, get_source
from tests.support.zone import api as ask
from tools import build

SCENARIOS = Path(__file__).parent
FIGURES: list[str] = []


class Cloud(NamedTuple):
    """The VIP, its web and API URLs, and the path of the CA certificate."""

    address: str
    web: str
    api: str
    ca: str


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "slow: runs in make test-all, but not in make test")
    config.addinivalue_line("markers", "soak: a repetition or variant, which runs only in make soak")


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Print the measurements below the results, because a pass does not show how close it was to the limit."""
    for line in FIGURES:
        terminalreporter.write_line(line)


@pytest.fixture(scope="session")
def figures() -> list[str]:
    """Measurements to print at the end of the run."""
    return FIGURES


@pytest.fixture(scope="session")
def inventory(request: pytest.FixtureRequest) -> Path:
    """The lab's inventory: NEBULA_INVENTORY of the environment or the scenario's molecule.yml, or the shared one."""
    if named := os.environ.get("NEBULA_INVENTORY"):
        return ROOT / named
    scenario = SCENARIOS / request.session.items[0].path.relative_to(SCENARIOS).parts[0]
    settings = yaml.safe_load((scenario / "molecule.yml").read_text()).get("ansible", {}).get("env", {})
    named = settings.get("NEBULA_INVENTORY", "molecule/inventory")
    return ROOT / re.sub(r"\$\{(\w+):-(.*?)\}", lambda match: os.environ.get(match[1], match[2]), named)


@pytest.fixture(scope="session")
def lab(inventory: Path) -> Lab:
    """The lab's hosts, read with the lab's code because testinfra does not render an inventory's templates."""
    return read_lab(inventory)


@pytest.fixture(scope="session")
def machines(lab: Lab) -> dict[str, Host]:
    """All hosts by name, connected as the lab user with sudo."""
    require_local_link(str(lab.hosts[0].address))
    options = shlex.join(["-F", "none", *access.ssh_options(lab)])
    options += f" -o ControlMaster=auto -o ControlPersist=60 -o ControlPath={lab.masters}/%C"
    return {
        host.name: testinfra.get_host(
            f"ssh://{USER}@{host.address}", sudo=True, ssh_identity_file=str(lab.key), ssh_extra_args=options
        )
        for host in lab.hosts
    }


@pytest.fixture(scope="session")
def frontends(lab: Lab, machines: Mapping[str, Host]) -> dict[str, Host]:
    """The front-ends by name in the order of their rank."""
    return {host.name: machines[host.name] for host in lab.of("frontends")}


@pytest.fixture(scope="session")
def cloud(lab: Lab, inventory: Path) -> Cloud:
    """The addresses at which users reach the cloud."""
    web = f"https://{lab.floating}"
    return Cloud(str(lab.floating), web, f"{web}:2633/RPC2", str(inventory / "group_vars/all/ca.crt"))


@pytest.fixture(scope="session")
def endpoints(lab: Lab) -> dict[str, str]:
    return {host.name: f"http://{host.address}:2633/RPC2" for host in lab.of("frontends")}


@pytest.fixture(scope="session")
def variables(inventory: Path) -> dict[str, Any]:
    """The cloud's variables: the collection's defaults, overridden by the inventory."""
    defaults: dict[str, Any] = yaml.safe_load((ROOT / "roles" / "one" / "defaults" / "main.yml").read_text())
    for path in sorted((inventory / "group_vars" / "all").glob("*.yml")):
        if path.name != "vault.yml":
            defaults |= yaml.safe_load(path.read_text()) or {}
    return defaults


@pytest.fixture(scope="session")
def series(variables: dict[str, Any]) -> Series:
    """The expected release series. The shared inventory takes it from ONE_SERIES."""
    return series_of(str(variables["one_version"]), os.environ.get("ONE_SERIES", "")) or NEWEST


@pytest.fixture(scope="session")
def table(series: Series) -> tuple[Port, ...]:
    """The table of network ports for the cloud's OpenNebula release series."""
    return series.ports


@pytest.fixture(scope="session")
def session(frontends: Mapping[str, Host]) -> str:
    """Oneadmin's credentials, from the first front-end."""
    return str(next(iter(frontends.values())).file("/var/lib/one/.one/one_auth").content_string).strip()


@pytest.fixture(scope="session")
def real_opennebula(lab: Lab) -> None:
    if get_source(lab).kind == "standin":
        pytest.skip("needs a real OpenNebula (ONE_SOURCE): the test double lacks its schema, drivers and FireEdge")


@pytest.fixture(scope="session")
def operator(lab: Lab, machines: Mapping[str, Host]) -> Operator:
    return Operator(lab, machines)


@pytest.fixture(scope="session")
def site(operator: Operator) -> Site:
    """The cloud from `init`, as oneadmin. Other scenarios override this with `declared_site`."""
    return operator.connect()


@pytest.fixture(scope="session")
def declared_site(lab: Lab, cloud: Cloud, session: str, endpoints: dict[str, str], machines: dict[str, Host]) -> Site:
    """The cloud of the scenario's own inventory, as oneadmin."""
    return Site(lab, cloud.api, cloud.ca, session, endpoints, machines)


@pytest.fixture(scope="module")
def zone(
    lab: Lab, frontends: Mapping[str, Host], session: str, cloud: Cloud, tmp_path_factory: pytest.TempPathFactory
) -> Zone:
    """The front-ends, for tests that break and repair them."""
    members = {name: Frontend(lab.host(name), machine) for name, machine in frontends.items()}
    return Zone(members, session, tmp_path_factory.mktemp("zone"), cloud)


@pytest.fixture(scope="module")
def user(zone: Zone) -> Zone:
    """The zone with a second administrator's credentials, which stay valid when oneadmin's password changes."""
    password = secrets.token_hex(16)
    names = list(zone.frontends)
    assert ask.wait_until_healthy(zone.endpoints(names), zone.session, 90) == []
    ask.ask(zone.leads(names).endpoint, zone.session, "one.user.allocate", "writer", password, "", [0])
    return dataclasses.replace(zone, login=f"writer:{password}")


@pytest.fixture(scope="session")
def write(session: str) -> Any:
    """Provide a harmless write: a function that creates a uniquely named document and returns its name."""

    def allocate(endpoint: str, prefix: str = "probe") -> str:
        name = f"{prefix}-{time.time_ns()}"
        ask.ask(endpoint, session, "one.document.allocate", f'NAME = "{name}"', 4200)
        return name

    return allocate


@pytest.fixture(scope="module")
def visit(tmp_path_factory: pytest.TempPathFactory, cloud: Any) -> Iterator[Callable[[str | None], Visitor]]:
    """Provide a function that starts a browser. All browsers are closed afterwards."""
    visitors = []

    def start(ca: str | None) -> Visitor:
        visitors.append(Visitor(tmp_path_factory.mktemp("home"), cloud.address, ca))
        return visitors[-1]

    yield start
    for visitor in visitors:
        visitor.close()


@pytest.fixture(scope="module")
def visitor(visit: Callable[[str | None], Visitor], cloud: Any) -> Visitor:
    """A browser that trusts the cloud's CA."""
    return visit(cloud.ca)


@pytest.fixture(scope="session")
def from_tarball(tmp_path_factory: pytest.TempPathFactory) -> Path:
    scratch = tmp_path_factory.mktemp("tarball")
    return build.install(str(build.build(scratch)), scratch / "collections")


@pytest.fixture(scope="session", autouse=True)
def _collection(request: pytest.FixtureRequest) -> None:
    """With NEBULA_FROM_TARBALL, the playbooks nebula.ha.* come from the tarball, installed outside the checkout."""
    if os.environ.get("NEBULA_FROM_TARBALL"):
        os.environ.update(installed.configure(request.getfixturevalue("from_tarball")))


@pytest.fixture(scope="session")
def mailbox(site: Site, session: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mailbox]:
    """Run the mail server that the inventory names, and make the front-ends trust its certificate."""
    password = hashlib.sha256(session.partition(":")[2].encode()).hexdigest()
    server = Mailbox(str(site.lab.subnet[1]), 2525, "cloud@lab.invalid", password, tmp_path_factory.mktemp("smtp"))
    for host in site.lab.of("frontends"):
        access.put(site.lab, host, "usr/local/share/ca-certificates/smtp.crt", server.certificate.read_bytes())
        site.shell(host.name, "update-ca-certificates --fresh && systemctl restart nebula-alertmanager", site.timeout)

    def all_listen() -> bool:
        return all(site.shell(host.name, "ss -Hltn sport = :2646") for host in site.lab.of("frontends"))

    assert ask.wait_for(all_listen, bool, site.timeout), "Alertmanager did not start"
    with server:
        yield server


@pytest.fixture(scope="session")
def backup_server(site: Site) -> Iterator[BackupServer]:
    """Run the inventory's SFTP backup server, and authorize the SSH key that `nebula-backup check` prints."""
    with BackupServer(str(site.lab.subnet[1]), 2222, site.lab.folder / "backup-server") as server:
        running = next(filter(groups().running, site.lab.of("frontends")))
        refusal = site.shell(running.name, "nebula-backup check 2>&1 | cat", site.timeout)
        if key := re.search(r"authorized_keys there: (ecdsa\S+ \S+)", refusal):
            server.authorize(key[1])
        else:
            assert "is ready" in refusal
        yield server


@pytest.fixture(scope="session")
def declared_backups(request: pytest.FixtureRequest, operator: Operator) -> None:
    """Run the backup server if the cloud has backups, because it is not healthy otherwise."""
    if any(re.search("(?m)^one_backup_repository:", path.read_text()) for path in operator.inventory.rglob("*.yml")):
        request.getfixturevalue("backup_server")
