# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers for the modules that access OpenNebula's local database as root."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator
from typing import Any

from .._system.systemd import unit_state

UNIT = "opennebula.service"
STOPPED = ("inactive", "failed")
# Database options, documented in the fragment nebula.ha.database.
OPTIONS: dict[str, dict[str, Any]] = {
    "database": {"type": "str", "default": "opennebula"},
    "socket": {"type": "path", "default": "/run/mysqld/mysqld.sock"},
}
# Options for MariaDB's client programs, which connect to their own host. MariaDB 11.8 generates a certificate when
# it starts. If chrony then steps the clock back, they reject that certificate as not yet valid, even on the socket.
# 10.11 needs the second option if an option file enables verification.
NO_TLS = ("--skip-ssl", "--skip-ssl-verify-server-cert")
# The options of a dump that replaces the database whose name follows, and the last line of a complete dump.
DUMP = ("--single-transaction", "--quick", "--add-drop-database", "--databases")
DUMP_TRAILER = b"-- Dump completed"


def validate_name(name: str) -> str:
    """Validate a database name. Return an error message, or an empty string."""
    if re.fullmatch(r"[0-9A-Za-z_$-]+", name):
        return ""
    return f"'{name}' is not a valid database name: use letters, digits, _ and -."


def text(value: Any) -> str:
    """Convert a column value to a string. The driver returns bytes for columns without a character set."""
    return value.decode("utf-8") if isinstance(value, bytes) else str(value)


@contextlib.contextmanager
def open_offline(module: Any, driver: Any) -> Iterator[Any]:
    """Open the database given by OPTIONS for an offline change to the zone. `driver` is the PyMySQL module.

    Fails the module if oned is running, except in check mode, which only reads.
    """
    name = module.params["database"]
    error_message = validate_name(name)
    if error_message:
        module.fail_json(msg=error_message)
    state = unit_state(module, UNIT).get("ActiveState", "")
    if not module.check_mode and state not in STOPPED:
        module.fail_json(
            msg=f"oned is {state}, but must be stopped for an offline change to the zone. Run 'systemctl stop "
            "opennebula'."
        )
    try:
        connection = driver.connect(
            unix_socket=module.params["socket"], user="root", database=name, charset="utf8mb4", connect_timeout=5
        )
        with connection:
            yield connection
    except driver.MySQLError as error:
        module.fail_json(msg=f"Cannot access the database {name}: {error}; see 'systemctl status mariadb'.")
