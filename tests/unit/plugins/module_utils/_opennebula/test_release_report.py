# SPDX-License-Identifier: Apache-2.0
"""The report on a release. With ONE_FILES, also on real packages."""

import os
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula import fireedge_needs, known_names
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.release_report import (
    DEFAULTS,
    ONED,
    PROTECTIONS,
    SYNC_LIBRARY,
    Cloud,
    Report,
    list_methods,
    report_on,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import NEWEST, SERIES, inherit
from hypothesis import given
from hypothesis import strategies as st

TESTED, UNTESTED = Cloud(NEWEST), Cloud(inherit("9.2.0"))
VERSION, CONF = "/var/lib/one/remotes/VERSION", f"{DEFAULTS}/oned.conf"


def format_setting(name):
    name, _slash, key = name.partition("/")
    if name.endswith(PROTECTIONS):
        return f'{name} = "{key}"\n'
    return f"{name} = [ {key} = 1 ]\n" if key else f"{name} = {NEWEST.node_scripts}\n"


@pytest.fixture
def report(tmp_path):
    """Return a function that reports on a release like the tested one, after replacing text in its files."""

    def examine(cloud, *changes):
        files = {
            f"{DEFAULTS}/{file}": "".join(map(format_setting, names)) for file, names in known_names.SETTINGS.items()
        }
        files |= {VERSION: "9.2.0\n", ONED: "".join(f"{name}\0" for name in known_names.METHODS)}
        for path, old, new in changes:
            files[path] = files.get(path, "").replace(old, new, 1)
        for path, text in files.items():
            Path(f"{tmp_path}/new{path}").parent.mkdir(parents=True, exist_ok=True)
            Path(f"{tmp_path}/new{path}").write_text(text)
        return report_on(cloud, f"{tmp_path}/new", str(tmp_path))

    return examine


def test_known_names_are_those_of_the_newest_series():
    assert known_names.RELEASE in NEWEST.tested_releases


def test_unchanged_release_has_no_findings(report):
    assert report(UNTESTED) == Report()


@pytest.mark.parametrize(
    ("change", "words", "refuses"),
    [
        ((ONED, "", "one.vm.mirror\0"), "methods are new: one.vm.mirror.", (True, False)),
        ((ONED, "one.vm.deploy\0", ""), "methods are gone: one.vm.deploy.", (True, True)),
        ((CONF, "", "MIRROR = [ PORT = 1 ]\n"), "oned.conf are new: MIRROR/PORT.", (False, False)),
        ((CONF, "RAFT = [ LOG_RETENTION = 1 ]", ""), "oned.conf are gone: RAFT/LOG_RETENTION.", (True, True)),
        ((CONF, 'VM_RESTRICTED_ATTR = "NIC/MAC"', ""), "restricted: VM_RESTRICTED_ATTR/NIC/MAC.", (True, False)),
    ],
)
def test_difference_refuses_only_an_untested_series_that_it_may_harm(report, change, words, refuses):
    clouds = (TESTED, UNTESTED, replace(UNTESTED, enforces_allow_list=True))
    for cloud, is_refused in zip(clouds, (False, *refuses), strict=True):
        found = report(cloud, change)
        (sentence,) = found.faults + found.notes
        assert (words in sentence, bool(found.faults)) == (True, is_refused)


def test_allow_list_does_not_count_without_the_api_gate(report):
    cloud = replace(UNTESTED, enforces_allow_list=True, workarounds_off=["api_gate"])
    assert report(cloud, (ONED, "", "one.vm.mirror\0")).faults


def test_earlier_series_is_not_compared_with_the_newest(report):
    assert report(Cloud(SERIES["6.10"]), (ONED, "one.vm.deploy\0", "")) == Report()


@pytest.mark.parametrize(
    ("changes", "place"),
    [
        ([(CONF, "SCRIPTS_REMOTE_DIR", "SCRIPTS_REMOTE_DIR = /moved #")], "/moved"),
        ([(CONF, "SCRIPTS_REMOTE_DIR", "#"), (SYNC_LIBRARY, "", "@remote_scripts_base_path = '/moved'")], "/moved"),
        ([(CONF, "SCRIPTS_REMOTE_DIR", "#")], "an unknown directory"),
    ],
)
def test_moved_drivers_are_a_fault_until_the_series_has_their_directory(report, changes, place):
    assert report(TESTED, *changes).faults == [f"The nodes' drivers are in {place}, instead of {NEWEST.node_scripts}."]
    assert bool(report(Cloud(replace(NEWEST, node_scripts="/moved")), *changes).faults) == (place != "/moved")


def test_guard_of_fireedge_is_a_fault_in_any_series_unless_it_is_turned_off(report):
    def name_faults(cloud, **settings):
        found = report(replace(cloud, has_fireedge=True, **settings), (fireedge_needs.SERVER, "", "other"))
        return {sentence.split()[2] for sentence in found.faults}

    guards = {script.name for script in fireedge_needs.SCRIPTS if script.guard}
    assert name_faults(TESTED) == guards
    assert name_faults(TESTED, workarounds_off=["log_access"]) == guards - {"log_access.js"}
    assert name_faults(UNTESTED) == {script.name for script in fireedge_needs.SCRIPTS}


def test_release_without_drivers_passes_only_as_the_test_double_after_the_test_double(report, tmp_path):
    lab, change = replace(UNTESTED, allows_standin=True), (VERSION, "9.2.0", "")
    assert (report(UNTESTED, change).faults, report(lab, change)) == (
        [f"No patch applies: {VERSION} is missing."],
        Report(),
    )
    Path(f"{tmp_path}{VERSION}").parent.mkdir(parents=True)
    Path(f"{tmp_path}{VERSION}").write_text("7.4.0")
    assert report(lab, change).faults


def test_unknown_syntax_is_a_fault(report):
    assert "cannot be parsed" in report(TESTED, (CONF, "", "[section]\n")).faults[0]


@given(st.sets(st.sampled_from(sorted(known_names.METHODS))), st.text(st.characters(exclude_characters="o")))
def test_methods_are_found_between_any_other_bytes(names, noise):
    assert list_methods("".join(f"{noise}{name}\0Use one.vm.other here\0" for name in names)) == names


@pytest.mark.skipif("ONE_FILES" not in os.environ, reason="needs OpenNebula's files")
def test_real_packages_are_clean():
    top = os.environ["ONE_FILES"]
    series = SERIES.get(".".join(Path(top + VERSION).read_text().split(".")[:2]), UNTESTED.series)
    assert report_on(Cloud(series, has_fireedge=Path(top + fireedge_needs.SERVER).exists()), top) == Report()
