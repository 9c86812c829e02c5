# SPDX-License-Identifier: Apache-2.0
"""A new leader deletes the images whose upload the leader change interrupted."""

from __future__ import annotations

import os
import threading
from collections.abc import Iterator
from pathlib import Path
from xmlrpc.server import SimpleXMLRPCServer

import pytest
from ansible_collections.nebula.ha.plugins.daemons.leader_services.lost_uploads import lost, main

DIRECTORY, ELECTED = "/srv/uploads", 1000


def image(number: int, state: int = 4, path: str = f"{DIRECTORY}/web1/0a", registered: int = ELECTED - 1) -> str:
    return f"<IMAGE><ID>{number}</ID><REGTIME>{registered}</REGTIME><PATH>{path}</PATH><STATE>{state}</STATE></IMAGE>"


POOL = f"""<IMAGE_POOL>{image(1)}{image(2, state=1)}{image(3, path="https://market.example/disk")}{image(4, path="")}
{image(5, registered=ELECTED)}{image(6, path=DIRECTORY + "s/web1/0a")}{image(7)}</IMAGE_POOL>"""


def test_only_locked_images_uploaded_before_the_election_count_as_lost_uploads() -> None:
    assert lost(POOL, DIRECTORY, ELECTED + 0.9) == [1, 7]
    assert lost("<IMAGE_POOL></IMAGE_POOL>", DIRECTORY, ELECTED) == []


@pytest.fixture
def oned() -> Iterator[tuple[str, list[object]]]:
    """Yield the URL of an oned test double and its delete calls. It refuses to delete image 7."""
    deleted: list[object] = []

    def delete(session, number, force):  # type: ignore[no-untyped-def]
        deleted.append((session, number, force))
        return [number != 7, number if number != 7 else "no", 0]

    with SimpleXMLRPCServer(("127.0.0.1", 0), logRequests=False) as server:
        server.register_function(lambda _session, *_all: [True, POOL, 0], "one.imagepool.info")
        server.register_function(delete, "one.image.delete")
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield f"http://127.0.0.1:{server.server_address[1]}/RPC2", deleted
        server.shutdown()


def test_images_whose_upload_a_leader_change_interrupted_are_deleted_and_logged(
    oned: tuple[str, list[object]], tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    address, deleted = oned
    leads, auth = tmp_path / "leads", tmp_path / "one_auth"
    leads.write_text("7\n")
    os.utime(leads, (ELECTED, ELECTED))
    auth.write_text("oneadmin:secret\n")
    assert main([str(leads), address, DIRECTORY, "--auth", str(auth)]) == 1
    assert deleted == [("oneadmin:secret", 1, True), ("oneadmin:secret", 7, True)]
    deletion, failure = capsys.readouterr().err.splitlines()
    assert deletion == "<5>deleted image 1: its upload was interrupted by a change of leader"
    assert failure.startswith(
        "<4>images whose upload was interrupted by a change of leader may still be locked: one.image.delete to "
    )
    assert failure.endswith(" failed: no")
