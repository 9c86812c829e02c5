"""Read a cloud's secrets, and write to its API while they are replaced."""

from __future__ import annotations

import dataclasses
import hashlib
import itertools
import threading
import time
from pathlib import Path

import yaml
from ansible.parsing.vault import VaultLib, VaultSecret

from tests.support.client.rpc import call
from tests.support.guests.cloud import Site

DOCUMENT_TYPE = 4200
SSH_KEY, AGENT_KEY = "/var/lib/one/.ssh/id_rsa", "/var/lib/nebula-vm-agent/key"
TLS_KEY = "/etc/haproxy/one.pem.key"
KEYRINGS = (
    "/etc/ceph/ceph.client.admin.keyring /etc/ceph/nebula-ha.keyring /var/lib/ceph/bootstrap-osd/ceph.keyring "
    "/var/lib/ceph/mon/*/keyring /var/lib/ceph/mgr/*/keyring /var/lib/ceph/mds/*/keyring /var/lib/ceph/osd/*/keyring"
)


@dataclasses.dataclass(frozen=True)
class Secrets:
    """The vault's password and values, and each host's files with secrets, by host and path."""

    vault_password: bytes
    vault: dict[str, str]
    files: dict[tuple[str, str], str]


def open_vault(inventory: Path, password: bytes) -> dict[str, str]:
    encrypted = (inventory / "group_vars/all/vault.yml").read_bytes()
    return yaml.safe_load(VaultLib([("default", VaultSecret(password))]).decrypt(encrypted))


def read_secrets(site: Site, inventory: Path) -> Secrets:
    password, files = (inventory / ".vault-password").read_bytes().strip(), {}
    balancers = yaml.safe_load((inventory / "hosts.yml").read_text())["balancers"]["hosts"]
    for name in site.machines:
        patterns = f"{SSH_KEY} {AGENT_KEY} {KEYRINGS} /var/lib/one/.one/sunstone_auth /etc/nebula-ha/backup/ssh_key"
        patterns += f" {TLS_KEY}" * (name in balancers)
        words = site.shell(name, f"for path in {patterns}; do printf '%s\\0' $path; cat $path; printf '\\0'; done")
        parts = words.split("\0")[:-1]
        files |= {(name, path): text for path, text in zip(parts[::2], parts[1::2], strict=True)}
    return Secrets(password, open_vault(inventory, password), files)


class Writer:
    """Create documents at the virtual IP, as a user who trusts the old CA and each new ca.crt."""

    def __init__(self, site: Site, session: str) -> None:
        self.prefix = f"rotation-{time.time_ns()}-"
        # The time at which each document's creation was acknowledged.
        self.acknowledged: dict[str, float] = {}
        self._site, self._session, self._old_ca = site, session, Path(site.ca).read_text()
        self._ends = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def _run(self) -> None:
        for number in itertools.count():
            trusted = self._old_ca + Path(self._site.ca).read_text()
            bundle = self._site.lab.folder / f"{hashlib.sha256(trusted.encode()).hexdigest()}.crt"
            bundle.write_text(trusted)
            arguments = (self._session, f'NAME = "{self.prefix}{number}"', DOCUMENT_TYPE)
            if call(self._site.api, "one.document.allocate", arguments, 15, str(bundle)).outcome == "acknowledged":
                self.acknowledged[f"{self.prefix}{number}"] = time.monotonic()
            if self._ends.wait(2):
                return

    def __enter__(self) -> Writer:
        self._thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        assert self._thread.is_alive(), "the writer ended early"
        self._ends.set()
        self._thread.join()
