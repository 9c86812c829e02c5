# SPDX-License-Identifier: Apache-2.0
"""Units stay stopped, whatever the measures against gray failures do before, meanwhile and afterwards."""

from fnmatch import fnmatchcase
from pathlib import Path

import pytest
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.daemons.lib.process import Done
from ansible_collections.nebula.ha.plugins.daemons.vm_failover import relief
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.config import Config
from ansible_collections.nebula.ha.plugins.daemons.vm_failover.decide.state import Policy
from ansible_collections.nebula.ha.plugins.modules import units_stopped as module

OSD, OTHER_OSD, WEB = "ceph-osd@1.service", "ceph-osd@2.service", "opennebula-fireedge.service"
OSDS = ["ceph-osd@*.service"]
CONFIG = Config("", Path(), {}, {}, (), "", Policy(), own_ceph=True, relief_units={"zone": [WEB]})


class Systemd:
    def __init__(self):
        self.running, self.changes, self.after_listing = {OSD, OTHER_OSD, WEB}, [], []

    def run(self, _program, verb, *words, **_options):
        units = [word for word in words if not word.startswith("--")]
        found = [unit for unit in sorted(self.running) if any(fnmatchcase(unit, name) for name in units)]
        if verb == "is-active":
            return Done(0, b"active" if found else b"inactive", "")
        if verb == "list-units":
            if self.after_listing:
                self.after_listing.pop(0)()
            return Done(0, "".join(f"{unit} loaded active running A unit\n" for unit in found).encode(), "")
        self.changes.append(" ".join((verb, *words)))
        self.running = self.running | set(units) if verb == "start" else self.running - set(units)
        return Done(0, b"", "")


def apply(*measures):
    relief.Host(CONFIG).apply(measures)


@pytest.fixture
def systemd(tmp_path, monkeypatch):
    assert module.RECORD == relief.RECORD
    fake = Systemd()
    for owner in (module, relief):
        monkeypatch.setattr(owner, "RECORD", tmp_path / "changes.json")
    monkeypatch.setattr(relief, "run", fake.run)
    monkeypatch.setattr(module, "read_published", lambda: None)
    monkeypatch.setattr(AnsibleModule, "get_bin_path", lambda _self, name, **_options: name)
    monkeypatch.setattr(AnsibleModule, "run_command", lambda _self, words, **_: (0, fake.run(*words).stdout, ""))
    return fake


def test_measure_that_ends_starts_only_the_units_that_were_left_to_it(run, systemd):
    apply("osd 1", "zone")
    before = (relief.RECORD.read_text(), list(systemd.changes))
    assert run("units_stopped", names=OSDS, check=True)["changed"]
    assert (relief.RECORD.read_text(), systemd.changes) == before
    assert [run("units_stopped", names=OSDS)["changed"] for _ in range(2)] == [True, False]
    apply("osd 1", "zone")
    apply()
    assert systemd.running == {WEB}


@pytest.mark.parametrize("moment", range(4))
@pytest.mark.parametrize(("before", "then"), [([], ["osd 1"]), (["osd 1"], [])])
def test_measure_may_begin_or_end_at_any_moment(run, systemd, moment, before, then):
    apply(*before)
    systemd.after_listing = [*[list] * moment, lambda: apply(*then)]
    assert not run("units_stopped", names=OSDS)["failed"]
    apply()
    assert (systemd.running, systemd.after_listing) == ({WEB}, [])


def test_unit_is_killed_only_after_its_stop_is_queued(run, systemd):
    run("units_stopped", names=[WEB], kill=True)
    assert systemd.changes == [f"stop --no-block {WEB}", f"kill --kill-who=main --signal=KILL {WEB}", f"stop {WEB}"]


def test_kill_of_oned_is_logged(run, systemd):
    systemd.running.add("opennebula.service")
    run("units_stopped", names=["opennebula.service"], kill=True)
    assert "--tag=nebula-oned Killing oned, because its host has a bad link." in systemd.changes


def test_empty_list_stops_nothing(run, systemd):
    assert (run("units_stopped", names=[])["failed"], systemd.changes) == (True, [])


@pytest.mark.parametrize(("measure", "relays"), [("relay a b", True), ("detour a b", False)])
def test_relay_is_reported(run, systemd, monkeypatch, measure, relays):
    monkeypatch.setattr(module, "read_published", lambda: {"done": {measure: ""}})
    assert run("units_stopped", names=OSDS)["relays"] is relays
