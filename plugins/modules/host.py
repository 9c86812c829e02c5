#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Manage a hypervisor host in OpenNebula."""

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
  - nebula.ha.attributes
attributes:
  check_mode:
    support: full
    details:
      - Does not wait. If oned does not respond yet, the host is reported as added.
  diff_mode:
    support: full
  idempotent:
    support: full
options:
  name:
    description:
      - Name of the host, by which the front-ends reach it over ssh.
    type: str
    required: true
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
      - The monitoring driver.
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
      - Memory in MiB that VMs may not use. If omitted, the host's C(RESERVED_MEM) is not changed.
    type: int
    version_added: 0.5.0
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

- name: Delete the node from the zone
  nebula.ha.host:
    name: node1
    state: absent
"""

RETURN = r"""
host:
  description: The host's id, name, state, im_mad, vm_mad, cluster, vms (IDs) and error. Null if the host is absent.
  returned: success
  type: dict
  sample: {id: 0, name: node1, state: MONITORED, im_mad: kvm, vm_mad: qemu, cluster: default, vms: [], error: ""}
"""

import time
from dataclasses import replace
from typing import Any, Callable, Dict, Optional, Tuple
from xml.etree import ElementTree

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils.opennebula.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils.zone.client import (
    DISABLE,
    ENABLE,
    OFFLINE,
    Client,
)
from ansible_collections.nebula.ha.plugins.module_utils.zone.model import Host, HostState, host_dict
from ansible_collections.nebula.ha.plugins.module_utils.zone.writer import PAUSE, ChangeError, change, first_look

# Minimum time in seconds to wait for a change to become visible. `wait: 0` only skips the wait for monitoring.
MIN_VISIBLE_TIMEOUT_S = 10.0
# As a cluster ID, -1 selects the default cluster. In check mode it also marks a host that has no ID yet.
NO_CLUSTER = NO_ID = -1
DEFAULT_CLUSTER = "default"


def format_host(host: Optional[Host]) -> str:
    """Format the managed properties of a host for a diff."""
    if host is None:
        return ""
    status = "disabled" if host.state.disabled else "enabled"
    return f"{host.name}: im_mad {host.im_mad}, vm_mad {host.vm_mad}, cluster {host.cluster}, {status}\n"


class HostTask:
    """Bring one host to the requested state."""

    def __init__(self, module: AnsibleModule, client: Client) -> None:
        self.module = module
        self.params: Dict[str, Any] = module.params
        self.name: str = module.params["name"]
        self.client = client
        self.probed = False

    def run(self) -> None:
        """Apply the `state` option and exit the module."""
        before = first_look(self.module, self.find, self.timeout)
        reserved = ("", "")
        if self.params["state"] == "absent":
            after = None
            if before is not None:
                self.delete(before)
        else:
            present = self.ensure_present(before)
            reserved = self.reserve_memory(present)
            after = self.wait_until_monitored(present, before is not None)
        diff = {"before": format_host(before) + reserved[0], "after": format_host(after) + reserved[1]}
        self.module.exit_json(
            changed=diff["before"] != diff["after"] or self.probed,
            host=None if after is None else host_dict(after),
            diff=diff,
        )

    def find(self) -> Optional[Host]:
        """Look up the host by name in the host pool."""
        return next((host for host in self.client.hosts() if host.name == self.name), None)

    @property
    def timeout(self) -> float:
        """Seconds to wait for a change to become visible."""
        return max(float(self.params["wait"]), MIN_VISIBLE_TIMEOUT_S)

    def apply_change(
        self, action: str, call: Callable[[], None], is_visible: Callable[[Host], bool], predicted: Host
    ) -> Host:
        """Make one change and wait until it is visible. In check mode, return `predicted` instead."""
        if self.module.check_mode:
            return predicted

        def poll() -> Optional[Host]:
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

    def ensure_present(self, before: Optional[Host]) -> Host:
        """Register the host if needed, and set its drivers, cluster and enabled state."""
        host = self.register() if before is None else before
        im_mad, vm_mad, cluster = self.params["im_mad"], self.params["vm_mad"], self.params["cluster"]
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

    def reserve_memory(self, host: Host) -> Tuple[str, str]:
        """Set RESERVED_MEM, which is in KiB. Return its old and new value as lines of a diff."""
        if self.params["reserved_memory_mb"] is None:
            return "", ""
        wanted = str(self.params["reserved_memory_mb"] * 1024)

        def read() -> str:
            document = self.client.info(ElementTree.fromstring, "one.host.info", host.id)
            return document.findtext("TEMPLATE/RESERVED_MEM") or ""

        old = "" if host.id == NO_ID else first_look(self.module, read, self.timeout)
        if old != wanted:
            self.apply_change(
                "reserving memory on",
                lambda: self.client.update_host(host.id, {"RESERVED_MEM": wanted}),
                lambda _now: read() == wanted,
                host,
            )
        return f"RESERVED_MEM {old}\n", f"RESERVED_MEM {wanted}\n"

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

    def wait_until_monitored(self, host: Host, existed: bool) -> Host:
        """Wait until the host is monitored, triggering a probe if needed."""
        deadline = time.monotonic() + self.params["wait"]
        if host.state.disabled and self.params["state"] == "present":
            self.module.warn(f"{self.name} is {host.state.name}: no VMs are scheduled on it until it is enabled.")
        while self.params["wait"] > 0 and not (host.state.monitored or host.state.disabled):
            if host.state.failed and self.probed:
                raise ChangeError(
                    f"{self.name} cannot be monitored: {host.error or 'OpenNebula reports no reason'}. On the leader, "
                    f"check that 'ssh {self.name} true' works as oneadmin and read /var/log/one/monitor.log, then run "
                    "this again."
                )
            if not self.probed and (existed or host.state.failed):
                host = self.probe(host)
            if self.module.check_mode:
                break
            if time.monotonic() >= deadline:
                raise ChangeError(
                    f"{self.name} is {host.state.name} after {self.params['wait']:g} s, not MONITORED. Check that "
                    f"oned.conf and monitord.conf define its drivers ({host.im_mad}, {host.vm_mad}) and read "
                    "/var/log/one/monitor.log on the leader, then run this again."
                )
            time.sleep(PAUSE)
            host = self.find() or host
        return host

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


def main() -> None:
    """Check the parameters, then run."""
    module = AnsibleModule(
        argument_spec={
            **connection_spec(),
            "name": {"type": "str", "required": True},
            "state": {"type": "str", "choices": ["present", "enabled", "disabled", "absent"], "default": "present"},
            "im_mad": {"type": "str", "default": "kvm"},
            "vm_mad": {"type": "str", "default": "kvm"},
            "cluster": {"type": "str"},
            "reserved_memory_mb": {"type": "int"},
            "wait": {"type": "float", "default": 60},
        },
        supports_check_mode=True,
    )
    run_task(module, lambda client: HostTask(module, client).run())


if __name__ == "__main__":
    main()
