# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Suggest commands after a health report, with the same Ansible, inventory and vault options as this run. No I/O."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from os.path import basename, commonpath, dirname, join, relpath
from typing import Any

from .repairs import MANUAL

# Matches a playbook name and its optional --limit in a problem's next step.
NAMED = re.compile(r"\bnebula\.ha\.(site|health|recover|secrets|passwords)\b( --limit [^\s,;]+)?")
CREDENTIALS = "/var/lib/one/.one/one_auth"


@dataclass(frozen=True)
class Start:
    """The command line and environment of the current run. Paths are absolute, as Ansible stores them."""

    program: str
    folder: str
    inventory: Sequence[str] = ()
    vault_files: Sequence[str] = ()
    vault_ids: Sequence[str] = ()
    ask_vault: bool = False
    ask_become: bool = False
    environment: str = ""  # directory of the active virtual environment
    path: Sequence[str] = ("/usr/bin",)  # the run's PATH; make adds directories that the user's shell does not have

    def tool(self, name: str) -> str:
        """Return the name or path that runs an Ansible tool from the user's shell."""
        directory = dirname(self.program)
        if not directory or basename(self.program) != "ansible-playbook":
            return name
        if directory == join(self.environment, "bin") or (directory in self.path and not self._inside(directory)):
            return name
        return self.path_here(join(directory, name))

    def playbook(self, name: str, *arguments: str) -> str:
        """Return the command that runs a playbook of this collection."""
        return " ".join([self.tool("ansible-playbook"), *self._reach(), f"nebula.ha.{name}", *arguments])

    def command(self, machine: str, words: str) -> str:
        """Return an ad hoc command that runs `words` on a host as oneadmin."""
        asked = shlex.quote(f"runuser -u oneadmin -- {words}")
        return " ".join([self.tool("ansible"), machine, *self._reach(), "-b", "-a", asked])

    def view(self, vault: str) -> str:
        """Return the command that shows the contents of a vault file."""
        return " ".join([self.tool("ansible-vault"), "view", *self._vault(), self.path_here(vault)])

    def path_here(self, path: str) -> str:
        """Return a shell-quoted path, relative if it is inside the working directory."""
        return shlex.quote(relpath(path, self.folder) if self._inside(path) else path)

    def _inside(self, path: str) -> bool:
        return path.startswith("/") and commonpath([path, self.folder]) == self.folder

    def _reach(self) -> list[str]:
        """Return the inventory, vault and become options."""
        inventory = [f"-i {self.path_here(source)}" for source in self.inventory]
        return [*inventory, *self._vault(), *(["-K"] if self.ask_become else [])]

    def _vault(self) -> list[str]:
        options = [f"--vault-id {shlex.quote(name)}" for name in self.vault_ids]
        options += [f"--vault-password-file {self.path_here(file)}" for file in self.vault_files]
        return [*options, *(["--ask-vault-pass"] if self.ask_vault else [])]


@dataclass(frozen=True)
class Secrets:
    """The paths of the password and certificate files that users need to log in."""

    vault: str = ""  # the encrypted file that holds oneadmin's password
    certificate: str = ""  # the user-supplied certificate; empty if the cloud's CA issued one
    authority: str = ""  # the certificate of that CA
    acme: str = ""  # the ACME directory, if the certificate comes from there


def next_lines(
    verdict: Mapping[str, Any],
    start: Start,
    secrets: Secrets = Secrets(),
    templates: Iterable[str] = (),
    new_release: bool = False,
) -> list[str]:
    """Return the report's closing lines: release, certificate, login and suggested commands.

    `templates` lists the names of VM templates. `new_release` is whether this run has installed or updated OpenNebula.
    """
    serves = verdict["state"] != "no_service"
    steps = [*(_login(verdict, start, secrets) if serves else ()), *_advised(verdict, start)]
    for template in list(templates)[:1] if verdict["leader"] else ():
        first = start.command(verdict["leader"], f"onetemplate instantiate {shlex.quote(template)} --name first")
        steps.append((f"Start a VM from the template {template}:", [first]))
    if verdict["healthy"] and new_release:
        drill = start.playbook("drill", "-e drill_steps=tenant")
        steps.append(("Check everyday operations and the guards on this release, without an outage:", [drill]))
    if verdict["healthy"]:
        page = start.playbook("health", "-e health_report=cloud.html")
        steps.append(("Save this report as an HTML page with a diagram:", [page]))
    lines = _facts(verdict, start, secrets) if serves else []
    return lines + [line for title, commands in steps for line in ["", title, *(f"  {one}" for one in commands)]]


def _facts(health: Mapping[str, Any], start: Start, secrets: Secrets) -> list[str]:
    package = str(health["package"] or "version unknown")
    double = ", the STAND-IN: a test double, not OpenNebula" if "standin" in package else ""
    lines = [f"OpenNebula   {package}{double}"]
    if health["host"] and secrets.certificate:
        lines.append(f"Certificate  user-supplied, {start.path_here(secrets.certificate)}")
    elif health["host"] and secrets.acme:
        lines.append(f"Certificate  renewed automatically from {secrets.acme}")
    elif health["host"] and secrets.authority:
        authority = start.path_here(secrets.authority)
        lines.append(f"Certificate  signed by the cloud's CA: import {authority} into browsers")
    return lines


def _login(health: Mapping[str, Any], start: Start, secrets: Secrets) -> Iterable[tuple[str, list[str]]]:
    where = f"Log in at {health['web']} as oneadmin" if health["web"] else "The user is oneadmin"
    if secrets.vault:
        yield f"{where}. To show the password:", [f"{start.view(secrets.vault)} | grep oneadmin_password:"]
    else:
        yield f"{where}. To show the password, run on a front-end:", [f"sudo cat {CREDENTIALS}"]


def _advised(health: Mapping[str, Any], start: Start) -> Iterable[tuple[str, list[str]]]:
    """Suggest recover.yml if it can repair any problem, otherwise the playbooks named in the next steps."""
    # Both recover and site would start the services of a host in maintenance.
    if hosts := [work["host"] for work in health["planned"] if work["host"]]:
        ends = [start.playbook("maintain", f"-e maintain_host={name}", "-e maintain_done=true") for name in hosts]
        yield "To end the maintenance:", ends
        return
    problems = [problem for problem in health["problems"] if "effect_of" not in problem]
    if not health["healthy"] and any(problem["code"] not in MANUAL for problem in problems):
        repair = start.playbook("recover")
        yield "Preview the repairs, then apply them:", [f"{repair} --check", repair]
        return
    named = [found for problem in problems for found in NAMED.findall(problem["next_step"])]
    commands = [start.playbook(name, *([limit.strip()] if limit else [])) for name, limit in named]
    if commands:
        yield "To follow the advice above:", list(dict.fromkeys(commands))
