"""SSH to the hosts of a destroyed lab fails before it sends a packet."""

import subprocess
from pathlib import Path

from lab.hosts.access import ssh
from lab.hosts.inventory import read_lab

ROOT = Path(__file__).parents[2]
INVENTORY = ROOT / "inventories/lab"


def run_without_lab(*command):
    """Run a command in an empty network namespace, from which nothing can leave even if the test fails."""
    # With its loopback down, a namespace lets a socket bind to any address.
    isolated = ["unshare", "--map-root-user", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "-", *command]
    result = subprocess.run(isolated, cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    assert result.returncode
    return result.stdout + result.stderr


def test_ssh_to_a_destroyed_lab_fails_before_sending_a_packet():
    lab = read_lab(INVENTORY)
    assert f"bind {lab.gateway}: Cannot assign requested address" in run_without_lab(*ssh(lab, lab.hosts[0], "true"))


def test_ansible_run_against_a_destroyed_lab_fails_before_sending_a_packet(tmp_path):
    lab = read_lab(INVENTORY)
    (tmp_path / "hosts.yml").write_text(
        f"all: {{hosts: {{host: {{ansible_host: {lab.hosts[0].address}, ansible_control_path_dir: {tmp_path}}}}}}}"
    )
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars/all.yml").symlink_to(INVENTORY / "group_vars/all/lab.yml")
    # Another module is piped into ssh, and if ssh has already exited, Ansible reports only the broken pipe.
    command = ("ansible", "host", f"--inventory={tmp_path}", "--module-name=ansible.builtin.raw", "--args=true")
    output = run_without_lab(*command)
    assert f"bind {lab.gateway}: Cannot assign requested address" in output
