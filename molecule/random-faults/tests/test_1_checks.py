"""The checks fail on a cloud that breaks its promises."""

import pytest

from tests.support.guests.cloud import Site
from tests.support.random_faults.observe import QUERY
from tests.support.random_faults.run import Run
from tests.support.zone.api import wait_for

pytestmark = pytest.mark.usefixtures("real_opennebula", "backup_server")

DROP_IN = "/run/systemd/system/opennebula.service.d/zz-lab.conf"
# oned ends when it loses its database, and this unit leaves it down.
NO_RESTART = f"""
printf '[Service]\\nRestart=no\\n' | install -D --mode=644 /dev/stdin {DROP_IN}
systemctl daemon-reload
systemctl kill --kill-whom=main --signal=KILL mariadb
"""


def test_checks_report_lost_writes_and_an_oned_that_stays_down(site: Site) -> None:
    run = Run(site, "broken")
    leader, owner = site.leader().name, run.owners[0]
    follower = next(name for name in site.endpoints if name != leader)
    try:
        with run.checked(recovery_s=90):
            lost = next(write.mark for write in run.history.api_writes[owner.name] if not write.error)
            number = site.shell(leader, f"{QUERY} \"SELECT oid FROM template_pool WHERE name = '{lost}'\"")
            site.call("one.template.delete", int(number), False)
            record = run.history.guest_writes[owner.guest.number][0].record.number
            owner.writer.run(f"dd if=/dev/zero of=/dev/vda bs=512 seek={record} count=1 conv=notrunc,fsync")
            site.shell(follower, NO_RESTART)
            state = "systemctl show --value --property=MainPID opennebula"
            assert wait_for(lambda: site.shell(follower, state).strip(), "0".__eq__, 120, 2) == "0"
    finally:
        site.shell(follower, f"rm -f {DROP_IN}; systemctl daemon-reload; systemctl start opennebula", 300)
    report = "\n".join(map(str, run.findings))
    assert f"units: opennebula.service is down on {follower}" in report
    assert "health: " in report
    assert f"lost writes: the database of {leader} lacks 1 templates, such as {lost}" in report
    assert f"lost writes: VM {owner.guest.number}: record {record} was acknowledged but is not on the disk" in report
