# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out which database a front-end's oned uses, and what SQLite and MariaDB hold."""

from __future__ import annotations

import os
from collections.abc import Mapping
from typing import Any

from .._opennebula.oned_conf import ConfError, parse
from .mariadb import OPTIONS, validate_name
from .sqlite import MARKER, identifier, read_usage

# The options of the modules that read both databases.
BACKEND_OPTIONS: dict[str, dict[str, Any]] = {
    **OPTIONS,
    "config": {"type": "path", "default": "/etc/one/oned.conf"},
    "path": {"type": "path", "default": "/var/lib/one/one.db"},
}


def read_backend(config: str) -> str:
    """Return DB/BACKEND of oned.conf, oned's default if it is unset, or an empty string without the file."""
    try:
        with open(config, encoding="utf-8", errors="surrogateescape") as handle:
            entries = parse(handle.read())
    except FileNotFoundError:
        return ""
    return next((entry.get("BACKEND") or "" for entry in entries if entry.name.upper() == "DB"), "sqlite")


def connect(params: Mapping[str, Any], driver: Any) -> Any:
    """Connect to MariaDB as root. `driver` is the PyMySQL module."""
    return driver.connect(unix_socket=params["socket"], user="root", charset="utf8mb4", connect_timeout=5)


def _read_mariadb(params: Mapping[str, Any], driver: Any) -> str:
    # In check mode, MariaDB and its driver may not be installed yet.
    if driver is None or not os.path.exists(params["socket"]):
        return "empty"
    with connect(params, driver) as connection, connection.cursor() as cursor:
        cursor.execute("SELECT table_name FROM information_schema.tables WHERE table_schema = %s", [params["database"]])
        tables = [row[0] for row in cursor.fetchall()]
        if MARKER in tables:
            return "converting"
        query = f"SELECT 1 FROM {identifier(params['database'])}.zone_pool"
        return "zone" if "zone_pool" in tables and cursor.execute(query) else "empty"


def read_backends(module: Any, driver: Any) -> dict[str, Any]:
    """Return the state that the module database_backend_info documents. `driver` is PyMySQL, or None."""
    params = module.params
    if error_message := validate_name(params["database"]):
        module.fail_json(msg=error_message)
    try:
        backend = read_backend(params["config"])
    except ConfError as error:
        module.fail_json(msg=f"{params['config']} cannot be read: {error}.")
    try:
        mariadb = _read_mariadb(params, driver)
    except driver.MySQLError as error:
        module.fail_json(msg=f"Cannot access MariaDB as root: {error}; see 'systemctl status mariadb'.")
    used = read_usage(params["path"]) if backend == "sqlite" else None
    return {
        "backend": backend,
        "mariadb": mariadb,
        "sqlite": "empty" if used is None else "used" if used else "unused",
        "bytes": 0 if used is None else os.path.getsize(params["path"]),
    }
