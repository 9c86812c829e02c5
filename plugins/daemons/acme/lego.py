# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Order a certificate with lego."""

from __future__ import annotations

import hashlib
import re
import shutil
from collections.abc import Iterable
from pathlib import Path
from urllib.parse import quote_plus

from ...module_utils._inventory.redaction import MASK, redact
from .pem import parse
from .rules import Certificate
from .system import AcmeError, Config, run

# DNS records can take many minutes to reach all name servers.
TIMEOUT_S = 1800
# Shorter values are settings, such as a TTL, and masking them would garble the message.
SHORTEST_SECRET = 6
_ENTRY = re.compile(r"(?m)^\d{4}/\d\d/\d\d \d\d:\d\d:\d\d ")


def order_certificate(config: Config) -> Certificate:
    """Order a certificate for a new key. The first order registers this host's account."""
    home = Path(config.state_directory, f"lego-{hashlib.sha256(config.directory.encode()).hexdigest()[:12]}")
    try:
        run_lego(config, home, ["--accept-tos", *config.options], TIMEOUT_S)
    except AcmeError as error:
        if "accountDoesNotExist" in str(error):
            # The next order registers again.
            shutil.rmtree(home)
        raise AcmeError(summarize(str(error), config.environment.values())) from None
    files = (home / "certificates" / name for name in ("new.crt", "new.key"))
    return parse("\n".join([f"# {config.order}", *(path.read_text(encoding="utf-8") for path in files)]))


def run_lego(config: Config, home: Path, options: Iterable[str], timeout: float) -> None:
    """Run `lego run`. Its AcmeError has the whole log, which may contain credentials."""
    command = ["lego", f"--path={home}", f"--server={config.directory}", f"--email={config.email}"]
    command += [*(f"--domains={name}" for name in config.names), "--filename=new", *options, "run"]
    trust = {"LEGO_CA_CERTIFICATES": config.ca_file} if config.ca_file else {}
    run(command, env={**trust, **config.environment}, timeout=timeout)


def summarize(log: str, secrets: Iterable[str]) -> str:
    """Return the last entry of lego's log as one line. Some DNS providers' errors quote a URL with the credentials."""
    entry = _ENTRY.split(log)[-1]
    forms = {form for secret in secrets if len(secret) >= SHORTEST_SECRET for form in (secret, quote_plus(secret))}
    for form in sorted(forms, key=len, reverse=True):
        entry = entry.replace(form, MASK)
    return " ".join(redact(entry).split())[:600]
