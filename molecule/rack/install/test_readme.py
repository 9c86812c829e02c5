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

FRONTENDS = ("one1", "one2", "one3")
VLAN = {"VN_MAD": "802.1Q", "PHYDEV": "bond0", "VLAN_ID": 20, "AR": {"TYPE": "IP4", "IP": "198.51.100.10", "SIZE": 5}}


def readme_commands():
    section = (ROOT / "README.md").read_text().partition("# Deploy on your own hosts")[2]
    return re.findall(r"^\$ (.+)", section.split("```")[1], re.MULTILINE)


def adapt(command, lab, variables):
    """Give init the lab's hosts and variables, and confirm its proposal."""
    hosts = ",".join(str(lab.host(name).address) for name in FRONTENDS)
    return re.sub(r"-i \S+ -u \w+(?= nebula.ha.init)", f"-i {hosts} -e @{variables} -e init_confirm=true", command)


def site_variables(lab):
    nas, declared = str(lab.host("nas").address), resources(lab)
    declared["one_networks"]["tagged"] = VLAN
    return {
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
    (tmp_path / "site.yml").write_text(yaml.safe_dump(site_variables(lab), sort_keys=False))
    commands = [adapt(command, lab, tmp_path / "site.yml") for command in readme_commands()]
    assert commands[-1].endswith("nebula.ha.site")
    ours = ("ANSIBLE_", "MOLECULE_", "PYTHON", "MAKE")
    environment = {name: value for name, value in os.environ.items() if not name.startswith(ours)}
    log = lab.folder / "readme.log"
    with log.open("w") as output:
        done = subprocess.run(
            ["bash", "-c", "\n".join(f"{{ {command}\n}} || exit" for command in commands)],
            cwd=checkout,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=subprocess.STDOUT,
            timeout=3 * 3600,
            check=False,
        )
    assert done.returncode == 0, log.read_text()
    assert f"https://{lab.floating}" in log.read_text()
