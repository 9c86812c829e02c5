# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render a role's templates without copying the host's variables."""

from __future__ import annotations

DOCUMENTATION = r"""
name: template
short_description: Render a role's templates without copying the host's variables
version_added: 0.6.0
author:
  - Nebula HA contributors (@nebula-ha)
extends_documentation_fragment:
  - nebula.ha.internal
description:
  - Renders files like P(ansible.builtin.template#lookup). In ansible-core 2.19 that lookup makes a deep copy of all
    variables and facts for each file, which takes longer than rendering it.
  - Variables such as C(ansible_managed) and C(template_path) are not set. This lookup is internal to the collection's
    roles.
options:
  _terms:
    description: Files in the role's directory C(templates).
    type: list
    elements: str
    required: true
  template_vars:
    description: Additional variables for the templates.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Configure memcached
  nebula.ha.service:
    files:
      /etc/memcached.conf: "{{ lookup('nebula.ha.template', 'memcached.conf.j2') }}"
"""

RETURN = r"""
_raw:
  description: The rendered text of each file.
  type: list
  elements: str
"""

from pathlib import Path
from typing import Any

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase
from ansible.template import Templar, trust_as_template

# Idle templars by template directory. A new templar searches the collection again for each filter that it meets.
_TEMPLARS: dict[str, Templar] = {}


class LookupModule(LookupBase):
    """Return the rendered text of each named template."""

    def run(self, terms: list[str], variables: dict[str, Any] | None = None, **kwargs: Any) -> list[str]:
        self.set_options(var_options=variables, direct=kwargs)
        extra = self.get_option("template_vars")
        return [self.render(term, variables or {}, extra) for term in terms]

    def render(self, name: str, variables: dict[str, Any], extra: dict[str, Any]) -> str:
        """Render one template. It can import files relative to its own directory."""
        path = self.find_file_in_search_path(variables, "templates", name)
        if not path:
            raise AnsibleLookupError(f"The template {name} was not found in the role's directory templates.")
        if extra:
            # Unlike unpacking, copy() leaves the values unevaluated.
            variables = variables.copy()
            variables.update(extra)
        directory = str(Path(path).parent)
        # Taken out while in use, because a variable of this template may render another.
        templar = _TEMPLARS.pop(directory, None) or self._templar.copy_with_new_env(searchpath=[directory])
        templar.available_variables = variables
        source = trust_as_template(self._loader.get_text_file_contents(path))
        text: str = templar.template(source, escape_backslashes=False)
        _TEMPLARS[directory] = templar
        return text
