# SPDX-License-Identifier: Apache-2.0
"""The patches that keep a VM's attributes from changing its domain and its directory."""

import base64
import io
import os
import subprocess
import tarfile

import pytest

from tests.unit.roles.test_frontend_patches import LIBRARY, ruby, xml

DRIVER = """
require 'json'
class ExecDriver
    def deploy(*) = 'started'
    def decode(message) = REXML::Document.new(message).root
    def send_message(*words) = words.last.split.first
end
require 'nebula_domain_guard'
puts JSON.parse($stdin.read).map { ExecDriver.new.deploy(7, _1) }.to_json
"""
MARKUP, STATE = "<![CDATA[<a/>]]>", "tpm/tpm2-00.permall"
TEMPLATES = {
    "started": {
        "DISK": {"SERIAL": "WD-1 2", "IMAGE_UNAME": "o'brien", "NOTE": MARKUP},
        "NIC": {"MODEL": "virtio", "SCHED_REQUIREMENTS": "ID &lt; 3"},
        "OS": {"KERNEL_CMD": "a='b'", "UUID": "0a1b2c3d-0000-4000-8000-00000000ABCD"},
        "GRAPHICS": {"PASSWD": 'a"$>'},
        "CONTEXT": {"START_SCRIPT": MARKUP},
        "RAW": {"DATA": MARKUP},
        "TPM": {"MODEL": "tpm-crb"},
    },
    "DISK/SERIAL": {"DISK": {"SERIAL": MARKUP}},
    "TPM/MODEL": {"TPM": {"MODEL": "a'b"}},
    "NIC/MODEL": {"NIC": {"MODEL": "a&#39;b"}},
    "VCPU": {"VCPU": MARKUP},
    "OS/UUID": {"OS": {"UUID": "a/b"}},
}


def test_vm_starts_unless_markup_reaches_its_domain():
    messages = [xml(DATA={"VM": {"TEMPLATE": template}}) for template in TEMPLATES.values()]
    assert ruby(DRIVER, LIBRARY, messages) == list(TEMPLATES)


@pytest.mark.parametrize(
    ("members", "expected"), [([], []), (["disk.0"], ["tpm"]), (["disk.0", STATE], ["tpm", STATE])]
)
def test_only_the_state_is_taken_from_the_tpm_archive(tmp_path, members, expected):
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as archive:
        for name in members:
            member = tarfile.TarInfo(name)
            member.size = len(name)
            archive.addfile(member, io.BytesIO(name.encode()))
    attributes = {"TPM_STATE": base64.b64encode(packed.getvalue()).decode()} if members else {}
    (tmp_path / "vm.xml").write_text(xml(VM={"USER_TEMPLATE": attributes}))
    script = LIBRARY.parents[1] / "remotes/vmm/kvm/nebula_tpm_state.sh"
    # Nodes have xmllint, but the test host may not.
    deploy = """type xmllint || xmllint() { sed 's/<[^>]*>//g' "$4"; }; . "$0" """
    subprocess.run(["bash", "-c", deploy, script], env={**os.environ, "DEP_FILE_LOCATION": str(tmp_path)}, check=True)
    assert sorted(str(path.relative_to(tmp_path)) for path in tmp_path.rglob("*")) == [*expected, "vm.xml"]
    assert STATE not in expected or (tmp_path / STATE).read_text() == STATE
