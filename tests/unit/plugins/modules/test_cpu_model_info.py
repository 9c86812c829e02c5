# SPDX-License-Identifier: Apache-2.0
"""CPU models of a node, from a virsh script that prints the format of libvirt 9.0 and 11.3."""

import contextlib
import os

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system.libvirt_cpu import LibvirtError, parse_capabilities
from ansible_collections.nebula.ha.plugins.modules import cpu_model_info
from hypothesis import given
from hypothesis import strategies as st

CAPABILITIES = """<domainCapabilities><cpu>
  <mode name='host-passthrough' supported='{passthrough}'/>
  <mode name='host-model' supported='yes'><model fallback='forbid'>Snowridge</model><vendor>Intel</vendor></mode>
  <mode name='custom' supported='yes'>{models}</mode>
</cpu></domainCapabilities>"""
MODELS = """
  <model usable='yes' vendor='Intel' canonical='Westmere-v1'>Westmere</model>
  <model usable='yes' vendor='Intel'>Westmere-v1</model>
  <model usable='yes' vendor='Intel'>Haswell-noTSX</model>
  <model usable='yes' vendor='Intel'>Icelake-Server-noTSX</model>
  <model usable='no' vendor='AMD'>EPYC</model><blockers model='EPYC'><feature name='sse4a'/></blockers>
  <model usable='unknown'>Dhyana</model>
"""
BASELINE = """<cpu mode='custom' match='exact'>
  <feature policy='require' name='md-clear'/>
  <feature policy='disable' name='mpx'/>
</cpu>"""
VIRSH = f"""#!/bin/sh
case "$3 $5" in
"domcapabilities kvm") echo "{CAPABILITIES.format(passthrough="yes", models=MODELS)}";;
"domcapabilities qemu") echo "{CAPABILITIES.format(passthrough="no", models=MODELS)}";;
"hypervisor-cpu-compare kvm") grep -q '>Westmere<';;
"hypervisor-cpu-baseline kvm") grep -q host-model && echo "{BASELINE}";;
"cpu-compare /dev/stdin") grep -q '>Haswell-noTSX<';;
*) exit 2;;
esac
"""


@pytest.fixture
def virsh(tmp_path, monkeypatch):
    path = tmp_path / "virsh"
    path.write_text(VIRSH)
    path.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setattr(cpu_model_info, "KVM_DEVICE", str(tmp_path / "kvm"))
    return path


def test_cpu_model_listed_as_usable_is_dropped_if_libvirt_would_not_start_a_vm_with_it(run, virsh):
    virsh.with_name("kvm").touch()
    result = run("cpu_model_info")
    models = ["Westmere", "Westmere-v1", "Haswell-noTSX", "host-passthrough"]
    assert (result["virt_type"], result["cpu"]) == (
        "kvm",
        {"vendor": "Intel", "models": models, "features": ["md-clear"], "error": ""},
    )


@pytest.mark.usefixtures("virsh")
def test_node_without_kvm_reports_no_cpu_vendor_and_all_usable_models(run):
    result = run("cpu_model_info")
    models = ["Westmere", "Westmere-v1", "Haswell-noTSX", "Icelake-Server-noTSX"]
    assert (result["virt_type"], result["cpu"]) == (
        "qemu",
        {"vendor": "", "models": models, "features": [], "error": ""},
    )


@pytest.mark.parametrize(
    ("script", "error"),
    [
        ("exit 9", "failed: exit status 9"),
        ("echo no socket >&2; exit 1", "no socket"),
        ("echo text", "invalid XML"),
        ("exec sleep 600", "did not respond"),
    ],
)
def test_libvirt_failure_is_returned_without_failing_the_module(run, virsh, monkeypatch, script, error):
    virsh.write_text(f"#!/bin/sh\n{script}\n")
    if "sleep" in script:
        monkeypatch.setattr(cpu_model_info, "TIMEOUT_S", 0.2)
    result = run("cpu_model_info", virt_type="kvm")
    assert (result["failed"], result["virt_type"], result["cpu"]["models"]) == (False, "kvm", [])
    assert error in result["cpu"]["error"]


def test_failed_call_is_repeated(run, virsh):
    virsh.write_text(VIRSH.replace("case", 'mkdir "$0.failed" && exit 1\ncase', 1))
    assert "Westmere" in run("cpu_model_info")["cpu"]["models"]


@given(st.dictionaries(st.text("ABab12-_", min_size=1), st.sampled_from(["yes", "no", "unknown"])), st.integers(0, 400))
def test_parser_returns_the_usable_cpu_models_or_rejects_truncated_output(models, length):
    elements = "".join(f"<model usable='{usable}'>{name}</model>" for name, usable in models.items())
    text = CAPABILITIES.format(passthrough="no", models=elements)
    expected = ("Intel", [name for name, usable in models.items() if usable == "yes"])
    assert parse_capabilities(text) == expected
    with contextlib.suppress(LibvirtError):
        assert parse_capabilities(text[:length]) == expected
