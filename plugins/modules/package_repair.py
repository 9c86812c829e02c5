#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finish an interrupted package installation."""

from __future__ import annotations

DOCUMENTATION = r"""
module: package_repair
short_description: Finish an interrupted package installation
version_added: 0.5.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Configures unpacked packages, installs missing dependencies, and unpacks half-installed packages again. No package
    is removed unless its removal had begun.
  - A package is unpacked again in its recorded version if apt still offers that. A warning names every package whose
    version had to change.
  - Packages may not start or restart services meanwhile. The policy of M(nebula.ha.service_policy) stays until the
    repair succeeds, so that the next run continues a failed repair.
  - Services may therefore keep running old code. A repair creates C(/run/nebula-ha-reboot-required), so that the role
    C(maintain) reboots the host with its next update.
  - Honors dpkg's environment variable E(DPKG_ROOT).
extends_documentation_fragment:
  - nebula.ha.attributes.declared
  - nebula.ha.internal
attributes:
  diff_mode:
    support: none
options:
  timeout:
    description: Seconds to wait for an installation that is still running.
    type: int
    default: 900
"""

EXAMPLES = r"""
- name: Finish interrupted package installations
  nebula.ha.package_repair:
"""

RETURN = r"""
packages:
  description: The packages that were partly installed or removed.
  returned: success
  type: list
  elements: str
"""

import contextlib
import fcntl
import os
import shlex
import time
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system import dpkg, service_policy
from ansible_collections.nebula.ha.plugins.module_utils._system.apt_errors import HOLD_ADVICE, is_on_hold

LOCKS = ("var/lib/dpkg/lock-frontend", "var/lib/dpkg/lock", "var/lib/apt/lists/lock", "var/cache/apt/archives/lock")
# Not /run/reboot-required: unattended-upgrades may be configured to reboot for that, on all hosts at once.
REBOOT_MARKER = "run/nebula-ha-reboot-required"
KEEP_CONFIGURATION = ("--force-confdef", "--force-confold")
APT_INSTALL = (
    *("apt-get", "install", "--yes", "--no-remove", "--no-install-recommends", "-oDPkg::Lock::Timeout=300"),
    *(f"-oDPkg::Options::={option}" for option in KEEP_CONFIGURATION),
)


def read_field(module: AnsibleModule, field: str) -> dict[str, str]:
    """Return one field of dpkg's database for every package."""
    query = ["dpkg-query", "--show", f"--showformat=${{binary:Package}} ${{{field}}}\\n"]
    rows = (line.partition(" ") for line in module.run_command(query, check_rc=True)[1].splitlines())
    return {name: value.strip() for name, _space, value in rows}


def read_states(module: AnsibleModule) -> dict[str, str]:
    """Return the abbreviated state of every package that dpkg has not finished with."""
    return {name: state for name, state in read_field(module, "db:Status-Abbrev").items() if dpkg.is_unfinished(state)}


def await_lock(module: AnsibleModule, root: str) -> None:
    """Wait until no apt is running. It may outlive the run that started it, and apt-daily runs after a boot."""
    deadline = time.monotonic() + module.params["timeout"]
    for path in LOCKS:
        with contextlib.suppress(FileNotFoundError), open(os.path.join(root, path), "r+b") as lock:
            while True:
                try:
                    fcntl.lockf(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    break
                except OSError:
                    if time.monotonic() > deadline:
                        module.fail_json(msg=f"Timed out waiting for {lock.name}: another installation is running.")
                    time.sleep(1)


def repair(module: AnsibleModule) -> str:
    """Finish the installation, and return the error output if that fails."""

    def attempt(*command: str) -> str:
        # No prompt may wait for input. With `data`, run_command fails if the command exits before that is written.
        status, _output, errors = module.run_command(f"{shlex.join(command)} </dev/null", use_unsafe_shell=True)
        return str(errors or f"{command[0]} exited with {status}") if status else ""

    # A step can fail for a reason that a later one fixes, so only the last decides.
    attempt("dpkg", *KEEP_CONFIGURATION, "--configure", "--pending")
    if removed := [name for name, state in read_states(module).items() if dpkg.is_half_removed(state)]:
        attempt("dpkg", "--remove", *removed)
    # The archives that the old lists name may be gone.
    attempt("apt-get", "update")
    errors = attempt(*APT_INSTALL, "--fix-broken")
    # --fix-broken skips a half-installed package whose dependencies are met, and --reinstall needs them met.
    if incomplete := [name for name, state in read_states(module).items() if dpkg.is_half_unpacked(state)]:
        versions = read_field(module, "Version")
        errors = attempt(*APT_INSTALL, "--reinstall", *(f"{name}={versions[name]}" for name in incomplete))
        errors = errors and attempt(*APT_INSTALL, "--reinstall", *incomplete)
    unfinished = read_states(module)
    return errors or (f"dpkg has not finished with {', '.join(unfinished)}" if unfinished else "")


def main() -> None:
    """Repair the installation if it was interrupted."""
    module = AnsibleModule(argument_spec={"timeout": {"type": "int", "default": 900}}, supports_check_mode=True)
    module.run_command_environ_update = {
        "DEBIAN_FRONTEND": "noninteractive",
        "LC_ALL": "C.UTF-8",
        service_policy.VARIABLE: str(service_policy.FORBID),
    }
    root = os.environ.get("DPKG_ROOT") or "/"
    if not module.check_mode:
        await_lock(module, root)
    packages = sorted(read_states(module))
    changed = bool(packages or dpkg.was_interrupted(root))
    if changed and not module.check_mode:
        # Written first, so that a killed run cannot forget the reboot.
        Path(root, REBOOT_MARKER).touch()
        service_policy.install(root, module.warn)
        before = read_field(module, "Version")
        errors = repair(module)
        after = read_field(module, "Version")
        if upgraded := [name for name, version in before.items() if version and after.get(name, version) != version]:
            module.warn(f"Finishing an interrupted installation changed the version of {', '.join(upgraded)}.")
        if errors:
            command = f"sudo {service_policy.VARIABLE}={service_policy.FORBID} apt-get install --fix-broken"
            advice = f"Fix the error, run `{command}`, then run this again"
            module.fail_json(
                msg="Cannot finish an interrupted package installation. "
                + (HOLD_ADVICE if is_on_hold({"stderr": errors}) else f"{advice}: {errors.strip()[-1000:]}"),
                changed=True,
            )
        service_policy.remove(root, module.warn)
    module.exit_json(changed=changed, packages=packages)


if __name__ == "__main__":
    main()
