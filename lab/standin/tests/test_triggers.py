"""The collection's triggers see in the double's database what they see in the real oned's."""

from __future__ import annotations

from xml.etree import ElementTree

import pytest

from lab.standin.tests.zone import Database, Oned, leader_of, wait_for
from plugins.module_utils._database import triggers


@pytest.fixture
def watched(maria: Database, trio: list[Oned]) -> list[Oned]:
    """The leader and its followers. They do not connect as root, whom the triggers ignore."""
    maria.query("CREATE USER IF NOT EXISTS oned@localhost")
    for server in trio:
        server.kill()
        maria.query(f"GRANT ALL ON {server.name}.* TO oned@localhost")
        with maria.connect(server.name) as connection, connection.cursor() as cursor:
            wanted = {**triggers.KEEP_APPLIED, **triggers.KEEP_TERM}
            wanted.update(triggers.watch_effects(triggers.list_tables(cursor)))
            for statement in [*triggers.RESET_TABLES, *triggers.list_creations(cursor, wanted, "oned")]:
                cursor.execute(statement)
        conf = server.root / "etc/oned.conf"
        conf.write_text(conf.read_text().replace('USER = "root"', 'USER = "oned"'))
    for server in trio:
        server.spawn()
    leader = wait_for("a leader", lambda: leader_of(trio))
    return sorted(trio, key=lambda server: server is not leader)


def test_refused_record_is_passed_over_and_has_no_effect(maria: Database, watched: list[Oned]) -> None:
    leader, follower, _other = watched
    signal = "SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 1114"
    maria.query(f"CREATE TRIGGER refuse BEFORE INSERT ON template_pool FOR EACH ROW {signal}", follower.name)
    wait_for("a write", lambda: leader.call("one.document.allocate", 'NAME = "first"', 4200)[0])
    assert leader.call("one.template.allocate", 'NAME = "refused"')[0]
    last = [(leader.raft()["LOG_INDEX"],)]
    for server in watched:
        wait_for("the record", lambda: maria.query("SELECT last_index FROM nebula_watch", server.name) == last)  # noqa: B023
    assert [len(maria.query("SELECT * FROM nebula_no_effect", server.name)) for server in watched] == [0, 1, 0]


def test_rejected_password_leaves_the_stored_term(maria: Database, watched: list[Oned]) -> None:
    leader = watched[0]
    term = leader.raft()["TERM"]
    leader.sign_as("oneadmin:wrong")
    marked = f"SELECT body FROM system_attributes WHERE LOCATE('{triggers.TERM_MARK}', body)"
    ((body,),) = wait_for("the mark", lambda: maria.query(marked, leader.name))
    # On a busy host, an election may come first.
    assert term <= int(ElementTree.fromstring(body).findtext("TERM", "")) < 100
