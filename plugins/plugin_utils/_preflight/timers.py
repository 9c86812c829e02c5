# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the Raft timers that result from the timing profile and its overrides."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from .._raft.timing import DEFAULT, HEARTBEATS, OWN, PROFILES, UPSTREAM, VOTE_MS, WHOLE_MS
from .cloud import Cloud
from .findings import Finding

VARIABLE = "one_timing"
ELECTION, STEP, BROADCAST, CALL = VARIABLES = tuple(f"one_{name}" for name in OWN)
# Role variables that override the profile on one host.
HOST_ELECTION, HOST_RANK, HOST_STEP_DOWN = "frontend_election_timeout_ms", "frontend_rank", "health_agent_self_fence_ms"


def check_timers(cloud: Cloud) -> list[Finding]:
    """Return all errors in the timer overrides. A profile without overrides is always accepted."""
    own = _get_overrides(cloud)
    if not own:
        return []
    profile = PROFILES[cloud.values.get(VARIABLE, DEFAULT)]
    values: dict[str, int | None] = {}
    for key, variable in zip(OWN, VARIABLES, strict=False):
        # Values that could not be determined are left out of the comparisons.
        unresolved = {variable, VARIABLE} & cloud.unresolved
        values[variable] = own.get(variable, None if unresolved else getattr(profile, key))
    return [*_check_whole_seconds(values, own), *_check_step(values, own), *_check_heartbeats(values, own)]


def check_host_timers(cloud: Cloud, numbers: Mapping[str, Mapping[str, int]]) -> list[Finding]:
    """Compare the front-ends' effective timers. `numbers` has the role variables that the inventory sets, by host."""
    if {VARIABLE, *VARIABLES} & cloud.unresolved:
        return []
    overrides = {name.removeprefix("one_"): value for name, value in _get_overrides(cloud).items()}
    profile = replace(PROFILES[cloud.values.get(VARIABLE, DEFAULT)], **overrides)
    timeouts = {
        host: numbers[host].get(HOST_ELECTION, profile.election(numbers[host].get(HOST_RANK, rank)))
        for rank, host in enumerate(cloud.groups.get("frontends", ()))
    }
    findings = []
    for host, timeout in timeouts.items():
        own = numbers[host]
        peers = {peer: value for peer, value in timeouts.items() if peer != host}
        variable = next((name for name in (HOST_ELECTION, HOST_RANK) if name in own), "")
        equal = [peer for peer, value in peers.items() if value == timeout]
        # The upstream profile has equal timeouts by design, whatever the rank.
        if equal and (variable == HOST_ELECTION or (variable and profile.election_timeout_step_ms)):
            problem = f"the election timeout is the same as on {', '.join(equal)}, which causes split votes"
            fix = f"give each front-end its own value, or remove it and set {ELECTION}"
            findings.append(Finding(variable, str(own[variable]), host, problem, fix))
        limit = own.get(HOST_STEP_DOWN, profile.outlived_ms)
        fastest = min(peers, key=peers.__getitem__, default="")
        if fastest and limit >= peers[fastest]:
            problem = f"{fastest} can be elected while this host is still the leader"
            fix = f"make it less than the election timeout of {fastest} ({peers[fastest]})"
            findings.append(Finding(HOST_STEP_DOWN, str(limit), host, problem, fix))
    return findings


def warn_about_timers(cloud: Cloud) -> list[str]:
    """Warn that the upstream profile is prone to split votes."""
    if cloud.values.get(VARIABLE) != UPSTREAM or _get_overrides(cloud):
        return []
    message = (
        f"The timing profile {UPSTREAM} (one_timing) gives all servers the same election timeout, so split votes can "
        f"delay an election. The profile {DEFAULT} uses distinct timeouts."
    )
    return [message]


def _get_overrides(cloud: Cloud) -> dict[str, int]:
    return {variable: cloud.values[variable] for variable in VARIABLES if cloud.values.get(variable)}


def _check_whole_seconds(values: Mapping[str, int | None], own: Mapping[str, int]) -> list[Finding]:
    findings = []
    for variable in (ELECTION, STEP):
        number = values[variable]
        if variable in own and number is not None and number % WHOLE_MS:
            problem = "election timeouts must be whole seconds to avoid split votes"
            findings.append(Finding(variable, str(number), None, problem, f"write {_round_up(number)}"))
    return findings


def _check_step(values: Mapping[str, int | None], own: Mapping[str, int]) -> list[Finding]:
    step, call = values[STEP], values[CALL]
    if step is None or call is None or step >= call + VOTE_MS:
        return []
    enough = _round_up(call + VOTE_MS)
    if step == 0:
        problem = "the profile gives all servers the same election timeout, but overrides require distinct timeouts"
        fix = f"set it to {enough}, or remove all timer overrides"
        return [Finding(STEP, "0", None, problem, fix)]
    problem = f"election timeouts less than {CALL} + {VOTE_MS} ms ({call + VOTE_MS}) apart cause split votes"
    if STEP in own:
        return [Finding(STEP, str(step), None, problem, f"raise it to {enough} or more")]
    fix = f"lower it to {step - VOTE_MS} or less, or set {STEP} to {enough} or more"
    return [Finding(CALL, str(call), None, f"{problem}, and the profile's are {step} ms apart", fix)]


def _check_heartbeats(values: Mapping[str, int | None], own: Mapping[str, int]) -> list[Finding]:
    election, broadcast = values[ELECTION], values[BROADCAST]
    if election is None or broadcast is None or election >= HEARTBEATS * broadcast:
        return []
    minimum = HEARTBEATS * broadcast
    problem = f"an election timeout below {HEARTBEATS} x {BROADCAST} ({minimum}) causes spurious elections"
    if ELECTION in own:
        return [Finding(ELECTION, str(election), None, problem, f"raise it to {_round_up(minimum)} or more")]
    fix = f"lower it to {election // HEARTBEATS} or less, or set {ELECTION} to {_round_up(minimum)} or more"
    return [Finding(BROADCAST, str(broadcast), None, f"{problem}, and the profile's timeout is {election}", fix)]


def _round_up(number: int) -> int:
    """Round milliseconds up to a whole second."""
    return -(-number // WHOLE_MS) * WHOLE_MS
