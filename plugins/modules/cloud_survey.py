#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read an existing OpenNebula installation."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cloud_survey
short_description: Read an existing OpenNebula installation
version_added: 0.7.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Reads what an inventory needs to adopt a cloud, from the host's files and from its oned, if it has one. Changes
    nothing.
  - An oned that cannot be queried is not a failure. The result then has the reason.
extends_documentation_fragment:
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  secrets:
    description: Whether to return the passwords that are not weak, and the repository's token. Needs C(no_log).
    type: bool
    default: false
  timeout:
    description: Seconds to wait for each response of oned.
    type: float
    default: 30
  root:
    description: Root directory of the file system to inspect.
    type: path
    default: /
"""

EXAMPLES = r"""
- name: Read the existing cloud
  nebula.ha.cloud_survey:
    secrets: true
  register: found
  no_log: true
"""

RETURN = r"""
survey:
  description: The installation.
  returned: success
  type: dict
  contains:
    zone:
      description: >-
        The zone's name, servers, nodes, datastores and networks, and the images and VMs on local disks. Null if oned
        could not be queried.
      type: dict
    error:
      description: Why oned could not be queried.
      type: str
    gate_endpoint:
      description: The URL at which VMs call OneGate.
      type: str
    repository:
      description: The URI of apt's source for OpenNebula, without credentials. Empty if there is none.
      type: str
    mount:
      description: >-
        The C(source), C(fstype) and C(options) of a shared file system at C(/var/lib/one/datastores). Null if there is
        none.
      type: dict
    services:
      description: Which of C(haproxy), C(keepalived) and C(memcached) have a configuration file.
      type: list
      elements: str
    secrets:
      description: With O(secrets), their values by the name of the collection's variable.
      type: dict
"""

import glob
import os
import socket
from dataclasses import asdict
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._adoption.original import MARKER
from ansible_collections.nebula.ha.plugins.module_utils._api.client import (
    ALL_OWNERS,
    CallError,
    CredentialsError,
)
from ansible_collections.nebula.ha.plugins.module_utils._api.model import HostState, endpoint_key
from ansible_collections.nebula.ha.plugins.module_utils._opennebula import survey
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.host_names import (
    KVM_DRIVERS,
    parse_records,
    resolve_records,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.installation import (
    DATASTORES,
    connect_locally,
    get_section,
    get_value,
    read_oneadmin_password,
    read_oned_conf,
)
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.oned_conf import Entry
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.passwords import is_weak
from ansible_collections.nebula.ha.plugins.module_utils._system.facts import read
from ansible_collections.nebula.ha.plugins.module_utils._system.mounts import Mount, find_fstab_entries, parse_mounts

SERVICES = {
    "haproxy": "etc/haproxy/haproxy.cfg",
    "keepalived": "etc/keepalived/keepalived.conf",
    "memcached": "etc/memcached.conf",
}
# The state argument of one.vmpool.info for all VMs that are not terminated.
ANY_STATE = -1


def read_files(root: str, *patterns: str) -> dict[str, str]:
    """Return the contents of the matching files by their base names."""
    paths = [path for pattern in patterns for path in glob.glob(os.path.join(glob.escape(root), pattern))]
    return {os.path.basename(path): read(path) for path in paths}


def resolve(name: str) -> list[str]:
    """Return a name's IPv4 addresses."""
    try:
        return sorted({str(item[4][0]) for item in socket.getaddrinfo(name, None, socket.AF_INET)})
    except (OSError, UnicodeError):
        return []


def is_on_shared_storage(root: str, mounts: dict[str, Mount], datastore: str) -> bool:
    """Return whether a datastore's directory is on a shared file system, which is not accessed because it may hang."""

    def is_shared(path: str) -> bool:
        above = [point for point in mounts if f"{path}/".startswith(f"{point.rstrip('/')}/")]
        return bool(above) and mounts[max(above, key=len)].fstype in survey.SHARED_FILE_SYSTEMS

    def follow(path: str) -> str:
        link = os.path.join(root, path[1:])
        if is_shared(path) or not os.path.islink(link):
            return path
        return os.path.normpath(os.path.join(os.path.dirname(path), os.readlink(link)))

    # one-deploy links each datastore to a directory of a mount elsewhere.
    return is_shared(follow(f"{follow(DATASTORES)}/{datastore}"))


def read_zone(root: str, conf: dict[str, Entry], mounts: dict[str, Mount], timeout: float) -> survey.ZoneSurvey:
    """Query the local oned."""
    client = connect_locally(root, conf, timeout)
    federation = get_section(conf, "FEDERATION")
    zone_id = federation.get("ZONE_ID", "")
    zone = client.zone(int(zone_id) if zone_id.isdecimal() else 0)
    datastores = [
        survey.Store(item.id, item.name, item.attributes.get("DS_MAD", ""), item.attributes.get("TM_MAD", ""))
        for item in client.datastores()
    ]
    local = {
        str(store.id)
        for store in datastores
        if store.ds_mad == "fs" and not is_on_shared_storage(root, mounts, str(store.id))
    }
    hosts = client.hosts()
    networks, ranges = client.pool(survey.parse_networks, "one.vnpool.info")
    # An unfinished adoption has itself made the new password a token.
    tokens = [] if os.path.lexists(os.path.join(root, MARKER)) else client.info(survey.parse_tokens, "one.user.info", 0)
    return survey.ZoneSurvey(
        name=zone.name,
        federated=federation.get("MODE", "STANDALONE").upper() != "STANDALONE",
        uses_token=read_oneadmin_password(root) in tokens,
        servers=[survey.Peer(server.name, resolve(endpoint_key(server.endpoint)[1])) for server in zone.servers],
        nodes=resolve_records(client.pool(parse_records, "one.hostpool.info", owned=False), ()),
        unmonitored=[host.id for host in hosts if host.state.failed or host.state is HostState.OFFLINE],
        other_hosts=[survey.Peer(host.name, resolve(host.name)) for host in hosts if host.vm_mad not in KVM_DRIVERS],
        datastores=datastores,
        networks=networks,
        ranges=ranges,
        local_images=[
            image
            for image, (datastore, path) in client.pool(survey.parse_image_files, "one.imagepool.info").items()
            if datastore in local and os.path.exists(os.path.join(root, path.lstrip("/")))
        ],
        local_vms=client.info(
            lambda text: survey.parse_local_vms(text, datastores), "one.vmpool.info", ALL_OWNERS, -1, -1, ANY_STATE
        ),
    )


def describe_mount(root: str, mounts: dict[str, Mount]) -> dict[str, Any] | None:
    """Describe the shared file system at the datastore directory, preferably as fstab declares it."""
    mount = mounts.get(DATASTORES)
    if mount is None or mount.fstype not in survey.SHARED_FILE_SYSTEMS:
        return None
    declared = [
        fields for fields in find_fstab_entries(read(os.path.join(root, "etc/fstab")), DATASTORES) if fields[3:]
    ]
    source, _path, fstype, options = declared[-1][:4] if declared else (mount.source, "", mount.fstype, "")
    return {"source": source, "fstype": fstype.removeprefix("fuse."), "options": list(filter(None, options.split(",")))}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "secrets": {"type": "bool", "default": False, "no_log": False},
            "timeout": {"type": "float", "default": 30},
            "root": {"type": "path", "default": "/"},
        },
        supports_check_mode=True,
    )
    root = module.params["root"]
    conf = read_oned_conf(root)
    mounts = parse_mounts(read(os.path.join(root, "proc/self/mountinfo")))
    zone, error = None, "/etc/one/oned.conf is missing or invalid"
    if conf:
        try:
            zone, error = asdict(read_zone(root, conf, mounts, module.params["timeout"])), ""
        except (CallError, CredentialsError) as failure:
            error = str(failure)
    repository, token = survey.find_repository(
        read_files(root, "etc/apt/sources.list", "etc/apt/sources.list.d/*.list", "etc/apt/sources.list.d/*.sources")
    )
    logins = "\n".join(read_files(root, "etc/apt/auth.conf", "etc/apt/auth.conf.d/*.conf").values())
    database = get_section(conf, "DB")
    passwords = {
        "one_oneadmin_password": read_oneadmin_password(root),
        "one_db_password": database.get("PASSWD") if database.get("BACKEND", "").lower() == "mysql" else None,
    }
    secrets = {name: password for name, password in passwords.items() if not is_weak(password)}
    secrets["one_enterprise_token"] = token or survey.find_login(logins, repository)
    mount = describe_mount(root, mounts)
    if mount and not module.params["secrets"]:
        # Mount options can contain a key.
        mount["options"] = []
    module.exit_json(
        changed=False,
        survey={
            "zone": zone,
            "error": error,
            "gate_endpoint": get_value(conf, "ONEGATE_ENDPOINT"),
            "repository": repository,
            "mount": mount,
            "services": [name for name, path in SERVICES.items() if os.path.exists(os.path.join(root, path))],
            "secrets": {name: value for name, value in secrets.items() if value and module.params["secrets"]},
        },
    )


if __name__ == "__main__":
    main()
