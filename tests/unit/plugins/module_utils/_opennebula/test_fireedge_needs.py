# SPDX-License-Identifier: Apache-2.0
"""What the role fireedge expects. With ONE_FILES, also of the real FireEdge."""

import os
import re
from pathlib import Path

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.fireedge_needs import (
    SCRIPTS,
    SERVER,
    describe_misfits,
)

from tests.unit.roles.simulated_hosts import ROOT

ROLE = ROOT / "roles/fireedge"


def test_every_script_has_its_switch_and_the_libraries_that_it_wraps():
    loaded = yaml.safe_load((ROLE / "vars/main.yml").read_text())["__fireedge_scripts"]
    switches = {name: "".join(re.findall(r"'(\w+)' \S \S+works_around", str(on))) for name, on in loaded.items() if on}
    assert {script.name: script.switch for script in SCRIPTS} == switches
    for script in SCRIPTS:
        wrapped = re.findall(r"wrapLibrary\(\s*'(.+?)'", (ROLE / "files" / script.name).read_text())
        assert set(wrapped) <= set(script.libraries), script.name


def test_no_script_fits_another_server_or_none():
    assert len(describe_misfits(SCRIPTS, "other")) == len(describe_misfits(SCRIPTS, "")) == len(SCRIPTS)


@pytest.mark.skipif(not Path(os.environ.get("ONE_FILES", "/absent") + SERVER).exists(), reason="needs FireEdge")
@pytest.mark.parametrize(
    ("old", "new", "names"),
    [
        ("", "", []),
        ('"speakeasy"', '"otplib"', ["second_factor.js"]),
        ("/image/upload", "/image/uploads", ["upload_owners.js"]),
        ("/:id/guacamole/", "/:id/console/", ["consoles.js"]),
        ("/:id/logs", "/logs/:id", ["log_access.js"]),
        ("{exec:", "{execFile:", ["user_commands.js"]),
    ],
)
def test_change_of_the_real_server_concerns_only_its_script(old, new, names):
    server = Path(os.environ["ONE_FILES"] + SERVER).read_text().replace(old, new)
    assert [sentence.split()[2] for sentence in describe_misfits(SCRIPTS, server)] == names
