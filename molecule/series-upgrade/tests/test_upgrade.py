"""Each test begins with the release that the one before has left."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from testinfra.host import Host

from lab.hosts import access
from lab.hosts.plan import NODE, Lab
from lab.molecule import releases
from lab.standin.packages import INVENTED, RELEASES
from plugins.module_utils._opennebula.node_scripts import read_node_scripts
from tests.support import upgrade
from tests.support.drift.fingerprints import differences, fingerprint
from tests.support.drift.play import run
from tests.support.everyday.tenant import SERVICE_TEMPLATE
from tests.support.guests.cloud import Site
from tests.support.interrupt.kill_points import KillPoint
from tests.support.interrupt.run import kill
from tests.support.new_inventory import get_source

UPGRADE, SITE = "nebula.ha.upgrade", "nebula.ha.site"
KVM_CONF, SCRIPTS = "etc/one/vmm_exec/vmm_exec_kvm.conf", "/var/lib/one-remotes"
CURRENT, NEXT = (
    upgrade.declare(one_version=release, one_kvm_settings={"OS": {"MACHINE": "pc"}})
    for release in (RELEASES[-1], INVENTED)
)
# All that the collection is told about the invented series.
ROW = f"""_TABLE += (replace(_TABLE[-1], name="{INVENTED.rpartition(".")[0]}", tested_releases=("{INVENTED}",),
    node_scripts="{SCRIPTS}", node_probe_data="{SCRIPTS}-db"),)
"""
BEFORE_OPENING = {
    "download": KillPoint("repository : Download the new series"),
    "rehearsal": KillPoint("upgrade : Migrate and check a copy of the database", program="onedb"),
    "installation": KillPoint("upgrade : Save the database", delay=1, program="dpkg"),
    "copy": KillPoint("upgrade : Copy the migrated database", results=2),
    "trial": KillPoint("upgrade : Check that the new oned serves the cloud's objects"),
}
AFTER_OPENING = (
    KillPoint("upgrade : Open the API", results=1),
    KillPoint("upgrade : Record that there is no way back", results=1),
    KillPoint("kvm_node : Configure live migration and shutdown in kvmrc"),
)


@pytest.fixture(scope="module")
def site(lab: Lab, cloud: Any, session: str, endpoints: dict[str, str], machines: Mapping[str, Host]) -> Site:
    if get_source(lab).kind != "standin":
        pytest.skip("needs the test double: the scenario random-faults upgrades real packages")
    return Site(lab, cloud.api, cloud.ca, session, endpoints, machines)


@pytest.fixture(scope="module")
def invented(site: Site, from_tarball: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Publish the invented series, and use an installed collection that has a row for it."""
    upgrade.publish(site.lab, releases.build(INVENTED, tmp_path_factory.mktemp("release")))
    table = from_tarball / "ansible_collections/nebula/ha/plugins/module_utils/_opennebula/series.py"
    before, after = table.read_text().split("SERIES: Dict")
    table.write_text(f"{before}{ROW}SERIES: Dict{after}")
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("ANSIBLE_COLLECTIONS_PATH", str(from_tarball))
        yield


def interrupt(moment: KillPoint, inventory: Path, directory: Path) -> None:
    """Kill an upgrade, and require that site and health report it."""
    kill(UPGRADE, inventory, moment, directory, upgrade.CONFIRM, NEXT)
    refused = run(SITE, inventory, NEXT)
    assert "upgrade of OpenNebula is unfinished" in " ".join(refused.failures)
    assert not refused.changes
    report = run("nebula.ha.health", inventory, NEXT, "--extra-vars=health_format=json")
    assert "upgrade_unfinished" in " ".join(report.debug_lines)


def test_6_10_is_refused_while_it_would_lose_a_document_or_its_machine_type(site: Site, inventory: Path) -> None:
    document = site.call("one.document.allocate", "NAME=foreign", 4200)
    prints = {name: fingerprint(site.machines[name]) for name in site.endpoints}
    done = run(UPGRADE, inventory, upgrade.CONFIRM, upgrade.declare(one_version=RELEASES[-1]))
    site.call("one.document.delete", document)
    assert f"would drop the document foreign ({document})" in " ".join(done.failures)
    assert "another default machine type" in " ".join(done.failures)
    for name, before in prints.items():
        assert differences(before, fingerprint(site.machines[name])) == {}, name


def test_6_10_becomes_7_4_with_its_machine_type(site: Site, inventory: Path) -> None:
    frontends = site.lab.of("frontends")
    for host in frontends:  # the double has no KVM driver
        access.put(site.lab, host, KVM_CONF, b'OS = [ ARCH = "x86_64" ]\n')
    with upgrade.writing(site, SERVICE_TEMPLATE):  # the migrator would drop other documents
        run(UPGRADE, inventory, upgrade.CONFIRM, CURRENT).must_succeed()
    upgrade.require_release(site, RELEASES[-1])
    for host in frontends:
        site.shell(host.name, f"""grep -E '^[^#]*MACHINE *= *"?pc' /{KVM_CONF}; test -s ~oneadmin/.one/oneks_auth""")
    assert not run(SITE, inventory, CURRENT).must_succeed().changes


@pytest.mark.usefixtures("invented")
@pytest.mark.parametrize("step", upgrade.DAMAGED)
def test_failed_migrator_is_undone(site: Site, inventory: Path, figures: list[str], step: str) -> None:
    figures.append(upgrade.require_return(site, step, partial(run, UPGRADE, inventory, upgrade.CONFIRM, NEXT)))


@pytest.mark.usefixtures("invented")
@pytest.mark.parametrize("phase", BEFORE_OPENING)
def test_run_that_is_killed_before_the_api_opens_is_undone(
    site: Site, inventory: Path, tmp_path: Path, phase: str
) -> None:
    objects = upgrade.list_objects(site)
    with upgrade.writing(site):
        interrupt(BEFORE_OPENING[phase], inventory, tmp_path)
        run(UPGRADE, inventory, CURRENT).must_succeed()
    upgrade.require_release(site, RELEASES[-1])
    assert upgrade.list_objects(site) == objects


@pytest.mark.usefixtures("invented")
def test_killed_runs_are_finished_and_move_the_scripts(site: Site, inventory: Path, tmp_path: Path) -> None:
    """Each run must get further than the one before. The second undoes the first, and starts again."""
    with upgrade.writing(site):
        for moment in (BEFORE_OPENING["copy"], *AFTER_OPENING):
            interrupt(moment, inventory, tmp_path)
        run(UPGRADE, inventory, upgrade.CONFIRM, NEXT).must_succeed()
    upgrade.require_release(site, INVENTED)
    hosts = (*site.lab.of("frontends"), *site.lab.of(NODE))
    assert {read_node_scripts(str(host.root)) for host in hosts} == {SCRIPTS}
    assert not run(SITE, inventory, NEXT).must_succeed().changes
