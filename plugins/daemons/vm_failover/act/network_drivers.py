# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run OpenNebula's network driver scripts on the nodes, with the arguments and input that oned's driver gives them."""

from __future__ import annotations

import base64
import shlex
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from xml.etree import ElementTree

from ....module_utils._api.client import Client
from ....module_utils._api.vm_document import read_vm
from ....module_utils._placement.scheduler import Guest
from ....module_utils._placement.vm_pool import parse_network_drivers
from ...lib import ssh
from ..decide.desired import LIVE_MIGRATE
from ..decide.networks import NetworkJob, find_unfiltered, last_record
from ..env import env
from ..observe import vms

# The drivers on a front-end.
DRIVERS = Path("/var/lib/one/remotes/vnm")
# This driver runs on the front-end, and talks to a cloud provider.
ELASTIC = "elastic"
SCRIPT_TIMEOUT_S = 120
# The number of characters of a script's error that a message quotes.
QUOTED = 300


def run_job(oned: Client, job: NetworkJob) -> dict[str, str]:
    """Carry out a job, and return each node's error, or "" for success. Return nothing if the job is outdated."""
    if vms.read_any(oned, job.vm) is None:
        return dict.fromkeys(job.clean, "")
    item = ElementTree.fromstring(read_vm(oned.call, job.vm))
    if last_record(vms.read(oned, job.vm)) != job.record:
        return {}
    deploy_id, origin = item.findtext("DEPLOY_ID") or f"one-{job.vm}", _find_origin(item) or job.runs_on
    for records in item.findall("HISTORY_RECORDS"):
        # The scripts read the first record, and expect the current one.
        del records[:-1]
    errors = {node: _run_drivers(item, node, False, "clean", node) for node in job.clean}
    if job.runs_on and (job.post or "" in errors.values()):
        errors[job.runs_on] = _run_drivers(item, job.runs_on, True, "post", deploy_id, origin)
    return errors if last_record(vms.read(oned, job.vm)) == job.record else {}


def _find_origin(item: ElementTree.Element) -> str:
    """Return the source of the live migration that brought a VM to its node, which `post` gets as its host."""
    records = item.findall("HISTORY_RECORDS/HISTORY")[-2:-1]
    return next((one.findtext("HOSTNAME", "") for one in records if one.findtext("ACTION") == str(LIVE_MIGRATE)), "")


def _is_installed(driver: str) -> bool:
    with suppress(FileNotFoundError, NotADirectoryError):
        return driver != ELASTIC and driver in env().list_directory(DRIVERS)
    return False


def _run_drivers(item: ElementTree.Element, node: str, runs: bool, action: str, *arguments: str) -> str:
    """Run an action of each of a VM's drivers, provided that libvirt agrees with `runs`. Return the errors."""
    drivers = [driver for driver in parse_network_drivers(item) if _is_installed(driver)]
    if not drivers:
        return ""
    domains = env().ssh.domains(node)
    if domains is None:
        return "SSH or libvirt does not respond"
    if (f"one-{item.findtext('ID')}" in domains) != runs:
        return f"libvirt {'does not have' if runs else 'still has'} the VM"
    document, errors = base64.b64encode(ElementTree.tostring(item)).decode(), []
    copy = f"{env().read_node_scripts()}/vnm"
    for driver in drivers:
        # The script of an earlier leader may still be running.
        serialized = ("timeout", str(SCRIPT_TIMEOUT_S), "flock", "--close", copy)
        command = shlex.join((*serialized, f"{copy}/{driver}/{action}", *arguments))
        done = env().ssh.run(node, command, SCRIPT_TIMEOUT_S + ssh.TIMEOUT_S, stdin=f"{document}\n")
        if done is None:
            errors.append(f"{driver}/{action} timed out")
        elif done.returncode:
            detail = " ".join(done.stderr.split())[:QUOTED]
            errors.append(f"{driver}/{action} exited with status {done.returncode} ({detail or 'no message'})")
    return "; ".join(errors)


def audit(oned: Client, node: str, guests: Sequence[Guest]) -> set[int]:
    """Return those of a node's running VMs that lack their firewall rules. In doubt, a VM has them."""

    def lacks(guest: Guest, rules: str) -> bool:
        return any(map(_is_installed, find_unfiltered(guest, rules)))

    filtered = [guest for guest in guests if lacks(guest, "")]
    done = env().ssh.run(node, "sudo -n iptables -S") if filtered else None
    if done is None or done.returncode:
        return set()
    # The cached VM may have a NIC that has been detached since.
    current = (vms.read(oned, guest.id) for guest in filtered if lacks(guest, done.stdout))
    return {one.id for one in current if one and one.runs and one.node == guests[0].node and lacks(one, done.stdout)}
