#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Manage the declared datastores, virtual networks, images, VM groups and templates of a zone."""

from __future__ import annotations

DOCUMENTATION = r"""
module: resources
short_description: Manage the datastores, virtual networks, images, VM groups and templates of a zone
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Creates missing resources and updates attributes that differ. Undeclared resources and attributes are kept.
  - The resources belong to oneadmin. Other users' resources of the same name are ignored.
  - Attributes are named as in OpenNebula's documentation. A repeatable attribute, such as C(NIC), takes a list.
  - C(PERMISSIONS) are the three digits of C(onevnet chmod). An image also takes the name of a C(DATASTORE).
  - Address ranges are added, enlarged and updated, but never shrunk or removed.
  - Roles of a VM group are added and updated, but never removed. A change that OpenNebula refuses because the role or
    group has VMs causes a warning.
  - The source, size, type, format and persistence of an image apply only when it is created.
  - A resource that fails does not stop the others, except those that refer to it. The task fails at the end.
  - An image or a network whose driver failed at creation is deleted and created again.
  - Passwords, keys, tokens and scripts are masked in diffs and messages.
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes
attributes:
  check_mode:
    support: full
  diff_mode:
    support: full
  idempotent:
    support: full
options:
  datastores:
    description: Datastores by name, each with its attributes.
    type: dict
    default: {}
  networks:
    description: Virtual networks by name, each with its attributes.
    type: dict
    default: {}
  images:
    description: Images by name, each with its attributes.
    type: dict
    default: {}
  vm_groups:
    description: VM groups by name, each with its attributes. A role's host rules take host names or IDs.
    type: dict
    default: {}
  templates:
    description: Templates by name, each with its attributes.
    type: dict
    default: {}
  wait:
    description: Seconds to wait for oned to respond, and again for each change to become visible.
    type: float
    default: 30
  default_datastore:
    description: The datastore of new images that do not name one.
    type: str
    default: default
  image_wait:
    description: Seconds to wait for new images to become ready, which may include a download.
    type: float
    default: 3600
notes:
  - M(community.general.one_vnet) and related modules need pyone, which Debian does not package, and report every
    network as changed in check mode.
"""

EXAMPLES = r"""
- name: Create the resources for a first VM
  nebula.ha.resources:
    networks:
      lan:
        VN_MAD: bridge
        BRIDGE: br0
        AR: {TYPE: IP4, IP: 192.0.2.100, SIZE: 50}
    images:
      debian:
        PATH: https://images.example.org/debian-12-genericcloud-amd64.qcow2
    templates:
      small:
        CPU: 1
        MEMORY: 1024
        DISK: {IMAGE: debian}
        NIC: {NETWORK: lan}
"""

RETURN = r"""
made:
  description: The resources that were created, such as C(image debian).
  returned: success
  type: list
  elements: str
updated:
  description: The resources that were updated.
  returned: success
  type: list
  elements: str
failures:
  description: One message for each resource that failed or was skipped.
  returned: unless the parameters are invalid or the zone cannot be queried
  type: list
  elements: str
"""

import time
from contextlib import contextmanager
from typing import Any, Callable, Dict, Iterator, List, Optional, Tuple
from xml.etree import ElementTree

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import MERGE, Client
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import connection_spec, run_task
from ansible_collections.nebula.ha.plugins.module_utils._api.writer import ChangeError, change, retry_read
from ansible_collections.nebula.ha.plugins.module_utils._inventory.errors import InvalidValueError
from ansible_collections.nebula.ha.plugins.module_utils._punctuation import end_sentence
from ansible_collections.nebula.ha.plugins.module_utils._resources.address_ranges import plan_ranges
from ansible_collections.nebula.ha.plugins.module_utils._resources.attributes import get_string
from ansible_collections.nebula.ha.plugins.module_utils._resources.comparison import (
    DATASTORE,
    ERROR,
    KINDS,
    PERMISSIONS,
    Attributes,
    Kind,
    Resource,
    bits,
    declared,
    display,
    find_image_drift,
    is_failed_creation,
    list_dependencies,
    parse,
    parse_one,
    select_updates,
    template,
)
from ansible_collections.nebula.ha.plugins.module_utils._resources.networks import find_vlan_conflict
from ansible_collections.nebula.ha.plugins.module_utils._resources.secret_attributes import MASK, redact_message
from ansible_collections.nebula.ha.plugins.module_utils._resources.vm_group_plan import (
    RoleChange,
    add_group_owner,
    has_role,
    plan_group,
    resolve_hosts,
)
from ansible_collections.nebula.ha.plugins.module_utils._resources.vm_group_reader import ROLE, declared_groups

ONEADMIN = 0
DEFAULT_DATASTORE = "default"
# Longest polling interval, in seconds.
PAUSE = 2.0


class UnloggedModule(AnsibleModule):
    """A module that keeps its parameters out of the host's journal.

    Secrets are nested in free-form options. With no_log, Ansible would mask every name and number in the result too.
    """

    def log(self, msg: str, log_args: Optional[Dict[str, Any]] = None) -> None:
        """Discard the message."""


class Report:
    """The changes and failures of one run."""

    def __init__(self) -> None:
        self.made: List[str] = []
        self.updated: List[str] = []
        self.diff: List[Dict[str, str]] = []
        # Messages by resource, such as "image debian".
        self.failures: Dict[str, str] = {}

    def add_diff(self, title: str, before: Attributes, after: Attributes) -> None:
        """Record a diff. The two masks differ, so that a change to a secret alone is visible."""
        texts = {"before": display(before), "after": display(after, f"{MASK} (as declared)") or "\n"}
        self.diff.append({"before_header": title, "after_header": title, **texts})


class Reconciler:
    """Bring the resources of one kind to their declared state."""

    def __init__(self, module: AnsibleModule, client: Client, kind: Kind, report: Report) -> None:
        self.module = module
        self.client = client
        self.kind = kind
        self.report = report
        self.timeout: float = module.params["wait"]

    def run(self, resources: Dict[str, Attributes]) -> None:
        """Create what is missing, then update everything, because oned alters some attributes at creation."""
        pool = retry_read(self.module, self.read_pool, self.timeout) or {}
        for name, wanted in resources.items():
            with self.isolate(name):
                self.require_dependencies(name, wanted)
                if name in pool and self.delete_failed_creation(pool[name]):
                    del pool[name]
                if name not in pool:
                    self.create(name, wanted)
        if not self.module.check_mode:
            pool = self.wait_until_ready([name for name in resources if not self.has_failed(name)])
        for name, wanted in resources.items():
            if name in pool and not self.has_failed(name):
                with self.isolate(name):
                    self.update(pool[name].id, wanted)

    @contextmanager
    def isolate(self, name: str) -> Iterator[None]:
        """Record the failure of one resource, and continue with the next."""
        try:
            yield
        except ChangeError as error:
            self.fail(name, str(error))

    def fail(self, name: str, message: str) -> None:
        """Record a failure."""
        self.report.failures[f"{self.kind.word} {name}"] = message

    def has_failed(self, name: str) -> bool:
        """Return whether a resource has failed in this run."""
        return f"{self.kind.word} {name}" in self.report.failures

    def require_dependencies(self, name: str, wanted: Attributes) -> None:
        """Skip a resource that refers to a failed one. An existing template thus keeps its working image."""
        needed = list_dependencies(self.kind, wanted, self.module.params["default_datastore"])
        if failed := [title for title in needed if title in self.report.failures]:
            raise ChangeError(f"The {self.kind.word} {name} was skipped: it needs the {' and the '.join(failed)}.")

    def delete_failed_creation(self, found: Resource) -> bool:
        """Delete what a failed creation has left, because OpenNebula cannot retry one. Return whether it did."""
        if found.state != ERROR or not is_failed_creation(self.kind, self.read(found.id)):
            return False
        self.write(found.name, "delete", [found.id], lambda: "still lists it" if found.name in self.read_pool() else "")
        return True

    def read_pool(self) -> Dict[str, Resource]:
        """Fetch oneadmin's resources by name."""
        kind = self.kind
        found = self.client.pool(lambda text: parse(kind, text), f"one.{kind.calls}pool.info", kind.owned)
        return {resource.name: resource for resource in found if resource.owner == ONEADMIN}

    def read(self, resource_id: int) -> Resource:
        """Fetch one resource with its secrets decrypted."""
        kind = self.kind
        return self.client.info(
            lambda text: parse_one(kind, text), f"one.{kind.calls}.info", resource_id, *kind.decrypt
        )

    def create(self, name: str, wanted: Attributes) -> None:
        """Create a resource, and report it once oned has accepted it."""
        title = f"{self.kind.word} {name}"
        if not self.module.check_mode:
            self.allocate(name, wanted)
        self.report.made.append(title)
        self.report.add_diff(title, {}, wanted)

    def allocate(self, name: str, wanted: Attributes) -> None:
        """Send a new resource to oned."""
        apart = (PERMISSIONS, DATASTORE) if self.kind.copied else (PERMISSIONS,)
        text = template({"NAME": [name], **{key: wanted[key] for key in wanted if key not in apart}})
        place = self.find_datastore(name, wanted) if self.kind.copied else self.kind.place
        self.write(name, "allocate", [text, *place], lambda: "" if name in self.read_pool() else "does not list it")

    def find_datastore(self, image_name: str, image: Attributes) -> Tuple[int, bool]:
        """Return the ID of an image's datastore, and whether to skip oned's check of its capacity.

        A new zone takes its datastores for full until their first probe, five minutes after its start.
        """
        name = get_string(image, DATASTORE) or self.module.params["default_datastore"]
        datastores = {datastore.name: datastore.id for datastore in self.client.datastores()}
        if name not in datastores:
            raise ChangeError(
                f"The zone has no datastore {name} (it has: {', '.join(datastores)}): "
                f"correct DATASTORE of the image {image_name}."
            )
        return datastores[name], self.read_datastore(datastores[name]).findtext("TOTAL_MB") == "0"

    def read_datastore(self, datastore_id: int) -> ElementTree.Element:
        """Fetch a datastore's document."""
        return self.client.info(ElementTree.fromstring, "one.datastore.info", datastore_id)

    def require_empty(self, datastore: Resource) -> None:
        """Refuse to change the driver of a datastore that has images, which the new driver would not find."""
        if images := [item.text or "" for item in self.read_datastore(datastore.id).iterfind("IMAGES/ID")]:
            raise ChangeError(
                f"Cannot change the driver of the datastore {datastore.name}, which has the images "
                f"{', '.join(images)}. Declare a datastore with another name; for Ceph, set one_ceph_datastore."
            )

    def update(self, resource_id: int, wanted: Attributes) -> None:
        """Apply all differences. Permissions come last, so that users get access to a finished resource."""
        found = retry_read(self.module, lambda: self.read(resource_id), self.timeout)
        if found is None:
            return
        is_network = self.kind is KINDS["networks"]
        if is_network and (conflict := find_vlan_conflict(wanted, found.properties)):
            raise ChangeError(
                f"Cannot update the virtual network {found.name}: {conflict}. Restore the declaration, "
                f"or delete the network (onevnet delete {found.id}) and run this again."
            )
        if self.kind.copied and (drift := find_image_drift(wanted, found)):
            self.module.warn(
                f"The image {found.name} differs from its declaration in {', '.join(drift)}, which is applied only at "
                f"creation. Declare an image with a new name, or match the output of: oneimage show {found.id}"
            )
        self.update_attributes(found, wanted)
        if is_network and found.state not in self.kind.pending:
            self.update_ranges(found, wanted)
        self.update_permissions(found, get_string(wanted, PERMISSIONS) or found.permissions)

    def update_attributes(self, found: Resource, wanted: Attributes) -> None:
        """Merge the attributes that differ into the template."""
        changes = select_updates(self.kind, wanted, found.attributes)

        def verify() -> str:
            stored = self.read(found.id).attributes
            values = [
                display({key: stored.get(key, [])}).strip() or f"no {key}"
                for key in select_updates(self.kind, changes, stored)
            ]
            advice = "If oned derives the value from oned.conf or discards it, remove it from the declaration"
            return f"stores {', '.join(values)}. {advice}" if values else ""

        if self.kind is KINDS["datastores"] and "DS_MAD" in changes:
            self.require_empty(found)
        if changes:
            self.record(found, "", {key: found.attributes.get(key, []) for key in changes}, changes)
            self.write(found.name, "update", [found.id, template(changes), MERGE], verify)

    def update_ranges(self, found: Resource, wanted: Attributes) -> None:
        """Update and add address ranges, one per call."""
        plan = plan_ranges(found.id, wanted, found.ranges)
        for warning in plan.warnings:
            self.module.warn(f"Virtual network {found.name}: {warning}")
        steps = [*plan.update, *(({}, new) for new in plan.add)]
        for done, (before, after) in enumerate(steps, 1):

            def verify(remaining: int = len(steps) - done) -> str:
                rest = plan_ranges(found.id, wanted, self.read(found.id).ranges)
                return "does not store the range as declared" if len(rest.add) + len(rest.update) > remaining else ""

            self.record(found, "address ranges of the ", {"AR": [before] if before else []}, {"AR": [after]})
            self.write(found.name, "update_ar" if before else "add_ar", [found.id, template({"AR": [after]})], verify)

    def update_permissions(self, found: Resource, mode: str) -> None:
        """Change the permissions if they differ."""

        def verify() -> str:
            stored = self.read(found.id).permissions
            return "" if stored == mode else f"stores the permissions {stored}"

        if mode != found.permissions:
            self.record(found, "permissions of the ", {PERMISSIONS: [found.permissions]}, {PERMISSIONS: [mode]})
            self.write(found.name, "chmod", [found.id, *bits(mode)], verify)

    def record(self, found: Resource, part: str, before: Attributes, after: Attributes) -> None:
        """Report an update, unless it only completes the creation of the resource."""
        title = f"{self.kind.word} {found.name}"
        if title not in self.report.made:
            self.report.add_diff(title, before, after)
            if part + title not in self.report.updated:
                self.report.updated.append(part + title)

    def write(self, name: str, verb: str, arguments: List[Any], verify: Callable[[], str]) -> None:
        """Make one call, except in check mode, and wait until `verify` no longer describes a mismatch."""
        if self.module.check_mode:
            return
        method = f"one.{self.kind.calls}.{verb}"
        request = f"{method} for the {self.kind.word} {name}"
        accepted, mismatch = False, ""

        def call() -> None:
            nonlocal accepted
            self.client.call(method, *arguments)
            accepted = True

        def poll() -> Optional[bool]:
            nonlocal mismatch
            mismatch = ""  # Stays empty if oned stops responding.
            mismatch = verify()
            return None if mismatch else True

        try:
            change(request, call, poll, f"The result of {request} is unknown", self.timeout)
        except ChangeError:
            if not (accepted and mismatch):
                raise
            raise ChangeError(f"oned accepted {request}, but after {self.timeout:g} s it {mismatch}.") from None

    def wait_until_ready(self, names: List[str]) -> Dict[str, Resource]:
        """Return the pool once the drivers have finished. A network has no address ranges until then."""
        kind, started = self.kind, time.monotonic()
        timeout = self.module.params["image_wait"] if kind.copied else self.timeout
        command = f"one{kind.tag.lower()}"
        while True:
            pool = retry_read(self.module, self.read_pool, self.timeout) or {}
            pending = [name for name in names if name not in pool or pool[name].state in kind.pending]
            elapsed = time.monotonic() - started
            if not pending or elapsed > timeout:
                break
            time.sleep(min(PAUSE, 0.1 + elapsed))
        for name in names:
            if name in pending:
                self.fail(
                    name,
                    f"Timed out after {timeout:g} s waiting for the {kind.word} {name} to become ready. "
                    f"Check the state with {command} list, and run this again later.",
                )
            elif pool[name].state == ERROR:
                found = self.read(pool[name].id)
                cause = get_string(found.attributes, "ERROR") or "OpenNebula gives no reason"
                delete = "" if is_failed_creation(kind, found) else f", delete it ({command} delete {found.id})"
                self.fail(
                    name,
                    f"The {kind.word} {name} is in state ERROR: {cause.rstrip('.')}. "
                    f"Fix the cause{delete} and run this again.",
                )
        return pool


class GroupReconciler(Reconciler):
    """Bring VM groups to their declared state. Roles have their own calls."""

    def run(self, resources: Dict[str, Attributes]) -> None:
        """Resolve host names, then reconcile. In check mode, new nodes have not been registered."""
        hosts = {host.name: host.id for host in retry_read(self.module, self.client.hosts, self.timeout) or ()}
        resolved = {}
        for name, group in resources.items():
            try:
                resolved[name] = resolve_hosts(group, hosts, strict=not self.module.check_mode)
            except InvalidValueError as error:
                self.fail(name, f"Cannot apply the VM group {name}: {error}.")
        super().run(resolved)

    def update_attributes(self, found: Resource, wanted: Attributes) -> None:
        """Update the roles and the template, as far as the group's VMs allow."""
        plan = plan_group(wanted, found)
        for warning in plan.warnings:
            self.module.warn(f"VM group {found.name}: {warning}")
        for role in plan.before:
            self.update_role(found, role)
        if plan.update_template:
            super().update_attributes(found, wanted)
        for role in plan.after:
            self.update_role(found, role)

    def update_role(self, found: Resource, role: RoleChange) -> None:
        """Add or update one role."""
        before, after = role

        def verify() -> str:
            return (
                "" if has_role(self.read(found.id), after) else f"does not store the role {after['NAME']} as declared"
            )

        self.record(found, "roles of the ", {ROLE: [before] if before else []}, {ROLE: [{**before, **after}]})
        verb, ids = ("roleupdate", [found.id, int(before["ID"])]) if before else ("roleadd", [found.id])
        self.write(found.name, verb, [*ids, template({ROLE: [after]})], verify)


def reconcile(module: AnsibleModule, client: Client, wanted: Dict[str, Dict[str, Attributes]]) -> None:
    """Reconcile all kinds in dependency order, and exit."""
    report = Report()
    templates = {
        name: add_group_owner(item, wanted["vm_groups"], ONEADMIN) for name, item in wanted["templates"].items()
    }
    for kind, resources in {**wanted, "templates": templates}.items():
        if resources:
            reconciler = GroupReconciler if kind == "vm_groups" else Reconciler
            reconciler(module, client, KINDS[kind], report).run(resources)
    everything = [item for resources in wanted.values() for item in resources.values()]
    failures = [redact_message(message, everything) for message in report.failures.values()]
    result = {"changed": bool(report.diff), "made": report.made, "updated": report.updated, "diff": report.diff}
    if failures:
        module.fail_json(msg="\n".join(failures), failures=failures, **result)
    module.exit_json(failures=[], **result)


def main() -> None:
    """Validate the parameters, then run."""
    module = UnloggedModule(
        argument_spec={
            **connection_spec(),
            **{name: {"type": "dict", "default": {}} for name in KINDS},
            "wait": {"type": "float", "default": 30},
            "default_datastore": {"type": "str", "default": DEFAULT_DATASTORE},
            "image_wait": {"type": "float", "default": 3600},
        },
        supports_check_mode=True,
    )
    errors, wanted = [], {}
    for name in KINDS:
        read = declared_groups if name == "vm_groups" else declared
        try:
            # Removed from the parameters, which Ansible returns with the result and prints with -vvv.
            wanted[name] = read(module.params.pop(name))
        except InvalidValueError as unfit:
            errors.append(end_sentence(f"{name}: {unfit}"))
    run_task(module, lambda client: reconcile(module, client, wanted), "\n".join(errors))


if __name__ == "__main__":
    main()
