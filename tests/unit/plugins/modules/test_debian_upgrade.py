# SPDX-License-Identifier: Apache-2.0
"""The record of Debian's upgrade, and the files that precede the installation."""

import pytest
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.debian_plan import Cloud, plan_debian_upgrade

STEP = plan_debian_upgrade(13, {}, Cloud(())).step
STATES = {"opennebula-common": "half-installed", "ceph-osd": "installed", "opennebula-sunstone": "config-files"}
FILES = {
    "etc/os-release": 'ID=debian\nVERSION_ID="12"\n',
    "etc/sysctl.conf": "# mine\nvm.swappiness=1\n",
    "etc/apt/sources.list": "deb http://mirror/debian bookworm main\n",
    "var/lib/dpkg/status": "".join(
        f"Package: {name}\nStatus: install ok {state}\nVersion: 7.4.0-1\nArchitecture: all\n\n"
        for name, state in STATES.items()
    ),
}


@pytest.fixture
def enter(run, tmp_path):
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    return lambda phase, **more: run("debian_upgrade", phase=phase, step=STEP, root=str(tmp_path), **more)


def test_record_lasts_until_the_end(enter, tmp_path):
    result = enter("planned")
    assert result["record"] == {"phase": "planned", "source": "12", "target": "13"}
    assert (result["system"], result["release"], result["opennebula"]) == ("debian", "12", "7.4.0-1")
    assert "bookworm" in (tmp_path / "etc/apt/sources.list").read_text()
    assert [enter("finished")["changed"] for _ in range(2)] == [True, False]


def test_installation_is_prepared_once(enter, tmp_path):
    sources = tmp_path / "etc/apt/sources.list"
    sources.chmod(0o600)
    assert [enter("installing")["changed"] for _ in range(2)] == [True, False]
    assert (sources.read_text(), sources.stat().st_mode & 0o777) == ("deb http://mirror/debian trixie main\n", 0o600)
    assert (tmp_path / "etc/sysctl.d/99-sysctl.local.conf").read_text() == FILES["etc/sysctl.conf"]
    assert (tmp_path / "var/lib/nebula-ha-debian/packages").read_text() == "ceph-volume opennebula-common\n"


def test_check_mode_writes_nothing(enter, tmp_path):
    result = enter("installing", check=True)
    assert (result["changed"], result["record"]) == (True, None)
    assert {
        str(path.relative_to(tmp_path)): path.read_text() for path in tmp_path.rglob("*") if path.is_file()
    } == FILES
