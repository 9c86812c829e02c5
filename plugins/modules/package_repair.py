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
  - Packages may not start or restart services meanwhile, unless the administrator's own C(policy-rc.d) allows it.
  - Removes the C(policy-rc.d) that M(ansible.builtin.apt) leaves when it is killed.
  - Honors dpkg's environment variable E(DPKG_ROOT).
extends_documentation_fragment:
  - nebula.ha.attributes
attributes:
  check_mode:
    support: full
  diff_mode:
    support: none
  idempotent:
    support: full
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

import fcntl
import os
import time

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils.system import dpkg
from ansible_collections.nebula.ha.plugins.module_utils.system.text_file import read_or_empty, write_files

KEEP_CONFIGURATION = ("--force-confdef", "--force-confold")
APT_INSTALL = (
    *("apt-get", "install", "--yes", "--no-remove", "--no-install-recommends", "-oDPkg::Lock::Timeout=300"),
    *(f"-oDPkg::Options::={option}" for option in KEEP_CONFIGURATION),
)


def read_states(module: AnsibleModule) -> dict[str, str]:
    """Return the abbreviated state of every package that dpkg has not finished with."""
    query = ["dpkg-query", "--show", "--showformat=${binary:Package} ${db:Status-Abbrev}\\n"]
    rows = (line.split() for line in module.run_command(query, check_rc=True)[1].splitlines())
    return {name: state for name, state in rows if dpkg.is_unfinished(state)}


def await_lock(module: AnsibleModule, root: str) -> None:
    """Wait until no installation is running. apt may outlive the run that started it."""
    deadline = time.monotonic() + module.params["timeout"]
    for name in ("lock-frontend", "lock"):
        with open(os.path.join(root, "var/lib/dpkg", name), "ab") as lock:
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
        status, _output, errors = module.run_command(list(command), data="\n")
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
        errors = attempt(*APT_INSTALL, "--reinstall", *incomplete)
    unfinished = read_states(module)
    return errors or (f"dpkg has not finished with {', '.join(unfinished)}" if unfinished else "")


def main() -> None:
    """Repair the installation if it was interrupted."""
    module = AnsibleModule(argument_spec={"timeout": {"type": "int", "default": 900}}, supports_check_mode=True)
    module.run_command_environ_update = {"DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C.UTF-8"}
    root = os.environ.get("DPKG_ROOT") or "/"
    policy = os.path.join(root, dpkg.POLICY)
    if not module.check_mode:
        await_lock(module, root)
    packages = sorted(read_states(module))
    stale_policy = read_or_empty(policy) in (dpkg.APT_MODULE_POLICY, dpkg.REPAIR_POLICY)
    changed = bool(packages or stale_policy or dpkg.was_interrupted(root))
    if changed and not module.check_mode:
        temporary_policy = stale_policy or not os.path.lexists(policy)
        if temporary_policy:
            write_files(module, {policy: dpkg.REPAIR_POLICY})
        errors = repair(module)
        if temporary_policy:
            os.unlink(policy)
        if errors:
            module.fail_json(
                msg="Cannot finish an interrupted package installation. Fix the error, run `sudo apt-get install "
                f"--fix-broken`, then run this again: {errors.strip()[-1000:]}",
                changed=True,
            )
    module.exit_json(changed=changed, packages=packages)


if __name__ == "__main__":
    main()
