# SPDX-License-Identifier: Apache-2.0
"""The tasks of the role datastore, on simulated hosts."""

import json
import re

import pytest

from tests.unit.roles.simulated_hosts import role_play, run_play


def run_until_failure(directory, hosts, results):
    """Run the role until it fails. Return its output and each host's calls of the module mount."""
    known = {"all": {"service": [{"missing": []}]}, **results}
    with pytest.raises(AssertionError) as failed:
        run_play(
            directory, role_play("datastore"), hosts, known, datastore_packages=[], one_datastore_source="nas:/one"
        )
    calls = re.findall(r"^(\S+) mount (.*)", (directory / "calls").read_text(), re.MULTILINE)
    return str(failed.value), {name: [json.loads(given) for host, given in calls if host == name] for name in hosts}


def test_mounted_storage_is_recognized_and_never_remounted(tmp_path):
    # Each case is the mount source in the inventory, its file system type, and the source that the kernel reports.
    cases = {
        "slash": ("nas:/export/one/", "nfs", "nas:/export/one"),
        "slashes": ("nas:/export/one/", "nfs", "nas:/export/one/"),
        "root": ("nas:/", "nfs", "nas:/"),
        "space": ("nas:/Cloud Images", "nfs", "nas:/Cloud Images"),
        "servers": ("s1,s2:/one", "glusterfs", "s2:/one"),
        "cephfs": ("mon1:/one", "ceph", "10.0.0.1:6789:/one"),
        "other": ("nas:/one", "nfs", "old:/one"),
    }
    hosts = {name: {"datastore_source": source, "datastore_fstype": kind} for name, (source, kind, _) in cases.items()}
    hosts["slash"]["datastore_options"] = "rw,bg,intr"
    results = {
        name: {"mount_point": [{"source": mounted, "ready": name == "other"}]}
        for name, (_, _, mounted) in cases.items()
    }
    output, mounts = run_until_failure(tmp_path, hosts, results)
    assert re.search(r"other has old:/one mounted .* inventory specifies nas:/one", output)
    assert re.findall(r"failed on (.*)", output)[-1] == "other"
    assert mounts.pop("other") == []
    assert {call["state"] for (call,) in mounts.values()} == {"present"}
    assert [name for name, (call,) in mounts.items() if call["opts"].endswith("hard,fg")] == ["slash"]
    assert [name for name, (call,) in mounts.items() if "recover_session=clean" in call["opts"]] == ["cephfs"]


@pytest.mark.parametrize("rejected", [True, False], ids=["rejected", "slow"])
def test_storage_is_unmounted_only_if_this_run_mounted_it_and_its_check_rejected_it(tmp_path, rejected):
    failure = [{"failed": True, "msg": "the cause", "rejected": rejected}]
    sources = {"fe1": "", "fe2": "", "fe3": "nas:/one"}
    results = {
        name: {"mount_point": [{"source": source, "ready": False}], "shared_storage": failure}
        for name, source in sources.items()
    }
    output, mounts = run_until_failure(tmp_path, {name: {} for name in sources}, results)
    for name in sources:
        assert f"{name} cannot use the shared storage nas:/one (nfs): the cause" in output
    new = ["mounted", "unmounted", "absent_from_fstab"] if rejected else ["mounted"]
    assert [[call["state"] for call in calls] for calls in mounts.values()] == [new, new, ["present"]]


@pytest.mark.parametrize("tags", ["all", "configure"])
def test_only_hosts_whose_storage_is_not_ready_mount_and_verify_it(tmp_path, tags):
    hosts = {"fe1": {}, "fe2": {}}
    results = {name: {"mount_point": [{"source": "nas:/one", "ready": name == "fe1"}]} for name in hosts}
    results["all"] = {"service": [{"missing": []}]}
    variables = {"datastore_packages": [], "one_datastore_source": "nas:/one"}
    calls = run_play(tmp_path, role_play("datastore"), hosts, results, f"--tags={tags}", **variables)
    ready, other = ({module: given for host, module, given in calls if host == name} for name in hosts)
    assert list(ready) == ["mount_point", "service"]
    assert list(other) == ["mount_point", "command", "mount", "shared_storage", "service"]
    expected, written = other["mount_point"]["storage"], other["mount"]
    assert [expected[key] for key in ("source", "fstype", "options")] == [
        written[key] for key in ("src", "fstype", "opts")
    ]


@pytest.mark.parametrize("ready", [True, False])
def test_cephfs_client_and_migration_option_are_checked_whether_or_not_the_storage_is_ready(tmp_path, ready):
    results = {
        "mount_point": [{"source": "ceph-fuse" * ready, "ready": ready}],
        "service": [{"missing": []}],
        "command": [{"rc": 2, "stdout": "/kvmrc"}, {"rc": 0}],
    }
    variables = ("--extra-vars", json.dumps({"__one_cephfs": True, "datastore_packages": []}))
    calls = run_play(
        tmp_path,
        role_play("datastore"),
        {"fe1": {}},
        {"all": results},
        *variables,
        "--tags=service",
        one_datastore_source="CephFS",
    )
    mounting = [] if ready else ["command", "shared_storage", "shared_storage"]
    assert [module for _host, module, _given in calls] == ["mount_point", "service", "command", "replace", *mounting]
    assert calls[3][2]["path"] == "/kvmrc"


@pytest.mark.parametrize(
    ("cephfs", "version", "in_rbd"), [(True, "7.4", True), (True, "6.10", False), (False, "7.4", False)]
)
def test_disk_type_becomes_rbd_only_on_own_cephfs(tmp_path, cephfs, version, in_rbd):
    calls = run_play(
        tmp_path,
        role_play("datastore"),
        {"fe1": {}, "fe2": {}},
        {"all": {}},
        "--extra-vars",
        json.dumps({"__one_cephfs": cephfs, "datastore_stage": "zone"}),
        one_datastore_source="CephFS",
        one_ceph_monitors=["192.0.2.1"],
        one_version=version,
    )
    assert [module for _host, module, _given in calls[1:]] == ["datastore"] * in_rbd
    assert calls[0][2]["measure"] is True
    if in_rbd:
        template = calls[1][2]["template"]
        # Any of these would change existing disks at their VM's next migration.
        assert not {"DRIVER", "TM_MAD", "DISK_TYPE_SHARED"} & set(template)
        assert (template["DISK_TYPE"], template["POOL_NAME"]) == ("RBD", "one")


def test_new_volatile_disks_are_files_again_without_their_workaround(tmp_path):
    variables = {
        "__one_cephfs": True,
        "datastore_stage": "zone",
        "one_datastore_source": "CephFS",
        "one_version": "7.4",
    }
    hosts = {"fe1": {"one_ceph_monitors": ["192.0.2.1"], "one_workarounds_off": "volatile_disks,datastore_capacity"}}
    calls = run_play(tmp_path, role_play("datastore"), hosts, {"all": {}}, "--extra-vars", json.dumps(variables))
    assert (calls[0][2]["measure"], calls[1][2]["template"]["DISK_TYPE"]) == (False, "FILE")
