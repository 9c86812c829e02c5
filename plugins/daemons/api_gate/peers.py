# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask the other front-ends for what only one of them knows."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from typing import Any

import aiohttp

from .upstream import ERRORS

TIMEOUT = aiohttp.ClientTimeout(total=2.0)


async def ask(urls: Sequence[str], is_enough: Callable[[Any], bool]) -> dict[str, Any]:
    """Return the reports that are not empty by URL, up to the first that is enough, so a dead peer delays nothing."""
    requests, reports = [asyncio.create_task(_get(url)) for url in urls], {}
    try:
        for request in asyncio.as_completed(requests):
            url, report = await request
            if report:
                reports[url] = report
                if is_enough(report):
                    break
    finally:
        for task in requests:
            task.cancel()
    return reports


async def _get(url: str) -> tuple[str, Any]:
    try:
        # A gate gives its reports only to a client without User-Agent.
        async with (
            aiohttp.ClientSession(skip_auto_headers=("User-Agent",), timeout=TIMEOUT) as session,
            session.get(url, raise_for_status=True) as response,
        ):
            return url, await response.json()
    except ERRORS:
        return url, None
