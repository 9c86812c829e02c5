# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""SQL that changes the database password while oned runs. It contains only hashes of passwords. No I/O."""

from __future__ import annotations

import hashlib


def password_hash(password: str) -> str:
    """Return the hash that mysql_native_password stores."""
    first = hashlib.sha1(password.encode("utf-8", "surrogateescape"), usedforsecurity=False).digest()
    return "*" + hashlib.sha1(first, usedforsecurity=False).hexdigest().upper()


def accept_passwords(database: str, user: str, *passwords: str) -> str:
    """Return the SQL that lets the local account use the database with any of the passwords.

    An installation may have only an account for all hosts, which the new local one takes precedence over.
    """
    methods = " OR ".join(f"mysql_native_password USING '{password_hash(word)}'" for word in passwords)
    account = f"`{user}`@localhost"
    return (
        f"CREATE USER IF NOT EXISTS {account} IDENTIFIED VIA {methods};\n"
        f"GRANT ALL ON `{database}`.* TO {account};\n"
        f"ALTER USER {account} IDENTIFIED VIA {methods};\n"
    )


def list_outdated_accounts(user: str, password: str) -> str:
    """Return a query for the statements that drop the user's accounts for other hosts if they have another password."""
    return (
        "SELECT CONCAT('DROP USER ', QUOTE(User), '@', QUOTE(Host), ';') FROM mysql.user "
        f"WHERE User = '{user}' AND Host != 'localhost' AND authentication_string != '{password_hash(password)}';\n"
    )
