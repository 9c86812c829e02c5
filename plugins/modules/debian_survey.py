#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Examine a host for an upgrade of Debian."""

from __future__ import annotations

DOCUMENTATION = r"""
module: debian_survey
short_description: Examine a host for an upgrade of Debian
version_added: 0.10.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Lets apt simulate the upgrade, with the new sources and their lists in a temporary directory.
  - What it finds does not fail the task. P(nebula.ha.debian_refusals#filter) evaluates the results of all hosts.
extends_documentation_fragment:
  - nebula.ha.proxy
  - nebula.ha.repository
  - nebula.ha.attributes.read_only
  - nebula.ha.internal
options:
  step:
    description: The value C(step) of P(nebula.ha.debian_plan#filter).
    type: dict
    required: true
  address:
    description: URL of OpenNebula's repository for the new release. A host without OpenNebula does not query it.
    type: str
    required: true
  root:
    description: A prefix for all paths on the host, for tests.
    type: path
    default: /
"""

EXAMPLES = r"""
- name: Simulate the upgrade
  nebula.ha.debian_survey:
    step: "{{ plan.step }}"
    address: https://downloads.opennebula.io/repo/7.4/Debian/13
    key: https://downloads.opennebula.io/repo/repo2.key
"""

RETURN = r"""
survey:
  description: The fields of C(Survey) in C(plugin_utils/_preflight/debian_refusals.py).
  returned: success
  type: dict
"""

import re
import shutil
import subprocess
from collections.abc import Container
from dataclasses import asdict
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._system import apt_rehearsal
from ansible_collections.nebula.ha.plugins.module_utils._system.apt_query import (
    SOURCE_OPTIONS,
    Source,
    find_url_credentials,
)
from ansible_collections.nebula.ha.plugins.module_utils._system.apt_sources import read_sources, retarget
from ansible_collections.nebula.ha.plugins.module_utils._system.facts import virtualization
from ansible_collections.nebula.ha.plugins.module_utils._system.hidden_options import mask
from ansible_collections.nebula.ha.plugins.module_utils._system.masking import UrlMasking
from ansible_collections.nebula.ha.plugins.module_utils._system.nic_names import plan_pins, read_nics
from ansible_collections.nebula.ha.plugins.module_utils._system.proxy_clients import proxy_from, proxy_spec


class MaskingModule(UrlMasking, AnsibleModule):
    """An AnsibleModule that masks the credentials of URLs."""


def is_older(version: str, other: str) -> bool:
    """Compare two versions of a package."""
    return subprocess.run(("dpkg", "--compare-versions", version, "lt", other), check=False).returncode == 0


def measure_space(root: Path) -> dict[str, dict[str, int]]:
    """Describe the file systems that the upgrade fills, by their use. A container has no kernel."""
    paths = {"packages": root / "usr", "downloads": root / "var/cache/apt"}
    for use, directory, pattern in (("kernel", "boot", "vmlinu*"), ("monitor", "var/lib/ceph/mon", "*")):
        if any((root / directory).glob(pattern)):
            paths[use] = root / directory
    sizes = {use: shutil.disk_usage(path) for use, path in paths.items()}
    return {
        use: {"device": paths[use].stat().st_dev, "free_mb": size.free // 10**6, "total_mb": size.total // 10**6}
        for use, size in sizes.items()
    }


def read_grub(root: Path, packages: Container[str]) -> dict[str, Any]:
    """Describe the disks to which grub-pc's postinst would install GRUB, or return {} if it would skip that step."""
    has_core = any((root / "boot/grub" / name).exists() for name in ("core.img", "i386-pc/core.img"))
    if "grub-pc" not in packages or not has_core or virtualization("systemd-detect-virt")["virtualization_type"]:
        return {}
    shown = subprocess.check_output(("debconf-show", "grub-pc"), text=True)
    answers = dict(re.findall(r"^[* ] grub-pc/(\w+): (.*)", shown, re.M))
    disks = [word.rstrip(",") for word in answers.get("install_devices", "").split()]
    return {
        "missing_grub_disks": [disk for disk in disks if not (root / disk.lstrip("/")).exists()],
        "needs_grub_disk": not disks and answers.get("install_devices_empty") != "true",
    }


def survey(module: AnsibleModule, root: Path) -> dict[str, Any]:
    """Examine the host."""
    params = module.params
    step, proxy = params["step"], proxy_from(params)
    packages, sources = apt_rehearsal.read_packages(root), read_sources(root)
    mask(module, find_url_credentials(*sources.values()))
    minimums = {name: version for name, version in step["minimum_versions"].items() if name in packages}
    found: dict[str, Any] = {
        "versions": {name: package.version for name, package in packages.items()},
        "held": [name for name, package in packages.items() if package.is_held],
        "incomplete": [name for name, package in packages.items() if not package.is_complete],
        "too_old": [name for name, version in minimums.items() if is_older(packages[name].version, version)],
        "nic_problems": plan_pins(read_nics(root))[1],
        "space": measure_space(root),
        "names_old_release": bool(re.search(rf"/Debian/{step['source']}/*$", params["address"], re.I)),
        **read_grub(root, packages),
    }
    source = Source([params["address"]], *(params[key] for key in ("suite", "components", "key", "token", "token_for")))
    new = {path: retarget(path.name, text, *step["codenames"]) for path, text in sources.items()}
    requested = apt_rehearsal.list_requested(packages, step["split_packages"])
    try:
        found["foreign"] = apt_rehearsal.list_foreign(root, sources, proxy)
        own = source if "opennebula-common" in packages else None
        found.update(asdict(apt_rehearsal.rehearse(root, new, own, requested, proxy)))
    except apt_rehearsal.RehearsalError as error:
        found["apt_error"] = str(error) or "apt gives no reason"
    return found


def main() -> None:
    """Return the survey."""
    module = MaskingModule(
        argument_spec={
            **proxy_spec(),
            **SOURCE_OPTIONS,
            "step": {"type": "dict", "required": True},
            "address": {"type": "str", "required": True},
            "root": {"type": "path", "default": "/"},
        },
        supports_check_mode=True,
    )
    try:
        module.exit_json(changed=False, survey=survey(module, Path(module.params["root"])))
    except (subprocess.CalledProcessError, OSError) as error:
        module.fail_json(msg=f"The host cannot be examined for Debian's upgrade: {error}")


if __name__ == "__main__":
    main()
