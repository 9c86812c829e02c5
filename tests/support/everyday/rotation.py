"""Read a cloud's secrets, and write to its API while they are replaced."""

from __future__ import annotations

import dataclasses
import hashlib
from pathlib import Path

import yaml
from ansible.parsing.vault import VaultLib, VaultSecret

from tests.support.gray.load import ApiWriter
from tests.support.guests.cloud import Site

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


class Writer(ApiWriter):
    """A user who trusts the old CA and each new ca.crt."""

    interval_s = 2.0

    def __init__(self, site: Site, session: str) -> None:
        super().__init__(dataclasses.replace(site, session=session))
        self._old_ca = Path(site.ca).read_text()

    def provide_ca(self) -> str:
        trusted = self._old_ca + Path(self.site.ca).read_text()
        bundle = self.site.lab.folder / f"{hashlib.sha256(trusted.encode()).hexdigest()}.crt"
        bundle.write_text(trusted)
        return str(bundle)
