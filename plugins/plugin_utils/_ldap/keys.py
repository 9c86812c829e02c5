# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explain an unknown key of `one_ldap`."""

from __future__ import annotations

import difflib
import re
from collections.abc import Mapping
from dataclasses import fields
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError
from ansible_collections.nebula.ha.plugins.module_utils._inventory.redaction import describe
from ansible_collections.nebula.ha.plugins.module_utils._ldap.settings import Directory

KEYS = tuple(field.name for field in fields(Directory))
# What OpenNebula's ldap_auth.conf, SSSD and other programs call our keys.
_SYNONYMS = {
    "servers": "host hostname url uri",
    "base": "base_dn search_base user_base user_search_base",
    "group_base": "group_base_dn group_search_base",
    "bind_dn": "user username bind_user",
    "bind_password": "password bind_pw",
    "user_attribute": "user_field user_attr",
    "ca_certificate": "ca ca_cert ca_file",
    "group_admins": "admin_groups",
}
_INTENDED = {word: key for key in KEYS for word in (key, *_SYNONYMS.get(key, "").split())}
# Their settings that have no key here, by what takes their place.
_REPLACEMENTS = {
    "write the port in servers, as ldaps://ldap.example.org:636": "port",
    "TLS is always used and verified, with ca_certificate if that is set": "encryption ssl tls start_tls tls_verify",
    "schema selects how groups list their members": "group_field user_group_field rfc2307bis group_attribute",
    "groups and default_group decide who may log in": "group_dn group_filter user_filter filter mapping_default",
    "group_admins names the administrators of each group": "group_admin_group_dn",
}
_REPLACED = {word: advice for advice, words in _REPLACEMENTS.items() for word in words.split()}
_SIMILARITY = 0.75


def explain_unknown_key(key: str, given: Mapping[str, Any]) -> tuple[str, InvalidValueError]:
    """Return the missing key that it stands for, if any, and the error."""
    # A missing space after the colon makes a password part of the key.
    word = re.split("(?<=.)[:= ]", key)[0]
    near = "".join(difflib.get_close_matches(re.sub("^(:|ldap_)", "", word), [*_INTENDED, *_REPLACED], 1, _SIMILARITY))
    intended, problem = _INTENDED.get(near, ""), f"{describe(word)} is not a known key"
    if intended and intended not in given:
        return intended, InvalidValueError(problem, f"write '{intended}: VALUE'")
    if given[key] is None:
        # Between braces, YAML turns what follows a comma into a key. That may be a part of the password.
        return "", InvalidValueError("an unknown key has no value", "put values with commas in quotes, or remove it")
    reason = f"{intended} is already set" if intended else _REPLACED.get(near, f"the keys are {', '.join(KEYS)}")
    return "", InvalidValueError(problem, f"remove it: {reason}")
