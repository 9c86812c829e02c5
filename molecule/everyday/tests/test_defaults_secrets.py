# SPDX-License-Identifier: Apache-2.0
"""The leader replaces the weak secret that oned gives a user whom the inventory does not declare."""

import secrets
import xml.etree.ElementTree as ET

from tests.support.zone.api import wait_for


def test_new_user_gets_a_strong_token_password_without_a_run_of_site(site):
    user = site.call("one.user.allocate", f"by-hand-{secrets.token_hex(4)}", secrets.token_hex(16), "core", [1])

    def read_length():
        return len(ET.fromstring(site.call("one.user.info", user)).findtext("TEMPLATE/TOKEN_PASSWORD"))

    try:
        assert wait_for(read_length, lambda length: length == 48, 120, 2) == 48
    finally:
        site.call("one.user.delete", user)
