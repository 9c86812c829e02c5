# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make current functions and classes accept the arguments of earlier releases."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Mapping, Sequence
from copy import copy
from dataclasses import dataclass, field, is_dataclass
from importlib import import_module
from operator import attrgetter, itemgetter
from typing import Any

from .._health.problems import Repair


@dataclass(frozen=True)
class Change:
    """How a signature differs from its released forms."""

    # The current name of each renamed parameter.
    renamed: Mapping[str, str] = field(default_factory=dict)
    # For each earlier order of parameters, oldest first: those that it lacks, and a test that recognizes such a call
    # by the argument in the position of the first of them.
    inserted: Sequence[tuple[str, Callable[[Any], bool]]] = ()
    # The value of each new required parameter, as a function of the other arguments.
    defaults: Mapping[str, Callable[[Mapping[str, Any]], Any]] = field(default_factory=dict)

    def select_order(self, current: list[str], arguments: Sequence[Any]) -> list[str]:
        """Return the parameters that these positional arguments are meant for."""
        for names, is_earlier in self.inserted:
            lacking = names.split()
            position = current.index(lacking[0])
            if position < len(arguments) and is_earlier(arguments[position]):
                return [name for name in current if name not in lacking]
        return current


def _is(*types: type) -> Callable[[Any], bool]:
    return lambda argument: isinstance(argument, types)


def _constants(**values: Any) -> dict[str, Callable[[Mapping[str, Any]], Any]]:
    return {name: functools.partial(lambda value, _given: copy(value), value) for name, value in values.items()}


def _find_kind(given: Mapping[str, Any]) -> Any:
    # A plain import would make Ansible pack all health checks for every former path.
    return import_module("..._health.checks", __name__).KINDS[given["code"]]


# By the current package, module and name.
CHANGES = {
    "_api.connection.host_address": Change({"own": "variables"}),
    "_api.http_response.read_response": Change({"more": "receive", "most": "max_bytes"}),
    "_database.divergence.find_difference": Change({"here": "local", "there": "remote"}),
    "_database.peer.stream_lines": Change({"given": "input_text"}),
    "_fencing.raft_peers.PeerState": Change(inserted=[("asked", _is(str))], defaults={"asked": itemgetter("heard")}),
    "_fencing.raft_peers.Snapshot": Change(inserted=[("asked", _is(Sequence))], defaults={"asked": itemgetter("now")}),
    "_health.cloud_view.Checks": Change({"questions": "probes"}),
    "_health.cloud_view.Problem": Change(inserted=[("kind", _is(str, type(None)))], defaults={"kind": _find_kind}),
    "_health.cloud_view.View": Change({"machines": "hosts"}),
    "_health.probes.run_probes": Change({"questions": "probes"}),
    "_health.problems.Kind": Change(
        inserted=[("repair", lambda argument: not isinstance(argument, Repair))], defaults=_constants(repair=Repair.YOU)
    ),
    "_opennebula.series.Series": Change(
        inserted=[("untested api_protocols", _is(Sequence))],
        defaults=_constants(untested={}, api_protocols=("xmlrpc",)),
    ),
    "_opennebula.service_conf.Entry": Change({"spelled": "source_text"}),
    "_placement.vm_pool.Guest": Change({"wishes": "user_template", "comes": "arriving", "beside": "has_other_disks"}),
    "_preflight.cloud.Cloud": Change({"unclear": "unresolved"}),
    "_preflight.findings.report": Change({"what": "where"}),
    "_preflight.host_settings.Settings": Change(inserted=[("share_options images_without_share", _is(Mapping))]),
    "_preflight.releases.select_release": Change({"unheard": "unreachable"}),
    "_raft.leadership.Leadership": Change({"standing": "role"}),
    "_raft.log_tail.outlived": Change({"vouched": "confirmed"}),
    "_raft.member.Member": Change(
        inserted=[("zone_endpoint outdated enabled closed", _is(tuple, list))],
        defaults=_constants(zone_endpoint="", outdated=False, enabled=True, closed=False),
    ),
    "_raft.needs.Plan": Change(
        inserted=[("steps zone_endpoint leader seed_address move relist enable", _is(str)), ("relist", _is(list))]
    ),
    "_raft.rejected_records.packed": Change({"sql": "statement"}),
    "_raft.steps.Bootstrap": Change(defaults=_constants(in_use=False)),
    "_raft.steps.Restart": Change(defaults=_constants(staged={})),
    "_settings.distributions.System": Change(inserted=[("qemu_packages alertmanager", _is(bool))]),
    "_system.apt_query.fetch_key": Change({"place": "location"}),
    "_system.apt_query.find_last_error": Change({"told": "output"}),
    "_system.apt_query.problems": Change({"told": "output"}),
    "_system.systemd.outdated": Change({"moment": "time_property"}),
}


def find_change(target: Any) -> Change | None:
    """Return the entry of CHANGES for a current object."""
    if not (inspect.isclass(target) or inspect.isfunction(target)):
        return None
    return CHANGES.get(".".join([*target.__module__.split(".")[-2:], target.__name__]))


def adapt(target: Any) -> Any:
    """Return an object that also accepts the released calls of `target`."""
    change = find_change(target)
    if change is None:
        return target
    if not inspect.isclass(target):
        return _translate(target, change)
    # A class is extended in place: with a subclass, isinstance() and == would fail on the collection's own objects.
    if not hasattr(target.__init__, "__wrapped__"):
        target.__init__ = _translate(target.__init__, change)  # type: ignore[method-assign]
        for former, current in change.renamed.items() if is_dataclass(target) else ():
            setattr(target, former, property(attrgetter(current)))
    return target


def _translate(function: Callable[..., Any], change: Change) -> Callable[..., Any]:
    current = list(inspect.signature(function).parameters)

    @functools.wraps(function)
    def call(*arguments: Any, **options: Any) -> Any:
        positional = dict(zip(change.select_order(current, arguments), arguments))
        if len(positional) < len(arguments):
            raise TypeError(f"{function.__qualname__}() got too many positional arguments")
        options.update({new: options.pop(old) for old, new in change.renamed.items() if old in options})
        given = {**positional, **options}
        missing = {name: default(given) for name, default in change.defaults.items() if name not in given}
        return function(**positional, **options, **missing)

    # inspect would otherwise report the current signature as the only one.
    vars(call)["__signature__"] = inspect.signature(call, follow_wrapped=False)
    return call
