# SPDX-License-Identifier: Apache-2.0
"""What users may rely on grows only by a change to this file: shared Python is private, and plugins are internal."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.nebula.ha.plugins.filter.collection import FilterModule
from ansible_collections.nebula.ha.plugins.plugin_utils._settings import former_names
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_specs import load_options

ROOT = Path(__file__).resolve().parents[2]
PLUGINS = ROOT / "plugins"
PUBLIC = {
    "modules": {
        *("alert_silence", "alert_test", "datastore", "evacuation", "host", "machine_info", "oned_conf", "rebalancing"),
        *("resources", "service_conf", "zone_health", "zone_info", "zone_name", "zone_password", "zone_server"),
    },
    "filter": {"cloud_health", "cloud_report", "health_table", "host_address", "setting"},
    "lookup": set(),
    "callback": {"phases", "preload"},
}


@pytest.mark.parametrize("directory", PUBLIC)
def test_every_plugin_is_listed_as_public_or_documented_as_internal(directory):
    files = (PLUGINS / directory).glob("*.yml" if directory == "filter" else "*.py")
    unmarked = {path.stem for path in files if "  - nebula.ha.internal\n" not in path.read_text(encoding="utf-8")}
    assert unmarked == PUBLIC[directory]


@pytest.mark.parametrize("directory", ["module_utils", "plugin_utils"])
def test_shared_python_packages_are_marked_private_by_a_leading_underscore(directory):
    public = {path.relative_to(PLUGINS / directory).parts[0] for path in (PLUGINS / directory).glob("[!_]*/**/*.py")}
    assert public | {path.name for path in (PLUGINS / directory).glob("[!_]*.py")} == set()


def read_released(kind):
    """Return a recorded list, because a shallow clone lacks the released commits."""
    return (ROOT / f"tests/unit/fixtures/released_{kind}.txt").read_text(encoding="utf-8").splitlines()[1:]


def test_released_playbooks_roles_and_plugins_still_exist():
    filters = {f"plugins/filter/{name}.py" for name in FilterModule().filters()}
    assert [name for name in read_released("files") if name not in filters and not (ROOT / name).exists()] == []


def test_released_variables_are_declared_or_refused_as_former_names():
    declared = map(load_options, ROOT.glob("roles/*/"))
    assert set(read_released("variables")).difference(*declared) == set(former_names.VARIABLES)
