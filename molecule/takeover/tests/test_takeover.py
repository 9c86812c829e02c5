"""The current site.yml takes over an earlier release's cloud, and keeps all data and users' settings."""

from __future__ import annotations

import dataclasses
import json
import re
import shutil
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
import yaml
from testinfra.host import Host as Machine

from lab.hosts.plan import Lab
from lab.molecule import earlier, releases
from lab.source import publish_folder
from tests.client.web import open_browser
from tests.drift.machine import differences, fingerprint
from tests.drift.play import ROOT, Run, run
from tests.guests.client import Client
from tests.guests.cloud import Site, provide, resources
from tests.guests.trial import PATIENCE_S, served
from tests.members.steps import Step, check, under_writes

NAMES = ("one1", "one2", "one3")
SITE = "playbooks/site.yml"
LONGEST = 1200.0  # seconds for one run on a busy host
VAULT = "group_vars/all/vault.yml"
# Format 1 has OpenNebula 6.10 without shared storage. Later formats have 7.4, shared storage and a running VM.
FIRST_FORMAT = earlier.selected_format() == 1
LATER = "6.10.6" if FIRST_FORMAT else "7.4.1"

# The inventory's settings under the earlier release's variable names, as they appear on a host with all roles.
DECLARED = {
    "/etc/haproxy/haproxy.cfg": "timeout server 600s",
    "/etc/memcached.conf": "-m 96",
    "/etc/mysql/mariadb.conf.d/90-opennebula.cnf": "max_connections = 190",
    "/etc/one/monitord.conf": "MONITORING_INTERVAL_HOST *= *60",
    "/etc/one/oned.conf": "LOG_RETENTION *= *200000",
    "/etc/timezone": "Europe/Lisbon",
}
# The users' manual edits: the original line, and its replacement.
EDITED = {
    "/etc/one/oned.conf": ("MONITORING_INTERVAL_DATASTORE = 300", "MONITORING_INTERVAL_DATASTORE = 450"),
}
if FIRST_FORMAT:
    DECLARED["/etc/one/sunstone-server.conf"] = ":memcache_namespace: ours"
    EDITED["/etc/one/sunstone-server.conf"] = (":lang: en_US", ":lang: pt_PT")
else:
    EDITED["/etc/one/fireedge/sunstone/sunstone-server.conf"] = ("currency: EUR", "currency: USD")
# Files that the users have added.
OWN = {
    "/etc/logrotate.d/own": "/var/log/own.log {\n    weekly\n}\n",
    "/etc/mysql/mariadb.conf.d/99-own.cnf": "[mariadbd]\nlong_query_time = 7\n",
    "/var/lib/one/remotes/hooks/own.sh": "#!/bin/sh\nexit 0\n",
}
# Without shared storage, an image is stored only on the front-end that led when it was created.
IMAGE = "/var/lib/one/datastores/1/image-of-{}"


def lacking(machine: Machine) -> set[str]:
    """Return the users' settings and files that are missing from a host."""
    wanted = [*DECLARED.items(), *((path, f"^{re.escape(line)}") for path, (_, line) in EDITED.items())]
    wanted += [(path, f"^{re.escape(text)}$") for path, text in OWN.items()]
    return {f"{path}: {text}" for path, text in wanted if not re.search(text, content(machine, path), re.MULTILINE)}


def content(machine: Machine, path: str) -> str:
    """Return a file's contents, or an empty string if it does not exist."""
    return str(machine.run("cat %s", path).stdout)


@dataclasses.dataclass
class Takeover:
    """The hosts' state before the takeover, and the results of check mode and of the real run."""

    vault: bytes
    lacked: set[str]
    packages: Mapping[str, str]
    looked: Run
    touched: Mapping[str, object]
    step: Step


def packages(machines: Mapping[str, Machine]) -> dict[str, str]:
    """Return the OpenNebula packages of each host. The storage server has none."""
    found = {name: machine.run_test("dpkg-query --show 'opennebula*'").stdout for name, machine in machines.items()}
    assert all(found[name] for name in NAMES)
    return found


@pytest.fixture(scope="module")
def declared(lab: Lab) -> tuple[str, ...]:
    """Playbook options that declare the VM's network, image and template."""
    return () if FIRST_FORMAT else ("--extra-vars", json.dumps(resources(lab)))


@pytest.fixture(scope="module")
def guest_client(lab, inventory, cloud, session, endpoints, machines, declared) -> Client | None:
    """A client that writes records to a VM whose resources the earlier release created."""
    if FIRST_FORMAT:
        return None
    provide(lab)
    checkout = earlier.checkout()
    environment = {"ANSIBLE_CONFIG": str(checkout / "ansible.cfg")}
    run("molecule/default/resources.yml", inventory, *declared, cwd=checkout, env=environment).must_succeed()
    guest = Site(lab, cloud.api, cloud.ca, session, endpoints, machines).kept()
    return served(Client(guest.address, PATIENCE_S, interval=1.0))


@pytest.fixture(scope="module")
def takeover(zone, machines, lab, inventory, declared, guest_client, tmp_path_factory) -> Takeover:
    """Customize the cloud as users do, run site.yml in check mode, and then run it while clients write."""
    root = zone.frontends["one1"].host.root
    for path, text in OWN.items():
        (root / path[1:]).write_text(text)
    for path, (old, new) in EDITED.items():
        file = root / path[1:]
        assert old in file.read_text()
        file.write_text(file.read_text().replace(old, new))
    for name, frontend in zone.frontends.items():
        frontend.run(f"sudo -u oneadmin sh -c 'echo {name} > {IMAGE.format(name)}'")
    # Publish a later release next to the installed one.
    published = releases.build(LATER, tmp_path_factory.mktemp("release"))
    for package in lab.repository.glob("*.deb"):
        shutil.copy(package, published)
    publish_folder(published, lab.repository, origin="two releases")
    vault, lacked, before = (inventory / VAULT).read_bytes(), lacking(machines["one1"]), packages(machines)
    prints = {name: fingerprint(machine) for name, machine in machines.items()}
    looked = run(SITE, inventory, *declared, "--check", "--diff", seconds=LONGEST)
    touched = {name: differences(prints[name], fingerprint(machine)) for name, machine in machines.items()}
    step = under_writes(zone, "takeover-", NAMES, lambda: run(SITE, inventory, *declared, seconds=LONGEST))
    return Takeover(vault, lacked, before, looked, touched, step)


def test_check_mode_succeeds_and_changes_nothing(takeover: Takeover) -> None:
    """Files, packages and processes are compared."""
    takeover.looked.must_succeed()
    assert not any(takeover.touched.values()), takeover.touched


def test_no_write_is_lost(takeover: Takeover, figures: list[str]) -> None:
    """Every write during the takeover is in all databases exactly once."""
    check(takeover.step, "taken over", figures)


@pytest.mark.skipif(FIRST_FORMAT, reason="format 1 cannot declare a VM's resources")
def test_the_vm_keeps_running(takeover: Takeover, guest_client: Client) -> None:
    """The VM was never restarted, and every acknowledged record is on its disk."""
    so_far = len(guest_client.answers)
    assert served(guest_client).end() == []
    assert len(guest_client.answers) > so_far
    assert len({answer.record.boot for answer in guest_client.answers}) == 1


def test_opennebula_release_is_unchanged(takeover: Takeover, machines: Mapping[str, Machine]) -> None:
    """The inventory declares no release, and a later one is available."""
    assert packages(machines) == takeover.packages


def test_user_settings_are_preserved(takeover: Takeover, machines: Mapping[str, Machine]) -> None:
    """This covers the earlier release's variables, manual edits, and users' own files."""
    assert takeover.lacked == set()
    assert lacking(machines["one1"]) == set()


def test_images_stay_where_they_are(takeover: Takeover, machines: Mapping[str, Machine]) -> None:
    """Each image is on one front-end only, whichever leads now."""
    assert [content(machines[name], IMAGE.format(name)).strip() for name in NAMES] == list(NAMES)


def test_vault_is_unchanged(takeover: Takeover, inventory: Path) -> None:
    """The current release needs no additional secrets."""
    assert (inventory / VAULT).read_bytes() == takeover.vault


def test_a_second_run_changes_nothing(takeover: Takeover, inventory: Path, declared: tuple[str, ...]) -> None:
    again = run(SITE, inventory, *declared, seconds=LONGEST).must_succeed()
    assert not any(again.changed.values()), again.changes


def test_session_sticks_to_one_web_host(takeover: Takeover, cloud: Any, session: str) -> None:
    """Each chunk of an upload is a separate request, and web hosts do not share chunks."""
    browsers = [open_browser(cloud.web, session, cloud.ca, 5) for _ in range(4)]
    assert {browser.login().outcome for browser in browsers} == {"acknowledged"}
    served = [{browser.page().served_by for _ in range(4)} for browser in browsers]
    assert all(len(machines) == 1 for machines in served), served


def test_large_log_is_rotated_and_compressed(takeover: Takeover, machines: Mapping[str, Machine]) -> None:
    """The next rotation compresses it."""
    machine = machines["one1"]
    for _ in range(2):
        machine.check_output("sudo -u oneadmin sh -c 'yes | head --bytes 30M >> /var/log/one/oned.log'")
        machine.check_output("systemctl start nebula-logs")
        # Wait for the next second: rotated logs are named by it, and logrotate refuses a duplicate name.
        machine.check_output("now=$(date +%s); while [ $(date +%s) = $now ]; do sleep 0.1; done")
        assert machine.file("/var/log/one/oned.log").size < 2**20
    assert machine.check_output("ls /var/log/one").count(".gz") == 1


@pytest.mark.skipif(not FIRST_FORMAT, reason="this cloud has shared storage")
def test_missing_shared_storage_is_only_a_warning(takeover: Takeover) -> None:
    """The cloud was deployed without it, and must keep working."""
    assert [line for line in takeover.step.play.said if "each image is stored only on the front-end" in line]


@pytest.mark.parametrize("pattern", ["playbooks/*.yml", "roles/*", "plugins/modules/*.py", "plugins/filter/*.py"])
def test_released_playbooks_roles_and_plugins_still_exist(pattern: str) -> None:
    """Users' own playbooks depend on these names."""
    before = earlier.checkout()
    names = [path.relative_to(before) for path in before.glob(pattern)]
    assert names
    assert [str(name) for name in names if not (ROOT / name).exists()] == []


def test_released_variables_still_exist() -> None:
    """Users' inventories depend on these names."""

    def variables(folder: Path) -> set[str]:
        found = [yaml.safe_load(path.read_text()) for path in folder.glob("roles/*/defaults/main.yml")]
        return {name for defaults in found for name in defaults}

    assert variables(earlier.checkout()) - variables(ROOT) == set()
