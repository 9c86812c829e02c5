#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install a certificate and its key after HAProxy has accepted them."""

from __future__ import annotations

DOCUMENTATION = r"""
module: haproxy_certificate
short_description: Install a certificate and its key after HAProxy has accepted them
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Tests the pair with C(haproxy -c) in a temporary directory. If the test fails, the installed files stay as they are.
  - Does not reload HAProxy.
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  diff_mode:
    support: none
options:
  path:
    description: Where the certificate is installed. The key gets the same name with C(.key) appended.
    type: path
    required: true
  certificate:
    description: Base64-encoded content of the PEM file with the certificate and its chain.
    type: str
  series:
    description:
      - The result of P(nebula.ha.certificate_series#filter), instead of O(certificate). Its current certificate is
        installed, and all users may read it.
      - The series is stored with C(.series) appended to O(path). O(certificate) deletes that file.
    type: str
    version_added: 0.11.0
  key:
    description: Base64-encoded content of the PEM file with the private key.
    type: str
  key_file:
    description: A file on the host with the private key, instead of O(key). It is moved into place.
    type: path
  keep_as:
    description:
      - Where to save the replaced certificate and key in one file, for the ACME renewal to serve until it has its own.
      - Nothing is saved if this is empty, if the file exists, or if the replaced pair has a series or is invalid.
    type: str
    default: ""
    version_added: 0.7.0
"""

EXAMPLES = r"""
- name: Install a certificate and its key after HAProxy has accepted them
  nebula.ha.haproxy_certificate:
    path: /etc/haproxy/one.pem
    certificate: "{{ lookup('ansible.builtin.file', 'cloud.pem', rstrip=false) | b64encode }}"
    key: "{{ lookup('ansible.builtin.file', 'cloud.key', rstrip=false) | b64encode }}"
"""

RETURN = r"""
written:
  description: The files that were replaced.
  returned: success
  type: list
  elements: str
"""

import os
import re
import stat
import time
from base64 import b64decode
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system.atomic_file import Sync, write_atomically
from ansible_collections.nebula.ha.plugins.module_utils._system.certificate_series import (
    Series,
    get_series_path,
    locked,
)

# haproxy -c loads the certificate without binding the socket.
CONFIGURATION = """\
frontend test
    timeout client 1s
    bind abns@test ssl crt candidate.pem
"""


def write_file(path: Path, content: bytes, mode: int = 0o600) -> None:
    """Create a file that is never more readable than its final mode, and flush it to disk."""
    path.unlink(missing_ok=True)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode), "wb") as handle:
        os.fchmod(handle.fileno(), mode)
        handle.write(content)
        handle.flush()
        os.fsync(handle.fileno())


def is_current(path: Path, content: bytes, mode: int) -> bool:
    """Compare a file's content, mode and owner with the wanted ones."""
    if not path.exists():
        return False
    status = path.stat()
    return (path.read_bytes(), stat.S_IMODE(status.st_mode), status.st_uid) == (content, mode, os.geteuid())


def find_rejection(module: AnsibleModule, certificate: bytes, key: bytes) -> str:
    """Return why this host's HAProxy does not load the pair, or an empty string."""
    haproxy = module.get_bin_path("haproxy", required=not module.check_mode)
    if haproxy is None:
        return ""
    files = {"candidate.pem": certificate, "candidate.pem.key": key, "test.cfg": CONFIGURATION.encode()}
    for name, content in files.items():
        write_file(Path(module.tmpdir, name), content)
    code, out, error = module.run_command([haproxy, "-c", "-f", "test.cfg"], cwd=module.tmpdir)
    return str(error or out or f"exit status {code}").strip() if code else ""


def extract_blocks(path: Path, kind: bytes) -> bytes:
    """Return a file's PEM blocks of one kind, without the comments and line ends of the user's editor."""
    blocks = re.findall(rb"-----BEGIN [A-Z ]*%b-----[^-]+-----END [A-Z ]+-----" % kind, path.read_bytes())
    return b"".join(line.strip() + b"\n" for block in blocks for line in block.splitlines())


def keep_pair(module: AnsibleModule, path: Path, key_path: Path, target: Path) -> None:
    """Save the installed pair in the format of the service nebula-acme, whose first line names the order."""
    # The copy of a series' certificate would hide its successors from clients that connect by name.
    if target.exists() or get_series_path(path).exists() or not (path.exists() and key_path.exists()):
        return
    key = extract_blocks(key_path, b"PRIVATE KEY")
    content = b"# previous\n" + extract_blocks(path, b"CERTIFICATE") + key
    if not find_rejection(module, content, key):
        target.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        # HAProxy loads every file in the target's directory, so the draft lies beside it.
        write_atomically(target, content, mode=0o600, sync=Sync.CONTENT, draft=target.parent.with_suffix(".tmp"))


def select_certificate(text: str) -> bytes:
    """Return the certificate of a new series that is due, or the first if this host's clock is outside the series."""
    series = Series.parse(text)
    return (series.select(time.time()) or series.entries[0]).pem.encode()


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "path": {"type": "path", "required": True},
            "certificate": {"type": "str", "no_log": True},
            "series": {"type": "str", "no_log": True},
            "key": {"type": "str", "no_log": True},
            "key_file": {"type": "path", "no_log": False},
            "keep_as": {"type": "str", "default": ""},
        },
        required_one_of=[("key", "key_file"), ("certificate", "series")],
        mutually_exclusive=[("key", "key_file"), ("certificate", "series")],
        supports_check_mode=True,
    )
    params = module.params
    path, key_path, key_file = Path(params["path"]), Path(f"{params['path']}.key"), params["key_file"]
    series, series_path = params["series"], get_series_path(path)
    try:
        certificate = select_certificate(series) if series else b64decode(params["certificate"])
        key = Path(key_file).read_bytes() if key_file else b64decode(params["key"])
        wanted = {key_path: (key, 0o600), path: (certificate, 0o644 if series else 0o600)}
        if series:
            wanted[series_path] = (series.encode(), 0o644)
        is_series_obsolete = not series and series_path.exists()
        outdated = [target for target in wanted if not is_current(target, *wanted[target])]
        if outdated and (rejection := find_rejection(module, certificate, key)):
            module.fail_json(
                msg=f"HAProxy rejects the new certificate, so {path} and its key were not changed. "
                f"Fix one_certificate or one_certificate_key. HAProxy reports: {rejection}"
            )
        if not module.check_mode:
            if outdated and params["keep_as"]:
                keep_pair(module, path, key_path, Path(params["keep_as"]))
            # All files are written before any is renamed, so that a full disk cannot leave a mismatched pair.
            for target in outdated:
                write_file(Path(f"{target}.tmp"), *wanted[target])
            with locked(path):
                for target in outdated:
                    os.replace(f"{target}.tmp", target)
                if is_series_obsolete:
                    series_path.unlink()
            if key_file and not key_path.samefile(key_file):
                os.unlink(key_file)
    except (OSError, ValueError) as error:
        module.fail_json(msg=f"Cannot install the certificate {path}: {error}")
    module.exit_json(changed=bool(outdated) or is_series_obsolete, written=[str(target) for target in outdated])


if __name__ == "__main__":
    main()
