#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the action plugin of the same name, which runs on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: preflight_machines
short_description: Check that the hosts meet the cloud's requirements and report all errors at once
version_added: 0.1.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Evaluates the results of M(nebula.ha.preflight_facts) for all hosts. Checks reachability, operating system, memory,
    disk space and clocks. Also detects an unmanaged MariaDB or OpenNebula, a zone with different passwords, the lab's
    test double, a virtual IP in use elsewhere, and shared storage that oneadmin cannot write to. Fails with a list of
    all errors and their fixes. Changes nothing.
  - Runs on the controller. Run it once for all hosts.
extends_documentation_fragment:
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  found:
    description:
      - The results of M(nebula.ha.preflight_facts), by host. A failed host is an error, and so is an
        unreachable one unless it is a member of the cloud that is down.
    type: dict
    required: true
  ceph:
    description:
      - The result of M(nebula.ha.ceph_host_info) for each host of the group C(ceph_hosts), by host name.
    type: dict
    default: {}
  services:
    description:
      - The result of P(nebula.ha.node_services#filter) for each node, by host name.
    type: dict
    default: {}
    version_added: 0.9.0
  plans:
    description:
      - The results of M(nebula.ha.host_network) with C(state=inspected), by host.
    type: dict
    default: {}
  surveys:
    description:
      - The results of M(nebula.ha.cloud_survey) on the front-ends of a cloud that is being adopted, by host.
    type: dict
    default: {}
    version_added: 0.7.0
  allow_lists:
    description:
      - The results of M(nebula.ha.allow_list_info), by host.
    type: dict
    default: {}
    version_added: 0.11.0
  ungated_services:
    description:
      - The units that may run although they bypass the API gate.
    type: list
    elements: str
    default: []
    version_added: 0.11.0
  offers:
    description:
      - The results of M(nebula.ha.repository_offer), by host. They determine the release for all hosts.
    type: dict
    default: {}
  elsewhere:
    description:
      - By host, the installed version of OpenNebula on front-ends outside this run.
    type: dict
    default: {}
  silent:
    description:
      - Front-ends outside this run that did not respond. The check fails if the release of a running cloud cannot be
        determined.
    type: list
    elements: str
    default: []
  memory_mb:
    description:
      - Minimum memory in MiB. A host needs the value of C(system) plus the value of each group that it is in.
    type: dict
    default: {system: 150, frontends: 750, one_web_hosts: 300, nodes: 350, caches: 100, balancers: 50}
  disk_mb:
    description:
      - Minimum free disk space in MiB for packages, databases and logs, summed like O(memory_mb).
    type: dict
    default: {system: 300, frontends: 1900, one_web_hosts: 850, nodes: 700, caches: 100, balancers: 100}
  clock_tolerance:
    description:
      - Maximum clock skew between two hosts, in seconds.
    type: float
    default: 2
  responding:
    description:
      - Hosts without facts whose SSH port accepts the connections of other hosts.
    type: list
    elements: str
    default: []
    version_added: 0.7.0
seealso:
  - module: nebula.ha.preflight_facts
  - module: nebula.ha.preflight_inventory
"""

EXAMPLES = r"""
- name: Gather host facts
  nebula.ha.preflight_facts:
    oneadmin_password: "{{ one_oneadmin_password }}"
    db_password: "{{ one_db_password }}"
    database: "{{ one_db_name }}"
    source: "{{ one_source }}"
  register: preflight_found
  ignore_unreachable: true
  any_errors_fatal: false

- name: Check the hosts
  nebula.ha.preflight_machines:
    found: "{{ dict(ansible_play_hosts_all
      | zip(ansible_play_hosts_all | map('extract', hostvars, ['preflight_found']))) }}"
  run_once: true
"""

RETURN = r"""
ansible_facts:
  description: Facts for use by the roles.
  returned: always
  type: dict
  contains:
    one_release:
      description: The OpenNebula release selected for all hosts. Empty if none could be selected.
      type: str
    one_allow_list_postponed:
      description: Whether the default of C(one_allow_list) only records, because its effect could not be checked.
      type: bool
      version_added: 0.11.0
addresses:
  description: The address of each host of the cloud, by name.
  returned: always
  type: dict
absent:
  description: The members of the cloud that the run leaves out, because they are down or are excluded front-ends.
  returned: always
  type: list
  elements: str
  version_added: 0.7.0
held:
  description: The absent hosts whose OSDs must not start before their firewall knows the new hosts.
  returned: always
  type: list
  elements: str
  version_added: 0.7.0
returned:
  description: The hosts of this run that were absent in an earlier one.
  returned: always
  type: list
  elements: str
  version_added: 0.7.0
postponed_release:
  description: The OpenNebula release whose installation waits for an absent front-end, if any.
  returned: always
  type: str
  version_added: 0.7.0
clocks_differ:
  description: Whether the clock skew exceeds the limit. That is no error while the hosts await their NTP servers.
  returned: always
  type: bool
  version_added: 0.7.0
advice:
  description: Warnings about hosts that work but could be improved.
  returned: always
  type: list
  elements: str
outdated:
  description: By host, packages of OpenNebula that are of another release.
  returned: always
  type: dict
faults:
  description: The errors found. Empty if all hosts meet the requirements.
  returned: always
  type: list
  elements: dict
  contains:
    variable:
      description: The affected variable or fact.
      type: str
    value:
      description: The invalid value. Empty for a secret.
      type: str
    host:
      description: The affected host.
      type: str
    problem:
      description: Description of the error.
      type: str
    fix:
      description: How to fix the error.
      type: str
    sentence:
      description: The complete error message.
      type: str
"""
