# SPDX-License-Identifier: Apache-2.0
"""When the default of one_allow_list stops a run, only records, or enforces; and the services that bypass the gate."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.installation import (
    list_ungated_services,
    read_gate_mode,
)
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.api_gate import (
    Verdict,
    check_default,
    check_ungated_services,
)

CLEAN = {"unlisted": {}, "error": ""}
RECORDED = {"unlisted": {"OS/BOOTLOADER is\x1b restricted.": ["vm 7"]}, "error": ""}
SILENT = {"unlisted": {}, "error": "oned does not respond"}


def host(mode="record", populated=True):
    return {"opennebula": {"allow_list": mode}, "database": {"populated": populated}}


def decide(*hosts, may_stop=True):
    """Each host is its facts and its report, or None if it is down."""
    named = {f"fe{number}": one for number, one in enumerate(hosts, 1)}
    found, reports = ({name: one[part] for name, one in named.items() if one} for part in (0, 1))
    return check_default(named, found, reports, may_stop)


@pytest.mark.parametrize("mode", ["record", ""], ids=["recording", "without a gate"])
def test_finding_of_any_front_end_stops_the_run(mode):
    (finding,) = decide((host(mode), CLEAN), (host(mode), RECORDED), None).findings
    assert "\n   - OS/BOOTLOADER is? restricted. (vm 7)\n" in finding.sentence
    assert "one_allow_list: enforce" in finding.fix and "one_allow_list: record" in finding.fix


@pytest.mark.parametrize(
    "hosts",
    [
        [(host(), CLEAN), (host(""), CLEAN)],
        [(host("enforce"), {}), (host(), RECORDED), None],
        [(host("", populated=False), SILENT), None],
        [(host(), {"changed": False}), None],
    ],
    ids=["nothing unlisted", "enforced before", "no zone yet", "6.10"],
)
def test_run_goes_on_with_the_default(hosts):
    assert decide(*hosts) == Verdict()


@pytest.mark.parametrize(
    ("other", "may_stop", "cause"),
    [
        (None, True, "fe2 is down"),
        ((host(), SILENT), True, "on fe2, oned"),
        ((host(), RECORDED), False, "unlisted values"),
    ],
)
def test_run_only_records_if_it_cannot_check_or_must_not_stop(other, may_stop, cause):
    findings, postponement = decide((host(), CLEAN), other, may_stop=may_stop)
    assert not findings and cause in postponement


def test_long_list_is_cut():
    report = {"unlisted": {f"No {n}.": [f"vm {m}" for m in range(20)] for n in range(200)}, "error": ""}
    (finding,) = decide((host(), report)).findings
    assert finding.sentence.count("(vm 0, vm 1, vm 2, ...)") == 30


def test_gate_mode_is_read_from_its_configuration(tmp_path):
    assert read_gate_mode(str(tmp_path)) == ""
    (tmp_path / "etc/nebula-ha").mkdir(parents=True)
    (tmp_path / "etc/nebula-ha/api-gate.json").write_text(
        '{\n    "allow_list": "enforce",\n    "allow_list_extra": {}}'
    )
    assert read_gate_mode(str(tmp_path)) == "enforce"


@pytest.mark.parametrize("link", ["etc/systemd/system/multi-user.target.wants/", "run/systemd/units/invocation:"])
def test_enabled_or_running_oneks_needs_the_operators_consent(tmp_path, link):
    for unit in ("opennebula-ks", "opennebula-flow"):
        path = tmp_path / f"{link}{unit}.service"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.symlink_to("elsewhere")
    found = {"fe1": {"opennebula": {"ungated": list_ungated_services(str(tmp_path))}}}
    (finding,) = check_ungated_services(found, ["opennebula-form"])
    assert "disable --now opennebula-ks" in finding.sentence
    assert check_ungated_services(found, ["opennebula-ks"]) == []
