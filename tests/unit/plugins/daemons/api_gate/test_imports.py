# SPDX-License-Identifier: Apache-2.0
"""A gate tells the datastore guard about the new images that it is forwarding."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.support.pace import wait_until

URL = "http://images.invalid/a"


@pytest.mark.parametrize(
    ("session", "template", "answer"),
    [
        ("alice:secret", f'PATH="{URL}"', b"true"),
        ("alice:secret", "<T><PATH>&#104;ttp://images<!-- -->.invalid/a</PATH></T>", b"true"),
        ("alice:secret", 'PATH="http://other.invalid/a"', b"false"),
        ("oneadmin:secret", f'PATH="{URL}"', b"false"),
    ],
)
def test_gate_reports_a_tenants_image_until_oned_has_answered(gate, oned, session, template, answer):
    def ask():
        return gate.send(URL, "/importing", service=True)[1]

    oned.released.clear()
    with ThreadPoolExecutor() as pool:
        call = pool.submit(gate.call, "one.image.allocate", session, template, 1)
        wait_until("the call", lambda: oned.received)
        found = ask()
        oned.released.set()
    assert (found, call.result()[0]) == (answer, True)
    wait_until("the end of the call", lambda: ask() == b"false")
