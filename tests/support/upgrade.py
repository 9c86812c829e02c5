"""Steps and checks of the playbook upgrade, for the test double and for real packages."""

from __future__ import annotations

import contextlib
import json
import os
import re
import shutil
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from lab.hosts import machines
from lab.hosts.plan import NODE, Lab
from lab.source import replace_packages
from lab.standin.oned.onedb import FAILS
from plugins.module_utils._system.debian_record import read_debian_record
from tests.support.drift.play import Run
from tests.support.gray.load import DOCUMENT_TYPE, ApiWriter, Write, longest_pause
from tests.support.guests.cloud import Site
from tests.support.guests.hyperconverged import ceph
from tests.support.new_inventory import Operator
from tests.support.zone import database
from tests.support.zone.api import wait_for

CONFIRM = "--extra-vars=upgrade_confirm=true"
TO_DEBIAN_13 = "--extra-vars=upgrade_debian=13"
# The directory in the lab's repository with OpenNebula's build for Debian 13, once the hosts are upgraded to it.
NEW_BUILD = "debian-13"
# A guest that shares two cores with the installation of packages is slow, but never for this long.
GUEST_PAUSE_S = 60
RECORD = "var/lib/nebula-ha-upgrade/record.json"
POOLS = ("vm", "template", "image", "network", "datastore", "host", "user", "group")
# The databases that the migrator damages, by the step of the upgrade.
DAMAGED = {"rehearsal": "nebula_rehearsal", "migration": "opennebula"}


def publish(lab: Lab, packages: Path) -> str:
    """Add a release's packages to the hosts' repository, and return its number."""
    repository = next(lab.repository.glob(NEW_BUILD), lab.repository)
    with tempfile.TemporaryDirectory() as both:
        for package in (*repository.glob("*.deb"), *packages.glob("*.deb")):
            shutil.copy(package, both)
        replace_packages(Path(both), repository)
    (oned,) = packages.glob("opennebula_*.deb")
    return oned.name.split("_")[1].partition("-")[0]


def publish_next_source(lab: Lab) -> dict[str, str]:
    """Publish the packages in ONE_NEXT_SOURCE, and return the variables that select them."""
    if not (packages := os.environ.get("ONE_NEXT_SOURCE")):
        pytest.skip("needs the packages of a later series, with stand-in migrators (ONE_NEXT_SOURCE)")
    release = publish(lab, Path(packages))
    return {"one_version": release, "one_untested_series": ".".join(release.split(".")[:2])}


def declare(**variables: object) -> str:
    return f"--extra-vars={json.dumps(variables)}"


def list_releases(site: Site) -> set[str]:
    """Return the releases of the running oned, and of all packages on the front-ends and nodes."""
    script = "dpkg-query --show --showformat='${db:Status-Status} ${Version}\\n' 'opennebula*'"
    hosts = {host.name for host in (*site.lab.of("frontends"), *site.lab.of(NODE))}
    rows = (line.split() for name in hosts for line in site.shell(name, script).splitlines())
    installed = {row[1].partition("-")[0] for row in rows if row[0] not in ("not-installed", "config-files")}
    return {site.call("one.system.version"), *installed}


def require_release(site: Site, release: str) -> None:
    """Require that the whole cloud serves with this release, and that no upgrade is under way."""
    site.wait_until_healthy()
    assert list_releases(site) == {release}
    assert [host.name for host in site.lab.hosts if (host.root / RECORD).exists()] == []


def require_tenant_drill(operator: Operator, page: Path) -> None:
    operator.run("drill", f"--extra-vars=drill_steps=tenant drill_report={page}").must_succeed()
    assert ">Passed</td>" in page.read_text()
    assert "Not checked" not in page.read_text()


def list_debian_releases(lab: Lab) -> set[str]:
    return {(host.root / "etc/debian_version").read_text().partition(".")[0] for host in lab.hosts}


def read_debian_phases(lab: Lab) -> dict[str, str]:
    """Return the phase of each host that has the record of Debian's upgrade."""
    return {host.name: record["phase"] for host in lab.hosts if (record := read_debian_record(str(host.root)))}


def read_ceph_releases(site: Site) -> dict[str, set[int]]:
    """Return the major releases that each kind of Ceph's daemons runs."""
    kinds = ceph(site, "versions").items()
    return {kind: set(map(int, re.findall(r"ceph version (\d+)", " ".join(versions)))) for kind, versions in kinds}


def require_debian_13(operator: Operator) -> None:
    """Require a healthy cloud in which Debian's and Ceph's upgrades are finished."""
    site = operator.connect()
    assert list_debian_releases(site.lab) == {"13"}
    assert read_debian_phases(site.lab) == {}
    assert [host.name for host in site.lab.hosts if site.shell(host.name, "dpkg --audit")] == []
    assert [one for one in operator.wait_until_healthy(300) if "upgrade" in one["code"]] == []
    assert read_ceph_releases(site)["overall"] == {18}
    osds = ceph(site, "osd dump")
    assert osds["require_osd_release"] == "reef"
    assert [osd["up"] for osd in osds["osds"]] == [1] * len(site.lab.hosts)
    health = wait_for(lambda: ceph(site, "health"), lambda found: found["status"] == "HEALTH_OK", 120, 5)
    assert health["status"] == "HEALTH_OK", health


def list_objects(site: Site) -> dict[str, list[list[str]]]:
    """Return each front-end's databases, tables, schema versions and objects."""
    queries = ["SHOW DATABASES", "SHOW TABLES", "SELECT * FROM db_versioning", "SELECT * FROM local_db_versioning"]
    queries += [f"SELECT '{pool}', oid, name FROM {pool}_pool ORDER BY oid" for pool in POOLS]
    return {name: database.query(site.machines[name], "; ".join(queries)) for name in site.endpoints}


def measure_closure(writes: list[Write]) -> float:
    """Return the longest time for which the API has acknowledged none of these writes."""
    return longest_pause(writes, writes[0].sent, writes[-1].done)


@contextlib.contextmanager
def writing(site: Site, document_type: int = DOCUMENT_TYPE) -> Iterator[list[Write]]:
    """Write from before the block until the API serves after it, and require that no acknowledged write is lost."""
    writer = ApiWriter(site)
    writer.options = (document_type,)

    def await_write() -> None:
        count = len(writer.list_acknowledged())
        assert wait_for(lambda: writer.list_acknowledged()[count:], bool, site.timeout), writer.writes[-1:]

    with writer.running():
        await_write()
        yield writer.writes
        await_write()
    assert writer.list_violations() == []


def measure_cold_start(site: Site) -> float:
    """Stop every oned, and return the time from their start to the first acknowledged write."""

    def systemctl(verb: str) -> None:
        machines.each(lambda host: site.shell(host.name, f"systemctl {verb} opennebula", 300), site.lab.of("frontends"))

    with writing(site) as writes:
        systemctl("stop")
        started = time.monotonic()
        systemctl("start")
    return min(write.done for write in writes if write.done > started and not write.error) - started


def require_return(site: Site, step: str, upgrade: Callable[[], Run]) -> str:
    """Let the migrator fail after it has changed tables, and require the old cloud. Return the measurement."""
    triggers = [host.root / "etc" / FAILS for host in site.lab.of("frontends")]
    release, objects = site.call("one.system.version"), list_objects(site)
    with writing(site) as writes, contextlib.ExitStack() as undo:
        for trigger in triggers:
            undo.callback(trigger.unlink)
            trigger.write_text(f"^{DAMAGED[step]}$")
        failures = " ".join(upgrade().failures)
        assert f"The stand-in migrator has damaged {DAMAGED[step]}" in failures
        assert "The upgrade was undone" in failures
    require_release(site, release)
    assert list_objects(site) == objects
    return f"a failed {step}: the API was closed for {measure_closure(writes):.0f} s"
