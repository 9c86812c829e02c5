# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Go on with other work when oned rejects one call."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial

from ...module_utils._api.client import CallError
from .journal import WARNING, log

_warn = partial(log, level=WARNING)


@contextmanager
def logging_refusal(subject: str, report: Callable[[str], object] = _warn) -> Iterator[list[CallError]]:
    """End the block at a call that oned rejects, report why, and add the error to the list. An outage is raised."""
    refusals: list[CallError] = []
    try:
        yield refusals
    except CallError as error:
        if not error.refused:
            raise
        refusals.append(error)
        report(f"{subject}: {error.failure.detail}")
