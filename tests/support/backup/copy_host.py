"""The host with the protected copy: the test host, in a mount namespace that keeps the role's changes private.

It has no systemd of its own, so the tests start each pull.
"""

from __future__ import annotations

import json
import subprocess
from collections.abc import Callable
from pathlib import Path

from tests.support.drift.play import Run
from tests.support.guests.cloud import Site

NAME = "safe1"
PRIVATE = ("etc", "usr/local", "var/backups", "var/log")
# Answers `systemctl show --property NAMES UNIT...`, with which the module service looks for outdated units.
SYSTEMCTL = r"""sh -c 'shift 3 && printf "Id=%s\nLoadState=not-found\nActiveState=inactive\n\n" "$@"' sh"""


class CopyHost:
    def __init__(self, directory: Path) -> None:
        self._enter, self._inventory, python = directory / "enter", directory / "hosts.json", directory / "python"
        mounts = ""
        for name in PRIVATE:
            upper, work = directory / "upper" / name, directory / "work" / name
            for path in (upper, work):
                path.mkdir(parents=True, exist_ok=True)
                path.chmod(0o755)
            mounts += f"mount -t overlay -o lowerdir=/{name},upperdir={upper},workdir={work} none /{name}; "
        scripts = {
            self._enter: f"""unshare --mount sh -ec '{mounts}exec "$@"' sh""",
            python: f"{self._enter} /usr/bin/python3",
            directory / "upper/usr/local/bin/systemctl": SYSTEMCTL,
        }
        for path, command in scripts.items():
            path.parent.mkdir(exist_ok=True)
            path.write_text(f'#!/bin/sh\nexec {command} "$@"\n')
            path.chmod(0o755)
        host = {"ansible_connection": "local", "ansible_become": False, "ansible_python_interpreter": str(python)}
        self._inventory.write_text(json.dumps({"backup_copy_hosts": {"hosts": {NAME: host}}}))
        # Adds this host to a playbook's inventory.
        self.option = f"--inventory={self._inventory}"

    def deploy(self, play: Callable[..., Run]) -> Run:
        return play(self.option, "--skip-tags=service").must_succeed()

    def run(self, *arguments: str, status: int = 0) -> str:
        command = [str(self._enter), "/usr/local/sbin/nebula-backup-copy", *arguments]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        assert done.returncode == status, done.stdout + done.stderr
        return done.stdout + done.stderr

    def read_public_key(self) -> str:
        command = [str(self._enter), "ssh-keygen", "-yf", "/etc/nebula-backup-copy/ssh_key"]
        return subprocess.check_output(command, text=True).strip()

    def pull(self) -> str:
        """Return the generation's name."""
        return self.run("pull").split()[1]


def run_in_repository(site: Site, script: str) -> None:
    """Run a script on the lab's backup server, with the cloud's own key."""
    site.shell("one1", f"runuser -u oneadmin -- ssh nebula-backup 'cd /srv/backups && {script}'", 300)


def erase_repository(site: Site) -> None:
    run_in_repository(site, "rm -rf control-plane vms copies")
