"""An SSH server on the lab's own address, as a backup server outside the cloud.

It runs in a mount namespace with its own users and directories, so it changes nothing on the test host.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

from tests.support.drift.play import ROOT
from tests.support.pace import TIMEOUT_S
from tests.support.zone.api import wait_for

SSHD = ROOT / ".cache/openssh-server/usr/sbin/sshd"
USER_ID = 60123
SETUP = """
mount --bind passwd /etc/passwd
mount --bind shadow /etc/shadow
mount -t tmpfs -o mode=755 none /run && mkdir -m 755 /run/sshd && cp {sshd} host_key sshd_config /run/sshd
mount --bind tmp /var/tmp
mount --bind srv /srv
mount --bind lib /var/lib
exec /run/sshd/sshd -D -e -f /run/sshd/sshd_config
"""


class BackupServer:
    """An SSH server whose user `backup` may write to /srv/backups and /var/lib/one/datastores."""

    def __init__(self, address: str, port: int, directory: Path) -> None:
        self._directory = directory
        self.backups = directory / "srv/backups"
        self.keys = directory / "srv/home/.ssh/authorized_keys"
        owned = ("srv/backups", "srv/home", "srv/home/.ssh", "lib/one/datastores", "tmp")
        for name in ("srv", "lib", "lib/one", *owned):
            (directory / name).mkdir(parents=True, exist_ok=True)
            # sshd checks permissions, so they must not depend on the umask.
            (directory / name).chmod(0o755)
            if name in owned:
                os.chown(directory / name, USER_ID, USER_ID)
        if not (key := directory / "host_key").exists():
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
        users = ["root:x:0:0::/root:/bin/false", "sshd:x:60124:60124::/run/sshd:/bin/false"]
        (directory / "passwd").write_text("\n".join([*users, f"backup:x:{USER_ID}:{USER_ID}::/srv/home:/bin/bash\n"]))
        (directory / "passwd").chmod(0o644)
        (directory / "shadow").write_text("backup:*:::::::\n")
        (directory / "sshd_config").write_text(
            f"ListenAddress {address}:{port}\nHostKey /run/sshd/host_key\nPidFile none\nAllowUsers backup\n"
            "AuthenticationMethods publickey\nAllowTcpForwarding no\nSubsystem sftp internal-sftp\n"
        )

    def __enter__(self) -> BackupServer:
        self.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self.stop()

    def start(self) -> None:
        # The server must end with a killed test run, or the next run would find its port taken.
        command = ["setpriv", "--pdeathsig=KILL", "unshare", "--mount", "sh", "-ec", SETUP.format(sshd=SSHD)]
        log = self._directory / "log"
        with log.open("wb") as stream:
            self._process = subprocess.Popen(command, cwd=self._directory, stderr=stream)
        assert "Server listening" in wait_for(log.read_text, lambda text: "Server listening" in text, TIMEOUT_S, 0.05)

    def stop(self) -> None:
        self._process.terminate()
        self._process.wait(TIMEOUT_S)

    def authorize(self, key: str) -> None:
        self.keys.write_text(f"{key}\n")
        self.keys.chmod(0o644)
        os.chown(self.keys, USER_ID, USER_ID)

    def erase(self) -> None:
        """Leave what a reinstalled server has: no backups, no authorized key, and none of OpenNebula's files."""
        emptied = [self.backups, self.keys.parent, self._directory / "lib/one/datastores", self._directory / "tmp"]
        subprocess.run(["find", *emptied, "-mindepth", "1", "-delete"], check=True)

    def shell(self, script: str) -> str:
        command = ["nsenter", f"--target={self._process.pid}", "--mount", "sh", "-ec", script]
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout

    def checksums(self) -> dict[str, str]:
        """Return the checksum of every file of the backups, without the locks."""
        files = (path for path in self.backups.rglob("*") if path.is_file() and path.parent.name != "locks")
        return {str(path): hashlib.sha256(path.read_bytes()).hexdigest() for path in files}

    @contextlib.contextmanager
    def full(self) -> Iterator[None]:
        """Move the backups to a full file system during the block, and keep whatever is written there."""
        self.shell(
            "mkdir /run/real && mount --bind /srv/backups /run/real && mount -t tmpfs -o size=2g none /srv/backups && "
            "cp -a /run/real/. /srv/backups && "
            "mount -o remount,size=$(($(df -k --output=used /srv/backups | tail -1) + 16))k /srv/backups"
        )
        try:
            yield
        finally:
            self.shell(
                "rsync -a --delete /srv/backups/ /run/real/ && umount -l /srv/backups /run/real && rmdir /run/real"
            )
