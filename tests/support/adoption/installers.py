"""Install OpenNebula without the collection: with one-deploy, like one-deploy, or as upstream's guide does."""

from __future__ import annotations

import json
import os
import shlex
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path

from lab.hosts import access, machines
from lab.hosts.plan import BRIDGE, CACHE, USER, Lab
from lab.hosts.run import run
from tests.support.drift.play import ROOT, TIMEOUT_S
from tests.support.members.by_hand import SOURCE, Frontend, join_servers, use_mariadb
from tests.support.new_inventory import QEMU_CONF, get_source

# one-deploy's default for the database, and what its examples suggest for oneadmin.
WEAK_PASSWORD = "opennebula"
SESSION = f"oneadmin:{WEAK_PASSWORD}"
# A setting in oned.conf that the operator has changed, and the collection has no variable for.
OWN_SETTING, OWN_VALUE = "NETWORK_SIZE", "126"
FRONTEND_PACKAGES = "opennebula opennebula-fireedge opennebula-flow opennebula-gate opennebula-node-kvm"
ONE_DEPLOY_URL, ONE_DEPLOY_COMMIT = "https://github.com/OpenNebula/one-deploy", "38f3937"
# one-deploy needs ansible-core below 2.17. The package `ansible` also has the collections that it uses.
ONE_DEPLOY_REQUIREMENTS = ("ansible==9.13.0", "netaddr", "six", "xmltodict")


def add_repository(frontend: Frontend) -> None:
    (frontend.host.root / "etc/apt/sources.list.d/opennebula.list").write_text(SOURCE)
    frontend.run("apt-get -qq update")


def install_packages(lab: Lab, frontend: Frontend, packages: str) -> None:
    """Install a front-end that is also a node, with a weak password, and trust the hosts' SSH keys."""
    add_repository(frontend)
    frontend.run(f"DEBIAN_FRONTEND=noninteractive apt-get -qq install {packages}")
    (frontend.host.root / "var/lib/one/.one/one_auth").write_text(f"{SESSION}\n")
    shutil.copy(lab.known_hosts, frontend.host.root / "var/lib/one/.ssh/known_hosts")
    frontend.run("chown oneadmin: /var/lib/one/.ssh/known_hosts")


def configure(frontend: Frontend) -> None:
    """Make the operator's change to oned.conf, and let libvirt run oneadmin's VMs in a container."""
    frontend.edit(rf"^{OWN_SETTING} *= *\d+", f"{OWN_SETTING} = {OWN_VALUE}")
    settings = {"user": '"oneadmin"', "group": '"oneadmin"', "dynamic_ownership": "0", **QEMU_CONF}
    lines = "".join(f"{name} = {value}\n" for name, value in settings.items())
    (frontend.host.root / "etc/libvirt/qemu.conf").write_text(lines)
    frontend.run("systemctl restart libvirtd")


def install_from_guide(lab: Lab, frontend: Frontend) -> None:
    """Install a single front-end with the packaged SQLite database."""
    install_packages(lab, frontend, FRONTEND_PACKAGES)
    configure(frontend)
    frontend.run("systemctl enable --now opennebula opennebula-fireedge opennebula-flow opennebula-gate")


def imitate_one_deploy(lab: Lab, frontends: Sequence[Frontend]) -> None:
    """Leave what one-deploy leaves, on the test double, which lacks the commands that one-deploy runs."""
    by_name = {frontend.name: frontend for frontend in frontends}
    machines.each(
        lambda host: install_packages(lab, by_name[host.name], f"mariadb-server {FRONTEND_PACKAGES}"), lab.hosts
    )
    for frontend in frontends:
        use_mariadb(frontend, WEAK_PASSWORD)
        configure(frontend)
        with (frontend.host.root / "etc/hosts").open("a") as hosts:
            hosts.writelines(f"{host.address} {host.name}\n" for host in lab.hosts)
        with (frontend.host.root / "etc/one/oned.conf").open("a") as conf:
            print(f'ONEGATE_ENDPOINT = "http://{lab.floating}:5030"', file=conf)
            for role in ("leader", "follower"):
                arguments = f"{role} {BRIDGE} {lab.floating}/{lab.subnet.prefixlen}"
                print(f'RAFT_{role.upper()}_HOOK = [ COMMAND = "raft/vip.sh", ARGUMENTS = "{arguments}" ]', file=conf)
        monitord = frontend.host.root / "etc/one/monitord.conf"
        monitord.write_text(monitord.read_text().replace('"auto"', f'"{lab.floating}"'))
        if frontend is not frontends[0]:
            run(["cp", "-a", frontends[0].host.root / "var/lib/one/.ssh", frontend.host.root / "var/lib/one"])
        frontend.run("systemctl enable opennebula opennebula-fireedge opennebula-flow opennebula-gate")
    join_servers(frontends, SESSION, by_name=True)
    for frontend in frontends:
        frontend.run("systemctl start opennebula-fireedge")


def provide_one_deploy() -> Path:
    """Return a cached checkout of one-deploy, from the path or URL in ONE_DEPLOY, with its own Ansible in .venv."""
    checkout = CACHE / f"one-deploy-{ONE_DEPLOY_COMMIT}"
    if not (checkout / ".venv/bin/ansible-community").exists():
        shutil.rmtree(checkout, ignore_errors=True)
        run(["git", "clone", "--quiet", os.environ.get("ONE_DEPLOY", ONE_DEPLOY_URL), checkout])
        run(["git", "checkout", "--quiet", ONE_DEPLOY_COMMIT], cwd=checkout)
        run(["/usr/bin/python3", "-m", "venv", checkout / ".venv"])
        run([checkout / ".venv/bin/pip", "install", "--quiet", "--no-compile", *ONE_DEPLOY_REQUIREMENTS])
    return checkout


def write_one_deploy_inventory(lab: Lab, path: Path) -> None:
    """Describe three hosts that are front-ends and nodes, with one-deploy's defaults where the lab allows them."""
    hosts = {"hosts": {host.name: {"ansible_host": str(host.address)} for host in lab.hosts}}
    variables = {
        "ansible_user": USER,
        "one_version": "7.4",
        "one_pass": WEAK_PASSWORD,
        "one_vip": str(lab.floating),
        "one_vip_cidr": lab.subnet.prefixlen,
        "one_vip_if": BRIDGE,
        "ensure_hostname": True,
        "ensure_hosts": True,
        "ensure_keys_for": [USER, "root"],
        "ds": {"mode": "ssh"},
        "node_hv": "qemu",
        "repos_enabled": [],
        "features": {"form": False},
        "online_timeout": 0,
    }
    path.write_text(json.dumps({"all": {"vars": variables}, "frontend": hosts, "node": hosts}))


def run_one_deploy(lab: Lab, frontends: Sequence[Frontend]) -> None:
    assert get_source(lab).kind == "folder", "one-deploy needs a directory of packages in ONE_SOURCE"
    checkout, inventory, log = (
        provide_one_deploy(),
        lab.folder / "one-deploy.json",
        ROOT / "tests/output/one-deploy.log",
    )
    write_one_deploy_inventory(lab, inventory)
    for frontend in frontends:
        add_repository(frontend)
        frontend.run("mkdir -p -m 700 /root/.ssh")
    # one-deploy also logs in at the virtual IP, whose host key changes with the leader, so it checks no host keys.
    options = (f"BindAddress={lab.gateway}", f"IdentityFile={lab.key}", "UserKnownHostsFile=/dev/null")
    environment = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")} | {
        "ANSIBLE_SSH_COMMON_ARGS": shlex.join(f"-o{option}" for option in options),
        "ANSIBLE_SSH_CONTROL_PATH_DIR": str(lab.masters),
    }
    command = [checkout / ".venv/bin/ansible-playbook", f"--inventory={inventory}", "opennebula.deploy.main"]
    log.parent.mkdir(exist_ok=True)
    with log.open("w") as output:
        done = subprocess.run(
            command,
            cwd=checkout,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            timeout=TIMEOUT_S,
            check=False,
        )
    access.close_masters(lab.masters)
    assert done.returncode == 0, f"one-deploy failed: see {log}"
    for frontend in frontends:
        configure(frontend)
        frontend.run("systemctl reset-failed opennebula")  # the unit allows only three starts in a minute
    by_name = {frontend.name: frontend for frontend in frontends}
    machines.each(lambda host: by_name[host.name].run("systemctl restart opennebula"), lab.hosts)
