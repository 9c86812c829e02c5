# SPDX-License-Identifier: Apache-2.0
from __future__ import annotations

import base64

from ansible_collections.nebula.ha.plugins.module_utils._ceph.identity import derive_fsid, derive_key, render_keyring


def test_fsid_and_key_derivation_is_stable() -> None:
    """A change in how the fsid or keys are derived would lock every deployed cloud out of its Ceph cluster."""
    assert derive_fsid("secret") == "27962ce9-03cc-4342-aca7-ac8818ef3c82"
    assert derive_key("secret", "client.admin") == "AQAAAAAAAAAAABAAdT2CF7IBJ8uIXETOz3eSyw=="


def test_derived_ceph_key_is_an_aes_key_that_differs_by_secret_and_user() -> None:
    keys = {base64.b64decode(derive_key(secret, user)) for secret in "ab" for user in ("mon.", "client.one")}
    assert [(key[:12], len(key)) for key in keys] == [(b"\1\0" + bytes(8) + b"\x10\0", 28)] * 4
    assert derive_fsid("a") != derive_fsid("b")


def test_quotes_in_ceph_capabilities_are_escaped() -> None:
    assert render_keyring("s", "client.one", {"mon": 'allow command "osd blocklist"'}).splitlines() == [
        "[client.one]",
        f"\tkey = {derive_key('s', 'client.one')}",
        '\tcaps mon = "allow command \\"osd blocklist\\""',
    ]


def test_replacing_secret_keeps_the_id_and_changes_the_keys() -> None:
    second = f"{derive_fsid('first')}:keys:second"
    assert derive_fsid(second) == derive_fsid(f"{derive_fsid(second)}:keys:third") == derive_fsid("first")
    assert derive_key(second, "client.admin") != derive_key("first", "client.admin")
    assert derive_fsid(derive_fsid("first")) != derive_fsid("first")
