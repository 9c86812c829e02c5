# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Propose and write an inventory. Documented in modules/init_inventory.py."""

from __future__ import annotations

import os
import secrets
import shutil
import stat
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible import context
from ansible.errors import AnsibleError
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible.plugins.action import ActionBase
from ansible_collections.nebula.ha.plugins.action.preflight_inventory import open_typed_text
from ansible_collections.nebula.ha.plugins.plugin_utils._init import addresses, given, render, subnet
from ansible_collections.nebula.ha.plugins.plugin_utils._init.model import Proposal, ProposalError, Request
from ansible_collections.nebula.ha.plugins.plugin_utils._init.proposal import list_passwords, propose

# The options of ansible-playbook that the inventory keeps, and those that prompt and must be repeated.
KEPT_OPTIONS = {
    "remote_user": "ansible_user",
    "private_key_file": "ansible_ssh_private_key_file",
    "ssh_common_args": "ansible_ssh_common_args",
    "ssh_extra_args": "ansible_ssh_extra_args",
    "become_method": "ansible_become_method",
}
PROMPTS = {"ask_pass": "-k", "become_ask_pass": "-K"}
RESULTS = ("__init_system", "__init_hardware", "__init_survey", "__init_bridge", "__init_scan")
DEFAULT_KEYS = ("~/.ssh/id_ed25519", "~/.ssh/id_ecdsa", "~/.ssh/id_rsa")


class ActionModule(ActionBase):
    """Read the registered results directly, so that an existing cloud's passwords pass through no task."""

    _requires_connection = False
    _VALID_ARGS = frozenset(("state", "vm_range", "directory"))

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        variables = task_vars or {}
        result: dict[str, Any] = {**super().run(tmp, variables), "changed": False}
        _spec, args = self.validate_argument_spec(
            {
                "state": {"type": "str", "choices": ["located", "proposed", "written"], "required": True},
                "vm_range": {"type": "str", "default": ""},
                "directory": {"type": "path"},
            },
            required_if=[("state", "written", ["directory"])],
        )
        try:
            return {
                **result,
                **self._run(args, {name: variables["hostvars"][name] for name in variables["groups"]["all"]}),
            }
        except ProposalError as error:
            return {**result, "failed": True, "msg": render.format_problems(error.problems)}

    def _run(self, args: Mapping[str, Any], hostvars: Mapping[str, Mapping[str, Any]]) -> dict[str, Any]:
        require_results(hostvars)
        values = self._read_extra_variables()
        hosts = subnet.locate({name: read_host(name, own) for name, own in hostvars.items()}, values)
        vm_range = addresses.parse_range(args["vm_range"], hosts[0].address.network)
        if args["state"] == "located":
            return {
                "hosts": {
                    name: {"address": str(host.address.ip), "interface": host.interface}
                    for name, host in zip(hostvars, hosts, strict=False)
                },
                "bridge": subnet.name_bridge(hosts, values),
                "probes": addresses.list_probes(hosts, values, vm_range),
            }
        used = {address for own in hostvars.values() for address in own.get("__init_scan", {}).get("used", ())}
        key = hosts[0].connection.get("ansible_ssh_private_key_file")
        proposal = propose(hosts, Request(values, vm_range, used, read_public_key(key)))
        writes = args["state"] == "written"
        if writes and not self._task.check_mode:
            write(Path(args["directory"]), proposal)
        return {
            "changed": writes,
            "report": render.describe(proposal),
            "secrets": list_passwords(proposal),
            "options": [option for name, option in PROMPTS.items() if context.CLIARGS.get(name)],
        }

    def _read_extra_variables(self) -> dict[str, Any]:
        """Render the extra variables, because those that they refer to are not written."""
        extra, rendered = self._task.get_variable_manager().extra_vars, {}
        for name in given.select(list(extra)):
            try:
                rendered[name] = self._templar.template(extra[name])
            except AnsibleError as error:
                # Ansible's error may quote a secret.
                raise ProposalError(f"{name} cannot be rendered: define the variables that it uses.") from error
        # The inventory is written from the values, so preflight could not find these later.
        text = open_typed_text(self._loader)
        text.check(rendered)
        if changed := [*text.errors, *text.warnings]:
            raise ProposalError(*(finding.sentence for finding in changed))
        return given.normalize(rendered)


def require_results(hostvars: Mapping[str, Mapping[str, Any]]) -> None:
    """Raise ProposalError unless all hosts were read. An unreachable host ends their play, but not the playbook."""
    if lost := [name for name, own in hostvars.items() if any(own.get(key, {}).get("unreachable") for key in RESULTS)]:
        raise ProposalError(
            f"SSH to {', '.join(lost)} failed, as shown above. Check the address, -u and --private-key, and log in "
            "once to accept the host key."
        )
    if unread := [name for name, own in hostvars.items() if "facts" not in own.get("__init_hardware", {})]:
        raise ProposalError(f"{', '.join(unread)} could not be read: run without --limit.")


def read_host(name: str, own: Mapping[str, Any]) -> dict[str, Any]:
    """Return the fields of a Host that do not depend on the subnet."""
    options = {variable: context.CLIARGS.get(option) for option, variable in KEPT_OPTIONS.items()}
    connection = {variable: value for variable, value in options.items() if value and value != "sudo"}
    connection.update({current: own[typed] for typed, current in given.CONNECTION.items() if typed in own})
    return {
        "target": str(own.get("ansible_host", name)),
        "facts": own["__init_system"]["facts"],
        "hostname": own["__init_hardware"]["facts"]["hostname"],
        "hardware": own["__init_hardware"]["facts"],
        "survey": own.get("__init_survey", {}).get("survey", {}),
        "connection": connection,
        "bridge_problems": own.get("__init_bridge", {}).get("problems", ()),
    }


def read_public_key(private_key: str | None) -> str:
    """Return the public key of Ansible's SSH key or of ssh's default one, without its comment. Empty if unknown."""
    paths = (Path(f"{name}.pub").expanduser() for name in ([private_key] if private_key else DEFAULT_KEYS))
    return next((" ".join(path.read_text(errors="replace").split()[:2]) for path in paths if path.is_file()), "")


def require_file_modes(directory: Path) -> None:
    """Raise ProposalError, and delete the directory, if its file system makes every file executable."""
    with tempfile.NamedTemporaryFile(dir=directory) as probe:
        mode = stat.S_IMODE(os.fstat(probe.fileno()).st_mode)
    # Ansible would run an executable password file as a script.
    if mode & stat.S_IXUSR:
        shutil.rmtree(directory)
        raise ProposalError(
            f"Files in {directory.parent} get the mode {mode:o}, as on a Windows drive, so Ansible could not read the "
            "vault's password. Choose a Linux file system, as in -e init_inventory=~/cloud"
        )


def write(directory: Path, proposal: Proposal) -> None:
    """Write the inventory. The role `secrets` completes the vault."""
    if directory.exists():
        shutil.rmtree(directory)
    (directory / "group_vars/all").mkdir(parents=True)
    require_file_modes(directory)
    (directory / "hosts.yml").write_text(render.render_hosts(proposal), encoding="utf-8")
    (directory / "group_vars/all/cloud.yml").write_text(render.render_cloud(proposal), encoding="utf-8")
    if proposal.secrets:
        password = secrets.token_hex(24).encode()
        vault = VaultLib().encrypt(render.render_secrets(proposal), VaultSecret(password))
        for name, content in ((".vault-password", password + b"\n"), ("group_vars/all/vault.yml", vault)):
            (directory / name).touch(mode=0o600)
            (directory / name).write_bytes(content)
