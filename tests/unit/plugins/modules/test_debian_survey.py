# SPDX-License-Identifier: Apache-2.0
"""The survey finds the hosts on which the postinst of Debian 13's grub-pc would fail."""

import os

import pytest
from ansible_collections.nebula.ha.plugins.modules import debian_survey
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.debian_plan import Cloud, plan_debian_upgrade
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.debian_refusals import Survey

STEP = plan_debian_upgrade(13, {}, Cloud(())).step


@pytest.fixture
def examine(run, tmp_path, monkeypatch):
    def examine_host(disks="", empty="false", package="grub-pc", core="i386-pc/core.img", container="none"):
        shown = (
            f"* grub-pc/install_devices: {disks}".rstrip(),
            "  grub-pc/install_devices_disks_changed: /dev/earlier",
            f"  grub-pc/install_devices_empty: {empty}",
        )
        files = {
            "bin/debconf-show": "#!/bin/sh\necho '{}'\n".format("\n".join(shown)),
            "bin/systemd-detect-virt": f"#!/bin/sh\necho {container}\n",
            f"boot/grub/{core}": "",
            "dev/sda": "",
            "usr/bin/sh": "",
            "var/cache/apt/pkgcache.bin": "",
            "var/lib/dpkg/status": f"Package: {package}\nStatus: install ok installed\nVersion: 2\nArchitecture: all\n",
        }
        for name, text in files.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(text)
            (tmp_path / name).chmod(0o755)
        (tmp_path / "dev/link").symlink_to("sda")
        (tmp_path / "dev/dangling").symlink_to("sdb")
        found = Survey(**run("debian_survey", step=STEP, address="/repo", key="/key", root=str(tmp_path))["survey"])
        return list(found.missing_grub_disks), found.needs_grub_disk

    rehearsal = debian_survey.apt_rehearsal
    monkeypatch.setattr(rehearsal, "list_foreign", lambda *_: [])
    monkeypatch.setattr(rehearsal, "rehearse", lambda *_: rehearsal.Rehearsal())
    monkeypatch.setenv("PATH", str(tmp_path / "bin"), prepend=os.pathsep)
    return examine_host


@pytest.mark.parametrize("empty", ["false", "true"])
def test_each_missing_disk_is_found(examine, empty):
    assert examine("/dev/sdb, /dev/sda, /dev/dangling", empty) == (["/dev/sdb", "/dev/dangling"], False)


@pytest.mark.parametrize("core", ["core.img", "i386-pc/core.img"])
def test_empty_list_needs_a_disk(examine, core):
    assert examine(core=core) == ([], True)


@pytest.mark.parametrize(
    "host",
    [
        pytest.param({"disks": "/dev/sda, /dev/link"}, id="existing disks"),
        pytest.param({"empty": "true"}, id="acknowledged empty list"),
        pytest.param({"package": "grub-efi-amd64", "disks": "/dev/sdb"}, id="EFI with leftovers of grub-pc"),
        pytest.param({"core": "x86_64-efi/core.efi"}, id="EFI with an unused grub-pc"),
        pytest.param({"package": "systemd-boot", "core": "none"}, id="no GRUB"),
        pytest.param({"package": "grub-cloud-amd64"}, id="cloud image"),
        pytest.param({"container": "lxc", "disks": "/dev/sdb"}, id="container"),
    ],
)
def test_host_passes(examine, host):
    assert examine(**host) == ([], False)
