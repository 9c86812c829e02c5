# SPDX-License-Identifier: Apache-2.0
"""Keys of the type aes256k are kept, accepted and masked."""

from __future__ import annotations

import re

from ansible_collections.nebula.ha.plugins.module_utils._ceph import client, cluster, keyrings
from ansible_collections.nebula.ha.plugins.module_utils._ceph.identity import derive_key
from ansible_collections.nebula.ha.plugins.module_utils._ceph.layout import imply_settings
from ansible_collections.nebula.ha.plugins.module_utils._inventory.redaction import redact
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.cloud import CEPH_KEY

from tests.support.ceph_keys import AES256K

AES = derive_key("earlier secret", "mgr.a")


def test_only_keyrings_with_an_aes256k_key_are_kept(tmp_path, monkeypatch):
    monkeypatch.setattr(keyrings, "ROOT", tmp_path)
    kept = ["etc/ceph/ceph.client.admin.keyring", "var/lib/ceph/mgr/ceph-a/keyring"]
    for name, key in {**dict.fromkeys(kept, AES256K), "var/lib/ceph/mds/ceph-a/keyring": AES}.items():
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).write_text(f"[user]\n\tkey = {key}\n")
    assert keyrings.list_kept_keyrings() == [str(tmp_path / name) for name in kept]


def test_user_with_an_aes256k_key_gets_only_its_capabilities():
    caps = {"mon": "allow r"}
    stored = {"mgr.a": (AES256K, caps), "mgr.b": (AES256K, {}), "mgr.c": (AES, caps)}
    dump = [{"entity": name, "key": key, "caps": own} for name, (key, own) in stored.items()]
    changes = cluster.plan_users("secret", dict.fromkeys(stored, caps), dump)
    assert list(map(str, changes)) == ["ceph auth caps mgr.b mon allow r", "ceph auth import -i - # mgr.c"]


def test_only_an_aes256k_key_overrides_the_derived_key_of_the_cloud():
    values = {"one_ceph_secret": "secret", "one_ceph_user": "one"}
    found = [imply_settings({**values, "one_ceph_key": key}, [])["one_ceph_key"] for key in (AES256K, AES)]
    assert found == [AES256K, derive_key("secret", "client.one")]


def test_keys_of_both_types_are_valid_and_masked():
    for key in (AES, AES256K):
        assert re.fullmatch(CEPH_KEY, key)
        assert client.KEY.sub("*", f"key: {key}.") == "key: *."
        assert key not in redact(f"key: {key}.")
