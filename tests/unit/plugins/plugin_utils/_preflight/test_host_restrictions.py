# SPDX-License-Identifier: Apache-2.0
"""Hardened systems below a directory, before and after the advice is followed."""

from __future__ import annotations

import os
import re
import subprocess
import tempfile
from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system.restrictions import find_restrictions
from hypothesis import given, settings
from hypothesis import strategies as st

from .test_host_needs import SETTINGS, errors, only

PAM = {"etc/pam.d/sshd": "account  required  pam_access.so\n"}
ACCESS = "etc/security/access.conf"


def write(root, files):
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)


def check(root, cloud=SETTINGS):
    return errors(cloud, restrictions=find_restrictions(str(root)))


@pytest.mark.parametrize(
    ("files", "message"),
    [
        (
            {"etc/modprobe.d/cis.conf": "install udf /bin/true\ninstall fuse /bin/false\nblacklist fuse\n"},
            "module fuse",
        ),
        ({"etc/modprobe.d/own.conf": "install br-netfilter /usr/bin/true\n"}, "module br_netfilter"),
        ({"etc/apt/sources.list": "deb cdrom:[Debian GNU/Linux 13 DVD]/ trixie main\n"}, "installation medium"),
        ({"etc/sudoers": "root ALL=(ALL) ALL\n# includedir /etc/sudoers.d\n"}, "does not include /etc/sudoers.d"),
        (
            {"etc/hosts": "::1 localhost\n127.0.1.1 one3\n", "etc/nsswitch.conf": "hosts: files dns\n"},
            "lacks localhost",
        ),
        ({**PAM, ACCESS: "+ : (sudo) : ALL\n+:ALL:LOCAL\n- : ALL : ALL\n"}, "its rule '- : ALL : ALL' keeps oneadmin"),
        ({**PAM, ACCESS: "-:ALL EXCEPT root (admins):ALL EXCEPT LOCAL\n"}, "pam_access"),
    ],
)
def test_restriction_is_named_until_the_advice_is_followed(tmp_path, files, message):
    write(tmp_path, files)
    (error,) = check(tmp_path)
    assert message in error
    command = re.sub(r"/etc/\S+$", rf"{tmp_path}\g<0>", error.split("`")[1].replace("sudo ", ""))
    subprocess.run(["sh", "-c", command], check=True, capture_output=True)
    assert check(tmp_path) == []


@pytest.mark.parametrize(
    "files",
    [
        {"etc/modprobe.d/cis.conf": "install cramfs /bin/false\n# install fuse /bin/false\nblacklist tun\n"},
        {
            "etc/modprobe.d/cis.conf": "install fuse /bin/false\n",
            f"lib/modules/{os.uname().release}/modules.builtin": "kernel/fs/fuse/fuse.ko\n",
        },
        {"etc/apt/sources.list": "#deb cdrom:[Debian]/ trixie main\n"},
        {"etc/sudoers": "#includedir /etc/sudoers.d\n"},
        {"etc/sudoers": "@include /etc/sudoers.local\n"},
        {"etc/hosts": "127.0.0.1\tlocalhost.localdomain localhost # own\n", "etc/nsswitch.conf": "hosts: files\n"},
        {"etc/hosts": "", "etc/nsswitch.conf": "hosts: files myhostname dns\n"},
        {"etc/pam.d/sshd": "# account required pam_access.so\n", ACCESS: "-:ALL:ALL\n"},
        {**PAM, ACCESS: "+:ALL:192.0.2.0/24\n-:ALL:ALL\n"},
        {**PAM, ACCESS: "-:root:ALL\n-:ALL EXCEPT (oneadmin) admin:ALL\n"},
    ],
)
def test_harmless_settings_pass(tmp_path, files):
    write(tmp_path, files)
    assert check(tmp_path) == []


def test_masked_unit_concerns_only_the_group_that_starts_it(tmp_path):
    (tmp_path / "etc/systemd/system").mkdir(parents=True)
    for unit in ("libvirtd.socket", "libvirtd-tcp.socket", "nftables.service"):
        (tmp_path / "etc/systemd/system" / unit).symlink_to("/dev/null")
    (error,) = check(tmp_path)
    assert error.endswith("`sudo systemctl unmask libvirtd.socket`.")
    assert check(tmp_path, only("frontends")) == []


def test_immutable_file_is_named(tmp_path, monkeypatch):
    write(tmp_path, {"etc/hosts": "127.0.0.1 localhost\n", "etc/passwd": ""})
    monkeypatch.setattr(os, "access", lambda path, _mode: not path.endswith("hosts"))
    (error,) = check(tmp_path)
    assert error.endswith("`sudo chattr -i /etc/hosts`.")


@settings(derandomize=True, max_examples=30, deadline=None)
@given(
    st.lists(st.sampled_from(["-", "+", ":", " ", "\n", "ALL", "EXCEPT", "LOCAL", "(", "#", "oneadmin"])).map("".join)
)
def test_first_rule_that_admits_oneadmin_wins(rest):
    with tempfile.TemporaryDirectory() as root:
        write(Path(root), {**PAM, ACCESS: rest})
        assert find_restrictions(root).get("pam_access_rule", "") in rest
        write(Path(root), {ACCESS: f"+:oneadmin:ALL\n{rest}"})
        assert find_restrictions(root) == {}
