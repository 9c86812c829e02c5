"""oned accepts only its own schema, and onedb migrates a database to it."""

from __future__ import annotations

import os
import subprocess
import sys

from lab.standin.oned.onedb import FAILS
from lab.standin.packages import INVENTED
from lab.standin.tests.zone import REPOSITORY, TIMEOUT_S, Oned


def onedb(server: Oned, command: str) -> int:
    environment = {"ONE_LOCATION": str(server.root), "STANDIN_VERSION": server.version, "ONE_DB_PASSWORD": ""}
    options = ["--server=localhost", "--username=root", f"--dbname={server.name}"]
    return subprocess.run(
        [sys.executable, "-m", "lab.standin.oned.onedb", command, *options],
        cwd=REPOSITORY,
        env={**os.environ, **environment, "MYSQL_UNIX_PORT": str(server.maria.socket)},
        check=False,
    ).returncode


def is_refused(server: Oned) -> bool:
    server.spawn()
    assert server.process is not None
    return server.process.wait(TIMEOUT_S) == 255 and "version mismatch" in (server.root / "var/oned.log").read_text()


def test_oned_of_a_later_series_starts_only_after_the_migration(solo: Oned) -> None:
    for kind in (101, 4200):
        assert solo.call("one.document.allocate", "NAME=kept", kind)[0]
    for release in ("7.4.0", INVENTED):
        solo.version = release
        assert onedb(solo, "upgrade") == 255, "oned still runs"
        solo.stop()
        assert is_refused(solo)
        assert [onedb(solo, command) for command in ("fsck", "upgrade", "upgrade", "fsck")] == [255, 0, 0, 0]
        assert (solo.root / "var/.one/oneks_auth").exists()
        solo.start()
        assert solo.maria.query("SELECT type FROM document_pool", solo.name) == [(101,)]
    solo.stop()
    solo.version = "7.4.0"
    assert is_refused(solo)
    assert onedb(solo, "upgrade") == 255


def test_migrator_damages_only_the_database_that_a_test_names(solo: Oned) -> None:
    solo.stop()
    (solo.root / FAILS).write_text("^another$")
    solo.version = "7.4.0"
    assert onedb(solo, "upgrade") == 0
    (solo.root / FAILS).write_text(f"^{solo.name}$")
    solo.version = INVENTED
    assert onedb(solo, "upgrade") == 255
    assert solo.maria.query("SHOW TABLES LIKE '%vm_pool'", solo.name) == [("old_vm_pool",)]
    assert is_refused(solo)
