# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connection options of the modules that call oned (doc_fragments/connection.py), and host address lookup."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from .client import CallError, Client, CredentialsError, endpoint_url, read_session
from .model import ExpectedServer
from .writer import ChangeError, Module


def connection_spec() -> dict[str, Any]:
    """Return the argument spec of the connection options."""
    return {
        "host": {"type": "str", "default": "localhost"},
        "port": {"type": "int", "default": 2633},
        "auth_file": {"type": "path", "default": "/var/lib/one/.one/one_auth"},
        "timeout": {"type": "float", "default": 5},
        "zone_id": {"type": "int", "default": 0},
    }


def expected_spec() -> dict[str, Any]:
    """Return the argument spec of the option that lists the inventory's servers."""
    return {
        "type": "list",
        "elements": "dict",
        "default": [],
        "options": {
            "name": {"type": "str", "required": True},
            "endpoint": {"type": "str", "required": True},
        },
    }


def expected_from(params: Mapping[str, Any]) -> list[ExpectedServer]:
    """Convert the `servers` option to the servers that the inventory expects."""
    return [ExpectedServer(item["name"], item["endpoint"]) for item in params["servers"]]


def inventory_address(name: str, variables: Mapping[str, Any]) -> str:
    """Evaluate a host's address from the inventory. Matches the default of one_address in roles/one."""
    given = (str(variables.get(variable) or "").strip(" \t\r\n[]") for variable in ("one_address", "ansible_host"))
    return next(filter(None, given), str(name))


def host_address(name: str, variables: Mapping[str, Any]) -> str:
    """Return the address at which other hosts reach a host.

    Several tasks need every address on every host. An address that is a template takes milliseconds to evaluate, so the
    value from this run's preflight is used if there is one.
    """
    evaluated = variables.get("__preflight_machines", {}).get("addresses", {}).get(name)
    return str(evaluated) if evaluated else inventory_address(name, variables)


def first_endpoint(params: Mapping[str, Any]) -> str:
    """Return the endpoint URL for the `host` and `port` options."""
    return endpoint_url(params["host"], params["port"])


def validate_connection(params: Mapping[str, Any]) -> str:
    """Validate the connection options. Return an error message, or an empty string."""
    if not 0 < params["port"] < 65536:
        return f"port is {params['port']}: it must be from 1 to 65535."
    if params["timeout"] <= 0:
        return f"timeout is {params['timeout']:g}: it must be more than 0 seconds."
    return ""


def connect(params: Mapping[str, Any], check_mode: bool) -> Client:
    """Create an oned client from module options. Raise CredentialsError if the credentials are unavailable."""
    try:
        session = read_session(params["auth_file"])
    except CredentialsError:
        if not check_mode:
            raise
        # Without credentials oned is not deployed yet, so check mode gets the same result with an empty session.
        session = ""
    return Client(first_endpoint(params), session, params["timeout"])


def run_task(module: Module, task: Callable[[Client], None], fault: str = "") -> None:
    """Validate the options, run `task` with an oned client, and turn expected errors into module failures."""
    fault = fault or validate_connection(module.params)
    if fault:
        module.fail_json(msg=fault)
    try:
        task(connect(module.params, module.check_mode))
    except CredentialsError as error:
        module.fail_json(msg=f"{error}.")
    except ChangeError as error:
        module.fail_json(msg=str(error))
    except CallError as error:
        module.fail_json(
            msg=f"Cannot query the zone: {error}. Run this on a front-end where oned is running, or start oned: "
            "systemctl start opennebula"
        )
