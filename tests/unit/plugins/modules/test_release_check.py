# SPDX-License-Identifier: Apache-2.0
"""The module release_check downloads a release with the real apt, and tries the patches on it."""

import shutil
import tempfile

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.series import NEWEST

from .upstream import TOKEN, publish, serve, signing_key

GUARD = {"name": "guard", "files": ["lib/guard.rb"], "needs": {"remotes/example.rb": ["Driver#deploy"]}}
METHODS = {"7.4.1-1": "deploy", "7.4.10-1": "start", "9.2.0-1": "deploy"}


@pytest.fixture(scope="module")
def root(tmp_path_factory):
    root = tmp_path_factory.mktemp("upstream")
    for version, method in METHODS.items():
        drivers = root / f"repo/pool/opennebula-{version}/var/lib/one/remotes"
        drivers.mkdir(parents=True)
        (drivers / "VERSION").write_text(version)
        (drivers / "example.rb").write_text(f"class Driver\n  def {method}\n  end\nend\n")
        defaults = root / f"repo/pool/opennebula-{version}/usr/share/one/conf"
        defaults.mkdir(parents=True)
        (defaults / "oned.conf").write_text(f"SCRIPTS_REMOTE_DIR={NEWEST.node_scripts}\n")
    with signing_key(root / "repo") as home:
        publish(root / "repo", list(METHODS), home)
    return root


@pytest.fixture(scope="module")
def site(root):
    with serve(root) as address:
        yield f"{address}/enterprise"


@pytest.mark.parametrize(
    ("options", "error"),
    [
        ({"release": "7.4.1"}, ""),
        ({"release": "7.4.10"}, "guard does not apply: /var/lib/one/remotes/example.rb does not define Driver#deploy"),
        ({"release": "7.4.10", "table": [{**GUARD, "enabled": False}]}, ""),
        ({"release": "9.2.0"}, "These API methods are gone: one.acl.addrule"),
        ({"release": "7.2.0"}, "does not support the series"),
        ({"release": "9.4.0", "installed": True}, "cannot manage OpenNebula 9.4.0"),
        ({"release": "7.4.2"}, "the repository lacks them"),
        ({"release": "7.4.1", "packages": ["opennebula", "opennebula-libs"]}, "opennebula-libs"),
    ],
)
def test_release_is_refused_unless_all_enabled_patches_apply(run, site, options, error):
    source = {"address": site, "key": f"{site}/repo2.key", "token": TOKEN, "token_for": site}
    result = run("release_check", check=True, **{**source, "packages": ["opennebula"], "table": [GUARD], **options})
    assert result["failed"] == bool(error), result
    assert error in result.get("msg", "")


def test_packages_in_a_local_directory_are_checked_too(run, root):
    # apt's own user cannot read pytest's directories.
    with tempfile.TemporaryDirectory() as public:
        shutil.copytree(root / "repo", public, dirs_exist_ok=True)
        source = {"address": f"file://{public}", "key": f"{public}/repo2.key"}
        result = run("release_check", release="7.4.10", packages=["opennebula"], table=[GUARD], **source)
    assert "does not define Driver#deploy" in result["msg"]
