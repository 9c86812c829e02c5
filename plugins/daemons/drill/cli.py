# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The drill's steps on the observing front-end. Each prints its result as JSON, also if the cloud has failed it."""

from __future__ import annotations

import argparse
import json
from functools import partial
from pathlib import Path

from ...module_utils._api.client import read_session
from ...module_utils._opennebula.paths import ONE_AUTH
from ..lib.cloud.config import ZoneConfig
from ..lib.cloud.guest import Guest, report_step
from . import features, node, outage, tenant

# The role drill writes the settings here, and creates or awaits the files that mark the phases of a fault.
DIRECTORY = Path("/run/nebula-drill")
SETTINGS, WATCHING, INJECTED, ISOLATED = (
    DIRECTORY / name for name in ("settings.json", "watching", "injected", "isolated")
)


def _execute(step: str, target: str, passed: list[str], skipped: list[str]) -> float | None:
    """Run a step, and return the time that it has measured."""
    settings = json.loads(SETTINGS.read_text(encoding="utf-8"))
    config = ZoneConfig(settings["name"], settings["frontends"])
    if step == "watch":
        api, session = outage.Api(**settings["api"]), read_session(ONE_AUTH)
        try:
            if target:
                ping = partial(outage.ping, target)
                return outage.measure(
                    ping, WATCHING.touch, INJECTED.exists, settings["timeout"], f"The gateway {target}"
                )
            return outage.measure(lambda: api.write(session), WATCHING.touch, INJECTED.exists, settings["timeout"])
        finally:
            WATCHING.unlink(missing_ok=True)
            INJECTED.unlink(missing_ok=True)
    if step == "tenant":
        options = features.Options(**settings[step])
        return features.check_all(config, outage.Api(**settings["api"]), options, passed, skipped)
    if step == "failover":
        try:
            return node.await_failover(config, target, settings["timeout"])
        finally:
            ISOLATED.unlink(missing_ok=True)
    if step == "reserve":
        node.reserve(config, target)
    elif step == "return":
        node.await_service(config, target, settings["wait"])
    elif step == "place":
        node.place_guest(config, target)
        ISOLATED.touch()
    else:
        for marker in (WATCHING, INJECTED, ISOLATED):
            marker.unlink(missing_ok=True)
        node.release(config)
        Guest(config).delete()
        tenant.delete(config)
    return None


def main(arguments: list[str]) -> int:
    """Run a step."""
    parser = argparse.ArgumentParser(description="A step of nebula.ha.drill (internal).")
    parser.add_argument("step", choices=["watch", "reserve", "place", "failover", "return", "tenant", "clean"])
    parser.add_argument("node", nargs="?", default="")
    options = parser.parse_args(arguments)
    passed: list[str] = []
    skipped: list[str] = []
    return report_step(partial(_execute, options.step, options.node, passed, skipped), passed, skipped)
