# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Configure apt, curl and restic for the site's HTTP proxy."""

from __future__ import annotations

import glob
import os
import re
import shlex
from collections.abc import Iterable, Mapping
from typing import Any
from urllib.parse import urlsplit

from .._network.proxy import Proxy
from .text_file import read_or_empty

_SOURCES = ("sources.list", "sources.list.d/*", "mirrors/*")
_HOST = re.compile(r"https?://(?:[^/\s]*@)?([\w.-]+)")


def proxy_spec() -> dict[str, Any]:
    """Return the argument spec of the proxy options (doc_fragments/proxy.py)."""
    return {
        "proxy": {"type": "str", "default": "", "no_log": True},
        "no_proxy": {"type": "list", "elements": "str", "default": []},
    }


def proxy_from(params: Mapping[str, Any]) -> Proxy:
    """Build a Proxy from module options."""
    return Proxy.build(params["proxy"], params["no_proxy"])


def has_login(proxy: Proxy) -> bool:
    """Return whether the proxy's URL is a secret."""
    return "@" in urlsplit(proxy.url).netloc


def read_apt_sources(directory: str = "/etc/apt") -> list[str]:
    """Return the lines of apt's sources and mirror lists, without comments."""
    paths = [path for pattern in _SOURCES for path in glob.glob(os.path.join(directory, pattern))]
    lines = [line for path in paths if os.path.isfile(path) for line in read_or_empty(path).splitlines()]
    return [line for line in lines if not line.lstrip().startswith("#")]


def format_apt_conf(proxy: Proxy, sources: Iterable[str]) -> str:
    """Return apt's settings. It matches only exact host names, so each host in `sources` gets its own line.

    Such a line also wins over the proxy that Debian's installer writes to /etc/apt/apt.conf, which apt reads last.
    """
    if not proxy.url:
        return ""
    hosts = sorted({"localhost", "127.0.0.1", *(host for source in sources for host in _HOST.findall(source))})
    values = {"": proxy.url, **{f"::{host}": proxy.for_url(f"http://{host}") or "DIRECT" for host in hosts}}
    return "".join(
        f'Acquire::{scheme}::Proxy{host} "{value}";\n' for scheme in ("http", "https") for host, value in values.items()
    )


def format_curlrc(proxy: Proxy) -> str:
    """Return curl's settings."""
    return f'proxy = "{proxy.url}"\nnoproxy = "{",".join(proxy.direct)}"\n'


def format_runner(proxy: Proxy) -> str:
    """Return a script that runs its arguments with the proxy. Both spellings override those of /etc/environment."""
    values = {"http_proxy": proxy.url, "https_proxy": proxy.url, "no_proxy": ",".join(proxy.direct)}
    exports = [f"export {key}={shlex.quote(value)}\n" for name, value in values.items() for key in (name, name.upper())]
    return f'#!/bin/sh\n# Written by nebula.ha.http_proxy\n{"".join(exports)}exec "$@"\n'
