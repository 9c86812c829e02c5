# SPDX-License-Identifier: Apache-2.0
"""The lookup nebula.ha.template renders what Ansible's own lookup renders."""

import json

from tests.unit.roles.simulated_hosts import run_play

TEMPLATES = {
    "lines.j2": "{% for host in groups['frontends'] %}\n  {{ host }} {{ lazy }} {{ extra }}\n{% endfor %}\n\n",
    "backslashes.j2": "\\1 {{ 'a\\tb' }} \\r\\n\n",
    "imports.j2": "{% import 'parts/macros.j2' as parts with context %}\n{{ parts.show() }}\n",
    "json.j2": '{"port": {{ 80 }}}\n',
    "plain.j2": "no expression\n",
    "untrusted.j2": "{{ reply.text }}\n",
}


def test_template_lookup_renders_like_the_builtin_lookup(tmp_path):
    (tmp_path / "templates/parts").mkdir(parents=True)
    for name, text in {**TEMPLATES, "parts/macros.j2": "{% macro show() %}{{ lazy }}{% endmacro %}"}.items():
        (tmp_path / "templates" / name).write_text(text)
    results = {
        lookup: f"{{{{ query('{lookup}.template', *{list(TEMPLATES)}, template_vars={{'extra': 1}}) }}}}"
        for lookup in ("ansible.builtin", "nebula.ha")
    }
    tasks = [{"ping": {}, "register": "reply"}, {"ping": {"data": results | {"leaked": "{{ extra is defined }}"}}}]
    variables = {"lazy": "{{ inventory_hostname | upper }}", "unused": "{{ never_defined }}"}
    play = [{"hosts": "frontends", "gather_facts": False, "vars": variables, "tasks": tasks}]
    calls = run_play(tmp_path, json.dumps(play), {"fe1": {}}, {"all": {"ping": [{"text": "{{ 6 * 7 }}"}]}})
    rendered = calls[-1][2]["data"]
    assert rendered["nebula.ha"] == rendered["ansible.builtin"]
    assert rendered["nebula.ha"][0].startswith("  fe1 FE1 1\n")
    assert (rendered["nebula.ha"][-1], rendered["leaked"]) == ("{{ 6 * 7 }}\n", False)


def test_template_vars_do_not_leak_between_nested_or_successive_lookups(tmp_path):
    (tmp_path / "templates").mkdir()
    (tmp_path / "templates/inner.j2").write_text("{{ extra | default('none') }}")
    nested = "lookup('nebula.ha.template', 'inner.j2', template_vars={'extra': 'inner'})"
    (tmp_path / "templates/outer.j2").write_text(f"{{{{ {nested} }}}} {{{{ lazy.value }}}}")
    plain = "lookup('nebula.ha.template', 'inner.j2')"
    outer = "lookup('nebula.ha.template', 'outer.j2', template_vars={'extra': 'outer'})"
    tasks = [{"ping": {"data": f"{{{{ [{plain}, {outer}, {plain}] }}}}"}}]
    play = [{"hosts": "frontends", "gather_facts": False, "vars": {"lazy": {"value": "{{ extra }}"}}, "tasks": tasks}]
    calls = run_play(tmp_path, json.dumps(play), {"fe1": {}}, {"all": {}})
    assert calls[-1][2]["data"] == ["none", "inner outer", "none"]
