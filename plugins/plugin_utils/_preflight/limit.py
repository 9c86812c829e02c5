# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the --limit option of a run."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence

from .findings import Finding


def check_limit(parts: Mapping[str, Sequence[str]], run: Collection[str]) -> list[Finding]:
    """Report required hosts that --limit excludes.

    `parts` maps every inventory host to its groups, and `run` lists the hosts of this run. Caches, load balancers and
    web hosts may run alone or be excluded, because no decision depends on their state.
    """
    frontends = [name for name, groups in parts.items() if "frontends" in groups]
    nodes = [name for name, groups in parts.items() if "nodes" in groups and name in run]
    missing = [name for name in frontends if name not in run]
    if 2 * len(missing) < len(frontends):
        return []
    if len(missing) < len(frontends):
        problem = "changes to one front-end need a majority of the front-ends"
        fix = "run without --limit, because hosts that are down are left out anyway"
        return [Finding("--limit", f"without {', '.join(missing)}", None, problem, fix)]
    if missing and nodes:
        problem = "the front-ends must register each node and its SSH host keys"
        fix = f"add them to the run, as in --limit '{','.join([*nodes, 'frontends'])}'"
        return [Finding("--limit", f"{', '.join(nodes)} without the front-ends", None, problem, fix)]
    return []
