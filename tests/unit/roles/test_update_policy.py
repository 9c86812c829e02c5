# SPDX-License-Identifier: Apache-2.0
"""Debian's unattended-upgrades and needrestart, unpacked by tools/bootstrap, read the role's files."""

import json
import os
import re
import shutil
import subprocess

import pytest
import yaml

from tests.unit.roles.simulated_hosts import ROOT, role_play, run_play

UNATTENDED = ROOT / ".cache/unattended-upgrades"
NEEDRESTART = ROOT / ".cache/needrestart"
CLUSTERED = {"haproxy", "keepalived", "libvirt-daemon", "mariadb-server", "memcached", "nftables", "opennebula-flow"}
OTHERS = {"libssl3", "openssh-server"}
# Only the package selection of unattended-upgrades runs, because its main() would take this host's apt locks.
SELECT = """
import json, runpy, sys, types, apt_pkg
program = runpy.run_path(sys.argv[1])
cache = program["UnattendedUpgradesCache"](rootdir=sys.argv[2])
chosen = program["calculate_upgradable_pkgs"](cache, types.SimpleNamespace(debug=False))
print(json.dumps([[package.name for package in chosen], apt_pkg.config.find_b("Unattended-Upgrade::Automatic-Reboot")]))
"""


@pytest.fixture(scope="module")
def policy(tmp_path_factory):
    ((_host, _module, given),) = run_play(
        tmp_path_factory.mktemp("policy"), role_play("update_policy"), {"fe1": {}}, {"all": {}}, "--tags=install"
    )
    return given["files"]


def write(root, files):
    for name, text in files.items():
        path = root / name.lstrip("/")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


def test_unattended_upgrades_skips_clustered_packages_and_apt_does_not(tmp_path, policy):
    packages = CLUSTERED | OTHERS | {"excluded-by-user"}

    def index(fields):
        return "".join(f"Package: {name}\nArchitecture: all\n{fields}\n\n" for name in packages)

    def run(*command):
        return subprocess.check_output(command, env={**os.environ, "APT_CONFIG": f"{tmp_path}/apt.conf"}, text=True)

    def select():
        program = UNATTENDED / "usr/bin/unattended-upgrade"
        names, reboot = json.loads(run("/usr/bin/python3", "-c", SELECT, program, tmp_path))
        return set(names), reboot

    write(
        tmp_path,
        {
            "apt.conf": f'Dir "{tmp_path}"; APT::Sandbox::User "root";',
            "etc/apt/sources.list": f"deb [trusted=yes] file:{tmp_path}/repo ./\n",
            "etc/apt/apt.conf.d/99local": """Unattended-Upgrade {
                Origins-Pattern {"origin=*";}; Package-Blacklist {"excluded-by-user";}; Automatic-Reboot "true"; };""",
            "repo/Packages": index("Version: 2\nFilename: unused.deb\nSize: 1"),
            "var/lib/dpkg/status": index("Version: 1\nStatus: install ok installed"),
        },
    )
    for directory in ("var/lib/apt/lists/partial", "var/cache/apt/archives/partial"):
        (tmp_path / directory).mkdir(parents=True)
    run("apt-get", "update")
    assert select() == (CLUSTERED | OTHERS, True)
    write(tmp_path, policy)
    assert select() == (OTHERS, False)
    assert set(re.findall(r"^Inst (\S+)", run("apt-get", "--simulate", "dist-upgrade"), re.MULTILINE)) == packages


def list_restarts(root, units):
    """Run needrestart in list mode, in namespaces where one process with a deleted binary represents all units."""
    stock = (NEEDRESTART / "etc/needrestart/needrestart.conf").read_text()
    write(
        root,
        {
            "needrestart.conf": stock.replace("/etc/needrestart", f"{root}/etc/needrestart")
            + f"$nrconf{{hook_d}} = '{root}/hooks'; $nrconf{{ui}} = 'NeedRestart::UI::stdio';",
            **{f"init.d/{unit}": "" for unit in units},
            "hooks/units": "#!/bin/sh\necho 'PACKAGE|test'\n" + "".join(f"echo 'RC|{unit}'\n" for unit in units),
        },
    )
    (root / "hooks/units").chmod(0o755)
    shutil.copy("/bin/sh", root / "daemon")
    # The empty /run hides this host's systemd, so needrestart asks a hook script which services a process belongs to.
    script = """mount -t tmpfs none /run; mount --bind init.d /etc/init.d; mkfifo /run/ready /run/never
        ./daemon -c 'rm daemon; echo >/run/ready; read line </run/never' & read line </run/ready
        perl -I "$0/usr/share/perl5" "$0/usr/sbin/needrestart" -c needrestart.conf -l -r l"""
    output = subprocess.check_output(
        ["unshare", "--pid", "--kill-child", "--mount-proc", "sh", "-ec", script, NEEDRESTART],
        cwd=root,
        env={**os.environ, "LC_ALL": "C"},
        start_new_session=True,
        text=True,
        timeout=60,
    )
    return set(re.findall(r"systemctl restart (\S+)", output.partition("being deferred")[0]))


def test_needrestart_defers_the_services_of_every_role(tmp_path, policy):
    names = [name for path in ROOT.glob("roles/*/meta/leaving.yml") for name in yaml.safe_load(path.read_text())]
    units = {name.partition(".")[0].replace("*", "web1") + ".service" for name in [*names, "ssh", "dbus"]}
    assert list_restarts(tmp_path, units) >= {"mariadb.service", "opennebula.service", "ssh.service"}
    write(tmp_path, policy)
    assert list_restarts(tmp_path, units) == {"ssh.service"}
