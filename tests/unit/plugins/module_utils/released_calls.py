# SPDX-License-Identifier: Apache-2.0
"""Compare a module with its entries in released_names.txt. test_compat.py runs this source in a plugin."""

import enum
import inspect

from ansible_collections.nebula.ha.plugins.module_utils._compat.signatures import Change, find_change


def accepts(target, released):
    """Return whether the released parameters work by name and by position, and no further one is required."""
    change = find_change(target)
    if change is None:
        change, current = Change(), list(inspect.signature(target).parameters.values())
    elif inspect.isclass(target):
        current = list(inspect.signature(target.__init__.__wrapped__).parameters.values())[1:]
    else:
        current = list(inspect.signature(target.__wrapped__).parameters.values())
    if [one.kind for one in current] == [inspect.Parameter.VAR_POSITIONAL, inspect.Parameter.VAR_KEYWORD]:
        return True  # the adapters in removed.py have tests of their own
    named = [one for one in current if one.kind not in (one.VAR_POSITIONAL, one.VAR_KEYWORD)]
    names = {text: change.renamed.get(text.strip("*="), text.strip("*=")) for text in released}
    given = {name for text, name in names.items() if not text.endswith("=")}
    positional = [name for text, name in names.items() if not text.startswith("*")]
    orders = [
        [one.name for one in named if one.kind != one.KEYWORD_ONLY and one.name not in lacking.split()]
        for lacking in ("", *dict(change.inserted))
    ]
    return (
        set(names.values()) <= {one.name for one in named}
        and {one.name for one in named if one.default is one.empty} <= {*given, *change.defaults}
        and any(order[: len(positional)] == positional for order in orders)
    )


def list_breaks(module, entries):
    for entry in entries:
        name, called, parameters = entry.rstrip(")").partition("(")
        if not hasattr(module, name):
            yield f"{module.__name__}.{name} is gone"
        # The signature of an enumeration is Python's, and differs between its releases.
        elif called and not isinstance(target := getattr(module, name), enum.EnumMeta):
            if not accepts(target, parameters.replace(",", " ").split()):
                yield f"{module.__name__}.{entry} needs an entry in _compat/signatures.py"
