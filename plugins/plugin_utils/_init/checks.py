# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply preflight's checks to a proposal, so that no inventory is written that nebula.ha.site would refuse."""

from __future__ import annotations

import string
from collections.abc import Iterable
from typing import Any

from ansible_collections.nebula.ha.plugins.module_utils._ceph.layout import CEPHFS_SOURCE
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import CEPH_HOSTS, map_host_groups

from .._preflight.findings import SECRETS
from .._preflight.host_settings import Settings
from .._preflight.hosts import check_hosts
from .._preflight.inventory import check_inventory
from .._settings.cloud_variables import read
from .._settings.role_specs import ROLES, load_options
from .model import Proposal

# The CA is generated later, and only preflight reads the certificate's files.
_UNCHECKED = ("one_ca_", "one_certificate")


def check_proposal(proposal: Proposal, generated: Iterable[str]) -> list[str]:
    """Return preflight's errors. `generated` names the secrets that the vault will get later."""
    shared: dict[str, Any] = {
        **{name: option["default"] for name, option in load_options(ROLES / "one").items() if "default" in option},
        **dict.fromkeys(generated, string.ascii_letters),
        **{name: setting.value for name, setting in proposal.settings.items()},
        **proposal.secrets,
    }
    values = {name: read(name, value) for name, value in shared.items() if name.startswith("one_")}
    addresses = {name: str(member.host.address.ip) for name, member in proposal.members.items()}
    hosts = {
        name: {
            **values,
            "one_address": addresses[name],
            **{key: read(key, one.value) for key, one in member.variables.items() if key.startswith("one_")},
        }
        for name, member in proposal.members.items()
    }
    findings = [one for one in check_inventory(proposal.groups, hosts) if not one.variable.startswith(_UNCHECKED)]
    if not findings:
        settings = Settings(
            version=values["one_version"],
            allow_standin=values["one_allow_standin"],
            adopt=values["one_adopt"],
            database=values["one_db_name"],
            database_user=values["one_db_user"],
            floating=values.get("one_virtual_ip", ""),
            share=values["one_datastore_source"] or (CEPHFS_SOURCE if CEPH_HOSTS in proposal.groups else ""),
            share_options=values["one_datastore_options"],
            images_without_share=values.get("one_allow_local_images", False),
            addresses=addresses,
            parts=map_host_groups(proposal.groups),
            subnet=values["one_subnet"],
            ports=values,
            emulation=dict.fromkeys(addresses, shared.get("kvm_node_emulation", "auto")),
            networks=values.get("one_networks", {}),
        )
        findings = check_hosts({name: member.host.facts for name, member in proposal.members.items()}, settings)
    secrets = [shared.get(name) for name in SECRETS]
    return [finding.redacted(secrets).sentence for finding in findings]
