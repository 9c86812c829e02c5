# SPDX-License-Identifier: Apache-2.0
"""libvirt's files in a temporary directory, with test doubles for systemd and the groups."""

import os
import pwd
import stat

import pytest
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.modules import libvirt_host

from .test_service import FakeHost

BLOCK = "# BEGIN settings of OpenNebula, written by x\n{}\n# END settings of OpenNebula, written by x\n"


@pytest.fixture
def host(monkeypatch):
    """A node whose units and groups are correct."""
    found = FakeHost()
    for name in ("libvirtd.service", "libvirt-guests.service", "polkit.service", *libvirt_host.LOCAL_SOCKETS):
        found.add_unit(name)
    for name in libvirt_host.NETWORK_SOCKETS:
        found.add_unit(name, ActiveState="inactive", UnitFileState="masked")
    monkeypatch.setattr(AnsibleModule, "get_bin_path", lambda _self, name, **_more: name)
    monkeypatch.setattr(AnsibleModule, "run_command", found.run_command)
    monkeypatch.setattr(libvirt_host, "is_member", lambda user, group: (user, group) != ("outsider", "libvirt"))
    return found


@pytest.fixture
def apply(run, host):
    return lambda **options: run("libvirt_host", **{"author": "x", "user": "nobody", **options})


def test_settings_are_prepended_and_restart_libvirt_even_after_an_interrupted_run(apply, host, tmp_path):
    conf = tmp_path / "qemu.conf"
    conf.write_text('user = "root"\n')
    settings = {str(conf): {"block": 'user = "oneadmin"', "mode": "0600"}}
    assert apply(check=True, settings=settings)["units"] == ["libvirtd.service"]
    assert conf.read_text() == 'user = "root"\n'
    apply(settings=settings, manage_units=False)
    assert conf.read_text() == BLOCK.format('user = "oneadmin"') + 'user = "root"\n'
    assert (stat.S_IMODE(conf.stat().st_mode), host.calls) == (0o600, [])
    apply(settings=settings, configure=False)
    assert host.calls == ["restart libvirtd.service"]
    host.add_unit("libvirtd.service")
    assert not apply(settings=settings)["changed"]


def test_managed_block_in_a_symlinked_file_is_replaced_in_place(apply, tmp_path):
    (tmp_path / "real").write_text("first\n" + BLOCK.format("old") + "last\n")
    (tmp_path / "link").symlink_to("real")
    apply(settings={str(tmp_path / "link"): {"block": "new", "mode": "0644"}})
    assert (tmp_path / "real").read_text() == "first\n" + BLOCK.format("new") + "last\n"


def test_missing_configuration_fails_except_in_check_mode(apply, tmp_path):
    settings = {str(tmp_path / "qemu.conf"): {"block": "a = 1", "mode": "0600"}}
    assert apply(check=True, settings=settings)["changed"]
    assert "qemu.conf does not exist" in apply(settings=settings)["msg"]
    assert list(tmp_path.iterdir()) == []


def test_changed_hook_restarts_libvirt_but_changed_apparmor_rules_do_not(apply, host, tmp_path):
    rules, hook = tmp_path / "abstractions/rules", tmp_path / "qemu.d/hook"
    apply(apparmor={str(rules): "/dev/vhost-net rw,\n"})
    assert (rules.read_text(), host.calls) == (
        BLOCK.replace("settings", "datastores").format("/dev/vhost-net rw,"),
        [],
    )
    apply(hooks={str(hook): "#!/bin/sh\n"})
    assert (stat.S_IMODE(hook.stat().st_mode), host.calls) == (0o755, ["restart libvirtd.service"])


def test_fallback_symlinks_are_created_only_for_missing_paths(apply, tmp_path):
    for name in ("target", "packaged"):
        (tmp_path / name).write_text(name)
    apply(fallback_links={str(tmp_path / name): "target" for name in ("packaged", "missing")})
    assert ((tmp_path / "packaged").read_text(), (tmp_path / "missing").readlink().name) == ("packaged", "target")
    assert "absent does not exist" in apply(fallback_links={str(tmp_path / "other"): "absent"})["msg"]


def test_user_is_added_to_the_libvirt_group_if_not_a_member(apply, host):
    assert (apply(check=True, user="outsider")["changed"], host.calls) == (True, [])
    apply(user="outsider")
    assert host.calls == ["usermod --append --groups libvirt outsider"]


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_user_directories_are_chowned_without_following_symlinks(apply, tmp_path):
    top, outside = tmp_path / "ca", tmp_path / "outside"
    (top / "sub").mkdir(parents=True)
    outside.mkdir()
    (top / "sub/key").touch()
    (top / "link").symlink_to(outside)
    directories = [str(top), str(tmp_path / "new")]
    assert apply(check=True, user_directories=directories)["written"] == directories
    assert top.stat().st_uid == 0
    assert apply(user_directories=directories)["written"] == directories
    assert {path.stat().st_uid for path in (top, top / "sub/key", tmp_path / "new")} == {pwd.getpwnam("nobody").pw_uid}
    assert outside.stat().st_uid == 0
    assert not apply(user_directories=directories)["changed"]


@pytest.mark.parametrize(
    ("unit", "active", "enabled", "commands"),
    [
        ("libvirtd-tcp.socket", "inactive", "disabled", ["mask"]),
        ("libvirtd-tls.socket", "active", "masked", ["mask", "stop"]),
        ("libvirtd.socket", "inactive", "enabled", ["start"]),
        ("libvirtd-ro.socket", "active", "disabled", ["enable", "start"]),
        ("libvirt-guests.service", "inactive", "enabled", ["start"]),
        ("libvirt-guests.service", "inactive", "disabled", []),
        ("libvirtd.service", "inactive", "enabled", []),
    ],
)
def test_libvirt_units_are_masked_enabled_or_started_as_required(apply, host, unit, active, enabled, commands):
    host.add_unit(unit, ActiveState=active, UnitFileState=enabled)
    assert (apply(check=True)["changed"], host.calls) == (bool(commands), [])
    assert (apply()["changed"], host.calls) == (bool(commands), [f"{command} {unit}" for command in commands])


def test_dbus_is_reloaded_while_polkit_is_inactive(apply, host):
    host.add_unit("polkit.service", ActiveState="inactive")
    assert (apply()["changed"], host.calls) == (False, ["reload-or-restart dbus.service"])
