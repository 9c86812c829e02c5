# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The service nebula-vm-filter-sync: send the zone's networks to the nodes, and their drops to the VMs' owners."""

from __future__ import annotations

import argparse
import json
import time
from collections.abc import Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import asdict
from pathlib import Path
from xml.etree.ElementTree import Element, ParseError, fromstring

from ...module_utils._api.client import ALL_OWNERS, MERGE, CallError, Client, CredentialsError, read_session
from ...module_utils._api.model import template_text
from ...module_utils._opennebula.paths import LEADER_MARKER, ONE_AUTH
from ..lib import resident, ssh
from ..lib.journal import WARNING, log
from ..lib.refusals import logging_refusal
from .drops import PREFIX
from .zone import read_zone

COMMAND = "sudo -n /usr/local/sbin/nebula-vm-filter sync"
# Each new lease changes the network pool, so only that is polled. A VM needs longer than this to boot.
POLL_S = 5.0
FULL_POLL_S = 60.0
TIMEOUT_S = 30.0
ALL = -1
ADMINISTRATORS = 0


def exchange(node: str, zone: str) -> dict[str, str]:
    """Send the zone to a node, and return the node's message for each VM."""
    done = ssh.run(node, COMMAND, TIMEOUT_S, stdin=zone)
    if done is None or done.returncode:
        raise OSError(done.stderr.strip() if done else "timed out")
    return dict(json.loads(done.stdout))


class Publisher:
    """Keep the nodes current. One that does not respond delays no other."""

    def __init__(self, oned: Client, nodes: Sequence[str]) -> None:
        self._oned, self._nodes = oned, nodes
        self._workers = ThreadPoolExecutor(len(nodes) or 1)
        self._networks = self._zone = ""
        self._next_full_poll = float("-inf")
        self._unsettled = False
        self._sent: dict[str, str] = {}
        self._exchanges: dict[str, Future[dict[str, str]]] = {}
        self._reports: dict[str, dict[str, str]] = {}
        # The message of each VM. An owner who has dismissed one does not get it again.
        self._told: dict[str, str] = {}

    def poll(self, now: float) -> None:
        """Read what may have changed, start the exchanges that are due, and pass on the results of earlier ones."""
        networks = self._oned.call("one.vnpool.info", ALL_OWNERS, ALL, ALL)
        full, changed = now >= self._next_full_poll, networks != self._networks
        if full or changed or self._unsettled:
            self._read(networks)
        # oned stores a lease before its VM, and the VM before its virtual router lists it.
        self._networks, self._unsettled = networks, changed
        if full:
            self._next_full_poll, self._sent = now + FULL_POLL_S, {}
        for node in self._nodes:
            self._advance(node)
        if len(self._reports) == len(self._nodes):
            self._tell({vm: text for report in self._reports.values() for vm, text in report.items()})

    def _fetch(self, method: str, *arguments: object) -> Element:
        return fromstring(self._oned.call(method, *arguments))

    def _read(self, pool: str) -> None:
        networks = {int(one.findtext("ID", "")): one for one in fromstring(pool)}
        routed = [number for number, one in networks.items() if one.findall("VROUTERS/ID")]
        networks.update({number: self._fetch("one.vn.info", number, False) for number in routed})
        routers = list(self._fetch("one.vrouterpool.info", ALL_OWNERS, ALL, ALL)) if routed else []
        vms = self._fetch("one.vmpool.info", ALL_OWNERS, ALL, ALL, ALL)
        administrators = {one.text or "" for one in self._fetch("one.group.info", ADMINISTRATORS).findall("USERS/ID")}
        self._zone = json.dumps(asdict(read_zone(networks.values(), vms, routers, administrators)))
        errors = {vm.findtext("ID", ""): vm.findtext("USER_TEMPLATE/ERROR", "") for vm in vms}
        self._told.update({vm: error for vm, error in errors.items() if error.startswith(PREFIX)})

    def _advance(self, node: str) -> None:
        if node in self._exchanges and self._exchanges[node].done():
            try:
                self._reports[node] = self._exchanges.pop(node).result()
            except (OSError, ValueError) as error:
                self._reports[node] = {}
                log(f"Cannot update the VM filter of {node}: {error}", WARNING)
        if node not in self._exchanges and self._sent.get(node) != self._zone:
            self._sent[node] = self._zone
            self._exchanges[node] = self._workers.submit(exchange, node, self._zone)

    def _tell(self, messages: Mapping[str, str]) -> None:
        """Set and clear the VMs' attribute ERROR, which the web interfaces show. Never clear another error."""
        for vm in {vm for vm, _text in messages.items() ^ self._told.items()}:
            record = self._fetch("one.vmpool.info", ALL_OWNERS, int(vm), int(vm), ALL)
            with logging_refusal(f"Cannot update the message of VM {vm}"):
                if vm in messages or record.findtext(f"VM[ID='{vm}']/USER_TEMPLATE/ERROR", "").startswith(PREFIX):
                    self._oned.call("one.vm.update", int(vm), template_text({"ERROR": messages.get(vm, "")}), MERGE)
        self._told = dict(messages)


def main(arguments: Sequence[str]) -> int:
    """Run on every front-end, and act on the leader."""
    parser = argparse.ArgumentParser(prog="nebula-vm-filter-sync", description=__doc__)
    parser.add_argument("endpoint")
    parser.add_argument("nodes", nargs="*")
    options = parser.parse_args(arguments)
    oned = Client(options.endpoint, "", TIMEOUT_S)
    resident.start(limit_s=600)
    while True:
        resident.beat()
        publisher = Publisher(oned, options.nodes)
        while Path(LEADER_MARKER).exists():
            resident.beat()
            try:
                oned.session = read_session(ONE_AUTH)
                publisher.poll(time.monotonic())
            except (CallError, CredentialsError, ParseError) as error:
                log(f"Cannot query the zone: {error}", WARNING)
            time.sleep(POLL_S)
        time.sleep(POLL_S)
