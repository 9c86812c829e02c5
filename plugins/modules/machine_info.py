#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe the cloud components on one host."""

from __future__ import annotations

DOCUMENTATION = r"""
module: machine_info
short_description: Probe the cloud components on a host
version_added: 0.2.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Probes the given components of the host in parallel and returns the results.
  - The module only collects data. The filter P(nebula.ha.cloud_health#filter) evaluates it.
  - Every probe runs anew. Except in check mode, monitoring and C(nebula-ha status) get the results too, if they use
    the same options.
  - The module never hangs. Each probe runs in its own process and is abandoned when it times out.
  - Two probes make a temporary change, because only a write proves that the component works. One sets and deletes a
    memcached key. The other creates and removes a small file on the shared storage as oneadmin.
  - The test login to FireEdge is left to expire. All sessions of a user share one token, so a logout would also end
    real sessions.
extends_documentation_fragment:
  - nebula.ha.attributes.read_only
options:
  timeout:
    description:
      - Timeout in seconds for each probe. The login takes several requests and gets three times as long.
      - The probes whose failure can be fatal (login, haproxy and cache) are repeated once after a timeout.
    type: float
    default: 5
  names:
    description:
      - Host names that this host must be able to resolve.
    type: list
    elements: str
    default: []
  settings:
    description:
      - The cloud-wide settings, as passed to P(nebula.ha.cloud_health#filter), for probes that need more than their own
        options.
    type: dict
    default: {}
  balancer:
    description:
      - Probe the host as a load balancer.
    type: dict
    suboptions:
      socket:
        description: Socket of HAProxy's runtime interface.
        type: path
        required: true
      certificate:
        description: PEM file of the certificate presented to users. Only the certificate is read from it.
        type: path
        required: true
      acme_status:
        description: Status file of the ACME certificate's renewal. If empty, the renewal is not probed.
        type: str
        default: ""
        version_added: 0.7.0
      units:
        description: The systemd units whose state to report.
        type: list
        elements: str
        default: []
  cache:
    description:
      - Probe the host as a session cache.
    type: dict
    suboptions:
      address:
        description: Listen address of memcached.
        type: str
        required: true
      port:
        description: Port of memcached.
        type: int
        default: 11211
  sunstone:
    description:
      - Probe the web interface on this host.
    type: dict
    suboptions:
      address:
        description: Listen address of Sunstone or FireEdge.
        type: str
        required: true
      port:
        description: Port of Sunstone or FireEdge.
        type: int
        default: 9869
      console_port:
        description:
          - Port of Sunstone's VM console proxy on the same address. V(0) skips the console probe.
          - For FireEdge, guacd is probed on the loopback address instead.
        type: int
        default: 0
      cache_port:
        description: Loopback port through which Sunstone reaches memcached. V(0) skips the probe.
        type: int
        default: 0
      oned_port:
        description: Loopback port through which Sunstone reaches oned. V(0) skips the probe.
        type: int
        default: 0
  frontend:
    description:
      - Probe the host as a front-end.
    type: dict
    suboptions:
      address:
        description: Listen address of oned.
        type: str
        required: true
      port:
        description: Port of oned.
        type: int
        default: 2633
      auth_file:
        description: File on the target host with oneadmin's C(user:password). Its contents are not returned.
        type: path
        default: /var/lib/one/.one/one_auth
      services:
        description: Services that run only on the leader.
        type: list
        elements: dict
        default: []
        suboptions:
          name:
            description: Name of the service.
            type: str
            required: true
          unit:
            description: Name of the service's systemd unit, including the suffix.
            type: str
            required: true
          address:
            description: Listen address of the service.
            type: str
            default: 127.0.0.1
          port:
            description: HTTP port of the service. V(0) skips the HTTP probe.
            type: int
            default: 0
          package:
            description: The service is expected only if this package is installed.
            type: str
            default: ""
      login:
        description: Test a login at the public address of the web interface. If omitted, no login is attempted.
        type: dict
        suboptions:
          address:
            description: Address of the web interface.
            type: str
            required: true
          port:
            description: Port of the web interface.
            type: int
            default: 443
          name:
            description: The host name that users connect to, which the certificate must match.
            type: str
            required: true
          ca:
            description: CA certificate (PEM) to trust in addition to the system's trust store.
            type: str
            default: ""
  share:
    description:
      - Probe the shared storage of the datastores.
    type: dict
    suboptions:
      path:
        description: The mount point.
        type: path
        default: /var/lib/one/datastores
      sentinel:
        description: Name of the marker file in the root of the shared storage that identifies its owner.
        type: str
        required: true
      belongs_to:
        description: Expected contents of the marker file.
        type: str
        required: true
      owner:
        description: UID and GID that must have write access.
        type: int
        default: 9869
  ceph:
    description:
      - Probe the host's access to Ceph.
    type: dict
    suboptions:
      conf:
        description: Path of the Ceph configuration file.
        type: path
        required: true
      user:
        description: The Ceph user whose key is installed on the host.
        type: str
        required: true
      pool:
        description: The pool with images and disks.
        type: str
        required: true
  ceph_cluster:
    description:
      - Probe the cloud's own Ceph cluster from one of its hosts.
    type: dict
    version_added: 0.5.0
    suboptions:
      monitors:
        description: The hosts that should run a monitor, a manager and, for a file system, a metadata server.
        type: list
        elements: str
        default: []
  monitoring:
    description:
      - Probe the host's monitoring services.
    type: dict
    version_added: 0.5.0
    suboptions:
      address:
        description: Listen address of the exporters and of Alertmanager.
        type: str
        required: true
      servers:
        description: Whether the host also runs Prometheus and Alertmanager.
        type: bool
        default: false
  backup:
    description:
      - Probe the front-end's backup service. It has no suboptions.
    type: dict
    version_added: 0.5.0
  node:
    description:
      - Probe the host as a hypervisor node.
    type: dict
    suboptions:
      uri:
        description: The libvirt connection URI.
        type: str
        default: qemu:///system
seealso:
  - module: nebula.ha.zone_health
  - plugin: nebula.ha.cloud_health
    plugin_type: filter
"""

EXAMPLES = r"""
- name: Probe a session cache
  nebula.ha.machine_info:
    cache:
      address: 192.0.2.31
  register: probes
"""

RETURN = r"""
looks:
  description:
    - The result of each probe, by name. C(failure) is set if the probe failed.
    - The probes are addresses and memory (always), names (if any are given),
      haproxy, certificate, acme and units (load balancer),
      cache (session cache), web_interface, web, consoles, web_cache and web_zone (web host), package, hosts, services,
      login, issuers, ldap, failover, bmcs, ha_manager, protection and mail (front-end), libvirt and vm_filter (node),
      monitoring, backup, patches, and share, cephfs, ceph, blocklist and ceph_cluster (storage).
    - Where they apply, there are also raid, bonds, smart, api_gate, gateway, segments, networks, clock, conntrack,
      scheduler, image_sandboxes, ceph_crashes, ceph_rotation and gray (the measurements of links and disks).
    - The probes guests (node) and kvm_defaults (front-end) show what the running VMs lack.
    - The probe growth (with Prometheus) has the daily growth of the storage.
    - The probe missed lists the hosts that were absent in a run, if there are any.
    - The probe upgrade (front-end) has the releases of an unfinished upgrade.
    - The probe processes has the runtime's version, and lists any hung processes and faulty programs.
  returned: always
  type: dict
  sample:
    cache:
      failure: null
      version: 1.6.18
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._health.checks import probes
from ansible_collections.nebula.ha.plugins.module_utils._health.options import spec
from ansible_collections.nebula.ha.plugins.module_utils._health.probes import run_probes
from ansible_collections.nebula.ha.plugins.module_utils._health.store import Moment, Store


def main() -> None:
    """Run the probes and return their results."""
    module = AnsibleModule(argument_spec=spec(), supports_check_mode=True)
    if module.params["timeout"] <= 0:
        module.fail_json(msg=f"timeout is {module.params['timeout']:g}: use a number of seconds above 0.")
    selected, began = probes(module.params), Moment.now()
    results = run_probes(selected)
    if not module.check_mode:
        store = Store(module.params)
        store.save(selected, results, began)
        store.outdate_others()
    module.exit_json(changed=False, looks=results)


if __name__ == "__main__":
    main()
