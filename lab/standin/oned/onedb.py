"""onedb upgrade and onedb fsck, on a MariaDB database that the options name."""

from __future__ import annotations

import argparse
import os
import re
import sys
import time

from .__main__ import FAILED, Paths, StartError, write_new
from .conf import Conf
from .release import RELEASE, SERIES
from .store import RecordError, Store, StoreError

# A test writes a regular expression here. The migration of a database whose name matches it fails.
FAILS = "standin-migrator-fails"


def upgrade(store: Store, paths: Paths, name: str) -> None:
    """Migrate the shared tables and then the local ones. As in the real onedb, a failure undoes nothing."""
    trigger = paths.conf.parents[1] / FAILS
    for table, schema in store.list_other_schemas().items():
        if schema not in (series.schema for series in SERIES.values() if series.schema < RELEASE.schema):
            raise StartError(f"There is no migrator from {schema} to {RELEASE.schema}")
        if table == "local_db_versioning":
            if trigger.exists() and re.search(trigger.read_text().strip(), name):
                store.execute("DELETE FROM template_pool", "ALTER TABLE vm_pool RENAME TO old_vm_pool")
                raise StartError(f"The stand-in migrator has damaged {name}, as {trigger} asks")
            if schema == SERIES["6.10"].schema:
                store.execute("DELETE FROM document_pool WHERE type NOT IN (100, 101)")
                model = paths.credentials / "sunstone_auth"
                for account in RELEASE.accounts:
                    write_new(paths.credentials / account, model.read_text().strip())
                    os.chown(paths.credentials / account, model.stat().st_uid, model.stat().st_gid)
        row = f"MAX(oid) + 1, '{RELEASE.schema}', {int(time.time())}, 'Migrated by the stand-in', 0"
        store.execute(f"INSERT INTO {table} SELECT {row} FROM {table}")


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="onedb", description="A test double, not OpenNebula.")
    parser.add_argument("command", choices=["upgrade", "fsck"])
    for option in ("--server", "--username", "--dbname"):
        parser.add_argument(option, required=True)
    parser.add_argument("--backup", help="ignored: no dump is made")
    parser.add_argument("--no-backup", "--force", action="store_true", help="ignored")
    options = parser.parse_args(argv)
    paths = Paths.of(os.environ.get("ONE_LOCATION"))
    login = {"SERVER": options.server, "USER": options.username, "PASSWD": os.environ["ONE_DB_PASSWORD"]}
    store = Store(Conf([("DB", {**login, "DB_NAME": options.dbname})]))
    try:
        if paths.lock.exists():
            raise StartError(f"{paths.lock} exists: stop oned first")
        if options.command == "upgrade":
            upgrade(store, paths, options.dbname)
        elif other := store.list_other_schemas():
            raise StartError(f"fsck needs the schema {RELEASE.schema}, and found {other}")
        else:
            print("Total errors found: 0")
    except (StartError, StoreError, RecordError) as error:
        print(error)
        return FAILED
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
