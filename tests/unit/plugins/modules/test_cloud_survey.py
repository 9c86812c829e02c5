# SPDX-License-Identifier: Apache-2.0
"""cloud_survey reads a front-end's files and its oned."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.survey import ZoneSurvey
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.adoption import check_login_tokens, load_zones

from tests.support.doubles.oned import SESSION, ApiDispatcher
from tests.support.pace import TIMEOUT_S

from .conftest import Run
from .test_preflight_facts import write_file

STRONG = "kNo8zq2LmVx0"
MOUNTS = "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 0:9 / {} rw - nfs4 nas:/one rw,vers=4.2\n"


def build_pool(kind: str, *items: str) -> str:
    return f"<{kind}_POOL>{''.join(f'<{kind}>{item}</{kind}>' for item in items)}</{kind}_POOL>"


class Cloud(ApiDispatcher):
    """A solo oned with local datastores, a shared system datastore and one VM in each."""

    token = "another"

    def _zone_info(self, *_arguments: object) -> str:
        server = "<SERVER><ID>0</ID><NAME>fe1</NAME><ENDPOINT>http://192.0.2.11:2633/RPC2</ENDPOINT></SERVER>"
        return f"<ZONE><ID>0</ID><NAME>Vienna</NAME><STATE>0</STATE><SERVER_POOL>{server}</SERVER_POOL></ZONE>"

    def _user_info(self, *_arguments: object) -> str:
        return f"<USER><LOGIN_TOKEN><TOKEN>{self.token}</TOKEN></LOGIN_TOKEN></USER>"

    def _datastorepool_info(self) -> str:
        store = "<ID>{}</ID><NAME>ds</NAME><TEMPLATE><DS_MAD>{}</DS_MAD><TM_MAD>{}</TM_MAD></TEMPLATE>".format
        return build_pool("DATASTORE", store(0, "", "local"), store(1, "fs", "local"), store(100, "", "shared"))

    def _hostpool_info(self) -> str:
        host = "<ID>{}</ID><NAME>{}</NAME><STATE>{}</STATE><IM_MAD/><VM_MAD>{}</VM_MAD><CLUSTER/>".format
        return build_pool("HOST", host(0, "192.0.2.21", 3, "kvm"), host(1, "192.0.2.22", 2, "lxc"))

    def _vnpool_info(self, *_arguments: object) -> str:
        ranges = "<AR><IP>192.0.2.100</IP><SIZE>9</SIZE></AR><AR><MAC>02:00:00:00:00:01</MAC><SIZE>5</SIZE></AR>"
        new = "<NAME>new</NAME><TEMPLATE><AR><IP>192.0.2.6</IP><SIZE>5</SIZE></AR></TEMPLATE><AR_POOL/>"
        return build_pool("VNET", f"<NAME>lan</NAME><AR_POOL>{ranges}</AR_POOL>", new)

    def _imagepool_info(self, *_arguments: object) -> str:
        image = (
            "<ID>{0}</ID><NAME>{1}</NAME><DATASTORE_ID>1</DATASTORE_ID><SOURCE>/var/lib/one//datastores/1/{1}</SOURCE>"
        )
        return build_pool("IMAGE", image.format(0, "here"), image.format(1, "elsewhere"))

    def _vmpool_info(self, *_arguments: object) -> str:
        vm = "<ID>{}</ID><NAME>web</NAME><HISTORY_RECORDS><HISTORY><DS_ID>{}</DS_ID></HISTORY></HISTORY_RECORDS>".format
        return build_pool("VM", vm(3, 0), vm(4, 100), "<ID>5</ID><NAME>pending</NAME><HISTORY_RECORDS/>")


@pytest.fixture
def root(tmp_path: Path) -> Iterator[Path]:
    with Cloud() as cloud:
        database = f'DB = [ BACKEND = "mysql", PASSWD = "{STRONG}" ]'
        write_file(tmp_path, "etc/one/oned.conf", f'PORT = {cloud.port}\nLISTEN_ADDRESS = "0.0.0.0"\n{database}\n')
        write_file(tmp_path, "var/lib/one/.one/one_auth", SESSION)
        write_file(tmp_path, "var/lib/one/datastores/1/here")
        yield tmp_path


def read_survey(run: Run, root: Path, **arguments: Any) -> dict[str, Any]:
    result = run("cloud_survey", root=str(root), timeout=TIMEOUT_S, check=True, **arguments)
    assert not result["failed"] and not result["changed"]
    return dict(result["survey"])


def test_survey_lists_the_zones_members_and_local_data(run: Run, root: Path) -> None:
    zone = ZoneSurvey.load(read_survey(run, root)["zone"])
    assert (zone.name, zone.federated, zone.servers[0].addresses) == ("Vienna", False, ["192.0.2.11"])
    assert [peer.name for peer in (*zone.nodes, *zone.other_hosts)] == ["192.0.2.21", "192.0.2.22"]
    assert (zone.unmonitored, zone.networks) == ([0], ["lan", "new"])
    assert zone.ranges == [["192.0.2.100", 9], ["192.0.2.6", 5]]
    assert (zone.local_images, zone.local_vms) == (["here (0)"], ["web (3)"])


def test_login_token_in_one_auth_is_refused_unless_the_adoption_has_begun(
    run: Run, root: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def list_problems() -> list[str]:
        return [finding.problem for finding in check_login_tokens(load_zones({"fe1": read_survey(run, root)}))]

    assert list_problems() == []
    monkeypatch.setattr(Cloud, "token", SESSION.partition(":")[2])
    assert list_problems() == ["it has a login token instead of oneadmin's password"]
    (root / "var/lib/nebula-ha-adoption").symlink_to("saved")
    assert list_problems() == []


def test_only_strong_passwords_are_returned_and_only_on_request(run: Run, root: Path) -> None:
    assert STRONG not in str(read_survey(run, root))
    assert read_survey(run, root, secrets=True)["secrets"] == {"one_db_password": STRONG}


def test_mount_at_the_datastores_is_described_as_in_fstab(run: Run, root: Path) -> None:
    write_file(root, "proc/self/mountinfo", MOUNTS.format("/var/lib/one/datastores"))
    write_file(root, "etc/fstab", "nas:/one /var/lib/one/datastores nfs rw,soft 0 0\n")
    survey = read_survey(run, root, secrets=True)
    assert survey["mount"] == {"source": "nas:/one", "fstype": "nfs", "options": ["rw", "soft"]}
    assert survey["zone"]["local_images"] == []


@pytest.mark.parametrize(("mount_point", "local"), [("/mnt", []), ("/mnt2", ["here (0)"])])
def test_linked_datastore_is_local_unless_its_target_is_shared(
    run: Run, root: Path, mount_point: str, local: list[str]
) -> None:
    write_file(root, "proc/self/mountinfo", MOUNTS.format(mount_point))
    (root / "var/lib/one/datastores/1").rename(root / "mnt")
    (root / "var/lib/one/datastores/1").symlink_to("../../../../mnt")
    assert read_survey(run, root)["zone"]["local_images"] == local


def test_oned_that_rejects_the_password_is_reported_without_failing(run: Run, root: Path) -> None:
    write_file(root, "var/lib/one/.one/one_auth", "oneadmin:stale")
    survey = read_survey(run, root)
    assert survey["zone"] is None and "authenticated" in survey["error"] and "stale" not in str(survey)
