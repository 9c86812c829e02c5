"""The README's deployment commands, run in order in a fresh copy of the repository."""

import os
import re
import shlex
import subprocess
from pathlib import Path

import yaml

from lab.hosts.access import ssh_options
from lab.hosts.installer import EXPORT
from lab.hosts.plan import USER
from lab.source import stored
from tests.support.drift.play import ROOT
from tests.support.kernel.guest import provide, resources

VLAN = {"VN_MAD": "802.1Q", "PHYDEV": "bond0", "VLAN_ID": 20, "AR": {"TYPE": "IP4", "IP": "198.51.100.10", "SIZE": 5}}
EDITOR = 'editor() { for file; do cp "$EDITED/${file##*/}" "$file"; done; }'


def readme_commands():
    section = (ROOT / "README.md").read_text().partition("# Deploy on your own hosts")[2]
    return re.findall(r"^\$ (.+)", section.split("```")[1], re.MULTILINE)


def edited_hosts(lab):
    hosts = yaml.safe_load((ROOT / "inventories/compact/hosts.yml").read_text())
    for name, variables in hosts["frontends"]["hosts"].items():
        variables["ansible_host"] = str(lab.host(name).address)
    return {**hosts, "nodes": {"children": {"frontends": {}}}}


def edited_cloud(lab):
    nas, declared = str(lab.host("nas").address), resources(lab)
    declared["one_networks"]["tagged"] = VLAN
    return {
        **yaml.safe_load((ROOT / "inventories/compact/group_vars/all/cloud.yml").read_text()),
        **yaml.safe_load(Path(__file__).with_name("emulation.yml").read_text()),
        **declared,
        "ansible_user": USER,
        "ansible_ssh_private_key_file": str(lab.key),
        "ansible_ssh_common_args": shlex.join(ssh_options(lab)),
        "ansible_control_path_dir": str(lab.masters),
        "one_subnet": str(lab.subnet),
        "one_virtual_ip": str(lab.floating),
        "one_datastore_source": f"{nas}:{EXPORT}",
        "one_ntp_servers": [nas],
        "one_source": stored(lab).one_source,
        "one_allow_standin": True,
        "one_trusted_sources": [str(lab.gateway)],
    }


def test_readme_commands_deploy_a_healthy_cloud(lab, checkout, tmp_path):
    provide(lab)
    checkout.mkdir(exist_ok=True)
    copy = 'git ls-files -z | tar --create --null --files-from=- | tar --extract --directory="$0"'
    subprocess.run(["bash", "-o", "pipefail", "-c", copy, checkout], cwd=ROOT, check=True)
    for name, content in (("hosts.yml", edited_hosts(lab)), ("cloud.yml", edited_cloud(lab))):
        (tmp_path / name).write_text(yaml.safe_dump(content, sort_keys=False))
    commands = readme_commands()
    assert commands[-1].endswith("nebula.ha.site")
    ours = ("ANSIBLE_", "MOLECULE_", "PYTHON", "MAKE")
    environment = {name: value for name, value in os.environ.items() if not name.startswith(ours)}
    log = lab.folder / "readme.log"
    with log.open("w") as output:
        done = subprocess.run(
            ["bash", "-c", "\n".join([EDITOR, *(f"{{ {command}\n}} || exit" for command in commands)])],
            cwd=checkout,
            env={**environment, "EDITED": str(tmp_path)},
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=subprocess.STDOUT,
            timeout=3 * 3600,
            check=False,
        )
    assert done.returncode == 0, log.read_text()
    assert f"https://{lab.floating}" in log.read_text()
