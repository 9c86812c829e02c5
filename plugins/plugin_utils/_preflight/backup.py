# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the settings for backups."""

from __future__ import annotations

import re
from collections.abc import Iterator

from ansible_collections.nebula.ha.plugins.module_utils._backup.location import S3, parse_location
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import GROUPS
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import series_of

from .cloud import Cloud
from .findings import Finding, format_value

REPOSITORY = "one_backup_repository"
PASSWORD, S3_KEYS = "one_backup_password", ("one_backup_s3_key", "one_backup_s3_secret")
REGION = "one_backup_s3_region"
MIN_PASSWORD_LENGTH = 12
# OpenNebula 7.4.0's restic driver puts the S3 keys into shell scripts.
_SAFE = re.compile(r"[^\s'\"\\]+")


def check_backup(cloud: Cloud) -> list[Finding]:
    """Return the errors in the repository and its credentials."""
    if not cloud.text(REPOSITORY) or REPOSITORY in cloud.unresolved:
        return []
    return [*_check_repository(cloud), *_check_credentials(cloud), *_check_region(cloud)]


def _check_repository(cloud: Cloud) -> Iterator[Finding]:
    given = format_value(REPOSITORY, cloud.text(REPOSITORY))
    series, server = series_of(cloud.text("one_version")), parse_location(cloud.text(REPOSITORY)).host.lower()
    if series is not None and not series.has_backups:
        yield Finding(REPOSITORY, given, None, f"backups are not supported with OpenNebula {series.name}", "remove it")
    own = {"localhost", "127.0.0.1", "::1", cloud.text("one_virtual_ip")}
    for name in (name for group in GROUPS for name in cloud.staying(group)):
        variables = cloud.hosts.get(name, {})
        own |= {name.lower(), *(str(variables.get(key, "")).lower() for key in ("one_address", "ansible_host"))}
    if server in own:
        yield Finding(REPOSITORY, given, None, "it would be lost with the cloud", "choose a server outside the cloud")


def _check_region(cloud: Cloud) -> Iterator[Finding]:
    location, region = parse_location(cloud.text(REPOSITORY)), cloud.text(REGION)
    if location.kind != S3 or not region or REGION in cloud.unresolved:
        return
    given = format_value(REGION, region)
    if not re.fullmatch(r"[\w.-]+", region, re.ASCII):
        yield Finding(REGION, given, None, "it is not a region's code", "remove it, or write one such as eu-central-1")
    elif location.region not in ("", region):
        yield Finding(REGION, given, None, f"the endpoint {location.host} is in {location.region}", "remove it")


def _check_credentials(cloud: Cloud) -> Iterator[Finding]:
    is_s3 = parse_location(cloud.text(REPOSITORY)).kind == S3
    for name in (PASSWORD, *(S3_KEYS if is_s3 else ())):
        value = cloud.values.get(name)
        if name in cloud.unresolved:
            continue
        if value in (None, ""):
            fix = "run the playbook nebula.ha.secrets to generate it" if name == PASSWORD else "add it to the vault"
            yield Finding(name, "", None, f"it is not set, but {REPOSITORY} is", fix)
        elif not isinstance(value, str):
            yield Finding(name, "", None, "it is not a string", "put it in quotes")
        elif name in S3_KEYS and not _SAFE.fullmatch(value):
            problem = "OpenNebula cannot use a value with a space, a line break, a quote or a backslash"
            yield Finding(name, "", None, problem, "choose one without")
        elif name == PASSWORD and len(value) < MIN_PASSWORD_LENGTH:
            yield Finding(name, "", None, "it is too short", f"use at least {MIN_PASSWORD_LENGTH} characters")
