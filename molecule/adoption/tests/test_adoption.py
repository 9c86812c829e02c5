"""The stages of an adoption, in order. Each can be repeated with -k on the existing lab, until the next has run."""

from __future__ import annotations

import dataclasses
import itertools
import json
import time
import xml.etree.ElementTree as ET
from typing import Any

import pytest

from lab.hosts.plan import Lab
from tests.support.adoption import installers, workload
from tests.support.adoption.installers import OWN_SETTING, OWN_VALUE, SESSION, WEAK_PASSWORD
from tests.support.adoption.workload import LOGIN, VM, list_documents, vm_keeps_writing, write_document
from tests.support.backup.steps import ask
from tests.support.client.rpc import call
from tests.support.guests import qemu, trial
from tests.support.guests.cloud import Guest, Site
from tests.support.members.by_hand import SOLO, Frontend
from tests.support.new_inventory import Operator, get_source
from tests.support.zone import api, raft
from tests.support.zone.api import wait_for


@dataclasses.dataclass(frozen=True)
class Stages:
    """The results of finished stages, saved in the lab's directory for later runs."""

    lab: Lab

    def save(self, stage: str, result: object = True) -> None:
        (self.lab.folder / f"stage-{stage}.json").write_text(json.dumps(result))

    def require(self, stage: str) -> Any:
        path = self.lab.folder / f"stage-{stage}.json"
        assert path.exists(), f"the stage `{stage}` has to succeed first"
        return json.loads(path.read_text())


@pytest.fixture
def stages(lab: Lab) -> Stages:
    return Stages(lab)


@pytest.fixture
def node_names(lab: Lab) -> dict[str, str]:
    """The name under which each host that runs OpenNebula is registered as a node. one-deploy uses addresses."""
    nodes = lab.of("nodes")
    return {host.name: str(host.address) if len(nodes) > 1 else host.name for host in nodes}


def install(lab: Lab, frontends: list[Frontend]) -> None:
    if len(frontends) == 1:
        installers.install_from_guide(lab, frontends[0])
    elif get_source(lab).kind == "standin":
        installers.imitate_one_deploy(lab, frontends)
    else:
        installers.run_one_deploy(lab, frontends)


@pytest.fixture
def old(operator: Operator, node_names: dict[str, str]) -> Site:
    """The cloud as it was installed, at its first server."""
    endpoints = {name: operator.endpoints[name] for name in node_names}
    return Site(operator.lab, endpoints["one1"], "", SESSION, endpoints, operator.machines, timeout=300)


@pytest.fixture
def guest(stages: Stages) -> Guest:
    return Guest(**stages.require("vm")["guest"])


@pytest.fixture
def adopted(operator: Operator, stages: Stages) -> Site:
    stages.require("site")
    return operator.connect()


def find_writing_server(site: Site) -> str:
    """Wait for a leader or a solo server, and return its name."""

    def find() -> str:
        found = api.raft_states(site.endpoints, site.session).items()
        return next((name for name, server in found if server and server.state in (SOLO, raft.LEADER)), "")

    name = wait_for(find, bool, 180)
    assert name, "the zone has no leader"
    return name


def read_host_state(site: Site) -> set[str]:
    """Return a line for each configuration file and package of each host, and for oned's process."""
    script = """
        find /etc -type f '(' -path '/etc/one/*' -o -path '/etc/libvirt/*' -o -path '/etc/apt/*' \
            -o -path '/etc/systemd/*' -o -path '*nebula*' -o -name hosts ')' -exec sha256sum {} +
        dpkg-query --show
        systemctl show --property=MainPID opennebula
    """
    return {f"{name}: {line}" for name in site.machines for line in site.shell(name, script).splitlines()}


def test_1_opennebula_is_installed_without_the_collection(
    old: Site, node_names: dict[str, str], stages: Stages
) -> None:
    install(old.lab, [Frontend(old.lab.host(name), old.machines[name]) for name in node_names])
    site = dataclasses.replace(old, api=old.endpoints[find_writing_server(old)])
    for name in node_names.values():
        if name not in site.hosts():
            site.call("one.host.allocate", name, "qemu", "qemu", -1)
    monitored = wait_for(
        lambda: {name for name, (_id, serves, _mark) in site.hosts().items() if serves},
        set(node_names.values()).__eq__,
        300,
    )
    assert monitored == set(node_names.values())
    stages.save("install")


def test_2_a_user_starts_a_vm(old: Site, node_names: dict[str, str], stages: Stages) -> None:
    stages.require("install")
    leader = find_writing_server(old)  # the only host that has the image, and for the test double the VM's disk
    site = dataclasses.replace(old, api=old.endpoints[leader])
    started = workload.start_vm(site, node_names[leader], real=get_source(old.lab).kind != "standin")
    found = {"objects": workload.list_objects(site), "hosts": workload.list_host_ids(site)}
    stages.save("vm", {"guest": dataclasses.asdict(started), **found})


def test_3_init_describes_the_cloud_and_changes_no_host(
    operator: Operator, old: Site, guest: Guest, stages: Stages
) -> None:
    before = read_host_state(old)
    with vm_keeps_writing(old, guest):
        operator.init()
    if get_source(old.lab).kind != "standin":
        # one-deploy starts OneForm, and the user's client writes documents.
        extra = {"one.document.allocate": "word"}
        operator.declare("choices", {"preflight_ungated_services": ["opennebula-form"], "one_allow_list_extra": extra})
    stages.save("init")
    settings = operator.read_settings()
    assert settings["one_adopt"] is True
    assert old.lab.floating is None or settings["one_virtual_ip"] == str(old.lab.floating)
    assert read_host_state(old) == before


def test_4_check_mode_shows_the_plan_and_changes_no_host(
    operator: Operator, old: Site, guest: Guest, stages: Stages
) -> None:
    stages.require("init")
    before = read_host_state(old)
    with vm_keeps_writing(old, guest):
        done = operator.run("site", "--check", "--diff").must_succeed()
    stages.save("check")
    assert read_host_state(old) == before
    assert "pause" in "\n".join([*done.debug_lines, *(change.message for change in done.changes)])


def test_5_site_adopts_the_cloud_under_the_running_vm(
    operator: Operator, old: Site, guest: Guest, stages: Stages, figures: list[str]
) -> None:
    stages.require("check")
    began = time.monotonic()
    with vm_keeps_writing(old, guest):
        with workload.observe_api(old.lab.hosts, list(old.endpoints.values())) as observed:
            operator.run("site").must_succeed()
        stages.save("site", observed.documents)
        figures.append(f"site: {time.monotonic() - began:.0f} s, API writes pause for {observed.api_pause:.0f} s")
    assert set(observed.serving[0]) >= set(old.endpoints)
    grown = list(itertools.dropwhile(lambda names: len(names) < 3, observed.serving))
    assert grown and all(len(names) >= 2 for names in grown), observed.serving


def test_6_objects_writes_and_the_own_setting_are_kept(adopted: Site, stages: Stages) -> None:
    adopted.wait_for_api()
    assert set(stages.require("vm")["objects"]) - set(workload.list_objects(adopted)) == set()
    written = set(stages.require("site"))
    assert written
    for name, endpoint in adopted.endpoints.items():
        assert written - list_documents(endpoint) == set(), name
        assert adopted.shell(name, f"grep '^ *{OWN_SETTING}' /etc/one/oned.conf").split()[-1] == OWN_VALUE
    assert ET.fromstring(adopted.call("one.system.config")).findtext(OWN_SETTING) == OWN_VALUE


def test_6_each_node_exists_once_and_the_cloud_is_healthy(operator: Operator, adopted: Site, stages: Stages) -> None:
    assert workload.list_host_ids(adopted) == stages.require("vm")["hosts"]
    adopted.wait_until_healthy()
    assert "node_duplicate" not in [problem["code"] for problem in operator.wait_until_healthy()]


def test_6_weak_passwords_are_rotated_and_the_database_was_saved(adopted: Site) -> None:
    assert adopted.session != SESSION
    login = f"mariadb --user=oneadmin --password={WEAK_PASSWORD} --execute=''"
    for name, machine in adopted.machines.items():
        assert "Access denied" in machine.run(login).stderr, name
    assert call(adopted.api, "one.user.info", (SESSION, -1, False), 20, adopted.ca).outcome == "failed"
    assert adopted.shell(
        "one1", "find /var/backups/nebula-ha -type f -size +1k '(' -name '*.sql*' -o -name '*.db*' ')'"
    )


def test_7_second_site_changes_nothing(operator: Operator, adopted: Site, guest: Guest) -> None:
    with vm_keeps_writing(adopted, guest):
        done = operator.run("site").must_succeed()
    assert [(change.host, change.task) for change in done.changes] == []


def test_8_leader_dies_and_the_next_one_manages_the_vm(adopted: Site, guest: Guest) -> None:
    trial.heal(adopted)
    (process,) = qemu.processes(adopted, guest)
    # The VM's disk is local, so its host has to hand over the leadership first.
    if find_writing_server(adopted) == process.node:
        adopted.replace_leader()
    leader = adopted.leader()
    assert leader.name != process.node
    user = dataclasses.replace(adopted, session=LOGIN)

    def write() -> str:
        arguments = (LOGIN, "NAME=after-the-failure", workload.DOCUMENT_TYPE)
        return call(adopted.api, "one.document.allocate", arguments, 20, adopted.ca).outcome

    written = write_document(list(adopted.endpoints.values()))
    with vm_keeps_writing(adopted, guest):
        trial.off(leader)
        assert wait_for(write, "acknowledged".__eq__, 120) == "acknowledged"
    assert written in list_documents(adopted.endpoints[process.node])
    records = ask(guest, "records")
    user.power_off(user.running(VM))
    user.call("one.vm.action", "resume", guest.number)
    assert ask(user.running(VM), "records") == records
    trial.heal(adopted)
