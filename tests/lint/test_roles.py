# SPDX-License-Identifier: Apache-2.0
"""A role's defaults and README are generated from its argument spec, and roles follow the project's conventions."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible_collections.nebula.ha.plugins.daemons.leader_services.reconcile import STARTED, UPLOADS
from ansible_collections.nebula.ha.plugins.module_utils._inventory.variables import keep_unchanged
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables import SETTINGS
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.leaving_units import read_plays
from ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_specs import load_entry_points, load_options

from plugins.module_utils._inventory.redaction import is_sensitive
from plugins.module_utils._opennebula.series import NEWEST, of_every
from tests.support.drift.play import run
from tools import role_defaults, role_docs

ROOT = Path(__file__).resolve().parents[2]
ROLES = sorted(path for path in (ROOT / "roles").iterdir() if path.is_dir())
INTERNAL = {"cli", "gateway", "one", "restart_policy", "rolling_restart", "runtime", "uploads", "vm_filter", "vm_logs"}
OWN_TASKS = "{{ role_path }}/tasks/"
TYPED = {name for name, setting in SETTINGS.items() if setting.reader is not keep_unchanged}


def load(path: Path) -> dict[str, Any]:
    return (yaml.safe_load(path.read_text(encoding="utf-8")) or {}) if path.exists() else {}


def find_undescribed_options(options: dict[str, dict[str, Any]]) -> list[str]:
    return [name for name, option in options.items() if not option.get("description") or not option.get("type")]


@pytest.mark.parametrize("role", ROLES, ids=lambda role: role.name)
def test_role_defaults_are_generated_from_the_argument_spec(role: Path) -> None:
    for entry_point in load_entry_points(role).values():
        assert entry_point.get("short_description")
        assert entry_point.get("description")
    options, path = role_defaults.load_variables(role), role / "defaults" / "main.yml"
    assert not find_undescribed_options(options)
    assert load(path) == {name: option["default"] for name, option in options.items() if "default" in option}
    if options:
        assert path.read_text(encoding="utf-8") == role_defaults.render(options), f"{role.name}: run make docs"


def test_jinja_role_default_survives_regeneration_and_must_be_described_in_the_argument_spec(tmp_path: Path) -> None:
    for directory in ("meta", "defaults"):
        (tmp_path / directory).mkdir()
    (tmp_path / "defaults" / "main.yml").write_text("x_port: '{{ y_port }}'")
    spec = tmp_path / "meta" / "argument_specs.yml"
    spec.write_text("argument_specs: {main: {options: {x_port: {description: A port. Defaults to C(y_port).}}}}")
    assert role_defaults.render(role_defaults.load_variables(tmp_path)).endswith('# A port.\nx_port: "{{ y_port }}"\n')
    assert role_docs.table(tmp_path).endswith("| `x_port` | `y_port` | A port. |")
    spec.write_text("argument_specs: {main: {options: {x_port: {description: A port.}}}}")
    with pytest.raises(ValueError, match="end the description of x_port"):
        role_defaults.load_variables(tmp_path)


@pytest.mark.parametrize(
    "value", ["", "1", "on", "a: b", "{{ a }}", "{{ " + "'a' ~ " * 40 + "b }}", 0.5, [], {"a": [1]}]
)
def test_a_generated_default_keeps_its_value_and_type(value: Any) -> None:
    text = role_defaults.render({"a": {"description": "A.", "default": value}, "b": {"description": ["No default."]}})
    assert yaml.safe_load(text) == {"a": value}
    assert max(map(len, text.splitlines())) <= role_defaults.WIDTH


@pytest.mark.parametrize("role", ROLES, ids=lambda role: role.name)
def test_role_has_a_main_argument_spec_or_is_marked_as_internal(role: Path) -> None:
    internal = role.name in INTERNAL
    assert ("main" not in load_entry_points(role)) is internal
    assert ("(internal role)" in load(role / "meta" / "main.yml")["galaxy_info"]["description"]) is internal
    assert ("Internal role." in (role / "README.md").read_text(encoding="utf-8")) is internal


@pytest.mark.parametrize("role", ROLES, ids=lambda role: role.name)
def test_argument_validation_cannot_print_secrets(role: Path) -> None:
    """A failed argument validation prints the spec, in which Ansible has evaluated every expression."""
    spec = DataLoader().load_from_file(str(role / "meta" / "argument_specs.yml"), trusted_as_template=True)
    assert Templar().template(spec)["argument_specs"] == load_entry_points(role)
    strings = {name: option for name, option in load_options(role).items() if option["type"] not in ("dict", "raw")}
    assert [name for name, option in strings.items() if is_sensitive(name) and not option.get("no_log")] == []


@pytest.mark.parametrize("role", ROLES, ids=lambda role: role.name)
def test_only_strings_are_validated_with_no_log(role: Path) -> None:
    """ansible-core 2.22 would mask each value of a mapping, such as a template's `CPU: 1`, in all further output."""
    options = load_entry_points(role).get("main", {}).get("options", {})
    assert [name for name, option in options.items() if option.get("no_log") and option["type"] != "str"] == []


@pytest.mark.parametrize("playbook", ["site", "preflight", "health", "passwords", "remove"])
def test_playbooks_that_reuse_the_deployment_roles_leave_argument_validation_to_preflight(playbook: str) -> None:
    for play in read_plays(f"{playbook}.yml"):
        assert "roles" not in play
        for task in play.get("tasks", []):
            assert task["ansible.builtin.import_role"]["rolespec_validate"] is False


@pytest.mark.parametrize("role", ROLES, ids=lambda role: role.name)
def test_the_readme_has_the_tables_of_variables_and_ports(role: Path) -> None:
    readme = role / "README.md"
    assert readme.exists(), f"{role.name} has no README.md"
    text = readme.read_text(encoding="utf-8")
    assert text == role_docs.rendered(text, role), f"{role.name}: run make docs"


def select_ports(defaults: dict[str, Any]) -> dict[str, int]:
    """Return the port variables among a role's defaults."""
    return {
        name: value for name, value in defaults.items() if name.endswith("_port") and isinstance(value, int) and value
    }


def find_unlisted_ports(role: str, defaults: dict[str, Any]) -> list[str]:
    """Return a role's ports that the port table lacks. A cloud-wide port must be listed under its variable."""
    rows = {(port.variable, port.number) for port in of_every("ports")}
    known = {number for _variable, number in rows}
    return [
        name
        for name, value in select_ports(defaults).items()
        if (name, value) not in rows and (role == "one" or value not in known)
    ]


@pytest.mark.parametrize("role", ROLES, ids=lambda role: role.name)
def test_every_role_port_is_in_the_port_table(role: Path) -> None:
    assert find_unlisted_ports(role.name, load(role / "defaults" / "main.yml")) == []


def test_role_port_missing_from_the_port_table_is_detected() -> None:
    assert find_unlisted_ports("one", {"one_rpc_port": 2633, "one_web_port": 444}) == ["one_web_port"]
    assert find_unlisted_ports("balancer", {"balancer_admin_port": 9999, "balancer_redirect_port": 80}) == [
        "balancer_admin_port"
    ]


def test_port_table_names_only_existing_variables() -> None:
    defaults = load(ROOT / "roles" / "one" / "defaults" / "main.yml")
    for role in ROLES:
        defaults |= load(role / "defaults" / "main.yml")
    assert {port.variable for port in of_every("ports") if port.variable} <= set(defaults)


# The host lists that must keep the hosts that are being removed, each with the reason.
KEEP_LEAVING_HOSTS = {
    "common_hosts": "a leaving host's name must still resolve",
    "frontend_hosts": "a server's timers depend on its rank, which must not change during a removal",
    **dict.fromkeys(
        ("remove_frontends", "remove_web_servers", "remove_caches", "remove_balancers", "remove_nodes"),
        "these lists determine the leaving host's services",
    ),
}


def find_lists_with_leaving_hosts(defaults: dict[str, Any]) -> list[str]:
    """Return the host lists among a role's defaults that include hosts that are being removed."""
    return [
        name
        for name, value in defaults.items()
        if isinstance(value, str)
        and "groups[" in value
        and "nebula.ha.staying" not in value
        and name not in KEEP_LEAVING_HOSTS
    ]


@pytest.mark.parametrize("role", ROLES, ids=lambda role: role.name)
def test_roles_host_lists_exclude_hosts_that_are_being_removed(role: Path) -> None:
    """A host list needs the filter nebula.ha.staying, or remove.yml cannot remove a host from it."""
    assert find_lists_with_leaving_hosts(load(role / "defaults" / "main.yml")) == []


def test_host_list_that_keeps_hosts_being_removed_is_detected() -> None:
    kept = {"b": "{{ 'nodes' | nebula.ha.staying }}"}
    assert find_lists_with_leaving_hosts({"a": "{{ groups['nodes'] }}", **kept}) == ["a"]
    every = {name for role in ROLES for name in load(role / "defaults" / "main.yml")}
    assert set(KEEP_LEAVING_HOSTS) <= every


def find_unparsed_variables(text: str) -> set[str]:
    """Return the cloud variables that expressions use unparsed: a number may then be a string, and a list one name."""
    expressions = " ".join(re.findall(r"\{\{.*?\}\}", text, re.DOTALL))
    return set(re.findall(r"\bone_\w+", re.sub(r"'[^']*'", "", expressions))) & TYPED


def test_roles_read_cloud_variables_through_the_setting_filter() -> None:
    """Roles must write, for example, `'one_web_port' | nebula.ha.setting`. Only secrets are read directly."""
    files = [path for kind in ("defaults", "vars", "tasks", "templates") for path in ROOT.glob(f"roles/*/{kind}/*.*")]
    found = {
        str(path.relative_to(ROOT)): find_unparsed_variables(path.read_text())
        for path in files
        if "roles/one/" not in str(path)
    }
    assert {name: names for name, names in found.items() if names} == {}
    assert find_unparsed_variables(
        "a: one_subnet {{ 'one_subnet' | nebula.ha.setting\n + one_web_port + one_db_password }}"
    ) == {"one_web_port"}


def find_unnamed_loops(tasks: Any) -> list[str]:
    """Return the looped includes without a loop_var, whose `item` an inner loop would overwrite."""
    found: list[str] = []
    for task in tasks if isinstance(tasks, list) else ():
        for part in ("block", "rescue", "always"):
            found += find_unnamed_loops(task.get(part))
        includes = any(word.startswith("ansible.builtin.include_") for word in task)
        if includes and "loop" in task and "loop_var" not in task.get("loop_control", {}):
            found.append(task["name"])
    return found


@pytest.mark.parametrize("role", ROLES, ids=lambda role: role.name)
def test_looped_includes_set_loop_var(role: Path) -> None:
    files = [*role.glob("tasks/*.yml"), *role.glob("handlers/*.yml")]
    assert [name for path in files for name in find_unnamed_loops(load(path))] == []


def test_looped_include_without_loop_var_is_detected() -> None:
    task = {"name": "It", "ansible.builtin.include_role": {"name": "x"}, "loop": [1]}
    assert find_unnamed_loops([{"name": "All", "block": [task, {**task, "loop_control": {"loop_var": "__x"}}]}]) == [
        "It"
    ]


def find_included_files(tasks: Any, role: Path) -> list[Path]:
    """Return the task files that these tasks of a role name literally."""
    found: list[Path] = []
    for task in tasks if isinstance(tasks, list) else ():
        for key, value in task.items():
            if key in ("block", "rescue", "always"):
                found += find_included_files(value, role)
            elif key.endswith(("include_role", "import_role")):
                other = ROOT / "roles" / value["name"].removeprefix("nebula.ha.")
                found.append(other / "tasks" / value.get("tasks_from", "main.yml"))
            elif key.endswith(("include_tasks", "import_tasks")):
                name = value if isinstance(value, str) else value["file"]
                found.append(role / "tasks" / name.removeprefix(OWN_TASKS))
    return [path for path in found if "{{" not in str(path)]


@pytest.mark.parametrize("role", ROLES, ids=lambda role: role.name)
def test_included_task_files_exist(role: Path) -> None:
    """Ansible finds a missing dynamic include only when a run reaches it."""
    included = [found for path in role.glob("tasks/**/*.yml") for found in find_included_files(load(path), role)]
    assert [path for path in included if not path.is_file()] == []


def test_nested_task_files_are_named_by_absolute_path() -> None:
    """Ansible would first find a file of that name beside the playbook, or in tasks/ of the working directory."""
    included = []
    for path in ROOT.glob("roles/*/tasks/**/*.yml"):
        if path.name != "main.yml":
            keyword = "import" if path.parent.name == "tasks" else "(?:import|include)"
            included += re.findall(rf"{keyword}_tasks:(.*)", path.read_text(encoding="utf-8"))
    assert included
    assert [name for name in included if not name.startswith(f' "{OWN_TASKS}')] == []


@pytest.mark.parametrize("role", [role for role in ROLES if role.name != "one"], ids=lambda role: role.name)
def test_variables_are_prefixed_with_their_role(role: Path) -> None:
    own = load(role / "defaults" / "main.yml")
    assert [name for name in own if not name.startswith(f"{role.name}_")] == []


def test_leader_service_ports_match_the_port_table() -> None:
    services = of_every("leader_services")
    numbers = {port.service: port.number for port in NEWEST.ports if port.role == "leader_services"}
    assert {service.name: service.port for service in NEWEST.leader_services if service.port} == numbers
    # The leader_services daemon skips units that are not installed, so it lists those of every release series.
    assert [*(service.unit for service in services), UPLOADS] == list(STARTED)


def test_dictionary_keys_contain_no_templates() -> None:
    """Ansible renders a dictionary's values, but not its keys."""
    key = re.compile(r"""^[ -]*(["']).*\{\{.*\}\}.*\1: """, re.MULTILINE)
    assert key.search('  "{{ folder }}/file": text')
    assert [str(path) for path in (ROOT / "roles").rglob("*.yml") if key.search(path.read_text())] == []


def test_roles_install_packages_with_the_action_that_waits_for_the_apt_lock() -> None:
    files = (path for role in ROLES for path in role.rglob("*.yml"))
    assert [str(path) for path in files if "ansible.builtin.apt:" in path.read_text(encoding="utf-8")] == []


def find_undefined_variables(texts: list[str]) -> set[str]:
    """Return the private role variables that are read but never set. `default()` would hide such a rename."""
    plain = [re.sub(r"^\s*#.*$", "", text, flags=re.MULTILINE) for text in texts]
    read = {name for text in plain for name in re.findall(r"\b__[a-z]\w+", text)}
    defined = {name for text in plain for name in re.findall(r"(?<!\w)(__[a-z]\w+):", text)}
    defined |= {name for text in plain for name in re.findall(r"(?:register|_var): (__\w+)", text)}
    return read - defined - {"__init__", "__main__"}


def test_private_role_variables_are_defined() -> None:
    paths = [path for suffix in ("yml", "j2") for path in (ROOT / "roles").rglob(f"*.{suffix}")]
    assert find_undefined_variables([path.read_text(encoding="utf-8") for path in paths]) == set()
    assert find_undefined_variables(
        ["when: __one_gone | default(false)", "register: __one_found", "a: __one_found"]
    ) == {"__one_gone"}


def applied_tags(tasks: Any) -> list[Any]:
    """Return the tags that includes apply to their tasks."""
    if isinstance(tasks, dict):
        return [*tasks.get("apply", {}).get("tags", []), *applied_tags(list(tasks.values()))]
    return [tag for task in tasks for tag in applied_tags(task)] if isinstance(tasks, list) else []


def test_tags_that_includes_apply_evaluate_to_strings(tmp_path: Path) -> None:
    """ansible-core 2.22 crashes if a template among the tags of `apply` returns a list."""
    tags = {tag for path in ROOT.glob("roles/*/tasks/**/*.yml") for tag in applied_tags(load(path))}
    assert "service" in tags
    task = {"ansible.builtin.assert": {"that": "item is string"}, "loop": sorted(tags)}
    play = {"hosts": "localhost", "gather_facts": False, "tasks": [task]}
    (tmp_path / "play.yml").write_text(yaml.safe_dump([play]))
    run(str(tmp_path / "play.yml"), Path("localhost,")).must_succeed()


def read_static_lines(role: Path, path: Path) -> Iterator[str]:
    """Yield the lines of a task file and of its imports. A name that is an expression may be any file it quotes."""
    for line in path.read_text(encoding="utf-8").splitlines():
        yield line
        for name in re.findall(r"[\w./]+(?=\.yml|')", line.partition("import_tasks:")[2].replace(OWN_TASKS, "")):
            if (imported := role / "tasks" / f"{name}.yml").exists():
                yield from read_static_lines(role, imported)


@pytest.mark.parametrize("role", ROLES, ids=lambda role: role.name)
def test_no_role_is_imported_after_end_role(role: Path) -> None:
    """In ansible-core 2.19, end_role skips to the next end of any role, so the host would run the tasks after it."""
    for path in role.glob("tasks/**/*.yml"):
        skipped = "\n".join(read_static_lines(role, path)).partition("meta: end_role")[2]
        assert "builtin.import_role" not in skipped, f"{path}: use include_role"


def test_argument_spec_that_runs_skip_has_no_entry_point_to_validate() -> None:
    role = ROOT / "roles/one"
    assert load(role / "meta/argument_specs") == {"argument_specs": {}}
    assert not {path.stem for path in role.glob("tasks/*")} & set(load_entry_points(role))
