#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Manage hypervisor hosts in OpenNebula."""

from __future__ import annotations

DOCUMENTATION = r"""
module: host
short_description: Register a node in OpenNebula and wait until it is monitored
version_added: 0.2.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Registers a node as a host, with its drivers and its cluster, and waits until OpenNebula monitors it.
  - Registration is complete only when the host reaches the state MONITORED.
  - A host that is registered but not monitored is probed immediately, because OpenNebula retries only every few
    minutes. If the probe fails, the module fails with its error.
  - If a call gets no response, the module checks for its effect instead of repeating it.
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes.declared
attributes:
  check_mode:
    details:
      - Does not wait. If oned does not respond yet, the host is reported as added.
options:
  name:
    description:
      - Name of the host, by which the front-ends reach it over ssh.
      - Either O(name) or O(hosts) is required.
    type: str
  hosts:
    description:
      - Several hosts, which are monitored in parallel. An option that an entry omits has the module's value.
      - A failure of one host does not fail the module. It is returned in RV(errors).
    type: list
    elements: dict
    version_added: 0.6.0
    suboptions:
      name:
        description: See O(name).
        type: str
        required: true
      state:
        description: See O(state).
        type: str
        choices: [present, enabled, disabled, absent]
      vm_mad:
        description: See O(vm_mad).
        type: str
      cluster:
        description: See O(cluster).
        type: str
      reserved_memory_mb:
        description: See O(reserved_memory_mb).
        type: int
      services:
        description: See O(services).
        type: dict
        version_added: 0.9.0
      cpu_ratio:
        description: See O(cpu_ratio).
        type: float
        version_added: 0.9.0
      wait:
        description: See O(wait).
        type: float
  state:
    description:
      - V(present) registers the host and does not change whether it is enabled.
      - V(enabled) and V(disabled) register the host and set whether VMs may be scheduled on it.
      - V(absent) deletes the host. It fails if the host has VMs.
    type: str
    choices: [present, enabled, disabled, absent]
    default: present
  im_mad:
    description:
      - The monitoring driver. With V(kvm), a host keeps V(qemu), which has the same probes.
    type: str
    default: kvm
  vm_mad:
    description:
      - The virtualization driver, such as V(kvm), or V(qemu) for a host without hardware virtualization.
    type: str
    default: kvm
  cluster:
    description:
      - Name of the host's cluster. If omitted, a new host joins the default cluster and an existing host is not moved.
    type: str
  reserved_memory_mb:
    description:
      - Memory in MiB that VMs may not use. If omitted, the host's C(RESERVED_MEM) follows from O(services), or is not
        changed.
      - With O(services), V(0) does not change it either.
    type: int
    version_added: 0.5.0
  services:
    description:
      - The C(estimate) in MiB for the host's services, whether the cloud has its own C(ceph), and C(extra) MiB.
      - The computed reserve adds shares for backups and QEMU, unless the cluster's VMs need that memory.
      - Without C(ceph) and C(extra), a C(RESERVED_MEM) that was set in OpenNebula is kept.
    type: dict
    version_added: 0.9.0
  cpu_ratio:
    description:
      - How much C(CPU) of VMs the host accepts per hardware thread. If omitted or V(0), C(RESERVED_CPU) is not changed.
    type: float
    version_added: 0.9.0
  wait:
    description:
      - Seconds to wait for oned to respond, for each change to become visible, and for the host to be MONITORED.
      - V(0) does not wait for monitoring.
      - The module never waits for a disabled host to be monitored.
    type: float
    default: 60
"""

EXAMPLES = r"""
- name: Register a node without hardware virtualization
  nebula.ha.host:
    name: node1
    vm_mad: qemu

- name: Disable the node, so that it gets no new VMs
  nebula.ha.host:
    name: node1
    vm_mad: qemu
    state: disabled

- name: Register several nodes in one call
  nebula.ha.host:
    hosts:
      - name: node1
      - name: node2
        cluster: gpu
  register: registration
  failed_when: registration is failed or registration.errors | length > 0

- name: Delete the node from the zone
  nebula.ha.host:
    name: node1
    state: absent
"""

RETURN = r"""
host:
  description: The host's id, name, state, im_mad, vm_mad, cluster, vms (IDs) and error. Null if the host is absent.
  returned: success, with O(name)
  type: dict
  sample: {id: 0, name: node1, state: MONITORED, im_mad: kvm, vm_mad: qemu, cluster: default, vms: [], error: ""}
errors:
  description: The error message of each host that failed, by name.
  returned: success, with O(hosts)
  type: dict
  sample: {node2: "node2 cannot be monitored: ..."}
"""

import time
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any
from xml.etree import ElementTree

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import (
    DISABLE,
    ENABLE,
    OFFLINE,
    Client,
)
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._api.model import Host, HostState, host_dict
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import PAUSE, ChangeError, change, retry_read
from ansible_collections.nebula.ha.plugins.module_utils._placement.memory import Services
from ansible_collections.nebula.ha.plugins.module_utils._placement.reservations import (
    Load,
    Request,
    Reservations,
    parse_waiting,
    plan_reservations,
)
from ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler import parse_groups, parse_guests

# Minimum time in seconds to wait for a change to become visible. `wait: 0` only skips the wait for monitoring.
MIN_VISIBLE_TIMEOUT_S = 10.0
# As a cluster ID, -1 selects the default cluster. In check mode it also marks a host that has no ID yet.
NO_CLUSTER = NO_ID = -1
ALL = -1
ALL_OWNERS = -2
DEFAULT_CLUSTER = "default"
STATES = ["present", "enabled", "disabled", "absent"]


def format_host(host: Host | None) -> str:
    """Format the managed properties of a host for a diff."""
    if host is None:
        return ""
    status = "disabled" if host.state.disabled else "enabled"
    return f"{host.name}: im_mad {host.im_mad}, vm_mad {host.vm_mad}, cluster {host.cluster}, {status}\n"


class HostTask:
    """Bring one host to the requested state."""

    def __init__(self, module: AnsibleModule, client: Client, params: dict[str, Any], before: Host | None) -> None:
        self.module = module
        self.params = params
        self.name: str = params["name"]
        self.client = client
        self.before = self.host = before
        # The old and new values of the changed reservations.
        self.reserved: dict[str, tuple[str, str]] = {}
        self.probed = False
        self.deadline = 0.0
        # Seconds to wait for a change to become visible.
        self.timeout = max(float(params["wait"]), MIN_VISIBLE_TIMEOUT_S)

    def apply(self) -> None:
        """Apply the options, without waiting for monitoring."""
        if self.params["state"] == "absent":
            if self.before is not None:
                self.delete(self.before)
            self.host = None
            return
        self.host = self.ensure_present(self.before)
        if self.host.state.disabled and self.params["state"] == "present":
            self.module.warn(f"{self.name} is {self.host.state.name}: no VMs are scheduled on it until it is enabled.")

    @property
    def diff(self) -> tuple[str, str]:
        """The host's managed properties before and after the task."""
        old, new = ("".join(f"{key} {pair[side]}\n" for key, pair in self.reserved.items()) for side in (0, 1))
        return format_host(self.before) + old, format_host(self.host) + new

    @property
    def request(self) -> Request:
        """The reservations that the options ask for."""
        memory, services = self.params["reserved_memory_mb"], self.params["services"]
        return Request(memory, Services(**services) if services else None, self.params["cpu_ratio"] or 0)

    def find(self) -> Host | None:
        """Look up the host by name in the host pool."""
        return next((host for host in self.client.hosts() if host.name == self.name), None)

    def apply_change(
        self, action: str, call: Callable[[], None], is_visible: Callable[[Host], bool], predicted: Host
    ) -> Host:
        """Make one change and wait until it is visible. In check mode, return `predicted` instead."""
        if self.module.check_mode:
            return predicted

        def poll() -> Host | None:
            host = self.find()
            return host if host is not None and is_visible(host) else None

        description = f"{action} {self.name}"
        return change(description, call, poll, f"The change ({description}) is not visible in the zone", self.timeout)

    def find_cluster_id(self, name: str) -> int:
        """Return the ID of the named cluster. Raise ChangeError if it does not exist."""
        clusters = self.client.clusters()
        if name not in clusters:
            raise ChangeError(
                f"The zone has no cluster {name} for {self.name} (available: {', '.join(sorted(clusters))}). Create "
                f"it (onecluster create {name}), or specify an existing one."
            )
        return clusters[name]

    def ensure_present(self, before: Host | None) -> Host:
        """Register the host if needed, and set its drivers, cluster and enabled state."""
        host = self.register() if before is None else before
        im_mad, vm_mad, cluster = self.params["im_mad"], self.params["vm_mad"], self.params["cluster"]
        if (host.im_mad, im_mad) == ("qemu", "kvm"):
            # The probes are the same, and after a change a second monitoring client would run on the node.
            im_mad = host.im_mad
        if (host.im_mad, host.vm_mad) != (im_mad, vm_mad):
            host = self.apply_change(
                "changing the drivers of",
                lambda: self.client.update_host(host.id, {"IM_MAD": im_mad, "VM_MAD": vm_mad}),
                lambda now: (now.im_mad, now.vm_mad) == (im_mad, vm_mad),
                replace(host, im_mad=im_mad, vm_mad=vm_mad),
            )
        if cluster not in (None, host.cluster):
            target = self.find_cluster_id(cluster)
            host = self.apply_change(
                "moving",
                lambda: self.client.move_host(host.id, target),
                lambda now: now.cluster == cluster,
                replace(host, cluster=cluster),
            )
        if self.params["state"] == "enabled" and host.state.disabled:
            host = self.probe(host)
        if self.params["state"] == "disabled" and not host.state.disabled:
            host = self.apply_change(
                "disabling",
                lambda: self.client.set_host_status(host.id, DISABLE),
                lambda now: now.state.disabled,
                replace(host, state=HostState.DISABLED),
            )
        return host

    def reserve(self, changes: dict[str, tuple[str, str]]) -> None:
        """Change the attributes of the host's reservations, given with their old and new values."""
        host, wanted = self.host, {key: new for key, (_old, new) in changes.items()}
        if host is None or not wanted:
            return

        def is_visible(_host: Host) -> bool:
            document = self.client.info(ElementTree.fromstring, "one.host.info", host.id)
            return all(document.findtext(f"TEMPLATE/{key}") == value for key, value in wanted.items())

        self.apply_change("reserving capacity on", lambda: self.client.update_host(host.id, wanted), is_visible, host)
        self.reserved.update({key: (self.reserved.get(key, pair)[0], pair[1]) for key, pair in changes.items()})

    def register(self) -> Host:
        """Register the host."""
        im_mad, vm_mad = self.params["im_mad"], self.params["vm_mad"]
        return self.apply_change(
            "adding",
            lambda: self.client.add_host(self.name, im_mad, vm_mad, NO_CLUSTER),
            lambda now: now.name == self.name,
            Host(NO_ID, self.name, HostState.INIT, im_mad, vm_mad, self.params["cluster"] or DEFAULT_CLUSTER),
        )

    def probe(self, host: Host) -> Host:
        """Trigger an immediate probe by setting the host offline and enabling it. oned probes at once only then."""
        self.probed = True
        if host.state is not HostState.OFFLINE:
            host = self.apply_change(
                "taking offline",
                lambda: self.client.set_host_status(host.id, OFFLINE),
                lambda now: now.state is HostState.OFFLINE,
                host,
            )
        return self.apply_change(
            "enabling",
            lambda: self.client.set_host_status(host.id, ENABLE),
            lambda now: not now.state.disabled,
            replace(host, state=HostState.INIT),
        )

    def check_monitoring(self) -> bool:
        """Return whether the wait for monitoring is over, triggering a probe if needed."""
        host = self.host
        if host is None or self.params["wait"] <= 0 or host.state.monitored or host.state.disabled:
            return True
        self.deadline = self.deadline or time.monotonic() + self.params["wait"]
        if host.state.failed and self.probed:
            raise ChangeError(
                f"{self.name} cannot be monitored: {host.error or 'OpenNebula reports no reason'}. On the leader, "
                f"check that 'ssh {self.name} true' works as oneadmin and read /var/log/one/monitor.log, then run "
                "this again."
            )
        if not self.probed and (self.before is not None or host.state.failed):
            host = self.host = self.probe(host)
        if not self.module.check_mode and time.monotonic() >= self.deadline:
            raise ChangeError(
                f"{self.name} is {host.state.name} after {self.params['wait']:g} s, not MONITORED. Check that "
                f"oned.conf and monitord.conf define its drivers ({host.im_mad}, {host.vm_mad}) and read "
                "/var/log/one/monitor.log on the leader, then run this again."
            )
        return bool(self.module.check_mode)

    def delete(self, host: Host) -> None:
        """Delete the host. Raise ChangeError if it has VMs."""
        if host.vms:
            advice = "migrate them to another host (onevm migrate --live) or terminate them"
            if host.state.failed:
                advice = (
                    f"make sure that {self.name} is powered off, then start them on another host with the same shared "
                    f"storage (onevm migrate {host.vms[0]} HOST) or delete them (onevm recover --delete)"
                )
            raise ChangeError(
                f"{self.name} still has VMs ({', '.join(map(str, host.vms))}): {advice}, then run this again."
            )
        if not self.module.check_mode:
            change(
                f"deleting {self.name}",
                lambda: self.client.delete_host(host.id),
                lambda: True if self.find() is None else None,
                f"{self.name} is still in the zone",
                self.timeout,
            )


def plan(client: Client, tasks: list[HostTask]) -> Reservations:
    """Plan the hosts' reservations from the zone's current state."""

    def read_load() -> Load:
        vms = client.call("one.vmpool.infoextended", ALL_OWNERS, ALL, ALL, ALL)
        groups = parse_groups(client.call("one.vmgrouppool.info", ALL_OWNERS, ALL, ALL))
        return Load(parse_guests(vms, stopped=True), groups, parse_waiting(vms))

    requests = {task.name: task.request for task in tasks}
    return plan_reservations(client.call("one.hostpool.info"), client.call("one.clusterpool.info"), requests, read_load)


def converge(tasks: list[HostTask], read_pool: Callable[[], dict[str, Host]]) -> dict[str, str]:
    """Change the hosts one by one, then wait for all of them together. Return the errors by host name."""
    errors: dict[str, str] = {}

    def attempt(task: HostTask, step: Callable[[], bool | None]) -> bool:
        started = time.monotonic()
        try:
            return bool(step())
        except ChangeError as error:
            errors[task.name] = str(error)
            if time.monotonic() - started >= task.timeout:
                # The zone accepts no writes, so the full timeout is not spent again on every host.
                for other in tasks:
                    other.timeout = MIN_VISIBLE_TIMEOUT_S
            return True

    def reserve() -> dict[str, str]:
        own = [task for task in tasks if task.host and task.name not in errors and task.request != Request()]
        found = retry_read(own[0].module, partial(plan, own[0].client, own), own[0].timeout) if own else None
        if found is None:
            return {}
        for task in own:
            attempt(task, partial(task.reserve, found.changes.get(task.name, {})))
        return found.warnings

    for task in tasks:
        attempt(task, task.apply)
    unmonitored = any(task.host and not task.host.state.monitored for task in tasks)
    warnings = reserve()
    waiting = [task for task in tasks if task.name not in errors]
    while True:
        waiting = [task for task in waiting if not attempt(task, task.check_monitoring)]
        if not waiting:
            break
        time.sleep(PAUSE)
        pool = read_pool()
        for task in waiting:
            task.host = pool.get(task.name, task.host)
    # The size of a new host is known only now.
    for _name, warning in sorted((reserve() if unmonitored else warnings).items()):
        tasks[0].module.warn(warning)
    return errors


def run(module: AnsibleModule, client: Client) -> None:
    """Bring the hosts to the requested state and exit the module."""
    single = module.params["hosts"] is None
    entries = [
        {**module.params, **{option: value for option, value in entry.items() if value is not None}}
        for entry in ([{}] if single else module.params["hosts"])
    ]
    timeout = max([MIN_VISIBLE_TIMEOUT_S, *(entry["wait"] for entry in entries)])

    def read_pool() -> dict[str, Host]:
        return {host.name: host for host in retry_read(module, client.hosts, timeout) or ()}

    pool = read_pool()
    tasks = [HostTask(module, client, entry, pool.get(entry["name"])) for entry in entries]
    errors = converge(tasks, read_pool)
    before, after = ("".join(task.diff[side] for task in tasks) for side in (0, 1))
    result = {
        "changed": before != after or any(task.probed for task in tasks),
        "diff": {"before": before, "after": after},
    }
    if not single:
        module.exit_json(errors=errors, **result)
    if errors:
        raise ChangeError(errors[tasks[0].name])
    module.exit_json(host=None if tasks[0].host is None else host_dict(tasks[0].host), **result)


def main() -> None:
    """Check the parameters, then run."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "name": {"type": "str"},
            "hosts": {
                "type": "list",
                "elements": "dict",
                "options": {
                    "name": {"type": "str", "required": True},
                    "state": {"type": "str", "choices": STATES},
                    "vm_mad": {"type": "str"},
                    "cluster": {"type": "str"},
                    "reserved_memory_mb": {"type": "int"},
                    "services": {"type": "dict"},
                    "cpu_ratio": {"type": "float"},
                    "wait": {"type": "float"},
                },
            },
            "state": {"type": "str", "choices": STATES, "default": "present"},
            "im_mad": {"type": "str", "default": "kvm"},
            "vm_mad": {"type": "str", "default": "kvm"},
            "cluster": {"type": "str"},
            "reserved_memory_mb": {"type": "int"},
            "services": {"type": "dict"},
            "cpu_ratio": {"type": "float"},
            "wait": {"type": "float", "default": 60},
        },
        mutually_exclusive=[("name", "hosts")],
        required_one_of=[("name", "hosts")],
        supports_check_mode=True,
    )
    run_task(module, lambda client: run(module, client))


if __name__ == "__main__":
    main()
