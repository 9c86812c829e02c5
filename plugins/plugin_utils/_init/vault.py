# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Separate the secrets from the settings.

The vault gets nothing else, because users look for settings in cloud.yml, and ansible-core 2.22 masks each of the
vault's values in all output.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import count
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._inventory.redaction import is_sensitive, redact

from .._preflight.findings import SECRETS
from .model import Proposal, Reference

# The keys of secrets in users, directories, BMCs, templates and OpenNebula's settings. kg is IPMI's key.
_SECRET_KEY = re.compile(r"(?i)(pass(w(or)?d|phrase)?|pwd|secret|token|community|(?<!public_)key|_kg)(_base64)?$")
# Each DNS provider has its own names for these.
_ALL_SECRET = ("one_acme_dns_credentials",)
# An SSH user without a password. In other URLs, the user may be a token.
_SSH_USER = re.compile(r"(?i)^(sftp|ssh)://[^\s:/@]+@(?=[^@]*$)")


def is_secret(name: str, value: Any) -> bool:
    """Return whether a variable's whole value belongs in the vault."""
    if not value or isinstance(value, (Mapping, list, tuple)):
        return False
    return name in SECRETS or (is_sensitive(name) and name != "one_http_proxy") or _has_credentials(value)


def _has_credentials(value: Any) -> bool:
    text = _SSH_USER.sub("", str(value))
    return redact(text) != text


def move_secrets(proposal: Proposal) -> None:
    """Move secret variables to the vault, and replace the secrets in the others with references to it."""
    for name, setting in list(proposal.settings.items()):
        if is_secret(name, setting.value):
            proposal.secrets[name] = proposal.settings.pop(name).value
        elif isinstance(setting.value, (Mapping, list, tuple)):
            value = _extract(setting.value, [name], name in _ALL_SECRET, proposal.secrets)
            proposal.settings[name] = replace(setting, value=value)


def _extract(value: Any, path: Sequence[str], is_named: bool, vault: dict[str, Any]) -> Any:
    """Copy a structure without its secrets. `is_named` means that its key is that of a secret."""
    if isinstance(value, Mapping):
        return {
            key: _extract(item, [*path, str(key)], path[0] in _ALL_SECRET or _is_secret_key(key), vault)
            for key, item in value.items()
        }
    if isinstance(value, (list, tuple)):
        return [_extract(item, path, is_named, vault) for item in value]
    # CONTEXT has the switch TOKEN.
    is_switch = isinstance(value, bool) or str(value).lower() in ("yes", "no")
    if value in (None, "") or is_switch or not (is_named or _has_credentials(value)):
        return value
    stem = re.sub("[^a-z0-9]+", "_", "_".join(["vault", *path]).lower()).replace("vault_one_", "vault_", 1)
    variable = next(name for number in count(1) if (name := f"{stem}_{number}" if number > 1 else stem) not in vault)
    vault[variable] = value
    return Reference(f"{{{{ {variable} }}}}")


def _is_secret_key(key: object) -> bool:
    return _SECRET_KEY.search(str(key)) is not None
