# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse and evaluate placement requirements (SCHED_REQUIREMENTS) with the semantics of OpenNebula's scheduler."""

from __future__ import annotations

import fnmatch
import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from functools import lru_cache
from xml.etree import ElementTree

# OpenNebula's lexer skips any other character, so HYPERVISOR='kvm' is valid and an unexpanded $NAME is the word NAME.
TOKEN = re.compile(
    r'(?P<number>-?[0-9]+(?:\.[0-9]+)?)|(?P<string>[A-Za-z][A-Za-z0-9_]*|"[^"]*")|(?P<symbol>[-@!&|=<>()*+/^])'
)
OPERATORS = ("=", "!=", "<", ">", "@>")
# The parts of a host's document in which a name is looked up. The first value in the document counts.
SEARCH_PATHS = (
    "",
    "HOST_SHARE/",
    "HOST_SHARE/DATASTORES/",
    "TEMPLATE/",
    "MONITORING/CAPACITY/",
    "MONITORING/SYSTEM/",
    "CLUSTER_TEMPLATE/",
)
# A quoted name is an XPath. The supported subset is element names, `*`, `//` and filters such as DS[ID=100].
_STEP = r"(?:[A-Za-z_][\w.-]*|\*)(?:\[[A-Za-z_]\w*=(?:[0-9]+|'[^']*')\])?"
PATH = re.compile(rf"/{{0,2}}{_STEP}(?://?{_STEP})*", re.ASCII)
# A value is compared with a number by its numeric prefix: 2.9 equals the integer 2.
INTEGER = re.compile(r"\s*[-+]?[0-9]+")
DECIMAL = re.compile(r"\s*[-+]?(?:[0-9]+\.?[0-9]*|\.[0-9]+)(?:[eE][-+]?[0-9]+)?")
CHARACTER_CLASSES = {"digit": "0-9", "lower": "a-z", "upper": "A-Z", "alpha": "A-Za-z", "alnum": "A-Za-z0-9"}
CURRENT_VMS = "CURRENT_VMS"


class ExpressionError(ValueError):
    """An expression is malformed, or uses an unsupported XPath."""


@dataclass(frozen=True)
class Comparison:
    """A condition on one host attribute. The operand is a number, or a shell pattern if `number_format` is None."""

    name: str
    operator: str
    operand: str
    number_format: re.Pattern[str] | None = None

    def holds(self, values: Sequence[str]) -> bool:
        """Test the attribute's values. Without a value every comparison is false, including `!=`."""
        considered = None if self.operator == "@>" else 1
        if self.number_format is None:
            matches = (_matches(self.operand, value) for value in values[:considered])
            return bool(self.operand) and any(match != (self.operator == "!=") for match in matches)
        numbers = [float(found[0]) for found in map(self.number_format.match, values) if found][:considered]
        operand = float(self.operand)
        if self.operator == "<":
            return any(number < operand for number in numbers)
        if self.operator == ">":
            return any(number > operand for number in numbers)
        return any((number == operand) != (self.operator == "!=") for number in numbers)


@dataclass(frozen=True)
class Expression:
    """A parsed expression in postfix order, which needs no recursion however deeply a user nests it."""

    steps: tuple[Comparison | str, ...]
    # Whether the result depends on which VMs the host has, and so changes during a plan.
    uses_current_vms: bool


class HostAttributes:
    """The document of a host, with the cached results of the expressions evaluated against it."""

    def __init__(self, document: ElementTree.Element) -> None:
        self._document = document
        self._results: dict[str, bool] = {}

    def satisfies(self, text: str, vms: Collection[int] = ()) -> bool:
        """Evaluate an expression, given the IDs of the VMs on the host. Raise ExpressionError if it is invalid."""
        if text in self._results:
            return self._results[text]
        expression = parse_expression(text)
        stack = [True]
        for step in expression.steps:
            if isinstance(step, Comparison):
                stack.append(step.holds(self._find_values(step, vms)))
            elif step == "!":
                stack[-1] = not stack[-1]
            else:
                right = stack.pop()
                stack[-1] = (stack[-1] and right) if step == "&" else (stack[-1] or right)
        if not expression.uses_current_vms:
            self._results[text] = stack[-1]
        return stack[-1]

    def _find_values(self, comparison: Comparison, vms: Collection[int]) -> list[str]:
        name = comparison.name
        if name == CURRENT_VMS and comparison.operator in ("=", "!="):
            # The scheduler finds a VM only by an unquoted ID, and compares with -1 otherwise.
            present = comparison.number_format is not None and float(comparison.operand) in vms
            return [comparison.operand if present else "-1"]
        name = re.sub(r"(\[\w+)=([0-9]+)\]", r"\1='\2']", name)
        if name.startswith("/"):
            root = ElementTree.Element("ROOT")
            root.append(self._document)
            found = root.findall(f".{name}")
        else:
            found = [element for path in SEARCH_PATHS for element in self._document.findall(path + name)]
        return ["".join(element.itertext()) for element in found]


@lru_cache(maxsize=4096)
def parse_expression(text: str) -> Expression:
    """Parse an expression. `&` and `|` have the same precedence and group from the left; an empty one is true."""
    tokens = list(TOKEN.finditer(text))
    steps: list[Comparison | str] = []
    pending: list[str] = []
    index = 0
    while tokens:
        while _symbol(tokens, index) in ("!", "("):
            pending.append(_symbol(tokens, index))
            index += 1
        comparison, index = _parse_comparison(tokens, index)
        steps.append(comparison)
        while True:
            while pending and pending[-1] != "(":
                steps.append(pending.pop())
            if not pending or _symbol(tokens, index) != ")":
                break
            pending.pop()
            index += 1
        if index == len(tokens) and not pending:
            break
        if _symbol(tokens, index) not in ("&", "|"):
            raise _unexpected(tokens, index, "'&', '|' or ')'" if pending else "'&' or '|'")
        pending.append(_symbol(tokens, index))
        index += 1
    return Expression(tuple(steps), any(isinstance(step, Comparison) and step.name == CURRENT_VMS for step in steps))


def _parse_comparison(tokens: Sequence[re.Match[str]], index: int) -> tuple[Comparison, int]:
    """Parse the comparison that starts at a token, and return it with the index of the next token."""
    if index == len(tokens) or not tokens[index]["string"]:
        raise _unexpected(tokens, index, "an attribute name")
    name = tokens[index][0].strip('"')
    if not PATH.fullmatch(name):
        raise ExpressionError(f"the attribute path {name[:60]!r} is not supported")
    index += 1
    operator = _symbol(tokens, index)
    if operator in ("!", "@"):
        operator += _symbol(tokens, index + 1)
    if operator not in OPERATORS:
        raise _unexpected(tokens, index, "=, !=, <, > or @>")
    index += len(operator)
    if index < len(tokens) and tokens[index]["number"]:
        number = tokens[index][0]
        return Comparison(name, operator, number, DECIMAL if "." in number else INTEGER), index + 1
    if operator in ("<", ">"):
        raise _unexpected(tokens, index, "a number")
    if index == len(tokens) or not tokens[index]["string"]:
        raise _unexpected(tokens, index, "a value")
    return Comparison(name, operator, tokens[index][0].strip('"')), index + 1


def _symbol(tokens: Sequence[re.Match[str]], index: int) -> str:
    return (tokens[index]["symbol"] or "") if index < len(tokens) else ""


def _unexpected(tokens: Sequence[re.Match[str]], index: int, expected: str) -> ExpressionError:
    where = f"at character {tokens[index].start() + 1}" if index < len(tokens) else "at the end"
    return ExpressionError(f"expected {expected} {where}")


def _matches(pattern: str, value: str) -> bool:
    """Match like fnmatch(3), whose backslash escapes, `[^...]` and character classes Python's fnmatch lacks."""

    def translate(found: re.Match[str]) -> str:
        if found[1]:
            return f"[{found[1]}]" if found[1] in "*?[" else found[1]
        return CHARACTER_CLASSES.get(found[2], found[0]) if found[2] else "[!"

    return fnmatch.fnmatchcase(value, re.sub(r"\\(.)|\[:(\w+):\]|\[\^", translate, pattern))
