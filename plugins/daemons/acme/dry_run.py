# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Try the settings without ordering, so that `site` reports a mistake that would otherwise wait for the next renewal.

lego 4.9.1 reads the CA's directory and sets up the DNS provider. It then asks for consent to the terms of service, and
without an answer it ends before it registers an account.
"""

from __future__ import annotations

import difflib
import re
import tempfile
from dataclasses import dataclass
from pathlib import Path

from .lego import run_lego, summarize
from .system import AcmeError, Config, run

TIMEOUT_S = 15
RETRY_S = 300
_CONSENT = re.compile(r"--?(a|accept-tos)(=.*)?")
_PASSED = "Could not read from console"
# lego's messages that show a wrong setting. Any other failure may be an outage, which only a due order reports.
_DIRECTORY_MISTAKES = {
    r"get directory at '\S+': (failed to unmarshal|(acme: error: )?40[045] )|directory missing": (
        "one_acme_directory is not an ACME directory; set it to the URL in the CA's manual"
    ),
}
_MISTAKES = {
    "get directory.*unknown authority": "the CA's server is not trusted; set one_acme_ca to its root certificate",
    "requires External Account": "the CA needs external account binding; set one_acme_directory to another CA",
    "unrecognized DNS provider": "lego lacks one_acme_dns_provider; use rfc2136, exec or httpreq",
    "credentials information are missing": "one_acme_dns_credentials is incomplete; add what lego names",
    "flag provided but|for flag|No help topic|Unsupported KeyType": (
        "balancer_acme_options is invalid; write each option of `lego --help` as --name=value"
    ),
}


@dataclass(frozen=True)
class DryRun:
    """The result for the configuration with the checksum `config`. After an outage, it is neither passed nor wrong."""

    config: str = ""
    time: float = 0
    passed: bool = False
    mistake: str = ""


def try_settings(config: Config, has_certificate: bool) -> tuple[bool, str]:
    """Return whether the settings have passed, and otherwise the mistake with its fix, if one is certain."""
    options = [option for option in config.options if not _CONSENT.fullmatch(option)]
    try:
        with tempfile.TemporaryDirectory() as home:
            run_lego(config, Path(home), options, TIMEOUT_S)
        log = ""
    except AcmeError as error:
        log = str(error)
    # A URL that has issued the certificate is right, even while it shows a maintenance page.
    for pattern, mistake in {**_MISTAKES, **({} if has_certificate else _DIRECTORY_MISTAKES)}.items():
        if re.search(pattern, log):
            return False, f"{mistake} (lego: {summarize(log, config.environment.values())[:200]})"
    mistake = _find_misspelled_variable(config)
    return _PASSED in log and not mistake, mistake


def _find_misspelled_variable(config: Config) -> str:
    """Compare the DNS credentials with lego's manual, because lego ignores an optional one that is misspelled."""
    provider = next((option.removeprefix("--dns=") for option in config.options if option.startswith("--dns=")), "")
    try:
        manual = run(["lego", "dnshelp", "-c", provider], timeout=TIMEOUT_S).decode() if provider else ""
    except AcmeError:
        return ""
    # With the suffix _FILE, a variable names the file that has its value.
    known = {name.removesuffix("_FILE") for name in re.findall(r'- "(\w+)"', manual)}
    given = {name.removesuffix("_FILE") for name in config.environment}
    for name in sorted(given - known):
        if near := difflib.get_close_matches(name, known - given, n=1, cutoff=0.92):
            return f"lego does not know {name} in one_acme_dns_credentials; write {near[0]}"
    return ""
