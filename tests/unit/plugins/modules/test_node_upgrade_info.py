# SPDX-License-Identifier: Apache-2.0
"""The check before an upgrade of the nodes reads the zone."""

from .test_evacuation import RUNNING, Cloud, Guest, auth  # noqa: F401


def test_only_the_vm_with_a_dropped_machine_type_is_refused(run, auth):  # noqa: F811
    guests = [Guest(5, [(RUNNING, 1)]), Guest(6, [(RUNNING, 2)], "<OS><MACHINE>pc-i440fx-2.3</MACHINE></OS>")]
    with Cloud(guests=guests) as cloud:
        connection = {"host": "127.0.0.1", "port": cloud.port, "auth_file": auth}
        result = run("node_upgrade_info", nodes=["kvm1", "kvm2"], dropped_machines=["pc-i440fx-2.3"], **connection)
    assert not result["changed"]
    assert [sentence.partition(",")[0] for sentence in result["refusals"]] == [
        "VM vm6 (6) has the machine type pc-i440fx-2.3"
    ]
