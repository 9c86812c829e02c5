"""A solo oned on SQLite, as the packages configure it."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.nebula.ha.plugins.module_utils._database.sqlite import copy_database

from lab.standin.tests.zone import NUMBERS, Database, Oned


def test_objects_created_on_sqlite_are_served_from_the_converted_database(maria: Database, tmp_path: Path) -> None:
    server = Oned(tmp_path, f"lite{next(NUMBERS)}", maria)
    config = server.root / "etc/oned.conf"
    config.write_text(config.read_text().replace('"mysql"', '"sqlite"'))
    try:
        server.start()
        assert server.call("one.host.allocate", "node1", "kvm", "kvm", -1)[0]
        assert server.call("one.document.allocate", 'NAME = "résumé"\nNOTE = "it\'s\n\\"a\\\\n"', 7)[0]
        before = server.call("one.document.info", 0)
        assert "it's\n" in before[1]
        assert server.stop() == 0
        with maria.connect() as connection:
            assert copy_database(str(server.root / "var/one.db"), connection, server.name)["host_pool"] == 1
        server.configure(-1)
        server.start()
        assert server.call("one.document.info", 0) == before
    finally:
        server.kill()
